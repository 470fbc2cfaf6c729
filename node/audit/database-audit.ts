/** Compares all that the database has derived from its blocks with the results of executing them again. */
import { isDeepStrictEqual } from 'node:util';
import type { BlockState } from '../../ledger/block-state.ts';
import type { FinalBlock } from '../../ledger/chain.ts';
import { historyLeaf } from '../../ledger/crypto/ids.ts';
import { EMPTY_FRONTIER, nodesCompletedBy } from '../../ledger/crypto/merkle.ts';
import { treeSize } from '../../ledger/state/tree.ts';
import { equalOptionalBytes } from '../../ledger/types/bytes.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { UNDO_BLOCKS } from '../storage/level/level.ts';
import type { StateValues } from '../storage/state-values.ts';
import type { Store } from '../storage/store.ts';
import type { Report } from './finding.ts';

export type ExecutedBlock = Omit<FinalBlock, 'failures'>;

/** Both methods fail with STORE_DAMAGED if a value cannot be read. `state` is that after the block. */
export interface DatabaseAudit {
  /** Must be called for every block in the database, in order and from block 0 on. */
  add(executed: ExecutedBlock, state: BlockState): void;
  /** Compares the final state, and looks for index entries that belong to no block. */
  finish(state: BlockState): Promise<void>;
}

/** `last` is the height of the last final block, which may be in the log only. */
export function createDatabaseAudit(store: Store, last: Height, report: Report): DatabaseAudit {
  const indexes = store.compareIndexes();
  let historyBefore = EMPTY_FRONTIER;

  function compareHistory({ id, header, history }: BlockState): void {
    const { frontier, node } = store.blockHistory;
    if (frontier.size === history.size && !isDeepStrictEqual(frontier.peaks, history.peaks))
      report('HISTORY_DIFFERS', 'the hashes from which the node starts are not those of the blocks');
    for (const [level, hash] of nodesCompletedBy(historyBefore, historyLeaf(id)).entries())
      if ((node(level, Math.floor(header.height / 2 ** level)) ?? hash) !== hash)
        report('HISTORY_DIFFERS', 'a hash from which proofs are made is not that of the blocks');
    historyBefore = history;
  }

  /** Compares the states that the records lead back to, so it does not matter if one names an unchanged key. */
  function compareUndo({ header, tree }: BlockState, executed: StateValues): void {
    const stored = store.undo(header.height);
    const before = (undo: StateValues, key: string) => (undo.has(key) ? undo.get(key)! : tree.get(key));
    const isEqual =
      stored !== null &&
      [...stored.keys(), ...executed.keys()].every(key =>
        equalOptionalBytes(before(stored, key), before(executed, key)),
      );
    if (!isEqual) report('STATE_DIFFERS', 'the state before this block is missing or different on disk');
  }

  async function compareState({ tree }: BlockState): Promise<void> {
    let missing = treeSize(tree);
    for await (const page of store.stateEntries()) {
      for (const [key, value] of page)
        if (!equalOptionalBytes(tree.get(key), value))
          return report('STATE_DIFFERS', `${JSON.stringify(key)} on disk is not as the blocks left it`);
      missing -= page.length;
    }
    if (missing > 0) report('STATE_DIFFERS', `${missing} entries are not on disk`);
  }

  return {
    add(executed, state) {
      const { block, receipts, undo } = executed;
      const { height } = block.header;
      if (!indexes.hasReceipts(height, receipts)) report('RECEIPTS_DIFFER', 'not those that executing the block gives');
      for (const name of indexes.compare(block, receipts)) report('INDEX_DIFFERS', name);
      if (!store.past.matches(executed)) report('INDEX_DIFFERS', 'the past state of contracts');
      compareHistory(state);
      if (height > last - UNDO_BLOCKS) compareUndo(state, undo);
    },
    async finish(state) {
      await compareState(state);
      for (const name of await indexes.findSurplus())
        report('INDEX_DIFFERS', `${name} has entries that belong to no block`);
    },
  };
}
