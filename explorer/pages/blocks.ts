import type { Block } from '../../client/api.ts';
import { faultMessage, PAGE_SIZE, pagination, paragraph, prunedRemark, table } from '../components.ts';
import { html } from '../html.ts';
import { fetchNonEmptyBlocks } from '../latest-transactions.ts';
import { blockLink, pageUrl, timeElement, validatorLink } from '../links.ts';
import { fetchNames } from '../names.ts';
import { type PageHandler, page, parseNumber, valuesOf } from '../page-handler.ts';

/** Shows blocks with transactions, up to the height `to`, the newest first. */
export const blocks: PageHandler = async (call, query) => {
  const status = await call('chain_getStatus', {});
  if (!status.ok) return status;
  const { finalHeight } = status.value;
  const to = Math.min(parseNumber(query.to) ?? finalHeight, finalHeight);
  const filled = await fetchNonEmptyBlocks(call, to, PAGE_SIZE);
  if (!filled.ok) return filled;
  const { items: heights, next, searchedFrom: from, oldestHeight } = filled.value;
  const pruned = next === null ? prunedRemark('blocks', oldestHeight) : null;
  const found = await Promise.all(heights.map(height => call('chain_getBlock', { height })));
  const blocks = valuesOf(found);
  const missing = found.find(answer => !answer.ok);
  const names = await fetchNames(call, blocks);
  const list = table<Block>(
    'Blocks',
    [
      { name: 'Height', cell: ({ header }) => blockLink(header.height) },
      { name: 'Time', cell: ({ header }) => timeElement(header.time) },
      { name: 'Transactions', isNumber: true, cell: ({ transactions }) => transactions.length },
      { name: 'Proposed by', cell: ({ header }) => validatorLink(names, header.proposer) },
    ],
    blocks,
  );
  return page(
    'Blocks',
    html`<h1>Blocks</h1>
<div class="live"><p>Heights ${Math.min(from, to)} to ${to}, newest first. Blocks without transactions are left out.</p>
${blocks.length === 0 ? null : list}
${missing ? faultMessage(missing.error) : null}
${found.length === 0 && from <= to ? paragraph('Nothing was recorded in these blocks.') : null}
${pruned && paragraph(pruned)}
${pagination([
  ['Newest', to < finalHeight ? '/blocks' : null],
  ['Earlier', next && pageUrl('/blocks', { to: from - 1 })],
])}</div>`,
    query.to === undefined,
  );
};
