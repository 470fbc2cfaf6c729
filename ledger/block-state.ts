import type { Voted } from './chain-config.ts';
import { historyLeaf } from './crypto/ids.ts';
import { appendLeaf, type Frontier } from './crypto/merkle.ts';
import type { DedupWindow } from './dedup-window.ts';
import type { SenderCache } from './sender-cache.ts';
import type { StateReader } from './state/overlay.ts';
import type { Tree } from './state/tree.ts';
import { activeSet, toValidatorSet } from './system/validators/active-set.ts';
import type { IdentifiedHeader } from './types/header.ts';
import type { BlockId } from './types/ids.ts';
import type { ValidatorSet } from './types/validator.ts';

/** The ledger after a block: everything that its child blocks are validated against. */
export interface BlockState extends IdentifiedHeader {
  readonly tree: Tree;
  readonly dedupWindow: DedupWindow;
  /** Cache of sender records, as read from `tree`. */
  readonly senders: SenderCache;
  /** History tree over the block ids from height 0 to this block. */
  readonly history: Frontier;
  /**
   * The validator set that decides the next height. It is the parent's object unless this block has written the set.
   */
  readonly validators: ValidatorSet;
  /** The version of the ledger's rules that the next block follows. */
  readonly rulesVersion: number;
  /** What votes have changed for the next block. It is the parent's object unless this block has changed that. */
  readonly voted: Voted;
}

export const appendHistory = (history: Frontier, id: BlockId): Frontier => appendLeaf(history, historyLeaf(id));

/** Returns the validator set that decides the height after `state`. */
export const validatorsOf = (state: StateReader): ValidatorSet => toValidatorSet(activeSet.get(state)!.validators);
