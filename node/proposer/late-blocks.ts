/**
 * Gives the transactions of a block that took too long for its view another chance in the next, which is longer. They
 * have used up the time of their members. In a network of one or two validators the same one builds again: it would
 * leave them out, and try them again in a short view at a later height, until they expire.
 */
import type { Params } from '../../consensus/core.ts';
import type { BlockId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { SelectionRule } from './selection.ts';

/** A block whose transactions took less than this part of the view timeout has failed for another reason. */
const SLOW_SHARE = 1 / 10;
/**
 * How often a block's transactions are repeated at one height. Without this bound, a transaction that fits into no view
 * would stop the network.
 */
const REPEATS_MAX = 1;

export interface LateBlocks {
  /** Begins a block on `parent`. The rule takes everything, and notes whether the block is slow. */
  ruleFor(parent: BlockId): SelectionRule;
  /** Whether that block may have the transaction although its member is over its share. It must be charged again. */
  isRepeated(transaction: IdentifiedTransaction): boolean;
  /** Whether slow blocks have failed so often at this height that the next must do without their transactions. */
  hasGivenUp(): boolean;
}

export function createLateBlocks(params: Pick<Params, 'viewTimeoutMs'>): LateBlocks {
  /** The last slow block. `count`: how many there were on its parent. */
  let slow: { readonly parent: BlockId; readonly ids: readonly string[]; readonly count: number } | null = null;
  let repeated = new Set<string>();
  return {
    ruleFor(parent) {
      if (slow?.parent !== parent) slow = null;
      const count = slow?.count ?? 0;
      repeated = new Set(count <= REPEATS_MAX ? slow?.ids : []);
      const ids: string[] = [];
      const slowAt = performance.now() + SLOW_SHARE * params.viewTimeoutMs;
      return {
        choose: () => 'take',
        executed(transaction, result) {
          if (result.type !== 'taken') return;
          ids.push(transaction.id);
          if (performance.now() >= slowAt) slow = { parent, ids, count: count + 1 };
        },
      };
    },
    hasGivenUp: () => (slow?.count ?? 0) > REPEATS_MAX,
    isRepeated: ({ id }) => repeated.has(id),
  };
}
