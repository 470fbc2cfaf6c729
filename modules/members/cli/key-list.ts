/** Reads files with a public key in each line. */

import { readTable, type TableFormat, usageError } from '../../../cli/module.ts';
import { parsePublicKey } from '../../../ledger/crypto/keys.ts';

const KEYS: TableFormat<'key'> = {
  columns: ['key'],
  isEntry: ({ key }) => /^\w+:\S|[0-9a-f]{16}/i.test(key),
  isHeaderOptional: true,
};

/** In a table, `#` may be the name of a column or part of a field. Only a plain list has comments. */
const withoutComments = (text: string): string =>
  /(^|[,;\t])[ "]*key[ "]*([,;\t]|$)/im.test(text) ? text : text.replace(/#.*/g, '');

/** Returns from 1 to `countMax` different keys, as `wallet show` prints them. Throws BAD_CSV and USAGE. */
export function parseKeyList(text: string, countMax: number): string[] {
  const linesByKey = new Map<string, number>();
  for (const { line, key: written } of readTable(withoutComments(text), KEYS).rows) {
    const key = written.toLowerCase();
    if (parsePublicKey(key) === null)
      throw usageError(
        `line ${line}: ${JSON.stringify(written)} is not a valid public key`,
        'write one key in each line, as wallet show prints it: such as ed25519: and 64 hex digits',
      );
    if (linesByKey.has(key))
      throw usageError(`line ${line}: line ${linesByKey.get(key)} has the key ${key}, too`, 'remove one of the two');
    linesByKey.set(key, line);
  }
  const { size } = linesByKey;
  if (size === 0 || size > countMax)
    throw usageError(`the file has ${size} keys`, `it must have 1 to ${countMax}: divide a longer one`);
  return [...linesByKey.keys()];
}
