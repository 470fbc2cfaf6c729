import { type Context, type Outcome, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { nodes } from '../members/network-node.ts';
import { stakingParams } from '../staking/params.ts';
import { activeSet } from './active-set.ts';
import { administratorAfter } from './administrator.ts';
import {
  CHANGE_REFUSALS,
  type Change,
  changeConcerns,
  type FirstChange,
  firstChange,
  validatorsAfter,
} from './change.ts';
import { checkEngineChange } from './engine-change.ts';
import { moduleScheduleAfter } from './module-change.ts';
import { scheduleAfter } from './parameter-change.ts';
import { checkEtherChange } from './parameters.ts';
import { addProposal, findOpenProposal, findSameProposal, PROPOSAL_LIFETIME_MS, type Proposal } from './proposal.ts';
import { checkRulesChange } from './rules.ts';
import { castVote, VOTE_REFUSALS } from './tally.ts';

/** Refuses what the change would be refused for if it were made now. */
function checkChange(context: Context, change: Change): Outcome {
  const { state } = context;
  const { validators } = activeSet.get(state)!;
  if (change.type === 'parameters') return scheduleAfter(context, change);
  if (change.type === 'module') return moduleScheduleAfter(context, change);
  if (change.type === 'engine') return checkEngineChange(context, change);
  if (change.type === 'rules') return checkRulesChange(state, change);
  if (change.type === 'ether') return checkEtherChange(state, change);
  return change.type === 'administrator'
    ? administratorAfter(state, change)
    : validatorsAfter(state, validators, change);
}

/** The changes of validators that bonds decide in a network with staking. */
const STAKING_DECIDES: readonly Change['type'][] = ['add', 'power', 'replace'];

/** See {@link propose}. */
export function proposeChange(context: Context, change: Change): Outcome {
  const { state, sender, height, time, transaction, emit } = context;
  if (!sender.roles.includes('validate')) return refuse('NOT_AUTHORISED', sender.address);
  if (STAKING_DECIDES.includes(change.type) && stakingParams.get(state) !== null) return refuse('STAKING_ON');
  if (findOpenProposal(state, transaction, time) !== null) return refuse('ALREADY_PROPOSED', transaction);
  const same = findSameProposal(state, sender.member, change, time);
  if (same !== null) return refuse('ALREADY_PROPOSED', same);
  const newKey = change.type === 'replace' ? change.newKey : change.type === 'add' ? change.key : null;
  if (newKey !== null && nodes.get(state, newKey) !== null) return refuse('KEY_OF_NODE', newKey);
  const outcome = checkChange(context, change);
  if (!outcome.ok) return outcome;
  const expires = time + PROPOSAL_LIFETIME_MS;
  const proposal: Proposal = { change, proposer: sender.member, height, expires, votes: [] };
  if (!addProposal(state, transaction, proposal, time)) return refuse('TOO_MANY_PROPOSALS', sender.member);
  emit('validators.proposed', { proposal: transaction, change: change.type, concerns: changeConcerns(change) });
  return castVote(context, transaction, proposal);
}

export const PROPOSAL_REFUSALS: readonly string[] = [
  'NOT_AUTHORISED', // no `validate` role
  'STAKING_ON', // bonds determine power, so votes can only remove validators
  'ALREADY_PROPOSED', // by this transaction, or in an open proposal of the member
  'KEY_OF_NODE', // the key of the new validator is the connection key of a node
  ...CHANGE_REFUSALS,
  'TOO_MANY_PROPOSALS', // the member has four open ones
  ...VOTE_REFUSALS,
];

/**
 * Proposes a change and votes for it. The transaction's id becomes the id of the proposal, which expires after seven
 * days.
 */
export const propose = operation<{ readonly change: FirstChange }>({
  kind: 'validators.propose',
  usesReserve: true,
  schema: struct({ change: firstChange }),
  refusals: PROPOSAL_REFUSALS,
  apply: (context, { change }) => proposeChange(context, change),
});
