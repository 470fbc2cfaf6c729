/**
 * Access to the state after each of the last final blocks. Only the newest state is kept. Older ones are rebuilt on
 * demand from the values that later blocks replaced; keeping all of them would take most of a busy node's memory.
 */

import type { Chain } from '../../ledger/chain.ts';
import { PARTS } from '../../ledger/state/change.ts';
import { pathOf } from '../../ledger/state/path.ts';
import { type Tree, withWrites } from '../../ledger/state/tree.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import type { Requester, Scheduler } from '../../server/scheduling/scheduler.ts';
import { UNDO_BLOCKS } from '../storage/level/level.ts';
import type { StateValues } from '../storage/state-values.ts';
import type { Store } from '../storage/store.ts';

/** Rebuilt states that are cached for further reads. */
const REBUILT_MAX = 16;
/**
 * Enough to undo {@link UNDO_BLOCKS} blocks of 2,000 new keys each. Without it, any client could make the node load
 * gigabytes: each block can delete a hundred times its size, or more.
 */
export const REBUILT_BYTES_MAX = 256 * 1024 * 1024;
/** The share of that for one block. Its undo record is read in one step, which clients could repeat at will. */
const BLOCK_SHARE_MAX = 1 / 4;
/** Replaced entries that are handled in one step: a few milliseconds, for which consensus waits. */
const STEP_BYTES = 1024 * 1024;
/** Approximate memory of a replaced entry besides its key and value, once the nodes above it are known. */
const ENTRY_OVERHEAD_BYTES = 512;

const THIS_NODE: Requester = { caller: null };

export interface StateVersions {
  readonly oldest: Height;
  readonly newest: Height;
  /** The state after the newest final block. */
  readonly final: Tree;
  /**
   * Resolves to the state after the block at `height`; null if it is older than {@link oldest} or not final yet. It may
   * become too old while it is rebuilt, and does so if it takes too much memory. Also null if the request is cancelled
   * before its turn.
   */
  at(height: Height, requester?: Requester): Promise<Tree | null>;
  /**
   * Must be called once for each final block, with the values that it replaced. Releases states that are too old or too
   * large: a state keeps everything in memory that was replaced in it since.
   */
  prune(replaced: StateValues): void;
}

interface Rebuilt {
  readonly tree: Tree;
  /** Approximate memory of its changes, and of those made since. */
  bytes: number;
}

const entryBytes = (key: string, value: Bytes | null): number =>
  ENTRY_OVERHEAD_BYTES + key.length + (value?.length ?? 0);

function bytesOf(values: StateValues): number {
  let bytes = 0;
  for (const [key, value] of values) bytes += entryBytes(key, value);
  return bytes;
}

/** Yields the writes in groups of about {@link STEP_BYTES}, and lets go of each part when it is done. */
function* groupsOf(parts: readonly Map<string, Bytes | null>[]): Generator<StateValues> {
  let group = new Map<string, Bytes | null>();
  let bytes = 0;
  for (const part of parts) {
    for (const [key, value] of part) {
      if (bytes >= STEP_BYTES) {
        yield group;
        group = new Map();
        bytes = 0;
      }
      group.set(key, value);
      bytes += entryBytes(key, value);
    }
    part.clear();
  }
  yield group;
}

function evict(rebuilt: Map<Height, Rebuilt>, bytesMax: number): void {
  let bytes = rebuilt.values().reduce((sum, each) => sum + each.bytes, 0);
  for (const [height, first] of rebuilt) {
    if (rebuilt.size <= REBUILT_MAX && bytes <= bytesMax) return;
    rebuilt.delete(height);
    bytes -= first.bytes;
  }
}

/** `bytesMax` limits the memory of one rebuilt state, and of all that are cached. */
export function stateVersions(
  chain: Chain,
  store: Pick<Store, 'oldest' | 'undo'>,
  scheduler: Scheduler,
  bytesMax = REBUILT_BYTES_MAX,
): StateVersions {
  const rebuilt = new Map<Height, Rebuilt>();
  /** Earlier states are not offered any more, so that nobody can repeat a rebuild that was too costly. */
  let oldestAffordable = 0;

  function giveUpBefore(height: Height): null {
    oldestAffordable = Math.max(oldestAffordable, height);
    return null;
  }

  /** Gives up `height`, and the first half of the states up to `above`: a client then needs few attempts. */
  const giveUpHalf = (height: Height, above: Height): null => giveUpBefore(Math.ceil((height + above) / 2));

  /**
   * Returns the values at `height` of the keys that the blocks up to `above` changed, by part of the tree; null if they
   * are not kept or too large. Starts with the lowest block, because its record is deleted first.
   */
  function* collect(height: Height, above: Height): Coroutine<Map<string, Bytes | null>[] | null> {
    const parts = Array.from({ length: PARTS }, () => new Map<string, Bytes | null>());
    let bytes = 0;
    for (let at = height + 1; at <= above; at++) {
      const replaced = store.undo(at);
      if (replaced === null) return null;
      if (bytesOf(replaced) > BLOCK_SHARE_MAX * bytesMax) return giveUpBefore(at);
      let stepBytes = 0;
      for (const [key, value] of replaced) {
        if (stepBytes >= STEP_BYTES) {
          yield;
          stepBytes = 0;
        }
        stepBytes += entryBytes(key, value);
        const part = parts[pathOf(key).charCodeAt(0)]!;
        if (part.has(key)) continue;
        part.set(key, value);
        bytes += entryBytes(key, value);
      }
      if (bytes > bytesMax) return giveUpHalf(height, above);
      yield;
    }
    return parts;
  }

  /**
   * Undoes the blocks up to the next later state that is in memory. They can have changed hundreds of thousands of
   * keys, so this yields regularly.
   */
  function* rebuild(height: Height): Coroutine<Tree | null> {
    const above = Math.min(versions.newest, ...[...rebuilt.keys()].filter(cached => cached > height));
    let { tree, bytes } = rebuilt.get(above) ?? { tree: versions.final, bytes: 0 };
    const parts = yield* collect(height, above);
    if (parts === null) return null;
    for (const group of groupsOf(parts)) {
      tree = withWrites(tree, group);
      bytes += bytesOf(group);
      yield;
    }
    rebuilt.set(height, { tree, bytes });
    evict(rebuilt, bytesMax);
    return tree;
  }

  const versions: StateVersions = {
    get oldest() {
      return Math.max(0, store.oldest - 1, chain.final.header.height - UNDO_BLOCKS + 1, oldestAffordable);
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
      const inTurn = async () =>
        rebuilt.get(height)?.tree ?? (height < versions.oldest ? null : scheduler.run('rebuild', rebuild(height)));
      return rebuilt.get(height)?.tree ?? scheduler.withPermit('rebuild', requester, inTurn);
    },
    prune(replaced) {
      for (const height of rebuilt.keys()) if (height < versions.oldest) rebuilt.delete(height);
      if (rebuilt.size === 0) return;
      const bytes = bytesOf(replaced);
      for (const each of rebuilt.values()) each.bytes += bytes;
      evict(rebuilt, bytesMax);
    },
  };
  return versions;
}
