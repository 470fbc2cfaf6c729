import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import type { Store } from '../../../../node/storage/store.ts';

/** Stands for a store with these keys, which must be sorted. */
export const entryLister = (
  keys: readonly string[],
  get: (key: string) => Bytes | null = () => EMPTY,
): Pick<Store, 'listState'> => ({
  listState: async (prefix, after, limit) =>
    keys
      .filter(key => key.startsWith(prefix) && key > (after ?? ''))
      .slice(0, limit)
      .map(key => [key, get(key)!]),
});
