import {
  activeSet,
  formerSetHeight,
  type RegisteredValidator,
  SET_HISTORY_PREFIX,
  setHistory,
} from '../../../ledger/system/validators/active-set.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { StateReader, StateVersion } from '../../../node/module.ts';

/** The validators in the state after a block, which decide the next block. */
export function validatorsAt(state: StateVersion): readonly RegisteredValidator[] {
  return activeSet.get(state)?.validators ?? [];
}

/**
 * The validators that decided the block after `height`. The newest state contains every validator set that ever
 * existed, by the height of the block that created it. Searches by bisection.
 */
export async function formerValidators(
  state: Pick<StateReader, 'list' | 'newest'>,
  height: Height,
): Promise<readonly RegisteredValidator[]> {
  const current = activeSet.get(state.newest());
  if (current !== null && current.since <= height) return current.validators;
  // A set was created at `found`, and none after `end` up to `height`.
  let found = 0;
  let end = height;
  while (found < end) {
    const middle = Math.floor((found + end) / 2);
    const [next] = await state.list(SET_HISTORY_PREFIX, setHistory.path(middle), 1, height);
    if (next !== undefined && formerSetHeight(next[0]) <= end) found = formerSetHeight(next[0]);
    else end = middle;
  }
  return setHistory.get(state.newest(), found)?.validators ?? [];
}
