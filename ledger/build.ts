import type { Rules } from './admission.ts';
import type { BlockState } from './block-state.ts';
import { configAfter } from './chain-config.ts';
import { BlockExecution, type ExecutionResult, type InvalidTransaction } from './execute.ts';
import { moduleNameOf } from './module/installed.ts';
import { type BlockAttributes, nextStateInSteps } from './next-state.ts';
import { READINESS_DECLARED } from './rules-version.ts';
import type { Work } from './state/meter.ts';
import { awaitedIn, isImminent, roundMsOf } from './system/validators/readiness.ts';
import type { IdentifiedBlock } from './types/block.ts';
import type { BlockId, Millis } from './types/ids.ts';
import type { Coroutine } from './types/support/coroutine.ts';
import { type IdentifiedTransaction, summaryOf } from './types/transaction.ts';

/**
 * What became of an offered transaction. `taken`: it is in the block. `skipped`: it cannot be, for `reason`.
 * `postponed`: the proposer leaves it for a later block, and so the sender's next ones. `full`: the block takes no more
 * transactions, so the source should stop.
 */
export type SelectionResult =
  | { readonly type: 'taken'; readonly work?: Work }
  | { readonly type: 'postponed' | 'full' }
  | { readonly type: 'skipped'; readonly reason: InvalidTransaction };

const NO_WORK: Work = { accesses: 0, weight: 0, changes: 0 };

/** The work that an offered transaction has added to the block. */
export const workOfSelected = (result: SelectionResult): Work => (result.type === 'taken' && result.work) || NO_WORK;

/**
 * Supplies transactions for a block: offers them to `take` one by one until the block is full, and yields after each.
 */
export interface TransactionSource {
  selectTransactions(take: (transaction: IdentifiedTransaction) => SelectionResult): Coroutine<void>;
}

export const sourceOf = (transactions: readonly IdentifiedTransaction[]): TransactionSource => ({
  *selectTransactions(take) {
    for (const each of transactions) {
      if (take(each).type === 'full') return;
      yield;
    }
  },
});

export interface BuildRequest extends BlockAttributes {
  readonly parent: BlockId;
}

/**
 * After this many transactions that exceed the block's remaining size, the block counts as full. A smaller one might
 * still fit, but the search must end.
 */
const OVERSIZED_MAX = 32;

interface BlockInProgress {
  readonly execution: BlockExecution;
  readonly pausedModules: readonly string[];
  oversized: number;
}

/**
 * An upgrade takes effect once the validators have tried it on all that its module has written. Under load they would
 * never catch up, so the module's transactions wait for those few blocks, and at most until the round ends.
 */
function pausedModules(rules: Rules, parent: BlockState, time: Millis): string[] {
  if (parent.rulesVersion < READINESS_DECLARED || parent.voted.modules.length === 0) return [];
  const config = configAfter(rules, parent);
  return awaitedIn(parent.tree, config.engine, time)
    .filter(each => !each.isUnchecked && isImminent(each) && time <= each.roundAt + roundMsOf(config))
    .flatMap(({ change }) => (change.type === 'module' ? change.name : []));
}

const isPaused = ({ pausedModules: names }: BlockInProgress, transaction: IdentifiedTransaction): boolean =>
  names.length > 0 && summaryOf(transaction).operations.some(({ kind }) => names.includes(moduleNameOf(kind)));

const FULL: SelectionResult = { type: 'full' };

function take(building: BlockInProgress, transaction: IdentifiedTransaction): SelectionResult {
  if (building.execution.isFull() || building.oversized >= OVERSIZED_MAX) return FULL;
  if (isPaused(building, transaction)) return { type: 'postponed' };
  const receipt = building.execution.applyTransaction(transaction);
  if (receipt.ok) return { type: 'taken', work: building.execution.lastWork() };
  if (receipt.error.code === 'BLOCK_FULL') building.oversized++;
  return { type: 'skipped', reason: receipt.error };
}

export interface BuiltBlock {
  readonly block: IdentifiedBlock;
  readonly executed: ExecutionResult;
  readonly state: BlockState;
}

/**
 * Builds a block on `parent` from the transactions that `source` offers. Skips transactions that would make it invalid.
 */
export function* buildBlock(
  rules: Rules,
  parent: BlockState,
  source: TransactionSource,
  request: BuildRequest,
): Coroutine<BuiltBlock> {
  const execution = new BlockExecution(rules, parent, request.time);
  const building = { execution, pausedModules: pausedModules(rules, parent, request.time), oversized: 0 };
  yield* source.selectTransactions(transaction => take(building, transaction));
  yield;
  const executed = execution.finish();
  const state = yield* nextStateInSteps(rules, parent, executed, request);
  return { block: { id: state.id, header: state.header, transactions: executed.transactions }, executed, state };
}
