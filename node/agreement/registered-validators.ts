/** The validators with their members and names. Judging what peers claim can need them once for each peer. */
import type { BlockState } from '../../ledger/block-state.ts';
import { activeSet, type RegisteredValidator } from '../../ledger/modules/validators/active-set.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';

const decoded = new WeakMap<ValidatorSet, readonly RegisteredValidator[]>();

/** Reads the state only after a block has written the set. */
export function registeredValidators({ validators, tree }: BlockState): readonly RegisteredValidator[] {
  if (!decoded.has(validators)) decoded.set(validators, activeSet.get(tree)!.validators);
  return decoded.get(validators)!;
}
