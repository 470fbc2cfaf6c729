/** The list of contracts, and the page of a contract or of another address. */

import { formatTimestamp } from '../../../client/text/timestamp.ts';
import {
  facts,
  nothing,
  PAGE_SIZE,
  pagination,
  paragraph,
  renderResult,
  rows,
  section,
} from '../../../explorer/components.ts';
import { html } from '../../../explorer/html.ts';
import { accountLink, link, memberLink, pageUrl, timeElement } from '../../../explorer/links.ts';
import { fetchNames } from '../../../explorer/names.ts';
import { type PageHandler, page } from '../../../explorer/page-handler.ts';
import { addressUrl, logRow } from './logs.ts';

export const contracts: PageHandler = async (call, { cursor }) => {
  const list = await call('evm_listContracts', { limit: PAGE_SIZE, cursor });
  if (!list.ok) return list;
  const { items, next } = list.value;
  const shown = rows(items.map(({ address }) => ({ what: link(addressUrl(address), address), about: [] })));
  return page(
    'Contracts',
    html`<h1>Contracts</h1>
${shown ?? nothing(next, 'No contract is deployed.')}
${pagination([['More', next && pageUrl('/contracts', { cursor: next })]])}`,
  );
};

/** `height` is the last block whose logs are shown. */
export const contract: PageHandler = async (call, { address = '', height }) => {
  const [found, logs] = await Promise.all([
    call('evm_getAddress', { address }),
    call('evm_listLogs', { address, ...(height && { height: Number(height) }) }),
  ]);
  if (!found.ok) return found;
  const { account, member, maySend, mayDeploy, codeBytes, token } = found.value;
  const names = await fetchNames(call, [found]);
  const kind = token !== null ? `The token ${token} as an ERC-20` : codeBytes > 0 ? 'Contract' : 'Address';
  const events = renderResult(logs, ({ logs: all, next, oldestHeight }) => [
    rows(
      all.slice(0, 4 * PAGE_SIZE).map(log => ({
        ...logRow(log, link(pageUrl('/search', { q: log.transactionHash }), 'transaction')),
        when: timeElement(formatTimestamp(1_000 * Number(log.blockTimestamp))),
      })),
    ) ?? (oldestHeight > 1 ? null : paragraph('It has emitted no events.')),
    next === null && oldestHeight > 1
      ? paragraph(`This node has no blocks before ${oldestHeight}. Another may have earlier events.`)
      : null,
    all.length > 4 * PAGE_SIZE ? paragraph(`These blocks have ${all.length} in all: eth_getLogs returns them.`) : null,
    pagination([['Earlier', next === null ? null : pageUrl(addressUrl(address), { height: next })]]),
  ]);
  return page(
    `${kind} ${found.value.address}`,
    html`<h1>${kind}</h1>
${facts([
  ['Address', html`<code>${found.value.address}</code>`],
  ['Code', codeBytes > 1 ? `${codeBytes} bytes` : null],
  ['Member', member && memberLink(names, member)],
  ['May', mayDeploy ? 'send transactions and deploy contracts' : maySend ? 'send transactions' : null],
  ['Its tokens', token === null ? accountLink(names, account) : null],
])}
${codeBytes > 0 ? section('Events', events) : null}`,
  );
};
