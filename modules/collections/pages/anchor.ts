/** The page of an anchored version. Several accounts can anchor the same. */
import type { CollectionAnchor } from '../../../client/api.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import {
  accountLink,
  facts,
  fetchNames,
  html,
  itemsOf,
  notFound,
  PAGE_SIZE,
  type PageHandler,
  page,
  pageUrl,
  pagination,
  paragraph,
  type RpcCall,
  timeElement,
  transactionLink,
} from '../../../explorer/module.ts';
import { anchorUrl, collectionLink } from './links.ts';

/** The state does not name it, but no two blocks have the same time. Null if this node cannot tell. */
async function transactionOf(call: RpcCall, { account, version, time }: CollectionAnchor): Promise<string | null> {
  const until = formatTimestamp(Date.parse(time) + 1);
  const history = await call('account_getHistory', { address: account, since: time, until, limit: 500 });
  const found = itemsOf(history).find(({ events }) =>
    events.some(({ kind, attributes }) => kind === 'collections.anchored' && attributes.version === version),
  );
  return found?.transaction ?? null;
}

export const anchor: PageHandler = async (call, { version = '', cursor }) => {
  const isId = /^[\da-f]{64}$/.test(version);
  const found = isId ? await call('collection_findAnchors', { version, limit: PAGE_SIZE, cursor }) : null;
  if (found?.ok === false) return found;
  if (found === null || found.value.items.length === 0)
    return notFound('no such version is anchored', 'an anchor can be found once its block is final');
  const { items, next } = found.value;
  const [names, transactions] = await Promise.all([
    fetchNames(call, items),
    Promise.all(items.map(each => transactionOf(call, each))),
  ]);
  const shown = items.map(({ collection, account, time }, at) =>
    facts([
      ['Collection', collectionLink(collection)],
      ['Anchored by', accountLink(names, account)],
      ['Recorded', timeElement(time)],
      ['Transaction', transactions[at] ? transactionLink(transactions[at]) : 'not found on this node'],
    ]),
  );
  return page(
    `Anchor ${version.slice(0, 8)}`,
    html`<h1>Anchored version</h1>
<p><code>${version}</code></p>
${paragraph('This id reveals neither the key nor the value. With it, a member can prove both to others.')}
${shown}
${pagination([['More', next && pageUrl(anchorUrl(version), { cursor: next })]])}`,
  );
};
