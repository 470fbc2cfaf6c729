/**
 * The current state of proposals. The transaction of a proposal is complete once it is recorded, so its receipt does
 * not tell what the others decided.
 */

import type { AwaitedChange, HistoryItem, KnownTransaction, ProposalState } from '../../../client/api.ts';
import {
  type Addition,
  accountLink,
  fetchWholeList,
  type Html,
  html,
  itemsOf,
  joined,
  type ListAddition,
  link,
  listSection,
  memberLink,
  memberLinks,
  type Names,
  type Part,
  type Query,
  type Row,
  type RpcCall,
  renderResult,
  rows,
  section,
  timeElement,
  transactionLink,
  transactionUrl,
  validatorLink,
} from '../../../explorer/module.ts';
import { parsePublicKey } from '../../../ledger/crypto/keys.ts';
import { validatorAddress } from '../../../ledger/system/validators/declare-ready.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { settingText } from '../client/parameter-texts.ts';

interface ProposalView {
  readonly id: string;
  /** Null: it was decided, withdrawn or has expired. */
  readonly open: ProposalState | null;
  /** Set if it has passed, and its change waits for the validators. */
  readonly awaited: AwaitedChange | null;
  /** The event that ended the proposal, and its transaction; null if it was not found. */
  readonly end: { readonly kind: string; readonly transaction: string } | null;
}

const END_WORDS: ReadonlyMap<string, Html> = new Map([
  ['validators.changed', html`<strong class="good">accepted</strong>`],
  ['validators.lapsed', html`<strong>ended</strong>, as its change had become impossible`],
  ['validators.withdrawn', html`<strong>withdrawn</strong>`],
]);

/**
 * Accounts whose latest transactions are searched for the end of a proposal. The rate limit counts one call for each
 * block that such a history names.
 */
const ACCOUNTS_MAX = 10;
const TRANSACTIONS_MAX = 50;

const endOf = (id: string, transaction: string, events: readonly LedgerEvent[]): ProposalView['end'] => {
  const end = events.find(({ kind, attributes }) => END_WORDS.has(kind) && attributes.proposal === id);
  return end === undefined ? null : { kind: end.kind, transaction };
};

async function awaitedChanges(call: RpcCall): Promise<readonly AwaitedChange[]> {
  const listed = await fetchWholeList(page => call('validator_listAwaited', page));
  return listed.ok ? listed.value : [];
}

/** The current state of the proposals that a transaction made, voted for or withdrew. */
async function proposalsOf(call: RpcCall, known: KnownTransaction): Promise<readonly ProposalView[]> {
  // An installed module can have proposals of its own.
  const events = known.receipt?.events.filter(({ kind }) => kind.startsWith('validators.')) ?? [];
  const ids = new Set(events.flatMap(({ attributes }) => attributes.proposal ?? []));
  if (ids.size === 0) return [];
  const listed = await fetchWholeList(page => call('validator_listProposals', page));
  if (!listed.ok) return [];
  const open = new Map(listed.value.map(proposal => [proposal.id as string, proposal]));
  const awaited = await awaitedChanges(call);
  const views = [...ids].map(id => ({
    id,
    open: open.get(id) ?? null,
    awaited: awaited.find(({ proposal }) => proposal === id) ?? null,
    end: endOf(id, known.transaction.id, events),
  }));
  if (views.every(view => view.open ?? view.awaited ?? view.end)) return views;
  const later = await laterVotes(call, known);
  const found = (id: string) => later.map(item => endOf(id, item.transaction, item.events)).find(end => end !== null);
  return views.map(view => ({ ...view, end: view.end ?? found(view.id) ?? null }));
}

/** What accounts with a vote have done since. Such an account may also have withdrawn its own proposal. */
async function laterVotes(call: RpcCall, { time }: KnownTransaction): Promise<readonly HistoryItem[]> {
  const validators = itemsOf(await call('validator_list', { limit: 500 }));
  const members = new Set(validators.map(validator => validator.member));
  const lists = await Promise.all(
    [...members].slice(0, ACCOUNTS_MAX).map(member => call('member_listAccounts', { member, limit: ACCOUNTS_MAX })),
  );
  // A change that validators must be ready for is made by the declaration of one of them.
  const declaring = validators.slice(0, ACCOUNTS_MAX).map(({ key }) => validatorAddress(parsePublicKey(key)!));
  const accounts = lists.flatMap(itemsOf).slice(0, ACCOUNTS_MAX);
  const since = time === null ? {} : { since: time };
  const histories = await Promise.all(
    [...accounts.map(({ address }) => address), ...declaring].map(address =>
      call('account_getHistory', { address, ...since, limit: TRANSACTIONS_MAX }),
    ),
  );
  return histories.flatMap(itemsOf);
}

/** Who is in favour of an open proposal, and whether that is enough. */
const votesWords = ({ votes, inFavour, needed }: ProposalState, names: Names): Part => [
  `voting power in favour: ${inFavour} of ${needed} needed`,
  votes.length === 0 ? null : [', by ', memberLinks(names, votes)],
];

export const uncheckedWords = ({ type }: ProposalState['change']): string =>
  type === 'module' ? 'without a trial on the stored values' : 'without waiting for the new key to be in use';

