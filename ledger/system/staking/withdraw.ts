import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { publicKey } from '../../types/ids.ts';
import { holdingOf, moveFromBalance } from '../tokens/token.ts';
import { payEarned } from './earnings.ts';
import { stakingParams } from './params.ts';
import { accruedBond, EARNED_UNIT, stakes, withBond } from './stake.ts';

/**
 * Moves all parts of the sender's bond that have finished unbonding to its balance. If nothing of the bond is left,
 * also pays its rewards, as far as the reward pool lasts, and deletes it: otherwise unpaid rewards would occupy a place
 * on the validator forever.
 */
export const withdraw = operation({
  kind: 'staking.withdraw',
  schema: struct({ validator: publicKey }),
  refusals: ['STAKING_OFF', 'UNKNOWN_VALIDATOR', 'NOTHING_RELEASED'],
  apply(context, { validator }) {
    const { state, sender, time, emit } = context;
    const account = sender.address;
    const params = stakingParams.get(state);
    if (params === null) return refuse('STAKING_OFF');
    const stake = stakes.get(state, validator);
    if (stake === null) return refuse('UNKNOWN_VALIDATOR', validator);
    const bond = accruedBond(params, stake, account, time);
    const leaving = bond?.leaving.filter(unbonding => unbonding.until >= time) ?? [];
    if (bond === null || leaving.length === bond.leaving.length) return refuse('NOTHING_RELEASED', validator);
    const amount = bond.leaving.reduce((sum, each) => (each.until < time ? sum + each.amount : sum), 0n);
    moveFromBalance(state, params.token, account, holdingOf(state, params.token, account), 'staked', -amount);
    emit('staking.withdrawn', { validator, account, amount: String(amount) });
    const isLast = bond.amount === 0n && leaving.length === 0;
    const settled = isLast ? payEarned(context, params, validator, bond) : bond;
    const unpaid = isLast ? settled.earned / EARNED_UNIT : 0n;
    if (unpaid > 0n) emit('staking.unpaid', { validator, account, amount: String(unpaid) });
    stakes.set(state, withBond(stake, { ...settled, leaving, earned: isLast ? 0n : settled.earned }), validator);
    return done;
  },
});
