/**
 * The transactions that concern an account: those that it sent, and those whose events name it. Modules add histories
 * of their own ids. An operator can turn it off, as consensus does not use it.
 */
import type { Height } from '../../../ledger/types/ids.ts';
import type { TransactionPosition } from '../block-store.ts';
import type { Level } from '../level/level.ts';
import { deleteMeta, FINAL, HISTORY, putMeta, readMeta } from '../metadata.ts';
import type { NameIndex } from '../runs/name-index.ts';
import { numberOf } from '../runs/names.ts';
import type { WriteBehind } from '../write-behind.ts';
import {
  forEachConcern,
  type HistoryId,
  type HistoryIndex,
  historyTag,
  type IndexedBlock,
} from './transaction-names.ts';

export interface AccountHistory {
  /** Blocks below this height are not covered: the index was off, or they were deleted. */
  readonly from: Height;
  /** Returns the positions of up to `limit` transactions older than `after` that concern an id, the newest first. */
  page(id: HistoryId, after: TransactionPosition, limit: number): Promise<readonly TransactionPosition[]>;
}

/**
 * Returns the height from which on the history is kept; null if it is off. `isEnabled` turns it on, from the next
 * block, or off. Undefined leaves it as it is.
 */
export async function startHistory(level: Level, isEnabled?: boolean): Promise<Height | null> {
  const from = (readMeta(level, FINAL)?.height ?? -1) + 1;
  if (isEnabled !== undefined && isEnabled !== (readMeta(level, HISTORY) !== null))
    await level.write(batch => (isEnabled ? putMeta(batch, HISTORY, { from }) : deleteMeta(batch, HISTORY)), true);
  return readMeta(level, HISTORY)?.from ?? null;
}

/** The transactions of a queued block by id. Made on demand, as many nodes are never asked. */
const lookups = new WeakMap<IndexedBlock, ReadonlyMap<HistoryId, readonly number[]>>();

function indexesIn(histories: readonly HistoryIndex[], queued: IndexedBlock, id: HistoryId): readonly number[] {
  const byId = lookups.getOrInsertComputed(queued, () => {
    const made = new Map<HistoryId, number[]>();
    forEachConcern(histories, queued, (each, index) => {
      const known = made.get(each);
      if (known) known.push(index);
      else made.set(each, [index]);
    });
    return made;
  });
  return byId.get(id) ?? [];
}

export function accountHistory(
  index: NameIndex,
  histories: readonly HistoryIndex[],
  writeBehind: Pick<WriteBehind, 'searchable'>,
  from: () => Height,
): AccountHistory {
  /** Yields the newest first. What is both queued and written comes twice. */
  function* candidates(id: HistoryId, after: TransactionPosition, queued: readonly IndexedBlock[]) {
    for (const each of queued.toReversed())
      for (const at of indexesIn(histories, each, id).toReversed())
        yield { height: each.block.header.height, index: at };
    yield* index.before(historyTag(index.secret, id), after, from());
  }

  return {
    get from() {
      return from();
    },
    async page(id, after, limit) {
      const positions: TransactionPosition[] = [];
      for (const position of candidates(id, after, await writeBehind.searchable(after.height))) {
        if (positions.length >= limit || position.height < from()) break;
        if (numberOf(position) < numberOf(positions.at(-1) ?? after)) positions.push(position);
      }
      return positions;
    },
  };
}
