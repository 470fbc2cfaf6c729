/** The rules of `kv` as the sources of an installed module, to compare the two. */
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const RULES: string = join(import.meta.dirname, '../../../ledger/system/kv');

/**
 * Writes them into `folder`. Only the imports differ, and the name in kinds and state keys. A module is not told the
 * version of the rules, so the copy passes none on, and follows the latest.
 */
export function copyKv(folder: string, name: string): void {
  mkdirSync(folder, { recursive: true });
  copyFileSync(join(RULES, '../../rules-version.ts'), join(folder, 'rules-version.ts'));
  for (const file of readdirSync(RULES)) {
    const source = readFileSync(join(RULES, file), 'utf8')
      .replaceAll("'../../module/contract.ts'", "'quorate/module'")
      .replaceAll('../../rules-version.ts', './rules-version.ts')
      .replace(/(?<=['`])kv(?=['./])/g, name);
    writeFileSync(join(folder, file), file === 'key-value.ts' ? source : source.replaceAll(', rulesVersion', ''));
  }
}
