import type { Context } from '../../module/operation.ts';
import type { NodeId } from '../../types/ids.ts';
import { addToHolding, holdingOf } from '../tokens/token.ts';
import { rewardPool, type StakingParams } from './params.ts';
import { type Bond, EARNED_UNIT } from './stake.ts';

/**
 * Pays the rewards of a bond in whole base units, as far as the reward pool lasts. Returns the bond with what remains
 * owed.
 */
export function payEarned(
  { state, emit }: Pick<Context, 'state' | 'emit'>,
  { token }: StakingParams,
  validator: NodeId,
  bond: Bond,
): Bond {
  const { account } = bond;
  const pool = rewardPool.get(state) ?? 0n;
  const earned = bond.earned / EARNED_UNIT;
  const paid = earned < pool ? earned : pool;
  if (paid === 0n) return bond;
  rewardPool.set(state, paid === pool ? null : pool - paid);
  addToHolding(state, token, account, holdingOf(state, token, account), paid);
  emit('staking.claimed', { validator, account, amount: String(paid) });
  return { ...bond, earned: bond.earned - paid * EARNED_UNIT };
}
