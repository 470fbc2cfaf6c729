/** The validators with their members and names. Judging what peers claim can need them once for each peer. */

import type { Config } from '../../consensus/core.ts';
import type { BlockState } from '../../ledger/block-state.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import type { ChainConfig } from '../../ledger/module/operation.ts';
import { activeSet, type RegisteredValidator } from '../../ledger/system/validators/active-set.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { describeValidators } from './readiness.ts';

const decoded = new WeakMap<ValidatorSet, readonly RegisteredValidator[]>();

/** Reads the state only after a block has written the set. */
export function registeredValidators({ validators, tree }: BlockState): readonly RegisteredValidator[] {
  return decoded.getOrInsertComputed(validators, () => activeSet.get(tree)!.validators);
}

/** The names of validators, for the log. Empty if the ledger lists none of them. */
export const validatorNames = (state: BlockState, keys: readonly NodeId[]): string =>
  describeValidators(registeredValidators(state).filter(({ key }) => keys.includes(key)));

/** The validators of the height above a state, without this node. */
export const otherValidators = ({ validators }: Pick<Config, 'validators'>, self: NodeId | undefined): NodeId[] =>
  validators.map(({ key }) => key).filter(key => key !== self);

/** The engine's configuration for the height above a state. */
export const configOf = (first: ChainConfig, state: BlockState): Config => ({
  validators: state.validators,
  params: configAfter(first, state).consensus,
  epochs: state.voted.epochs,
});
