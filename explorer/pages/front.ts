/** The front page of a node: whether it works, and what happened last. */

import type { ChainStatus } from '../../client/api.ts';
import { CERTIFICATE_RULES } from '../../ledger/types/certificate.ts';
import type { Fault, Result } from '../../ledger/types/errors.ts';
import {
  type Fact,
  facts,
  live,
  pagination,
  paragraph,
  prunedRemark,
  renderResult,
  rows,
  section,
  table,
} from '../components.ts';
import { type Html, html, joined, type Part } from '../html.ts';
import { fetchLatestTransactions, type LatestTransactions } from '../latest-transactions.ts';
import { blockIdLink, blockLink, link, memberLink, pageUrl } from '../links.ts';
import { aliveCount, fetchLiveness, isVoting, type Liveness, validatorName, validatorState } from '../liveness.ts';
import { type ComposedHandler, fetchAdditions, type Modules } from '../module-pages.ts';
import { byName, fetchNames, type Names, powerOf, type Validator } from '../names.ts';
import { type PageAnswer, page } from '../page-handler.ts';
import { roundedDuration } from '../text.ts';
import { transactionRow } from '../transaction-words.ts';
import { fetchWholeList } from '../whole-list.ts';

/** Whether the node is ready to serve requests, as `GET /health/ready` reports it. */
export interface Readiness {
  readonly ready: boolean;
  readonly reasons: readonly { readonly message: string }[];
}

interface FrontView {
  readonly readiness: Readiness;
  readonly status: ChainStatus;
  readonly liveness: Liveness;
  readonly validators: readonly Validator[];
  /** The figures that modules add. */
  readonly figures: readonly Fact[];
  /** What they add below the figures. */
  readonly more: Part;
  readonly latest: Part;
  readonly names: Names;
}

export function front(readiness: () => Readiness): ComposedHandler {
  return async (call, _query, modules) => {
    const [status, liveness, validators, added] = await Promise.all([
      call('chain_getStatus', {}),
      fetchLiveness(call),
      fetchWholeList(page => call('validator_list', page)),
      fetchAdditions(modules, ({ front }) => front?.(call)),
    ]);
    if (!status.ok) return status;
    if (!liveness.ok) return liveness;
    if (!validators.ok) return validators;
    const latest = await fetchLatestTransactions(call, status.value.finalHeight);
    const names = await fetchNames(call, latest);
    return frontPage({
      readiness: readiness(),
      status: status.value,
      liveness: liveness.value,
      validators: validators.value.toSorted(byName),
      figures: added.facts,
      more: added.body(names, () => '/'),
      latest: latestPart(latest, names, modules),
      names,
    });
  };
}

function latestPart(latest: Result<LatestTransactions, Fault>, names: Names, modules: Modules): Part {
  return renderResult(latest, ({ items, next, searchedFrom, oldestHeight }) => {
    if (items.length > 0) return rows(items.map(known => transactionRow(known, names, modules)));
    if (next !== null) {
      const rest = link(pageUrl('/blocks', { to: searchedFrom - 1 }), 'Search the blocks before it');
      return html`<p>There are none from block ${searchedFrom} on. ${rest}.</p>`;
    }
    return paragraph(
      prunedRemark('transactions', oldestHeight)?.concat(' There are none since.') ?? 'No transactions yet.',
    );
  });
}

const fault = (text: string): Html => html`<span class="fault">${text}</span>`;

/** What missing validators mean for the network. Null if it works without them and could lose another one. */
function outlook({ status, validators, liveness }: FrontView): string | null {
  const quorum = CERTIFICATE_RULES.get(status.engine)?.quorum(powerOf(validators));
  const available = validators.filter(validator => isVoting(liveness, validator));
  if (quorum === undefined || available.length === validators.length) return null;
  if (powerOf(available) < quorum) return 'but too few validators respond to decide a block';
  const afterNextFailure = powerOf(available) - Math.max(...available.map(validator => validator.power));
  return afterNextFailure < quorum ? 'but if one more validator fails, the network stops until enough are back' : null;
}

function stateOf(view: FrontView): Html {
  const { ready, reasons } = view.readiness;
  if (!ready)
    return html`<strong class="fault">Not ready:</strong> ${reasons.map(reason => reason.message).join('; ')}`;
  const warning = outlook(view);
  return html`<strong class="good">Ready</strong>${warning === null ? null : [', ', fault(warning)]}`;
}

const FOR_PROGRAMS = joined([
  html`JSON-RPC 2.0 at <code>POST /</code>`,
  link('/health/ready', 'readiness'),
  link('/health/live', 'liveness'),
  link('/version', 'version'),
]);

function frontPage(view: FrontView): PageAnswer {
  const { status, liveness, validators, figures, latest, names } = view;
  const { nodeKey, validatorKey } = liveness.info;
  const self = validators.find(({ key }) => key === validatorKey) ?? liveness.byNode.get(nodeKey) ?? null;
  const count = names.members.size - names.departed.size;
  const organisations = count === 1 ? 'one organisation' : `${count} organisations`;
  const viewpoint = self && html`, seen by ${self.name} of ${memberLink(names, self.member)}`;
  const head =
    status.height === status.finalHeight ? blockIdLink(status.height, status.head) : html`<code>${status.head}</code>`;
  const body = html`<h1 class="live">Ledger${count === 0 ? null : ` of ${organisations}`}${viewpoint}</h1>
<p class="live state" role="status">${stateOf(view)}</p>
${facts(
  [
    ['Final height', blockLink(status.finalHeight)],
    ['Last block', `${roundedDuration(Date.parse(status.now) - Date.parse(status.time))} ago`],
    ['Validators alive', aliveCount(liveness, validators)],
    ...figures,
  ],
  'figures live',
)}
${live(view.more)}
${section(
  'Latest transactions',
  html`<div class="live">${latest}</div>
<p class="more"><a href="/blocks">Earlier blocks</a></p>`,
)}
${section('Validators', [
  live(
    table<Validator>(
      'Validators',
      [
        { name: 'Name', cell: validator => validatorName(liveness, validator) },
        { name: 'State', cell: validator => validatorState(liveness, validator) },
        { name: 'Member', cell: validator => memberLink(names, validator.member) },
        { name: 'Voting power', isNumber: true, cell: validator => validator.power },
      ],
      validators,
    ),
  ),
  pagination([['All validators, with their votes', '/validators']]),
])}
${section(
  'Ledger',
  facts([
    ['Genesis', html`<code>${status.genesisId}</code>`],
    ['Latest block', html`<span class="live">${head}</span>`],
    ['Consensus engine', status.engine],
    ['For programs', FOR_PROGRAMS],
  ]),
)}`;
  return page(self?.name ?? 'Node', body, true);
}
