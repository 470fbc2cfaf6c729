/** What a vote leads to: nothing yet, a change that waits for the validators to be ready, or the change. */

import { type Context, done, type Outcome, refuse } from '../../module/operation.ts';
import { PROPOSALS_OUTDATED, READINESS_DECLARED } from '../../rules-version.ts';
import { compareText } from '../../types/bytes.ts';
import type { TransactionId } from '../../types/ids.ts';
import { dropNode, nodes } from '../members/network-node.ts';
import { stakingParams } from '../staking/params.ts';
import { putStake } from '../staking/power.ts';
import { closeStake, stakes } from '../staking/stake.ts';
import { type ActiveSet, activeSet, powerOf, putActiveSet } from './active-set.ts';
import { setAdministrator } from './administrator.ts';
import { CHANGE_REFUSALS, type Change, changeConcerns, changeTargets, validatorsAfter } from './change.ts';
import { checkChange } from './check-change.ts';
import { changeEngine } from './engine-change.ts';
import { changeModule } from './module-change.ts';
import { changeParameters } from './parameter-change.ts';
import { changeEther } from './parameters.ts';
import { changedAt, endProposalsOn, type Proposal, proposals, removeProposal, unchecked } from './proposal.ts';
import { AWAITED_MAX, awaitedIn, needOf, putReadiness, READINESS_TARGET, subjectOf, UNDECLARED } from './readiness.ts';
import { changeRules } from './rules.ts';
import { tallyOf } from './tally.ts';

/** What {@link castVote} refuses, in this order. */
export const VOTE_REFUSALS: readonly string[] = [
  'NO_VOTING_POWER', // the member has no validator
  'ALREADY_VOTED', // it has voted before, and repeating the vote does not decide now
  // The rest only if this vote decides. One change of the set in each block, so that two cannot add up to more than
  // is allowed; vote again in the next block.
  'ALREADY_CHANGED',
  ...CHANGE_REFUSALS,
  'LAST_ADMINISTRATOR',
  'TOO_MANY_AWAITED',
];

/**
 * Counts a vote of the sender's member. The proposal passes once a quorum of the power is in favour. That is the same
 * quorum as for making a block final, so validators that can continue without a lost one can also remove it.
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
  if (context.rulesVersion < READINESS_DECLARED) return makeChange(context, id, change, current);
  return pass(context, id, proposal, votes);
}

/** Makes the change at once, unless validators have to be ready for it. A module waits in its schedule. */
function pass(context: Context, id: TransactionId, proposal: Proposal, votes: Proposal['votes']): Outcome {
  const { state, sender, config, time, height } = context;
  const { change } = proposal;
  const isUnchecked = unchecked.get(state, id) !== null;
  if (needOf(state, config.engine, change, isUnchecked) === null) return makeChange(context, id, change);
  const record = { ...UNDECLARED, subject: subjectOf(id, change), proposal: id, isUnchecked, since: height };
  if (change.type === 'module') {
    const outcome = makeChange(context, id, change);
    if (outcome.ok) putReadiness(context, record);
    return outcome;
  }
  const awaited = awaitedIn(state, config.engine, time).filter(each => each.change.type !== 'module');
  if (awaited.some(each => each.proposal === id)) {
    if (proposal.votes.includes(sender.member)) return refuse('ALREADY_VOTED', sender.member);
  } else {
    const possible = checkChange(context, change);
    if (!possible.ok) return possible;
    if (awaited.length >= AWAITED_MAX) return refuse('TOO_MANY_AWAITED', String(AWAITED_MAX));
    putReadiness(context, record);
  }
  proposals.set(state, { ...proposal, votes }, id);
  context.emit('validators.passed', { proposal: id, change: change.type, concerns: changeConcerns(change) });
  return done;
}

/** Ends the proposal with its change. A changed set decides the next height. */
export function makeChange(
  context: Context,
  id: TransactionId,
  change: Change,
  current: ActiveSet = activeSet.get(context.state)!,
): Outcome {
  const { state, height, rulesVersion } = context;
  const outcome = applyChange(context, current, change);
  if (!outcome.ok) return outcome;
  removeProposal(context, id);
  for (const target of changeTargets(change)) changedAt.set(state, height, target);
  if (rulesVersion >= PROPOSALS_OUTDATED) endProposalsOn(context, changeTargets(change));
  // Each change may lose the validators that were not ready for it. So all declare again before the next one.
  if (rulesVersion >= READINESS_DECLARED && ('key' in change || change.type === 'engine' || change.type === 'rules'))
    changedAt.set(state, height, READINESS_TARGET);
  context.emit('validators.changed', { proposal: id, change: change.type, concerns: changeConcerns(change) });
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
