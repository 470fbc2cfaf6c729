import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { publicKey } from '../../types/ids.ts';
import { payEarned } from './earnings.ts';
import { rewardPool, stakingParams } from './params.ts';
import { accruedBond, EARNED_UNIT, stakes, withBond } from './stake.ts';

/**
 * Pays the rewards of the sender's bond, in whole base units, from the reward pool that genesis has set aside. If the
 * pool is too small, the rest remains owed.
 */
export const claim = operation({
  kind: 'staking.claim',
  schema: struct({ validator: publicKey }),
  refusals: ['STAKING_OFF', 'UNKNOWN_VALIDATOR', 'NOTHING_EARNED', 'REWARDS_EXHAUSTED'],
  apply(context, { validator }) {
    const { state, sender, time } = context;
    const params = stakingParams.get(state);
    if (params === null) return refuse('STAKING_OFF');
    const stake = stakes.get(state, validator);
    if (stake === null) return refuse('UNKNOWN_VALIDATOR', validator);
    const bond = accruedBond(params, stake, sender.address, time);
    if (bond === null || bond.earned < EARNED_UNIT) return refuse('NOTHING_EARNED', validator);
    if (rewardPool.get(state) === null) return refuse('REWARDS_EXHAUSTED', params.token);
    stakes.set(state, withBond(stake, payEarned(context, params, validator, bond)), validator);
    return done;
  },
});
