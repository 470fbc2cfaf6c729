/**
 * Access to the state after each of the last final blocks. Only the newest state is kept. Older ones are rebuilt on
 * demand from the values that later blocks replaced; keeping all of them would take most of a busy node's memory.
 */
import type { Chain } from '../../ledger/chain.ts';
import { pathOf } from '../../ledger/state/path.ts';
import { PARTS, partIndex, type Tree, update } from '../../ledger/state/tree.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Coroutine } from '../../ledger/types/coroutine.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { createFairMutex, runForClient } from '../scheduler.ts';
import { UNDO_BLOCKS } from '../storage/level.ts';
import type { Store } from '../storage/store.ts';

/** Rebuilt states that are cached for further reads. */
const REBUILT_MAX = 4;

/** Who wants to read an earlier state. */
export interface Requester {
  /** Identifies it. Different callers take turns. */
  readonly caller: unknown;
  /** Whether it no longer waits for the state. */
  readonly isCancelled: boolean;
}

const THIS_NODE: Requester = { caller: null, isCancelled: false };

export interface StateVersions {
  readonly oldest: Height;
  readonly newest: Height;
  /** The state after the newest final block. */
  readonly final: Tree;
  /**
   * Resolves to the state after the block at `height`; null if it is older than {@link oldest} or not final yet. It may
   * become too old while it is rebuilt. Also null if the request is cancelled before its turn.
   */
  at(height: Height, requester?: Requester): Promise<Tree | null>;
  /**
   * Must be called once for each final block. Releases states that are too old: a state keeps everything in memory that
   * was replaced in it since.
   */
  prune(): void;
}

export function stateVersions(chain: Chain, store: Pick<Store, 'oldest' | 'undo'>): StateVersions {
  const rebuilt = new Map<Height, Tree>();
  /** Rebuilds one state after the other, because each takes a lot of memory. */
  const runExclusive = createFairMutex();

  /**
   * Undoes the blocks up to the next later state that is in memory. They can have changed hundreds of thousands of
   * keys, so this yields regularly. Starts with the lowest block, because its record is deleted first.
   */
  function* rebuild(height: Height): Coroutine<Tree | null> {
    const above = Math.min(versions.newest, ...[...rebuilt.keys()].filter(each => each > height));
    let result = rebuilt.get(above) ?? versions.final;
    const parts = Array.from({ length: PARTS }, () => new Map<string, Bytes | null>());
    for (let at = height + 1; at <= above; at++) {
      const replaced = store.undo(at);
      if (replaced === null) return null;
      for (const [key, value] of replaced) {
        const part = parts[partIndex(pathOf(key), 0)]!;
        if (!part.has(key)) part.set(key, value);
      }
      yield;
    }
    for (const part of parts) {
      result = update(result, part);
      yield;
    }
    rebuilt.set(height, result);
    for (const first of rebuilt.keys()) if (rebuilt.size > REBUILT_MAX) rebuilt.delete(first);
    return result;
  }

  const versions: StateVersions = {
    get oldest() {
      return Math.max(0, store.oldest - 1, chain.final.header.height - UNDO_BLOCKS + 1);
    },
    get newest() {
      return chain.final.header.height;
    },
    get final() {
      return chain.final.tree;
    },
    async at(height, requester = THIS_NODE) {
      if (height === versions.newest) return chain.final.tree;
      if (height > versions.newest || height < versions.oldest) return null;
      const inTurn = async () => rebuilt.get(height) ?? (requester.isCancelled ? null : runForClient(rebuild(height)));
      return rebuilt.get(height) ?? runExclusive(requester.caller, inTurn);
    },
    prune() {
      for (const height of rebuilt.keys()) if (height < versions.oldest) rebuilt.delete(height);
    },
  };
  return versions;
}
