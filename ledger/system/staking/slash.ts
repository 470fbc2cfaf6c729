import { operation, refuse } from '../../module/operation.ts';
import { assert } from '../../types/assert.ts';
import type { Millis } from '../../types/ids.ts';
import { holdingOf, putHolding, tokens } from '../tokens/token.ts';
import { equivocation, verifyEquivocation } from './evidence.ts';
import { type StakingParams, stakingParams } from './params.ts';
import { putStake } from './power.ts';
import { atStake, type Bond, closeStake, stakes, withBond } from './stake.ts';

/** Returns what remains of an amount. The burnt part is rounded up, so even the smallest amount loses something. */
const afterSlash = (amount: bigint, percent: number): bigint => amount - (amount * BigInt(percent) + 99n) / 100n;

/**
 * Returns a bond after slashing. This includes everything that cannot be withdrawn yet, whenever the offence was:
 * whoever has the key can sign evidence for any height, and could otherwise choose one after its own unbonding.
 */
function slashBond({ slashPercent }: StakingParams, bond: Bond, time: Millis): Bond {
  const remaining = bond.leaving
    .map(unbonding =>
      unbonding.until < time ? unbonding : { ...unbonding, amount: afterSlash(unbonding.amount, slashPercent) },
    )
    .filter(unbonding => unbonding.amount > 0n);
  return { ...bond, amount: afterSlash(bond.amount, slashPercent), leaving: remaining };
}

/**
 * Slashes a validator that has signed two blocks in one phase of one (height, view). Anyone may submit the evidence.
 * Burns `slashPercent` of everything that is at stake on the validator, and takes its power forever. Evidence does not
 * expire.
 */
export const slash = operation({
  kind: 'staking.slash',
  verifiesSignatures: true,
  usesReserve: true,
  schema: equivocation,
  refusals: [
    'STAKING_OFF',
    'UNKNOWN_VALIDATOR',
    // a validator is slashed only once, otherwise whoever has its key could burn everything that others have staked on
    // it
    'ALREADY_SLASHED',
    'SAME_STATEMENT', // both are for the same block, which is no offence
    'BAD_EVIDENCE', // a signature is not by the offender for this statement
    'LAST_VALIDATOR',
  ],
  apply(context, evidence) {
    const { state, time, emit } = context;
    const { offender } = evidence;
    const params = stakingParams.get(state);
    if (params === null) return refuse('STAKING_OFF');
    const before = stakes.get(state, offender);
    if (before === null) return refuse('UNKNOWN_VALIDATOR', offender);
    if (before.status === 'slashed') return refuse('ALREADY_SLASHED', offender);
    if (evidence.first.block === evidence.second.block) return refuse('SAME_STATEMENT', evidence.first.block);
    if (!verifyEquivocation(params.chainId, evidence)) return refuse('BAD_EVIDENCE', offender);
    const closed = closeStake(params, before, 'slashed', time);
    const bonds = closed.bonds.map(bond => slashBond(params, bond, time));
    const losses = closed.bonds.map((bond, i) => atStake(bond) - atStake(bonds[i]!));
    const burnt = losses.reduce((sum, each) => sum + each, 0n);
    const token = tokens.get(state, params.token);
    assert(token !== null && token.supply >= burnt, 'more at stake than there is');
    tokens.set(state, { ...token, supply: token.supply - burnt }, params.token);
    emit('staking.slashed', { validator: offender, height: String(evidence.height), burnt: String(burnt) });
    // One event for each account, so that its history explains the loss.
    for (const [i, { account }] of bonds.entries()) {
      const lost = losses[i]!;
      if (lost === 0n) continue;
      const holding = holdingOf(state, params.token, account);
      putHolding(state, params.token, account, holding, { ...holding, staked: holding.staked - lost });
      emit('staking.burnt', { validator: offender, account, amount: String(lost) });
    }
    return putStake(context, params, offender, bonds.reduce(withBond, closed), false);
  },
});
