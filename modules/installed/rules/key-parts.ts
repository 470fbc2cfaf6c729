/**
 * The parts `a/b` and `c` make the same key as `a` and `b/c`. Where that can happen, the state says which parts have
 * written a key, so that one thing cannot be read or overwritten as another.
 */
import { sha256Hex } from '#crypto';
import { entry } from '../../../ledger/module/entry.ts';
import { binaryStoredValue, moduleNameOf } from '../../../ledger/module/installed.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { compareText, utf8 } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { jsonValue } from '../../../ledger/types/json-value.ts';

const owners = entry(binaryStoredValue, (key: string) => `${moduleNameOf(key)}/.parts/${sha256Hex(utf8(key))}`);

/** What stands between the placeholders of a form. */
const separatorsOf = (form: string): string[] => ['/', ...(form.match(/(?<=>)[^<]*(?=<)/g) ?? [])];

/**
 * Names the parts of a key before it is escaped. Null if none has a separator, or if one is not in the key as it is:
 * its function then gives several spellings one key on purpose. For the same reason, their order does not count.
 */
export function ownerOf(form: string, path: string, parts: readonly string[]): Hash | null {
  if (!parts.every(part => path.includes(part))) return null;
  const isAmbiguous = separatorsOf(form).some(separator => parts.some(part => part.includes(separator)));
  return isAmbiguous ? sha256Hex(encode(jsonValue, parts.toSorted(compareText))) : null;
}

/** Throws if other parts have written the value of the key. Returns whether these have. */
export function checkOwner(state: ModuleState, key: string, owner: Hash): boolean {
  const known = owners.get(state, key)?.value ?? null;
  if (known === null || known === owner || state.get(key) === null) return known === owner;
  throw new Error(`other parts have written the key ${key}: refuse a part that contains what separates them`);
}

/** For a key that is written, or else deleted. */
export function claimKey(state: ModuleState, key: string, owner: Hash, isWritten: boolean): void {
  if (checkOwner(state, key, owner) !== isWritten)
    owners.set(state, isWritten ? { migrations: 0, value: owner } : null, key);
}
