/** What a member holds, what is on its way there, and what is in conflict. */

import type { Methods, Page, StockLine } from '../../../client/api.ts';
import {
  type Addition,
  html,
  listSection,
  memberUrl,
  nothing,
  type Part,
  pageUrl,
  pagination,
  type Query,
  type RpcCall,
  rows,
} from '../../../explorer/module.ts';
import { memberConflicts } from './conflicts.ts';
import { recalledStock } from './parts/recalls.ts';
import { stockRow } from './parts/rows.ts';

/** `held` and `inbound` are the cursors of the lists. With `goods=recalled`, they have only what a recall concerns. */
export async function memberGoods(call: RpcCall, member: string, query: Query): Promise<Addition> {
  const onlyRecalled = query.goods === 'recalled';
  const goods = (which: Methods['supply_listItems']['params']) =>
    onlyRecalled ? recalledStock(call, which) : call('supply_listItems', { ...which, includeRecalls: true });
  const [held, inbound, conflicts] = await Promise.all([
    goods({ holder: member, cursor: query.held }),
    goods({ addressee: member, cursor: query.inbound }),
    memberConflicts(call, member),
  ]);
  const url = memberUrl(member);
  const which = onlyRecalled ? ', recalled or perhaps recalled' : '';
  return {
    keeps: onlyRecalled ? { goods: 'recalled' } : {},
    body(names, urlWith) {
      const stock = ({ items, next }: Page<StockLine>): Part =>
        rows(items.map(line => stockRow(line, names))) ?? nothing(next, 'Nothing.');
      const other = onlyRecalled ? url : pageUrl(url, { goods: 'recalled' });
      return html`${conflicts(names)}${pagination([[onlyRecalled ? 'All goods' : 'Only recalled goods', other]])}
${listSection(`Goods held${which}`, 'held', held, urlWith, stock)}
${listSection(`Incoming goods${which}`, 'inbound', inbound, urlWith, stock)}`;
    },
  };
}
