import { operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { publicKey } from '../../types/ids.ts';
import { positiveAmount } from '../tokens/token.ts';
import { stakingParams } from './params.ts';
import { leaveOut, putStake, STAKE_REFUSALS } from './power.ts';
import { accruedBond, bonded, LEAVING_MAX, ownBonders, stakes, withBond } from './stake.ts';

/**
 * Unbonds `amount` of the sender's bond. From the next height on it has no power, but for `unbondingMs` it can still be
 * slashed. An open validator whose own member has unbonded everything is removed from the set, whatever others have
 * bonded to it: nobody would operate it.
 */
export const unbond = operation({
  kind: 'staking.unbond',
  usesReserve: true,
  schema: struct({ validator: publicKey, amount: positiveAmount }),
  refusals: [
    'STAKING_OFF',
    'UNKNOWN_VALIDATOR',
    'INSUFFICIENT_BOND',
    'BOND_TOO_SMALL', // something stays, but less than one unit
    'TOO_MANY_LEAVING', // eight parts are unbonding; withdraw first
    ...STAKE_REFUSALS,
  ],
  apply(context, { validator, amount }) {
    const { state, sender, time, emit } = context;
    const params = stakingParams.get(state);
    if (params === null) return refuse('STAKING_OFF');
    const stake = stakes.get(state, validator);
    if (stake === null) return refuse('UNKNOWN_VALIDATOR', validator);
    const bond = accruedBond(params, stake, sender.address, time);
    if (bond === null || bond.amount < amount) return refuse('INSUFFICIENT_BOND', String(bond?.amount ?? 0n));
    const remaining = bond.amount - amount;
    if (remaining > 0n && remaining < params.unit) return refuse('BOND_TOO_SMALL', String(params.unit));
    if (bond.leaving.length >= LEAVING_MAX) return refuse('TOO_MANY_LEAVING', String(LEAVING_MAX));
    const until = time + params.unbondingMs;
    const leaving = [...bond.leaving, { amount, until }];
    emit('staking.unbonded', { validator, account: sender.address, amount: String(amount), until: String(until) });
    const after = withBond(stake, { ...bond, amount: remaining, leaving });
    const isAbandoned =
      stake.status === 'open' &&
      sender.member === stake.member &&
      bonded(after) > 0n &&
      ownBonders(state, after).length === 0;
    const outcome = putStake(context, params, validator, after);
    return outcome.ok && isAbandoned ? leaveOut(context, params, validator, after) : outcome;
  },
});
