import { type Context, type Outcome, operation, refuse } from '../../module/operation.ts';
import { PROPOSALS_JOINED } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import type { TransactionId } from '../../types/ids.ts';
import { nodes } from '../members/network-node.ts';
import { stakingParams } from '../staking/params.ts';
import { activeSet, findValidator } from './active-set.ts';
import { CHANGE_REFUSALS, type Change, changeConcerns, type FirstChange, firstChange } from './change.ts';
import { checkChange } from './check-change.ts';
import { castVote, VOTE_REFUSALS } from './decision.ts';
import {
  addProposal,
  findOpenProposal,
  findSameProposal,
  isSameChange,
  PROPOSAL_LIFETIME_MS,
  type Proposal,
  proposalsOfValidators,
  unchecked,
} from './proposal.ts';
import { awaitedIn } from './readiness.ts';

/** The changes of validators that bonds decide in a network with staking. */
const STAKING_DECIDES: readonly Change['type'][] = ['add', 'power', 'replace'];

function findEqual(
  { state, time, rulesVersion }: Context,
  change: Change,
  isUnchecked: boolean,
): readonly [TransactionId, Proposal] | undefined {
  if (rulesVersion < PROPOSALS_JOINED) return undefined;
  return [...proposalsOfValidators(state, time)].find(
    ([id, open]) => isSameChange(open.change, change) && (unchecked.get(state, id) !== null) === isUnchecked,
  );
}

/** Whether that version of a module is decided, and waits only for the validators. */
function isDecided(
  { state, config, time, height, rulesVersion }: Context,
  change: Change,
  isUnchecked: boolean,
): boolean {
  if (rulesVersion < PROPOSALS_JOINED || change.type !== 'module' || change.from > height + 1) return false;
  return awaitedIn(state, config.engine, time).some(
    ({ subject, change: waiting, ...record }) =>
      subject === changeConcerns(change) &&
      record.isUnchecked === isUnchecked &&
      waiting.type === 'module' &&
      waiting.from <= height + 1,
  );
}

/** See {@link propose}. */
export function proposeChange(context: Context, change: Change, isUnchecked = false): Outcome {
  const { state, sender, height, time, transaction, emit } = context;
  const equal = findEqual(context, change, isUnchecked);
  // Only its member can name a validator's new key, so that nobody else can pass their own key off as that.
  if (change.type === 'replace' && equal === undefined) {
    const validator = findValidator(activeSet.get(state)!.validators, change.key);
    if (validator !== null && validator.member !== sender.member) return refuse('NOT_YOUR_VALIDATOR', change.key);
  }
  if (!sender.roles.includes('validate')) return refuse('NOT_AUTHORISED', sender.address);
  if (STAKING_DECIDES.includes(change.type) && stakingParams.get(state) !== null) return refuse('STAKING_ON');
  if (equal !== undefined && equal[1].proposer !== sender.member) return castVote(context, ...equal);
  if (findOpenProposal(state, transaction, time) !== null) return refuse('ALREADY_PROPOSED', transaction);
  const same = findSameProposal(state, sender.member, change, time);
  if (same !== null) return refuse('ALREADY_PROPOSED', same);
  if (change.type === 'module' && isDecided(context, change, isUnchecked))
    return refuse('NOTHING_TO_CHANGE', change.name);
  const newKey = change.type === 'replace' ? change.newKey : change.type === 'add' ? change.key : null;
  if (newKey !== null && nodes.get(state, newKey) !== null) return refuse('KEY_OF_NODE', newKey);
  const outcome = checkChange(context, change);
  if (!outcome.ok) return outcome;
  const expires = time + PROPOSAL_LIFETIME_MS;
  const proposal: Proposal = { change, proposer: sender.member, height, expires, votes: [] };
  if (!addProposal(context, transaction, proposal)) return refuse('TOO_MANY_PROPOSALS', sender.member);
  if (isUnchecked) unchecked.set(state, true, transaction);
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
 * days. From version 8 on, it only votes if another member has the same proposal open.
 */
export const propose = operation<{ readonly change: FirstChange }>({
  kind: 'validators.propose',
  usesReserve: true,
  schema: struct({ change: firstChange }),
  refusals: PROPOSAL_REFUSALS,
  apply: (context, { change }) => proposeChange(context, change),
});
