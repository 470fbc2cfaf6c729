import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { type Address, address } from '../../types/address.ts';
import { compareText } from '../../types/bytes.ts';
import { ascending, bigUint, list, oneOf, struct } from '../../types/codec.ts';
import { type MemberId, type Millis, memberId, type NodeId, timestamp } from '../../types/ids.ts';
import { accounts } from '../members/account.ts';
import { name } from '../names.ts';
import { amount, positiveAmount } from '../tokens/token.ts';
import { type StakingParams, stakingParams } from './params.ts';

/**
 * Maximum number of accounts that can stake on one validator. All stakes on a validator are in one state entry, which
 * this keeps below 20 KB.
 */
export const BONDS_MAX = 64;
/**
 * Once this many accounts have a bond, only accounts of the validator's own member can add one. So strangers cannot
 * take all places.
 */
export const OPEN_BONDS_MAX = 48;
/**
 * Accounts of one other member that can stake on a validator. So no member can take all open places with one unit for
 * each, and keep the rest out.
 */
export const MEMBER_BONDS_MAX = 8;
/** Parts of one bond that can be unbonding at a time. */
export const LEAVING_MAX = 8;
/** Rewards are counted in 10^-15 base units: trillionths a second, for each ms. So nothing is lost to rounding. */
export const EARNED_UNIT = 1_000_000_000_000_000n;
const EARNED_BYTES = 32;

/** A part of a bond that is unbonding: it has no power, but can still be slashed. */
export interface Leaving {
  readonly amount: bigint;
  /** It can be withdrawn in blocks after this time. */
  readonly until: Millis;
}

/** The stake of one account on one validator. */
export interface Bond {
  readonly account: Address;
  readonly amount: bigint;
  /** The time up to which `earned` is counted. */
  readonly since: Millis;
  /** In units of 1 / {@link EARNED_UNIT} of a base unit. */
  readonly earned: bigint;
  /** In the order of unbonding. */
  readonly leaving: readonly Leaving[];
}

/**
 * Status of a validator.
 *
 * - `open`: accounts can bond to it.
 * - `leftOut`: it was removed by a vote or a succession, or because only other members than its own had something
 *   bonded. It never has power again, whatever is bonded, but can still be slashed for what it has signed.
 * - `slashed`: it has equivocated. It never has power again.
 */
export const STATUSES = ['open', 'leftOut', 'slashed'] as const;
export type StakeStatus = (typeof STATUSES)[number];

/** A validator with all bonds on it. */
export interface Stake {
  readonly member: MemberId;
  readonly name: string;
  readonly status: StakeStatus;
  /** In ascending order of account. */
  readonly bonds: readonly Bond[];
}

const bond = struct<Bond>({
  account: address,
  amount,
  since: timestamp,
  earned: bigUint(EARNED_BYTES),
  leaving: list(struct<Leaving>({ amount: positiveAmount, until: timestamp }), LEAVING_MAX),
});

export const stakes = entry(
  struct<Stake>({
    member: memberId,
    name,
    status: oneOf(STATUSES),
    bonds: ascending(bond, BONDS_MAX, (a, b) => compareText(a.account, b.account)),
  }),
  (validator: NodeId) => `staking/stake/${validator}`,
);

/** Returns the total amount that counts as power. */
export const bonded = ({ bonds }: Stake): bigint => bonds.reduce((sum, each) => sum + each.amount, 0n);

/** Returns the accounts of the validator's own member that have something bonded on it. */
export const ownBonders = (state: StateReader, { member, bonds }: Stake): readonly Address[] =>
  bonds.flatMap(({ account, amount }) =>
    amount > 0n && accounts.get(state, account)?.member === member ? [account] : [],
  );

/** Returns what a bond has at stake: the amount that counts as power, and what is unbonding. */
export const atStake = ({ amount, leaving }: Pick<Bond, 'amount' | 'leaving'>): bigint =>
  leaving.reduce((sum, each) => sum + each.amount, amount);

/** Returns the total amount that is unbonding. */
export const leaving = ({ bonds }: Stake): bigint =>
  bonds.flatMap(bond => bond.leaving).reduce((sum, each) => sum + each.amount, 0n);

/**
 * Returns an account's bond with its rewards up to `time`, or null if it has none. Validators that are not open earn
 * nothing.
 */
export function accruedBond(params: StakingParams, stake: Stake, account: Address, time: Millis): Bond | null {
  const bond = stake.bonds.find(held => held.account === account);
  return bond === undefined ? null : accrue(params, stake, bond, time);
}

function accrue({ rewardPpt }: StakingParams, { status }: Stake, bond: Bond, time: Millis): Bond {
  const rate = status === 'open' ? BigInt(rewardPpt) : 0n;
  return { ...bond, since: time, earned: bond.earned + bond.amount * BigInt(time - bond.since) * rate };
}

/** Returns the stake with a status in which it has no power. Its bonds keep the rewards earned up to `time`. */
export const closeStake = (
  params: StakingParams,
  stake: Stake,
  status: Exclude<StakeStatus, 'open'>,
  time: Millis,
): Stake => ({
  ...stake,
  status,
  bonds: stake.bonds.map(bond => accrue(params, stake, bond, time)),
});

/**
 * Marks a validator that a succession has removed from the set, so that it never gets power again. Does nothing if the
 * network does not stake.
 */
export function excludeValidator(state: ModuleState, key: NodeId, time: Millis): void {
  const params = stakingParams.get(state);
  if (params !== null) stakes.set(state, closeStake(params, stakes.get(state, key)!, 'leftOut', time), key);
}

const isEmpty = ({ amount, earned, leaving }: Bond): boolean =>
  amount === 0n && earned < EARNED_UNIT && leaving.length === 0;

/**
 * Returns the stake with `bond` in place of the account's previous one. The bond is removed if nothing is left of it.
 */
export function withBond(stake: Stake, bond: Bond): Stake {
  const others = stake.bonds.filter(other => other.account !== bond.account);
  const bonds = isEmpty(bond) ? others : [...others, bond].sort((a, b) => compareText(a.account, b.account));
  return { ...stake, bonds };
}
