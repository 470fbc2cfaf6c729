/** The page of validators: who is alive, and who takes part in deciding blocks. */

import type { ValidatorVotes } from '../../../client/api.ts';
import {
  aliveCount,
  blockLink,
  byName,
  facts,
  faultText,
  fetchLiveness,
  fetchNames,
  fetchWholeList,
  html,
  isAlive,
  live,
  memberLink,
  type PageHandler,
  type Part,
  page,
  pagination,
  powerOf,
  renderResult,
  section,
  table,
  type Validator,
  validatorName,
  validatorState,
} from '../../../explorer/module.ts';
import { CERTIFICATE_RULES } from '../../../ledger/types/certificate.ts';
import { activityCharts } from './activity.ts';

function missedWords(votes: ValidatorVotes | undefined): Part {
  if (votes === undefined) return null;
  const text = `${votes.missed} of ${votes.missed + votes.signed}`;
  return votes.signed === 0 && votes.missed > 0 ? faultText(text) : text;
}

const MISSED_NOTE = html`<p class="note">A block is decided as soon as a quorum has voted. A vote that reaches this \
node later counts as missed, so healthy validators miss some, and the slowest may miss all.</p>`;

export const validators: PageHandler = async call => {
  const [found, status, known, activity, names] = await Promise.all([
    fetchWholeList(page => call('validator_list', page)),
    call('chain_getStatus', {}),
    fetchLiveness(call),
    call('validator_getActivity', {}),
    fetchNames(call, []),
  ]);
  if (!found.ok) return found;
  if (!status.ok) return status;
  if (!known.ok) return known;
  const items = found.value;
  const liveness = known.value;
  const totalPower = powerOf(items);
  const votesOf = new Map(activity.ok ? activity.value.validators.map(votes => [votes.key, votes]) : []);
  const quorum = CERTIFICATE_RULES.get(status.value.engine)?.quorum(totalPower);
  const alivePower = powerOf(items.filter(validator => isAlive(liveness, validator)));
  const powerText = `${alivePower} of ${totalPower}`;
  const lastVote = ({ key }: Validator): Part => {
    const height = votesOf.get(key)?.lastSigned ?? null;
    return height === null ? 'none' : html`block ${blockLink(height)}`;
  };
  const list = table<Validator>(
    'Validators',
    [
      { name: 'Name', cell: validator => validatorName(liveness, validator) },
      { name: 'State', cell: validator => validatorState(liveness, validator) },
      { name: 'Member', cell: ({ member }) => memberLink(names, member) },
      { name: 'Voting power', isNumber: true, cell: ({ power }) => power },
      { name: 'Proposed', isNumber: true, cell: ({ key }) => votesOf.get(key)?.proposed ?? null },
      quorum ? { name: 'Missed votes', isNumber: true, cell: ({ key }) => missedWords(votesOf.get(key)) } : null,
      quorum ? { name: 'Last vote', cell: lastVote } : null,
      { name: 'Version', cell: ({ key }) => liveness.byValidator.get(key)?.version ?? null },
    ],
    items.toSorted(byName),
  );
  const figures = facts(
    [
      ['Alive', aliveCount(liveness, items)],
      ['Their voting power', alivePower < (quorum ?? 0) ? faultText(powerText) : powerText],
      ['Needed for a block', quorum ?? null],
    ],
    'figures',
  );
  const links = pagination([
    ['Keys and proposals', '/members'],
    ['Engine and parameters', '/parameters'],
  ]);
  return page(
    'Validators',
    html`<h1>Validators</h1>
${live([figures, list, quorum ? MISSED_NOTE : null, links])}
${section('The latest blocks', live(renderResult(activity, ({ blocks }) => activityCharts(blocks) ?? html`<p>There are too few for a chart.</p>`)))}`,
    true,
  );
};
