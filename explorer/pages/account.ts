import type { AccountHistory, AccountState, HistoryItem, KnownTransaction } from '../../client/api.ts';
import { balanceTable } from '../balance-table.ts';
import {
  earlier,
  facts,
  PAGE_SIZE,
  pagination,
  paragraph,
  type Row,
  renderResult,
  rows,
  section,
  warning,
} from '../components.ts';
import { type Html, html, type Part } from '../html.ts';
import { fetchTransactions } from '../latest-transactions.ts';
import { accountUrl, amountText, memberLink, pageUrl } from '../links.ts';
import { type ComposedHandler, fetchAdditions, firstAnswer, type Modules } from '../module-pages.ts';
import { fetchNames, type Names } from '../names.ts';
import { itemsOf, page } from '../page-handler.ts';
import { type Amounts, changesOf, fetchBalancesAfter } from '../running-balance.ts';
import { capitalize, signersText } from '../text.ts';
import { listedTransactionRow } from '../transaction-words.ts';

/** `balances` and `history` are the cursors of these lists. */
export const account: ComposedHandler = async (call, query, modules) => {
  const found = await call('account_get', { address: query.address ?? '', cursor: query.balances });
  if (!found.ok) return found;
  const { address, member, balances, next } = found.value;
  const status = await call('chain_getStatus', {});
  if (!status.ok) return status;
  const { finalHeight: height, chainId } = status.value;
  const added = await fetchAdditions(modules, ({ account }) => account?.(call, { address, chainId }, query));
  const history = await call('account_getHistory', { address, height, limit: PAGE_SIZE, cursor: query.history });
  const ids = itemsOf(history).map(item => item.transaction);
  const transactions = await fetchTransactions(call, ids);
  const names = await fetchNames(call, [found.value, added.mentions, history, transactions]);
  const context = { height, isNewest: query.history === undefined, bonded: names.bonded };
  const balancesAfter = history.ok ? await fetchBalancesAfter(call, address, history.value, context) : null;
  const url = accountUrl(address);
  const historyPart = (page: AccountHistory): Part => [
    page.items.length === 0
      ? paragraph('No transactions yet.')
      : rows(historyRows(page.items, address, transactions, balancesAfter, names, modules)),
    earlier(page, next => `${pageUrl(url, { history: next })}#history`),
  ];
  const held = balances.length === 0 ? paragraph('This account holds no tokens.') : balanceTable(balances, modules);
  const keyless = await firstAnswer(modules, ({ keylessAccount }) => keylessAccount?.(call, found.value));
  const isOfCode = keyless?.signer === null;
  const ownMember = isOfCode ? null : member;
  const owner = ownMember === null ? (keyless?.owner ?? null) : memberLink(names, ownMember);
  const ownerName = ownMember === null ? keyless?.owner : (names.members.get(ownMember) ?? ownMember);
  const unowned = member === null ? 'No member owns this account: it can receive tokens, but not send any.' : null;
  const about = keyless?.about ?? unowned;
  return page(
    ownerName === undefined ? 'Account' : `Account of ${ownerName}`,
    html`<h1>Account${owner && html` of ${owner}`}</h1>
<p><code>${address}</code></p>
${about && html`<p>${about}</p>`}
${ownMember === null ? null : restrictions(found.value, names)}
${section('Balances', held)}
${pagination([['More tokens', next && pageUrl(url, { balances: next })]])}
${added.body(names, query => pageUrl(url, query))}${section('History', renderResult(history, historyPart), 'history')}
${ownMember === null ? null : section('Signing', signingFacts(found.value, keyless?.signer ?? null))}`,
  );
};

/** Why an account of a member cannot act, for those who are about to pay it. */
function restrictions({ member, suspended }: AccountState, names: Names): Part {
  const hasLeft = names.departed.has(member!);
  const unable = 'this account cannot send transactions';
  return [
    suspended ? warning('Suspended', `: ${unable}.`) : null,
    hasLeft ? warning('Its member has left', html`: ${memberLink(names, member!)} has no roles, so ${unable}.`) : null,
  ];
}

/** The key that the ledger stores for an account with a `signer` is a filler, under which nothing verifies. */
function signingFacts({ roles, suspended, threshold, keys }: AccountState, signer: Html | null): Part {
  return facts([
    ['Signatures', signer ?? capitalize(signersText(threshold, keys.length))],
    ['Keys', signer === null ? keys.map(key => html`<div><code>${key}</code></div>`) : null],
    ['Roles', roles.join(', ') || (suspended ? 'none while it is suspended' : 'none')],
  ]);
}

/** `balancesAfter` are the balances right after the newest of `items`; null if they are not known. */
function historyRows(
  items: readonly HistoryItem[],
  address: string,
  transactions: readonly KnownTransaction[],
  balancesAfter: Amounts | null,
  names: Names,
  modules: Modules,
): readonly Row[] {
  const remaining = balancesAfter && new Map(balancesAfter);
  const shown = items.map(item => {
    const changes = changesOf(item, address, names.bonded);
    const sum = changes.size === 0 ? null : changesPart(changes, remaining, names);
    for (const [token, change] of changes) remaining?.set(token, remaining.get(token)! - change);
    return listedTransactionRow(item, transactions, names, modules, address, sum);
  });
  if (remaining === null || remaining.size === 0) return shown;
  const opening = [...remaining].map(([token, units]) => html`<div>${unitsText(units, token, names)}</div>`);
  return [...shown, { when: '', what: 'Balance before', about: [], sum: opening }];
}

function unitsText(units: bigint, token: string, names: Names): string {
  const decimals = names.tokenDecimals.get(token);
  return decimals === undefined ? `${units} base units of ${token}` : `${amountText(String(units), decimals)} ${token}`;
}

/** What a transaction changed, and the resulting balances. */
const changesPart = (changes: Amounts, balances: Amounts | null, names: Names): Part =>
  [...changes].map(([token, change]) => {
    const balance = balances?.get(token);
    return html`<div>${change < 0n ? '−' : '+'}${unitsText(change < 0n ? -change : change, token, names)}</div>${
      balance === undefined ? null : html`<div><small>balance ${unitsText(balance, token, names)}</small></div>`
    }`;
  });
