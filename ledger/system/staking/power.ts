import { entry } from '../../module/entry.ts';
import { type Context, done, type ModuleState, type Outcome, refuse } from '../../module/operation.ts';
import type { Address } from '../../types/address.ts';
import { compareText } from '../../types/bytes.ts';
import { struct, uint } from '../../types/codec.ts';
import { type Height, height, type NodeId } from '../../types/ids.ts';
import { TOTAL_POWER_MAX, totalPower, VALIDATORS_MAX } from '../../types/validator.ts';
import { canVote, lacksNode } from '../members/member.ts';
import { activeSet, findValidator, putActiveSet, type RegisteredValidator } from '../validators/active-set.ts';
import { isSafePowerChange, type Size, sizeOf } from '../validators/change.ts';
import type { StakingParams } from './params.ts';
import { bonded, closeStake, ownBonders, type Stake, stakes } from './stake.ts';

/**
 * Maximum number of validators of one member in the set. Without it, a member could take all places with one unit for
 * each, and keep everyone else out.
 */
export const MEMBER_VALIDATORS_MAX = 8;

/** How much power was added and removed in one block. */
interface Movement {
  readonly height: Height;
  /** Size of the set before the block. */
  readonly size: Size;
  readonly moved: number;
}

/** For the last block that changed power. */
export const movement = entry(
  struct<Movement>({ height, size: struct<Size>({ total: uint(), validators: uint() }), moved: uint() }),
  () => 'staking/movement',
);

/**
 * Returns the power of a stake: the number of whole units bonded, or 0 if the validator is not open. This may be more
 * than {@link TOTAL_POWER_MAX}, which a set cannot have.
 */
const powerOfStake = ({ unit }: StakingParams, stake: Stake): bigint =>
  stake.status === 'open' ? bonded(stake) / unit : 0n;

function setWith(
  set: readonly RegisteredValidator[],
  key: NodeId,
  { member, name }: Stake,
  power: number,
): readonly RegisteredValidator[] {
  const others = set.filter(validator => validator.key !== key);
  return power === 0 ? others : [...others, { key, power, member, name }].sort((a, b) => compareText(a.key, b.key));
}

/**
 * Records how much power moves in this block. Returns whether all changes in this block together are safe, see
 * {@link isSafePowerChange}.
 */
function recordMovement(
  state: ModuleState,
  at: Height,
  before: readonly RegisteredValidator[],
  next: readonly RegisteredValidator[],
): boolean {
  const last = movement.get(state);
  const start = last?.height === at ? last : { height: at, size: sizeOf(before), moved: 0 };
  const moved = start.moved + Math.abs(totalPower(next) - totalPower(before));
  movement.set(state, { ...start, moved });
  return isSafePowerChange(start.size, sizeOf(next), moved);
}

/** What {@link putStake} refuses, in this order. */
export const STAKE_REFUSALS: readonly string[] = [
  'MEMBER_LACKS_ROLE', // its member cannot vote any more
  'TOO_MANY_VALIDATORS', // 128, or eight of the member
  'NODE_NEEDED', // its member has no node for another validator
  'LAST_VALIDATOR',
  'TOO_MUCH_POWER', // a total above 2^48
  'MOVES_TOO_MUCH_POWER', // more than isSafePowerChange allows in one block; try again in the next
];

/**
 * Writes a validator's stake. If this changes its power, also writes the set for the next height. Any amount of power
 * may move unless `isLimited`: a validator with a third of the power could otherwise never be removed at once.
 */
export function putStake(
  { state, height, emit }: Pick<Context, 'state' | 'height' | 'emit'>,
  params: StakingParams,
  key: NodeId,
  stake: Stake,
  isLimited = true,
): Outcome {
  stakes.set(state, stake, key);
  const { validators: before } = activeSet.get(state)!;
  const currentValidator = findValidator(before, key);
  const power = powerOfStake(params, stake);
  if (power === BigInt(currentValidator?.power ?? 0)) return done;
  if (currentValidator === null) {
    if (!canVote(state, stake.member)) return refuse('MEMBER_LACKS_ROLE', 'validate');
    if (before.length >= VALIDATORS_MAX) return refuse('TOO_MANY_VALIDATORS', String(VALIDATORS_MAX));
    const own = before.filter(validator => validator.member === stake.member).length;
    if (own >= MEMBER_VALIDATORS_MAX) return refuse('TOO_MANY_VALIDATORS', String(MEMBER_VALIDATORS_MAX));
    if (lacksNode(state, stake.member, before)) return refuse('NODE_NEEDED', key);
  }
  if (power === 0n && before.length === 1) return refuse('LAST_VALIDATOR', key);
  const total = BigInt(totalPower(before) - (currentValidator?.power ?? 0)) + power;
  if (total > TOTAL_POWER_MAX) return refuse('TOO_MUCH_POWER', String(total));
  const next = setWith(before, key, stake, Number(power));
  if (isLimited && !recordMovement(state, height, before, next)) return refuse('MOVES_TOO_MUCH_POWER', String(power));
  putActiveSet(state, { since: height, validators: next });
  emit('staking.powerChanged', { validator: key, power: String(power) });
  return done;
}

/**
 * Permanently removes an open validator from the set, because its own member has nothing bonded on it any more but
 * others have: nobody would operate it. Refuses LAST_VALIDATOR. Any amount of power can leave, so that others cannot
 * keep a member from taking back its last bond by adding theirs.
 */
export function leaveOut(
  context: Pick<Context, 'state' | 'time' | 'height' | 'emit'>,
  params: StakingParams,
  key: NodeId,
  stake: Stake,
): Outcome {
  context.emit('validators.leftOut', { validator: key, name: stake.name });
  return putStake(context, params, key, closeStake(params, stake, 'leftOut', context.time), false);
}

/** Returns the validators in the set on which `account` is the only one of their own member with a bond. */
export const validatorsBackedOnlyBy = (state: ModuleState, account: Address): readonly NodeId[] =>
  activeSet.get(state)!.validators.flatMap(({ key }) => {
    const stake = stakes.get(state, key);
    if (!stake?.bonds.some(bond => bond.account === account)) return [];
    const bonders = ownBonders(state, stake);
    return bonders.length === 1 && bonders[0] === account ? [key] : [];
  });
