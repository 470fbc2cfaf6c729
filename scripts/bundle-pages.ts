/** Bundles the scripts of the explorer's pages. As a command, it prints them as JSON. */
import { join } from 'node:path';
import { rolldown } from 'rolldown';

export interface BundledScripts {
  /** File name → code. */
  readonly scripts: Readonly<Record<string, string>>;
  readonly moduleIds: readonly string[];
}

export async function bundleScripts(): Promise<BundledScripts> {
  const build = await rolldown({
    platform: 'browser',
    input: join(import.meta.dirname, '..', 'app', 'page.ts'),
    moduleTypes: { '.css': 'text' },
    logLevel: 'silent',
  });
  const { output } = await build.generate({ format: 'esm', minify: true });
  const chunks = output.filter(file => file.type === 'chunk');
  return {
    scripts: Object.fromEntries(chunks.map(({ fileName, code }) => [fileName, code])),
    moduleIds: chunks.flatMap(({ moduleIds }) => moduleIds),
  };
}

if (import.meta.main) process.stdout.write(JSON.stringify((await bundleScripts()).scripts));
