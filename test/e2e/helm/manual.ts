/** The examples in the README and the guide of the chart. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DOCKER } from './cluster.ts';

const TEXT = globSync(join(DOCKER, 'chart/**/*.md'))
  .map(page => readFileSync(page, 'utf8'))
  .join('\n');

/** The functions of the shell that one block defines, and later ones use. */
export const FUNCTIONS = TEXT.match(/^\w+\(\) \{.*\}$/gm)!.join('\n');

/** The blocks of one language in a section, in order. */
export function blocksOf(title: string, language: 'sh' | 'yaml'): string[] {
  const section = TEXT.split(/^#+ /m).find(text => text.startsWith(`${title}\n`));
  if (section === undefined) throw new Error(`the manual of the chart has no section "${title}"`);
  return [...section.matchAll(/^```(\w+)\n(.*?)^```$/gms)]
    .filter(match => match[1] === language)
    .map(match => match[2]!);
}
