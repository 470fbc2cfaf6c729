/**
 * Chooses the transactions of a block: offers those of the pool to a list of rules, and executes what all of them take.
 */
import type { SelectionResult, TransactionSource } from '../../ledger/build.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { WorkTimer } from './work-timer.ts';

/** `postpone` leaves the transaction, and its sender's next ones, for a later block. `stop` ends the block. */
export type Choice = 'take' | 'postpone' | 'stop';

/** A policy of this node for one block that it builds. Other validators do not check it. */
export interface SelectionRule {
  /** Asked only if all rules before it take the transaction. */
  choose(transaction: IdentifiedTransaction): Choice;
  /** All rules have taken the transaction, and it was executed. It may have turned out invalid. */
  executed(transaction: IdentifiedTransaction, result: SelectionResult, usedMs: Millis): void;
  /** Whether what it has postponed may have a block that would be empty otherwise. The rule is then left out. */
  hasSpareTime?(): boolean;
}

const POSTPONED: SelectionResult = { type: 'postponed' };
const FULL: SelectionResult = { type: 'full' };

/** Calls `execute` with each transaction of `source` that all `rules` take. */
export function* select(
  source: TransactionSource,
  rules: readonly SelectionRule[],
  timer: WorkTimer,
  execute: (transaction: IdentifiedTransaction) => SelectionResult,
): Coroutine<void> {
  let isEmpty = true;
  const postponing = new Set<SelectionRule>();
  yield* source.selectTransactions(transaction => {
    for (const rule of rules) {
      const choice = rule.choose(transaction);
      if (choice === 'take') continue;
      postponing.add(rule);
      return choice === 'stop' ? FULL : POSTPONED;
    }
    timer.start();
    const result = execute(transaction);
    const usedMs = timer.usedMs();
    for (const rule of rules) rule.executed(transaction, result, usedMs);
    if (result.type === 'taken') isEmpty = false;
    return result;
  });
  if (!isEmpty) return;
  const binding = rules.filter(rule => !(postponing.has(rule) && rule.hasSpareTime?.()));
  if (binding.length < rules.length) yield* select(source, binding, timer, execute);
}
