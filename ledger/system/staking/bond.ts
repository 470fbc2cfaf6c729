import { operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { publicKey } from '../../types/ids.ts';
import { accounts } from '../members/account.ts';
import { holdingOf, moveFromBalance, positiveAmount } from '../tokens/token.ts';
import { stakingParams } from './params.ts';
import { putStake, STAKE_REFUSALS } from './power.ts';
import {
  accruedBond,
  BONDS_MAX,
  type Bond,
  bonded,
  MEMBER_BONDS_MAX,
  OPEN_BONDS_MAX,
  stakes,
  withBond,
} from './stake.ts';

/**
 * Stakes `amount` of the sender's balance on a validator, of its own member or of another one (a delegation). The power
 * counts from the next height on.
 */
export const bond = operation({
  kind: 'staking.bond',
  usesReserve: true,
  schema: struct({ validator: publicKey, amount: positiveAmount }),
  refusals: [
    'STAKING_OFF',
    'UNKNOWN_VALIDATOR',
    'VALIDATOR_CLOSED',
    // it is another member's validator, on which nothing is bonded: otherwise strangers could keep a retired key in the
    // set, and thereby its successor out
    'NO_OWN_BOND',
    'INSUFFICIENT_BALANCE',
    'BOND_TOO_SMALL', // less than one unit in total
    'TOO_MANY_BONDS', // 64 accounts on this validator; if it is another member's, 48, or eight of the sender's member
    ...STAKE_REFUSALS,
  ],
  apply(context, { validator, amount }) {
    const { state, sender, time, emit } = context;
    const account = sender.address;
    const params = stakingParams.get(state);
    if (params === null) return refuse('STAKING_OFF');
    const stake = stakes.get(state, validator);
    if (stake === null) return refuse('UNKNOWN_VALIDATOR', validator);
    if (stake.status !== 'open') return refuse('VALIDATOR_CLOSED', validator);
    const isOwn = sender.member === stake.member;
    if (!isOwn && bonded(stake) === 0n) return refuse('NO_OWN_BOND', validator);
    const holding = holdingOf(state, params.token, account);
    if (holding.amount < amount) return refuse('INSUFFICIENT_BALANCE', String(holding.amount));
    const currentBond = accruedBond(params, stake, account, time);
    const before = currentBond ?? { account, amount: 0n, since: time, earned: 0n, leaving: [] };
    const after = { ...before, amount: before.amount + amount };
    if (after.amount < params.unit) return refuse('BOND_TOO_SMALL', String(params.unit));
    const bondsMax = isOwn ? BONDS_MAX : OPEN_BONDS_MAX;
    if (currentBond === null) {
      if (stake.bonds.length >= bondsMax) return refuse('TOO_MANY_BONDS', String(bondsMax));
      const isColleague = ({ account }: Bond) => accounts.get(state, account)?.member === sender.member;
      if (!isOwn && stake.bonds.filter(isColleague).length >= MEMBER_BONDS_MAX)
        return refuse('TOO_MANY_BONDS', String(MEMBER_BONDS_MAX));
    }
    moveFromBalance(state, params.token, account, holding, 'staked', amount);
    emit('staking.bonded', { validator, account, amount: String(amount) });
    return putStake(context, params, validator, withBond(stake, after));
  },
});
