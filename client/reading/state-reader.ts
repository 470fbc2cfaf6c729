/** Reads entries of the ledger's state from a node. */

import type { Entry } from '../../ledger/module/entry.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { decodeResponseBase64 } from '../transactions/transaction-file.ts';

/** Decodes what `state_get` returned for the key of an entry; null if there is none. */
export const decodeEntry = <T, K extends readonly unknown[]>(
  entry: Entry<T, K>,
  value: string | null,
  ...key: K
): T | null => entry.get({ get: () => (value === null ? null : decodeResponseBase64(value)) }, ...key);

/** Fetches an entry; null if there is none. Throws the fault of the node. */
export const fetchEntry = async <T, K extends readonly unknown[]>(rpc: Rpc, entry: Entry<T, K>, ...key: K) =>
  decodeEntry(entry, unwrap(await rpc.call('state_get', { key: entry.path(...key) })).value, ...key);

/** After a larger batch, a node that limits the rate could refuse calls for longer than a client retries. */
const BATCH_ENTRIES_MAX = 25;

/** Fetches many entries in batches, by key; null where there is none. Throws the fault of the node. */
export async function fetchEntries<T, K>(
  rpc: Rpc,
  entry: Entry<T, [K]>,
  keys: readonly K[],
): Promise<ReadonlyMap<K, T | null>> {
  const found = new Map<K, T | null>();
  for (let from = 0; from < keys.length; from += BATCH_ENTRIES_MAX) {
    const batch = keys.slice(from, from + BATCH_ENTRIES_MAX);
    const params = batch.map(key => ({ key: entry.path(key) }));
    const answers = await rpc.callMany('state_get', params);
    for (const [i, key] of batch.entries()) found.set(key, decodeEntry(entry, unwrap(answers[i]!).value, key));
  }
  return found;
}

/** Applies a rule of the ledger to the state of a node. Runs it again for each entry that it turns out to read. */
export async function applyRule<T>(rpc: Rpc, rule: (state: StateReader) => T): Promise<T> {
  const known = new Map<string, Bytes | null>();
  for (;;) {
    let missing: string | null = null;
    const get = (key: string): Bytes | null => {
      const value = known.get(key);
      if (value !== undefined) return value;
      missing = key;
      throw new Error(`${key} is not fetched yet`);
    };
    try {
      return rule({ get });
    } catch (error) {
      if (missing === null) throw error;
    }
    const { value } = unwrap(await rpc.call('state_get', { key: missing }));
    known.set(missing, value === null ? null : decodeResponseBase64(value));
  }
}
