/** The part of `index-comparison.ts` for the runs. No block may be committed meanwhile. */
import type { Height } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { completeInSlices } from '../../scheduling/scheduler.ts';
import type { Level } from '../level/level.ts';
import { checkAt, ENTRY_BYTES, orderAt, PAGE_ENTRIES, positionAt, readPage } from '../runs/run.ts';
import type { IndexComparison } from './index-comparison.ts';
import { entriesOf, kindOf, OF_HISTORY, OF_ID, positionOf } from './transaction-entries.ts';
import type { TransactionIndex } from './transaction-index.ts';

const NAMES: Readonly<Record<number, string>> = {
  [OF_ID]: 'the index of transactions',
  [OF_HISTORY]: 'the history of accounts',
};

/** `historyFrom` is null if the history is off. */
export function compareRuns(
  level: Level,
  index: TransactionIndex,
  historyFrom: Height | null,
): Pick<IndexComparison, 'compare' | 'findSurplus'> {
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
          if (kind === OF_ID || hasHistory(positionOf(positionAt(page, at)).height)) balances[kind]!--;
        }
        yield;
      }
  }

  return {
    compare(block, receipts) {
      const { height } = block.header;
      const entries = entriesOf(index.secret, hasHistory(height) ? index.histories : null, [{ block, receipts }]);
      const run = index.runs.runs.find(({ first, last }) => first <= height && height <= last);
      const differing = new Set<string>();
      for (let at = 0; at < entries.byteLength; at += ENTRY_BYTES) {
        const tag = { order: orderAt(entries, at), check: checkAt(entries, at) };
        const position = positionAt(entries, at);
        balances[kindOf(tag.check)]!++;
        const found = run && index.runs.positions(run, tag, position + 1).next().value;
        if (found !== position) differing.add(NAMES[kindOf(tag.check)]!);
      }
      return [...differing].sort();
    },
    async findSurplus() {
      await index.runs.settled();
      await completeInSlices(countStored());
      return [OF_ID, OF_HISTORY].filter(kind => balances[kind]! < 0).map(kind => NAMES[kind]!);
    },
  };
}
