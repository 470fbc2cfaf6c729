/** Explains entries of the state, as proofs contain them: what their key names, and what their value means. */

import { meaningOf } from '../../client/text/meanings.ts';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { toBase64 } from '../../client/transactions/transaction-file.ts';
import { isOfInstalledModule, storedValue } from '../../ledger/module/installed.ts';
import { InvariantError } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { decode } from '../../ledger/types/codec.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Fields, Modules, ProvableEntry } from '../module-cli.ts';
import { toJsonValue } from './display-values.ts';

/** The form of the keys of a family, with `*` for each part. */
export const keyPattern = ({ entry, parts }: ProvableEntry): string => entry.path(...Object.keys(parts).map(() => '*'));

/**
 * Splits a key of this family into its parts, by name; null if it is no key of the family, or not in canonical form.
 */
function partsOf(family: ProvableEntry, key: string): Readonly<Record<string, string>> | null {
  const readers = Object.entries(family.parts);
  const form = keyPattern(family).replaceAll('*', '(.+)');
  const parts = new RegExp(`^${form}$`).exec(key)?.slice(1) ?? [];
  const named = readers.flatMap(([name, read], i) => {
    const value = read(parts[i] ?? '');
    return value === null ? [] : [[name, value] as const];
  });
  const isWhole = named.length === readers.length && family.entry.path(...named.map(([, value]) => value)) === key;
  return isWhole ? Object.fromEntries(named) : null;
}

/**
 * Describes what was stored under `key` at `time`. Returns null if there was nothing and it is not known whether such a
 * key can exist.
 */
export function stateEntry(key: string, value: Bytes | null, time: Millis, modules: Modules): Fields | null {
  for (const family of modules.clis.flatMap(({ provable = [] }) => provable)) {
    const named = partsOf(family, key);
    if (named === null) continue;
    if (family.describe) return { key, ...family.describe(value, time, key) };
    return { key, present: value !== null, ...named, ...(value && valueFields(family, key, value)) };
  }
  const stored = value !== null && isOfInstalledModule(key) ? decode(storedValue, value) : null;
  if (stored?.ok) return { key: escapeNonAscii(key), present: true, ...stored.value };
  return value && { key: escapeNonAscii(key), present: true, value: toBase64(value) };
}

/** Shows the bytes of a value that was written under later rules, in a form that this release does not know. */
function valueFields({ entry }: ProvableEntry, key: string, value: Bytes): Fields {
  try {
    const fields = Object.entries(toJsonValue(entry.get({ get: () => value }, '')) as Fields).map(([name, field]) => {
      const isTime = typeof field === 'number' && meaningOf(name, key) === 'time';
      return [name, isTime ? formatTimestamp(field) : field];
    });
    return Object.fromEntries(fields);
  } catch (error) {
    if (error instanceof InvariantError) return { value: toBase64(value) };
    throw error;
  }
}

/** Escapes every character except printable ASCII, because others can look like those, or be invisible. */
export const escapeNonAscii = (key: string): string =>
  key.replace(/[^!-~]/gu, character => `\\u{${character.codePointAt(0)!.toString(16)}}`);
