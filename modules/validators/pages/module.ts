import type { ParameterValue, ProposalState } from '../../../client/api.ts';
import {
  type Addition,
  described,
  html,
  itemsOf,
  joined,
  type ModulePages,
  NAMED_MAX,
  nameSearcher,
  type RpcCall,
  transactionLink,
  validatorLink,
} from '../../../explorer/module.ts';
import type { ModuleVersion } from '../../../ledger/module/installed.ts';
import type { VotableEngine } from '../../../ledger/types/epoch.ts';
import { activityCharts } from './activity.ts';
import { parameters } from './parameters.ts';
import { changeWords, openProposals, proposalCount, proposalsOfTransaction, uncheckedWords } from './proposals.ts';
import { validators } from './validators.ts';

const validatorSearcher = nameSearcher(52, async (call, hasName) =>
  itemsOf(await call('validator_list', { limit: NAMED_MAX }))
    .filter(({ name }) => hasName(name))
    .map(({ name }) => ({ to: '/validators', name, about: 'a validator' })),
);

async function front(call: RpcCall): Promise<Addition> {
  const [proposals, activity] = await Promise.all([proposalCount(call), call('validator_getActivity', {})]);
  return { ...proposals, body: () => (activity.ok ? activityCharts(activity.value.blocks) : null) };
}

export const validatorsPages: ModulePages = {
  routes: { '/validators': validators, '/parameters': parameters },
  navigation: [{ rank: 65, name: 'Validators', to: '/validators' }],
  search: { searchers: [validatorSearcher] },
  additions: { front, transaction: proposalsOfTransaction, members: openProposals },
  // A proposal, a vote or a declaration does not change anything by itself.
  outcome: ({ events }) =>
    events.some(({ kind }) => kind === 'validators.voted' || kind === 'validators.ready') ? 'Recorded' : null,
  operations: {
    'validators.propose': described<{ change: ProposalState['change'] }>(
      ({ change }, names) => html`Proposal ${changeWords(change, names)}`,
    ),
    'validators.proposeReplacement': described<{ key: string; newKey: string }>(
      (change, names) => html`Proposal ${changeWords({ ...change, type: 'replace' }, names)}`,
    ),
    'validators.proposeEther': described<{ token: string }>(
      ({ token }, names) => html`Proposal ${changeWords({ type: 'ether', token }, names)}`,
    ),
    'validators.proposeParameters': described<{ values: readonly ParameterValue[]; from: number }>(
      (change, names) => html`Proposal ${changeWords({ ...change, type: 'parameters' }, names)}`,
    ),
    'validators.proposeEngine': described<{ engine: VotableEngine }>(
      ({ engine }, names) => html`Proposal ${changeWords({ type: 'engine', engine }, names)}`,
    ),
    'validators.proposeModule': described<ModuleVersion>(
      (version, names) => html`Proposal ${changeWords({ ...version, type: 'module' }, names)}`,
    ),
    'validators.proposeUnchecked': described<{ change: ProposalState['change'] }>(
      ({ change }, names) => html`Proposal ${changeWords(change, names)}, ${uncheckedWords(change)}`,
    ),
    'validators.declareReady': described<{ validator: string; subject: string }>(({ validator, subject }, names) => {
      const what = subject.includes(' ') ? `the module ${subject}` : html`the proposal ${transactionLink(subject)}`;
      return html`Declaration that ${validatorLink(names, validator)} is ready for ${what}`;
    }),
    'validators.vote': described<{ proposal: string }>(
      ({ proposal }) => html`Vote for the proposal ${transactionLink(proposal)}`,
    ),
    'validators.withdraw': described<{ proposal: string }>(
      ({ proposal }) => html`Withdrawal of support for the proposal ${transactionLink(proposal)}`,
    ),
    'validators.succeed': described<{ keep: readonly string[] }>(({ keep }, names) => {
      const kept = joined(keep.map(key => validatorLink(names, key)));
      return html`Succession: the other validators are lost, and the network continues with ${kept}`;
    }),
  },
};
