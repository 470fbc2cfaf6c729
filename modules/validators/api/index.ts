import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { findOpenProposal, unchecked } from '../../../ledger/system/validators/proposal.ts';
import { tallyOf } from '../../../ledger/system/validators/tally.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import {
  type ChainReader,
  entriesPage,
  type Method,
  type ModuleApi,
  memberText,
  memoryPage,
  method,
  pageObject,
  pageParams,
  runInTurn,
  type StateReader,
} from '../../../node/module.ts';
import { notFinalYet } from '../../../server/errors.ts';
import {
  countNumber,
  extended,
  hashText,
  heightNumber,
  named,
  note,
  showing,
  timeText,
} from '../../../server/schemas.ts';
import { getActivity } from './activity.ts';
import { getParameters } from './parameters.ts';
import { listAwaited, pollReadiness } from './readiness.ts';
import { changeObject, presentChange, presentValidator, uncheckedFlag, validatorObject } from './schemas.ts';
import { formerValidators, validatorsAt } from './sets.ts';

const proposalObject = named(
  'ProposalState',
  'A proposed change of the validators, administrators, rules, ether, parameters, engine or a module, and its votes.',
  v.object({
    id: hashText,
    change: changeObject,
    isUnchecked: uncheckedFlag,
    proposer: memberText,
    until: timeText,
    votes: note('The members that voted for it.', v.array(memberText)),
    inFavour: note('The voting power of these members.', countNumber),
    needed: note('The voting power that accepts the proposal.', showing(3, countNumber)),
  }),
);

export const validatorsApi: ModuleApi = {
  name: 'validators',
  methods: ({ state, chain, services }) => [
    list(state),
    listProposals(state, chain),
    listAwaited(state, chain),
    pollReadiness(services),
    getParameters(state, chain),
    getActivity(state, chain),
  ],
};

function list(state: StateReader): Method {
  return method({
    name: 'validator_list',
    summary: 'Lists the validators that decide the block after a height, in the order of their keys.',
    params: { height: v.optional(heightNumber), ...pageParams },
    result: extended(pageObject(validatorObject), { height: heightNumber, totalPower: countNumber }),
    errors: ['NOT_FINAL_YET'],
    async handler({ height, ...request }, context) {
      const { newest } = state.range();
      const at = height ?? newest;
      if (at > newest) return err(notFinalYet(at, newest));
      const found =
        at === newest
          ? ok(validatorsAt(state.newest()))
          : await runInTurn('list', context, async () => ok(await formerValidators(state, at)));
      if (!found.ok) return found;
      const all = found.value;
      const { items, next } = memoryPage(all, each => each.key, request);
      const totalPower = all.reduce((sum, each) => sum + each.power, 0);
      return ok({ items: items.map(presentValidator), next, height: at, totalPower });
    },
  });
}

function listProposals(state: StateReader, chain: ChainReader): Method {
  return method({
    name: 'validator_listProposals',
    summary:
      'Lists the open proposals, with the members in favour and the voting ' +
      'power that they have and need. Votes refer to the id of a proposal.',
    params: pageParams,
    result: pageObject(proposalObject),
    handler(request, context) {
      return entriesPage(state, 'validators/proposal/', request, context, view => {
        const { engine, now } = chain.status();
        // An overlay decodes the validator set once, not for each vote.
        const decoded = new Overlay(view);
        return id => {
          const proposal = findOpenProposal(view, id as TransactionId, now);
          if (proposal === null) return null;
          const { change, proposer, expires } = proposal;
          const { votes, inFavour, needed } = tallyOf(decoded, engine, change, proposal.votes);
          return {
            id,
            change: presentChange(change),
            isUnchecked: unchecked.get(view, id as TransactionId) !== null,
            proposer,
            until: formatTimestamp(expires),
            votes,
            inFavour,
            needed,
          };
        };
      });
    },
  });
}
