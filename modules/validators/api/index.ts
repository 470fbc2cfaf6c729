import * as v from 'valibot';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import type { RegisteredValidator } from '../../../ledger/system/validators/active-set.ts';
import type { Change } from '../../../ledger/system/validators/change.ts';
import { change } from '../../../ledger/system/validators/change.ts';
import { findOpenProposal } from '../../../ledger/system/validators/proposal.ts';
import { tallyOf } from '../../../ledger/system/validators/tally.ts';
import { VOTABLE_ENGINES } from '../../../ledger/types/epoch.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import {
  addressText,
  annotated,
  type ChainReader,
  countNumber,
  entriesPage,
  extended,
  formatTimestamp,
  hashText,
  heightNumber,
  keyText,
  type Method,
  type ModuleApi,
  memberText,
  memoryPage,
  method,
  named,
  note,
  notFinalYet,
  pageObject,
  pageParams,
  presentValue,
  runInTurn,
  type StateReader,
  showing,
  textLike,
  timeText,
  type ValueOf,
} from '../../../node/module.ts';
import { getActivity } from './activity.ts';
import { getParameters, valueObject } from './parameters.ts';
import { formerValidators, validatorsAt } from './sets.ts';

const validatorObject = named(
  'ValidatorState',
  'A validator with its voting power, and the member that runs it.',
  v.object({ key: keyText, power: countNumber, member: memberText, name: textLike('node0') }),
);

const present = ({ key, power, member, name }: RegisteredValidator) => ({
  key: publicKeyText(key),
  power,
  member,
  name,
});

const changeObject = v.union([
  extended(validatorObject, { type: v.literal('add') }),
  v.object({ type: v.literal('power'), key: keyText, power: countNumber }),
  v.object({ type: v.literal('remove'), key: keyText }),
  v.object({
    type: v.literal('administrator'),
    account: annotated(addressText, { brand: null }),
    administers: v.boolean(),
  }),
  v.object({ type: v.literal('rules'), version: countNumber }),
  v.object({ type: v.literal('ether'), token: textLike('QRT') }),
  v.object({ type: v.literal('replace'), key: keyText, newKey: keyText }),
  v.object({
    type: v.literal('parameters'),
    values: v.array(valueObject),
    from: note('The first height with the values; 0 for the one after the deciding vote.', heightNumber),
  }),
  v.object({ type: v.literal('engine'), engine: v.picklist(VOTABLE_ENGINES) }),
  v.object({
    type: v.literal('module'),
    name: textLike('counter'),
    hash: note('SHA-256 of its bundle.', hashText),
    from: note('The first height that runs it; 0 for the one after the deciding vote.', heightNumber),
  }),
]);

const proposalObject = named(
  'ProposalState',
  'A proposed change of the validators, administrators, rules, ether, parameters, engine or a module, and its votes.',
  v.object({
    id: hashText,
    change: changeObject,
    proposer: memberText,
    until: timeText,
    votes: note('The members that voted for it.', v.array(memberText)),
    inFavour: note('The voting power of these members.', countNumber),
    needed: note('The voting power that accepts the proposal.', showing(3, countNumber)),
  }),
);

const presentChange = (value: Change) => presentValue(change, value) as ValueOf<typeof changeObject>;

export const validatorsApi: ModuleApi = {
  name: 'validators',
  methods: ({ state, chain }) => [
    list(state),
    listProposals(state, chain),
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
      return ok({ items: items.map(present), next, height: at, totalPower });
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
