import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The blocks of docs/module-tutorial.md in their order: files to save, and commands, which have no `file`. */
export function tutorialSteps(): { readonly file: string; readonly text: string }[] {
  const page = readFileSync(join(import.meta.dirname, '../../../docs/module-tutorial.md'), 'utf8');
  return [...page.matchAll(/^```\w+ ?(\S*)\n(.*?)^```$/gms)].map(([, file, text]) => ({ file: file!, text: text! }));
}
