/** The list of contracts, and the page of a contract or of another address of the EVM. */

import type { KnownTransaction, Methods } from '../../../client/api.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import {
  accountLink,
  accountUrl,
  balanceTable,
  type ComposedHandler,
  detailsLink,
  earlier,
  type Fact,
  facts,
  fetchNames,
  fetchTransactions,
  html,
  listedTransactionRow,
  type Modules,
  memberLink,
  more,
  type Names,
  nothing,
  PAGE_SIZE,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  paragraph,
  parseNumber,
  placeholder,
  renderResult,
  rows,
  section,
  timeElement,
  tokenLink,
  type UrlWith,
} from '../../../explorer/module.ts';
import { LEDGER_ADDRESS } from '../rules/addresses.ts';
import { addressLink, addressUrl } from './links.ts';
import { logRow } from './logs.ts';

/** The node counts the addresses that have only sent, too, and an entry takes no further call. */
const ADDRESSES_PER_PAGE = 200;

export const contracts: PageHandler = async (call, { cursor }) => {
  const list = await call('evm_listContracts', { limit: ADDRESSES_PER_PAGE, cursor });
  if (!list.ok) return list;
  const { items, next } = list.value;
  const shown = rows(items.map(({ address }) => ({ what: addressLink(address, html`${address}`), about: [] })));
  return page(
    'Contracts',
    html`<h1>Contracts</h1>
${shown ?? nothing(next, cursor === undefined ? 'No contract is deployed.' : 'There are no more.')}
${pagination([['More', next && pageUrl('/contracts', { cursor: next })]])}`,
  );
};

type ResultOf<M extends keyof Methods> = Methods[M]['result'];

/** The node returns the logs of whole blocks, which can be thousands. */
const LOGS_SHOWN = 4 * PAGE_SIZE;

/**
 * `balances` and `calls` are the cursors of these lists. `height` is the last block whose logs are shown, and `from`
 * how many of them are skipped.
 */
export const contract: ComposedHandler = async (call, query, modules) => {
  const found = await call('evm_getAddress', { address: query.address ?? '' });
  if (!found.ok) return found;
  const { address, account, member, maySend, mayDeploy, codeBytes, token } = found.value;
  const isContract = codeBytes > 0;
  const [held, deployed, calls, logs] = await Promise.all([
    token === null ? call('account_get', { address: account, cursor: query.balances }) : null,
    isContract && token === null && address !== LEDGER_ADDRESS ? call('evm_getDeployment', { address }) : null,
    isContract ? call('evm_listCalls', { address, limit: PAGE_SIZE, cursor: query.calls }) : null,
    isContract ? call('evm_listLogs', { address, ...(query.height && { height: Number(query.height) }) }) : null,
  ]);
  const ids = calls?.ok ? calls.value.items.map(({ transaction }) => transaction) : [];
  const transactions = await fetchTransactions(call, ids);
  const names = await fetchNames(call, [found, deployed, transactions]);
  const urlWith: UrlWith = further => pageUrl(addressUrl(address), further);
  const kind = token !== null ? `The token ${token} as an ERC-20` : isContract ? 'Contract' : 'Address';
  const all: readonly Fact[] = [
    ['Address', html`<code>${address}</code>`],
    ['Token', token && tokenLink(token)],
    ['Deployed', deployed && renderResult(deployed, each => deploymentText(each, names))],
    ['Code', codeBytes > 1 ? `${codeBytes} bytes` : null],
    [isContract ? 'Registered by' : 'Member', member && memberLink(names, member)],
    ['May', isContract || !maySend || !held?.ok ? null : rightsText(held.value, mayDeploy)],
    ['Account', token === null ? accountLink(names, account) : null],
  ];
  const balancesPart = ({ balances, next }: ResultOf<'account_get'>): Part => [
    balances.length === 0 ? nothing(next, 'It holds no tokens.') : balanceTable(balances, modules),
    more('balances', next, urlWith),
    pagination([['History of its account', `${accountUrl(account)}#history`]]),
  ];
  const callsPart = (list: ResultOf<'evm_listCalls'>): Part => callList(list, transactions, names, modules, urlWith);
  const logsPart = (list: ResultOf<'evm_listLogs'>): Part => logList(list, parseNumber(query.from) ?? 0, urlWith);
  return page(
    `${kind} ${address}`,
    html`<h1>${kind}${isContract && token === null ? html` ${placeholder('evmName', address)}` : null}</h1>
${facts(all)}
${isContract ? placeholder('evmViews', address) : null}
${held && section('Balances', renderResult(held, balancesPart), 'balances')}
${calls && section('Calls', renderResult(calls, callsPart), 'calls')}
${logs && section('Events', renderResult(logs, logsPart), 'events')}
${isContract ? placeholder('evmSource', address) : null}`,
  );
};

/** A permission is of no use to an account without the role `submit`. */
function rightsText({ roles, suspended }: ResultOf<'account_get'>, mayDeploy: boolean): Part {
  if (roles.includes('submit')) return mayDeploy ? 'send transactions and deploy contracts' : 'send transactions';
  return html`<span class="fault">not send: its account ${suspended ? 'is suspended' : 'lacks the role submit'}</span>`;
}

function deploymentText({ deployment, isComplete }: ResultOf<'evm_getDeployment'>, names: Names): Part {
  if (deployment === null)
    return isComplete
      ? 'by another contract, or with the genesis'
      : 'in a block that this node has not searched, or by another contract';
  const { sender, time, transaction } = deployment;
  return html`by ${accountLink(names, sender)}, ${timeElement(time)}, ${detailsLink(transaction)}`;
}

function callList(
  list: ResultOf<'evm_listCalls'>,
  transactions: readonly KnownTransaction[],
  names: Names,
  modules: Modules,
  urlWith: UrlWith,
): Part {
  const { items, next } = list;
  return [
    rows(items.map(item => listedTransactionRow(item, transactions, names, modules))) ??
      nothing(next, 'No calls were found.'),
    items.at(-1)?.isDeployment ? null : earlier(list, cursor => `${urlWith({ calls: cursor })}#calls`, 'calls'),
    html`<p class="note">Calls from other contracts leave no record, so they are not listed.</p>`,
  ];
}

function logList({ logs, next, oldestHeight }: ResultOf<'evm_listLogs'>, start: number, urlWith: UrlWith): Part {
  const shown = logs.slice(start, start + LOGS_SHOWN).map(log => ({
    ...logRow(log, pageUrl('/search', { q: log.transactionHash })),
    when: timeElement(formatTimestamp(1_000 * Number(log.blockTimestamp))),
  }));
  const isCut = start + LOGS_SHOWN < logs.length;
  // The height keeps new logs from moving the rest of these.
  const rest = isCut ? { height: String(Number(logs[0]!.blockNumber)), from: String(start + LOGS_SHOWN) } : null;
  const older = rest ?? (next === null ? null : { height: String(next) });
  return [
    rows(shown) ?? (oldestHeight > 1 ? null : paragraph('It has emitted no events.')),
    older === null && oldestHeight > 1
      ? paragraph(`This node has no blocks before ${oldestHeight}. Another may have earlier events.`)
      : null,
    pagination([['Earlier', older && `${urlWith(older)}#events`]]),
  ];
}
