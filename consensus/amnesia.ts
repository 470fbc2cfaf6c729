/**
 * When a validator without a vote record may vote. Unless its host knows that the key is new, it may have signed votes
 * that it no longer knows, and a new vote could contradict one. No answer of others shows that a network is new: those
 * who know better may be down. So it asks all nodes for their status, and stays silent until it knows a height above
 * all its lost votes.
 *
 * Let H be the height above its ledger's head. Suppose that a quorum of the validators of H, all with records, have
 * answered since its start that they had not voted at H. That quorum shares an honest validator with any quorum that
 * decides H, so H was undecided when the record was lost. Nobody votes above a height that is undecided, so no lost
 * vote lies above H. The validator leaves H to the others, and votes from H + 1.
 *
 * Both quorums are of the validators of H, so the validators may change in any way. And any number of them may lose
 * their records: one that has recovered reports a record only once its final height has reached all its lost votes.
 */
import type { Height, Millis, NodeId } from '../ledger/types/ids.ts';
import type { ValidatorSet } from '../ledger/types/validator.ts';
import { powerOf } from './quorum.ts';

/** What a validator has answered. */
export interface Report {
  /** Its final height. */
  readonly height: Height;
  /** It had cast no vote above this height at some time since this node started. null if it has no record. */
  readonly votedUpTo: Height | null;
}

/** When the validator last answered. */
export interface Answered {
  readonly at: Millis;
}

export type Reports = ReadonlyMap<NodeId, Report & Answered>;

/**
 * Returns the record of an earlier run if it still restricts this validator. A record whose height is below its
 * `votesFrom` contains no votes: the validator was still waiting to reach `votesFrom`. With the operator's consent
 * (`votesLost`) it is ignored, and so is that wait.
 */
export const bindingRecord = <R extends { readonly votesFrom: Height; readonly height: Height }>(
  stored: R | null,
  votesLost: boolean,
): R | null => (votesLost && stored !== null && stored.height < stored.votesFrom ? null : stored);

/** What a validator without a record bases its decision on. */
export interface RecoveryInput<R extends Report = Report> {
  /** The validators of the height above `final`. */
  readonly validators: ValidatorSet;
  readonly quorum: number;
  readonly self: NodeId;
  /** The validator's own final height. */
  readonly final: Height;
  readonly reports: ReadonlyMap<NodeId, R>;
  /** Whether the time for late answers is over. */
  readonly isWaitOver: boolean;
  /** Whether the operator accepts that the validator may contradict a lost vote. */
  readonly hasConsent: boolean;
  /** Whether the key has never voted. */
  readonly isNew: boolean;
}

/** Whether the other validators that have records, and had cast no vote above `height`, are a quorum. */
function hasQuorumUpTo({ validators, quorum, self, reports }: RecoveryInput, height: Height): boolean {
  return powerOf(validators, key => key !== self && (reports.get(key)?.votedUpTo ?? Infinity) <= height) >= quorum;
}

export const hasQuorumOfRecords = (input: RecoveryInput): boolean => hasQuorumUpTo(input, Number.MAX_SAFE_INTEGER);

/** Whether the height above `final` was undecided when the record was lost, so that no lost vote lies above it. */
export const boundsLostVotes = (input: RecoveryInput): boolean => hasQuorumUpTo(input, input.final);

/**
 * Whether a quorum including this validator has answered, each other validator has answered or had time to, and no
 * report is higher than its own final height. If a validator reports blocks that it does not deliver, this one keeps
 * waiting: that validator may be the only one that still has them. With consent it always waits for late answers, as
 * validators that its ledger does not know may have been admitted.
 */
export function isCaughtUp({ validators, quorum, self, final, reports, isWaitOver, isNew }: RecoveryInput): boolean {
  for (const { height } of reports.values()) if (height > final) return false;
  const answered = (key: NodeId): boolean => key === self || reports.has(key);
  if (powerOf(validators, answered) < quorum) return false;
  return isWaitOver || (isNew && validators.every(({ key }) => answered(key)));
}

/**
 * Whether the validator may vote as soon as it {@link isCaughtUp}, without a bound on lost votes. That takes a new key
 * or the operator's consent. If the others continue without it, it waits all the same: consent is a risk, and a key
 * that looks new may be a restored copy of a home from before its first start.
 */
export function mayVoteAtOnce(
  { validators, self, final, hasConsent, isNew }: RecoveryInput,
  othersContinue: boolean,
): boolean {
  if (isNew && final === 0) return true;
  // A key that is not a validator yet may be needed as soon as it is admitted.
  const isDispensable = othersContinue && validators.some(({ key }) => key === self);
  return (isNew || hasConsent) && !isDispensable;
}

/** Returns the first height at which the validator may vote, or null while too little is known. */
export function firstVoteHeight(input: RecoveryInput): Height | null {
  const open = input.final + 1;
  if (mayVoteAtOnce(input, hasQuorumOfRecords(input))) return isCaughtUp(input) ? open : null;
  return boundsLostVotes(input) ? open + 1 : null;
}