function waitWords({ change, ready, needed, validators }: AwaitedChange): Part {
  const missing = validators.filter(({ isReady }) => !isReady).map(({ name, member }) => `${name} of ${member}`);
  return [
    `waits for validators with a voting power of ${needed} to declare that they are ready`,
    change.type === 'module' ? `, to run from height ${change.from} at the earliest` : null,
    `; ${ready} have`,
    missing.length === 0 ? null : [', and not yet ', joined(missing)],
  ];
}

/** `of` is the transaction whose page shows the lines. */
const proposalLines = (views: readonly ProposalView[], of: string, names: Names): Part =>
  views.map(({ id, open, awaited, end }) => {
    const proposal = id === of ? 'The proposal' : html`The proposal ${transactionLink(id)}`;
    if (awaited !== null)
      return html`<p class="state">${proposal} has <strong>passed</strong>, and ${waitWords(awaited)}.</p>
<p>To see what keeps them:</p>
<pre>quorate validators proposals</pre>
`;
    if (open !== null)
      return html`<p class="state">${proposal} is <strong>open</strong> until ${timeElement(open.until)}; \
${votesWords(open, names)}.</p>
<p>To vote for it:</p>
<pre>quorate validators vote ${id} --wallet NAME</pre>
`;
    if (end === null)
      return html`<p class="state">${proposal} is <strong>no longer open</strong>: \
it was decided, was withdrawn or has expired, or another vote has changed the same thing.</p>
`;
    const where = end.transaction === of ? null : html`, by ${transactionLink(end.transaction)}`;
    return html`<p class="state">${proposal} was ${END_WORDS.get(end.kind)!}${where}.</p>
`;
  });

export function changeWords(change: ProposalState['change'], names: Names): Html {
  if (change.type === 'administrator') {
    const verb = change.administers ? 'becomes' : 'is no longer';
    return html`that ${accountLink(names, change.account)} ${verb} an administrator of the network`;
  }
  if (change.type === 'rules') return html`that the network follows version ${change.version} of the rules`;
  if (change.type === 'ether') return html`that ${change.token} becomes the ether of contracts`;
  if (change.type === 'engine') return html`that the network moves to the engine ${change.engine}`;
  if (change.type === 'module')
    return html`that the network runs the bundle ${change.hash} as the module ${change.name}`;
  if (change.type === 'parameters') return html`that the network sets ${settingText(change)}`;
  const { type, key } = change;
  const validator = type !== 'add' || names.validators.has(key) ? validatorLink(names, key) : html`${change.name}`;
  if (type === 'remove') return html`that ${validator} is no longer a validator`;
  if (type === 'replace') return html`that ${validator} gets the key ${change.newKey}`;
  if (type === 'power') return html`that ${validator} has a voting power of ${change.power}`;
  const member = memberLink(names, change.member);
  return html`that ${validator} of ${member} becomes a validator with a voting power of ${change.power}`;
}

export async function proposalsOfTransaction(call: RpcCall, known: KnownTransaction): Promise<Addition> {
  const views = await proposalsOf(call, known);
  return { body: names => proposalLines(views, known.transaction.id, names) };
}

const proposalRow = (proposal: ProposalState, names: Names): Row => ({
  what: html`Proposal ${changeWords(proposal.change, names)}`,
  about: [
    html`by ${memberLink(names, proposal.proposer)}`,
    html`open until ${timeElement(proposal.until)}`,
    votesWords(proposal, names),
    ...(proposal.isUnchecked ? [uncheckedWords(proposal.change)] : []),
    html`<a href="${transactionUrl(proposal.id)}">how to vote</a>`,
  ],
});

const awaitedRow = (awaited: AwaitedChange, names: Names): Row => ({
  what: html`Decision ${changeWords(awaited.change, names)}`,
  about: [waitWords(awaited)],
});

/** `proposals` is the cursor of the list. */
export async function openProposals(call: RpcCall, query: Query): Promise<ListAddition> {
  const [list, awaited] = await Promise.all([
    call('validator_listProposals', { cursor: query.proposals }),
    awaitedChanges(call),
  ]);
  return {
    mentions: list,
    body: (names, urlWith) => [
      listSection('Proposed changes', 'proposals', list, urlWith, ({ items }) =>
        rows(items.map(proposal => proposalRow(proposal, names))),
      ),
      awaited.length === 0
        ? null
        : section('Changes that wait for validators', rows(awaited.map(each => awaitedRow(each, names))), 'awaited'),
    ],
  };
}

/** The open proposals of parameters and engines; null if there are none. */
export async function openProposalList(call: RpcCall, names: Names): Promise<Part> {
  return renderResult(await fetchWholeList(page => call('validator_listProposals', page)), all => {
    const shown = all.filter(({ change }) => change.type === 'parameters' || change.type === 'engine');
    return shown.length === 0 ? null : rows(shown.map(proposal => proposalRow(proposal, names)));
  });
}

export async function proposalCount(call: RpcCall): Promise<Addition> {
  const open = await fetchWholeList(page => call('validator_listProposals', page));
  const count = open.ok ? open.value.length : 0;
  const { length: waiting } = await awaitedChanges(call);
  return {
    facts: [
      ['Open proposals', count === 0 ? null : link('/members#proposals', String(count))],
      ['Changes that wait', waiting === 0 ? null : link('/members#awaited', String(waiting))],
    ],
  };
}
