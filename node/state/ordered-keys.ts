/**
 * An ordered set of state keys in memory. With it a query of the supply module can read many keys in one synchronous
 * step, during which the state does not change; the database can list keys only asynchronously. There are a few keys
 * for each recorded event, so they are compressed, and outside of the JavaScript heap.
 */
import { lowerBound } from '../../ledger/types/lower-bound.ts';
import { KeyChunk } from './key-chunk.ts';

/** Keys are ASCII text. Those that only limit a list can be any text. */
export interface OrderedKeys {
  readonly size: number;
  /** Adding a key that is there, or deleting one that is not, changes nothing. */
  add(key: string): void;
  delete(key: string): void;
  /** Returns the first `limit` keys (at least 1) that begin with `prefix` and come after `after`, ascending. */
  list(prefix: string, after: string | null, limit: number): string[];
  /** Returns the last `limit` keys (at least 1) that begin with `prefix` and come before `before`, descending. */
  listBack(prefix: string, before: string | null, limit: number): string[];
}

export function orderedKeys(): OrderedKeys {
  const chunks = [new KeyChunk('')];
  let size = 0;

  /** The index of the chunk to which a key belongs. */
  const chunkOf = (key: string): number => lowerBound(chunks.length, i => chunks[i]!.start <= key) - 1;

  return {
    get size() {
      return size;
    },
    add(key) {
      const at = chunkOf(key);
      const chunk = chunks[at]!;
      if (!chunk.add(key)) return;
      size += 1;
      if (chunk.isFull) chunks.splice(at + 1, 0, chunk.split());
    },
    delete(key) {
      const at = chunkOf(key);
      const chunk = chunks[at]!;
      if (!chunk.delete(key)) return;
      size -= 1;
      if (chunk.isEmpty && at > 0) chunks.splice(at, 1);
    },
    list(prefix, after, limit) {
      const { found, visit } = collector(prefix, limit);
      const first = after !== null && after >= prefix ? `${after}\0` : prefix;
      for (let at = chunkOf(first); at < chunks.length && chunks[at]!.ascend(first, visit); ) at++;
      return found;
    },
    listBack(prefix, before, limit) {
      const { found, visit } = collector(prefix, limit);
      const prefixEnd = `${prefix}\uffff`;
      const end = before !== null && before < prefixEnd ? before : prefixEnd;
      for (let at = chunkOf(end); at >= 0 && chunks[at]!.descend(end, visit); ) at--;
      return found;
    },
  };
}

/** Collects up to `limit` keys. `visit` returns whether there may be more. */
function collector(prefix: string, limit: number) {
  const found: string[] = [];
  const visit = (key: string): boolean => key.startsWith(prefix) && found.push(key) < limit;
  return { found, visit };
}
