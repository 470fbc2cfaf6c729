/** The key changes in a transaction's receipt. */
import { remove } from '../../../ledger/system/kv/delete.ts';
import { put } from '../../../ledger/system/kv/put.ts';

/** Returns whether an event reports a change of a key. Its attribute `key` names the key. */
export const isKeyChange = (kind: string): boolean => kind === 'kv.changed' || kind === 'kv.deleted';

/**
 * Returns each change event with the operation that caused it. Every such operation of a successful transaction emits
 * exactly one event.
 */
export function changesOf<O extends { readonly kind: string }, E extends { readonly kind: string }>(
  operations: readonly O[],
  events: readonly E[],
): readonly (readonly [operation: O, event: E])[] {
  const changeOperations = operations.filter(({ kind }) => kind === put.kind || kind === remove.kind);
  return events.filter(event => isKeyChange(event.kind)).map((event, i) => [changeOperations[i]!, event]);
}
