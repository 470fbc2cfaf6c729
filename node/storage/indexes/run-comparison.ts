/** The part of `index-comparison.ts` for the runs. No block may be committed meanwhile. */

import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { completeInSlices } from '../../../server/scheduling/scheduler.ts';
import type { Level } from '../level/level.ts';
import type { NameIndex } from '../runs/name-index.ts';
import { KIND, kindOf, positionOf } from '../runs/names.ts';
import { checkAt, ENTRY_BYTES, PAGE_ENTRIES, positionAt, readPage } from '../runs/run.ts';
import { type HistoryIndex, transactionNames } from './transaction-names.ts';

export interface EntryComparison {
  /**
   * Compares the entries that were written with a block. Must be called for each block, in order. Returns the names of
   * the indexes in which one is missing or different.
   */
  compare(block: IdentifiedBlock, receipts: readonly Receipt[]): string[];
  /** Returns the names of the indexes that have further entries. Call it after all blocks were compared. */
  findSurplus(): Promise<string[]>;
}

const TITLES: ReadonlyMap<number, string> = new Map([
  [KIND.id, 'the index of transactions'],
  [KIND.history, 'the history of accounts'],
]);

/** `historyFrom` is null if the history is off. */
export function compareRuns(
  level: Level,
  index: NameIndex,
  histories: readonly HistoryIndex[],
  historyFrom: Height | null,
): EntryComparison {
  const hasHistory = (height: Height): boolean => historyFrom !== null && height >= historyFrom;
  /** By kind: how many more entries the blocks have than the runs that were counted. */
  const balances = [0, 0];

  function* countStored(): Coroutine<void> {
    for (const run of index.runs.runs)
      for (let number = 0; number * PAGE_ENTRIES < run.count; number++) {
        const page = readPage(level, run, number);
        for (let at = 0; at < page.byteLength; at += ENTRY_BYTES) {
          const kind = kindOf(checkAt(page, at));
          // Others are left from before the history was turned off.
          if (kind === KIND.id || (kind === KIND.history && hasHistory(positionOf(positionAt(page, at)).height)))
            balances[kind]!--;
        }
        yield;
      }
  }

  return {
    compare(block, receipts) {
      const { height } = block.header;
      const differing: string[] = [];
      for (const names of transactionNames(index.secret, hasHistory(height) ? histories : null, { block, receipts })) {
        const { count, isComplete } = index.check(height, names);
        balances[names.kind]! += count;
        if (!isComplete) differing.push(TITLES.get(names.kind)!);
      }
      return differing;
    },
    async findSurplus() {
      await index.runs.settled();
      await completeInSlices(countStored());
      return [...TITLES].filter(([kind]) => balances[kind]! < 0).map(([, title]) => title);
    },
  };
}
