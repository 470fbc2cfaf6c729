/** The list of contracts. */
import { html, nothing, type PageHandler, page, pageUrl, pagination, rows } from '../../../explorer/module.ts';
import { addressLink } from './links.ts';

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
