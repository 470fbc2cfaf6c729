import type { DealPayment, DealState, KnownTransaction } from '../../../client/api.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import {
  type Addition,
  accountLink,
  amount,
  capitalize,
  encode,
  facts,
  fetchNames,
  type Html,
  html,
  joined,
  type ListAddition,
  link,
  listSection,
  type Names,
  PAGE_SIZE,
  type PageAnswer,
  type PageHandler,
  type Part,
  page,
  paragraph,
  type Query,
  type Row,
  type RpcCall,
  rows,
  section,
  shortId,
  table,
  timeElement,
  transactionLink,
  type ViewedAccount,
  valuesOf,
} from '../../../explorer/module.ts';
import { isOfInstalledModule } from '../../../ledger/module/installed.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import {
  type DealStatus,
  type DealView,
  dealStatus,
  dealStatusText,
  type PaymentWithStatus,
} from '../client/status.ts';

export const dealUrl = (id: string): string => `/deal/${encode(id)}`;
export const dealLink = (id: string): Html => link(dealUrl(id), shortId(id));

/** The amount of a payment. The decimals of tokens on other ledgers are not known here. */
export const paymentAmount = (
  { ledger, token, amount: units }: DealPayment,
  currentLedger: string | null,
  names: Names,
): Html => (ledger === currentLedger ? amount(names, units, token) : html`${units} base units of ${token}`);

/** Shows what this ledger knows about a deal. Of payments on other ledgers, it knows at most what was agreed. */
export const deal: PageHandler = async (call, { id = '' }) => {
  const known = await call('deal_get', { deal: id });
  if (!known.ok) return known;
  const status = await call('chain_getStatus', {});
  if (!status.ok) return status;
  const { chainId: ledger, now } = status.value;
  return dealPage({ ledger, now, state: known.value }, known.value, await fetchNames(call, known.value));
};

function dealPage(view: DealView, { id, open, ended }: DealState, names: Names): PageAnswer {
  const { ledger } = view;
  const status = dealStatus([view]);
  const { decider, until, payments } = status;
  const isLocal = payments.every(payment => payment.ledger === ledger);
  return page(
    `Deal ${id.slice(0, 8)}`,
    html`<h1>Deal ${id.slice(0, 8)}</h1>
<p class="state">${stateWords(status, true)}</p>
${section(
  decider === ledger ? 'Who pays whom' : 'Who pays whom on this ledger',
  payments.length === 0
    ? paragraph('This node no longer has the payments.')
    : table<PaymentWithStatus>(
        'Payments',
        [
          {
            name: 'Amount',
            cell: payment => [
              paymentAmount(payment, ledger, names),
              isLocal ? null : html` <small>on ${payment.ledger}</small>`,
            ],
          },
          { name: 'State', cell: payment => capitalize(wordsOf(payment.status)) },
          {
            name: 'From and to',
            cell: ({ from, to, ledger: on }) => {
              // The names are those of accounts on this ledger. An account with the same address on another ledger may
              // belong to a different member.
              const known = on === ledger ? names : { ...names, accountMembers: new Map() };
              return html`<div>from ${accountLink(known, from)}</div><div>to ${accountLink(known, to)}</div>`;
            },
          },
        ],
        payments,
      ),
)}
${section(
  'Deal',
  facts([
    ['Id', html`<code>${id}</code>`],
    ['Deadline', until && timeElement(until)],
    ['Decided on', decider === ledger ? 'this ledger' : decider],
    ['Opened by', open && accountLink(names, open.opener)],
    ['Opened in', decider === ledger ? transactionLink(id) : null],
    ['Ended here in', ended && transactionLink(ended.transaction)],
  ]),
)}`,
  );
}

/** The state of a deal in words. The first part, which tells how it ended, is highlighted. */
function stateWords(status: DealStatus, isSentence = false): Html {
  const [state = '', ...more] = dealStatusText(status).split(/(?=[:;,])/);
  const mark = status.outcome === null ? null : html` class="${status.outcome === 'made' ? 'good' : 'fault'}"`;
  return html`<strong${mark}>${isSentence ? capitalize(state) : state}</strong>${more.join('')}`;
}

/** Deals whose state is shown for one transaction, which may concern one per operation. The others are links. */
const DEALS_MAX = 5;

/** The current state of deals. They may have changed since a transaction was recorded. */
async function dealsOf(call: RpcCall, ids: readonly string[]): Promise<readonly DealView[]> {
  if (ids.length === 0) return [];
  const status = await call('chain_getStatus', {});
  const known = await Promise.all(ids.map(id => call('deal_get', { deal: id })));
  if (!status.ok) return [];
  const { chainId: ledger, now } = status.value;
  return valuesOf(known).map(state => ({ ledger, now, state }));
}

export async function dealsOfTransaction(call: RpcCall, { receipt }: KnownTransaction): Promise<Addition> {
  // An installed module can have deals of its own.
  const events = receipt?.events.filter(({ kind }) => !isOfInstalledModule(kind)) ?? [];
  const ids = [...new Set(events.flatMap(({ attributes }) => attributes.deal ?? []))];
  const views = await dealsOf(call, ids.slice(0, DEALS_MAX));
  const others = ids.slice(DEALS_MAX);
  return {
    body: () => [
      views.map(view => html`<p>The deal ${dealLink(view.state!.id)} is ${stateWords(dealStatus([view]))}.</p>`),
      others.length === 0 ? null : html`<p>And ${others.length} more: ${joined(others.map(dealLink))}.</p>`,
    ],
  };
}

/** `deals` is the cursor of the list. */
export async function openDeals(
  call: RpcCall,
  { address, chainId }: ViewedAccount,
  query: Query,
): Promise<ListAddition> {
  const list = await call('deal_list', { address, limit: PAGE_SIZE, cursor: query.deals });
  return {
    mentions: list,
    body: (names, urlWith) =>
      listSection('Open deals', 'deals', list, urlWith, ({ items }) =>
        rows(items.map(state => dealRow(state, address, chainId, names))),
      ),
  };
}

/** An open deal on the page of an account that takes part in it, with what the account has set aside on this ledger. */
function dealRow(state: DealState, of: string, currentLedger: ChainId, names: Names): Row {
  const payments = state.open?.payments ?? state.setAside;
  const sums = (payments: readonly DealPayment[]): Part =>
    joined(
      payments.map(payment => paymentAmount(payment, currentLedger, names)),
      ' and ',
    );
  const pays = payments.filter(payment => payment.from === of);
  const gets = payments.filter(payment => payment.to === of);
  const reserved = state.setAside.filter(payment => payment.from === of);
  const until = state.open?.until ?? state.setAside[0]?.until;
  return {
    what: html`Deal ${dealLink(state.id)}`,
    about: [
      pays.length === 0 ? null : html`pays ${sums(pays)}`,
      gets.length === 0 ? null : html`gets ${sums(gets)}`,
      until === undefined ? null : html`deadline ${timeElement(until)}`,
    ],
    sum: reserved.length === 0 ? null : html`${sums(reserved)} set aside`,
  };
}
