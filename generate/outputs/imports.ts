import { readFileSync } from 'node:fs';
import type { GeneratedFiles } from '../main.ts';
import { code, page, table } from '../markdown.ts';

const fromRoot = (path: string): URL => new URL(`../../${path}`, import.meta.url);

export async function files(): Promise<GeneratedFiles> {
  const { exports }: { exports: Record<string, string> } = JSON.parse(readFileSync(fromRoot('package.json'), 'utf8'));
  const entries = Object.entries(exports).filter(([, compiled]) => compiled.endsWith('.js'));
  const rows = entries.map(async ([path, compiled]) => {
    const names = Object.keys(await import(fromRoot(compiled.replace(/^\.\/lib\/(.*)\.js$/, '$1.ts')).href));
    return [code(`quorate${path.slice(1)}`), names.sort().map(code).join(', ')];
  });
  return {
    'docs/reference/imports.md': page('Imports', 'the `exports` of package.json', [
      'The entries of the client library, and the values that each exports. Their type declarations describe them.',
      table(['entry', 'exports'], await Promise.all(rows)),
    ]),
  };
}
