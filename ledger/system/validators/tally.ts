import { type Context, done, type Outcome, refuse } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { compareText } from '../../types/bytes.ts';
import { quorumForEngine } from '../../types/certificate.ts';
import type { MemberId, TransactionId } from '../../types/ids.ts';
import { totalPower } from '../../types/validator.ts';
import { dropNode, nodes } from '../members/network-node.ts';
import { hasValidator } from '../members/permissions.ts';
import { stakingParams } from '../staking/params.ts';
import { putStake } from '../staking/power.ts';
import { closeStake, stakes } from '../staking/stake.ts';
import { type ActiveSet, activeSet, powerOf, putActiveSet } from './active-set.ts';
import { setAdministrator } from './administrator.ts';
import { CHANGE_REFUSALS, type Change, changeConcerns, changeTargets, validatorsAfter } from './change.ts';
import { changeEngine, powerToMove } from './engine-change.ts';
import { changeModule } from './module-change.ts';
import { changeParameters } from './parameter-change.ts';
import { changeEther } from './parameters.ts';
import { changedAt, type Proposal, proposals, removeProposal } from './proposal.ts';
import { changeRules } from './rules.ts';

export interface Tally {
  /** The members in favour that still have a validator. */
  readonly votes: readonly MemberId[];
  /** The power of these members, and the power needed for a decision. */
  readonly inFavour: number;
  readonly needed: number;
}

/**
 * Counts the votes of the members in `voted`. Members that have lost all their validators since they voted do not
 * count.
 */
export function tallyOf(state: StateReader, engine: string, change: Change, voted: readonly MemberId[]): Tally {
  const { validators } = activeSet.get(state)!;
  // This also bounds the list by the size of the set, however many members came and went.
  const votes = voted.filter(member => hasValidator(state, member));
  const inFavour = powerOf(validators, each => votes.includes(each.member));
  const total = totalPower(validators);
  const needed = change.type === 'engine' ? powerToMove(engine, change.engine, total) : quorumForEngine(engine)(total);
  return { votes, inFavour, needed };
}

/** What {@link castVote} refuses, in this order. */
export const VOTE_REFUSALS: readonly string[] = [
  'NO_VOTING_POWER', // the member has no validator
  'ALREADY_VOTED', // it has voted before, and repeating the vote does not decide now
  // The rest only if this vote decides. One change of the set in each block, so that two cannot add up to more than
  // is allowed; vote again in the next block.
  'ALREADY_CHANGED',
  ...CHANGE_REFUSALS,
  'LAST_ADMINISTRATOR',
];

/**
 * Counts a vote of the sender's member, and applies the change once a quorum of the power is in favour. The change
 * affects the set for the next height. The quorum is the same as for making a block final, so validators that can
 * continue without a lost one can also remove it.
 */
export function castVote(context: Context, id: TransactionId, proposal: Proposal): Outcome {
  const { state, sender, config, emit } = context;
  const { change } = proposal;
  const current = activeSet.get(state)!;
  if (powerOf(current.validators, each => each.member === sender.member) === 0)
    return refuse('NO_VOTING_POWER', sender.member);
  const voted = [...new Set([...proposal.votes, sender.member])].sort(compareText);
  const { votes, inFavour, needed } = tallyOf(state, config.engine, change, voted);
  emit('validators.voted', { proposal: id, member: sender.member, inFavour: `${inFavour}`, needed: `${needed}` });
  if (inFavour < needed) {
    if (proposal.votes.includes(sender.member)) return refuse('ALREADY_VOTED', sender.member);
    proposals.set(state, { ...proposal, votes }, id);
    return done;
  }
  const outcome = applyChange(context, current, change);
  if (!outcome.ok) return outcome;
  removeProposal(state, id);
  for (const target of changeTargets(change)) changedAt.set(state, context.height, target);
  emit('validators.changed', { proposal: id, change: change.type, concerns: changeConcerns(change) });
  return done;
}

function applyChange(context: Context, { since, validators }: ActiveSet, change: Change): Outcome {
  if (change.type === 'administrator') return setAdministrator(context, change);
  if (change.type === 'rules') return changeRules(context, change);
  if (change.type === 'ether') return changeEther(context, change);
  if (change.type === 'parameters') return changeParameters(context, change);
  if (change.type === 'engine') return changeEngine(context, change);
  if (change.type === 'module') return changeModule(context, change);
  const { state, time, height } = context;
  const staking = stakingParams.get(state);
  // With staking, votes can only remove validators. The removal counts towards the power that bonds move in this block,
  // but is not limited to one in each block: otherwise someone could prevent it by bonding in every block.
  if (staking !== null) {
    const stake = stakes.get(state, change.key);
    // Its member has withdrawn all bonds since the proposal, and declared so many other validators that this one was
    // removed.
    if (stake === null) return refuse('UNKNOWN_VALIDATOR', change.key);
    // A validator that was slashed since the proposal keeps that status, so that it cannot be slashed again.
    return stake.status === 'open'
      ? putStake(context, staking, change.key, closeStake(staking, stake, 'leftOut', time))
      : done;
  }
  if (since === height) return refuse('ALREADY_CHANGED', String(height));
  // The proposal made the key public, and since then someone may have registered it as the connection key of a node.
  // Remove that node. Otherwise any member could keep all new validators out.
  const key = change.type === 'replace' ? change.newKey : change.key;
  const node = nodes.get(state, key);
  if (node !== null) dropNode(context, key, node);
  const next = validatorsAfter(state, validators, change);
  if (!next.ok) return next;
  putActiveSet(state, { since: height, validators: next.validators });
  return done;
}
