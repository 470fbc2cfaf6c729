/** Flagged events that are neither confirmed nor withdrawn: all, or those of a member as sender or as other party. */

import type { Page, SupplyConflict } from '../../../client/api.ts';
import {
  fetchNames,
  html,
  isProvable,
  live,
  memberLink,
  memberLinks,
  type Names,
  PAGE_SIZE,
  type PageHandler,
  type Part,
  page,
  pageUrl,
  pagination,
  paragraph,
  type Row,
  type RpcCall,
  renderResult,
  rows,
  section,
} from '../../../explorer/module.ts';
import { eventRow } from './parts/rows.ts';

function conflictRow(conflict: SupplyConflict, names: Names, hasProofs: boolean): Row {
  const { member, parties, code, concerns, flaggedAt, transaction } = conflict;
  // Several members can claim one event, each with its own conflict.
  const claim = { member, transaction, recordTime: flaggedAt, conflict: { code, concerns }, container: null };
  const row = eventRow({ ...conflict.event, ...claim }, names, hasProofs);
  return { ...row, what: [row.what, parties.length === 0 ? null : html`: concerns ${memberLinks(names, parties)}`] };
}

const MEANING =
  'These events contradict what the ledger has recorded. Each is only the claim of its sender, and has moved no ' +
  'custody and no quantity. The sender confirms it by capturing it again once the conflict is gone, or withdraws it ' +
  'by declaring it an error.';

export const conflicts: PageHandler = async (call, { member, cursor }) => {
  const found = await call('supply_listConflicts', {
    ...(member !== undefined && { member }),
    limit: PAGE_SIZE,
    cursor,
  });
  if (!found.ok) return found;
  const [names, status] = await Promise.all([fetchNames(call, []), call('chain_getStatus', {})]);
  const { items, next } = found.value;
  const list = rows(items.map(each => conflictRow(each, names, status.ok && isProvable(status.value))));
  return page(
    'Conflicts',
    html`<h1>Conflicts${member === undefined ? null : html` of ${memberLink(names, member)}`}</h1>
${paragraph(MEANING)}
${live([
  list ?? html`<p class="state">There are none.</p>`,
  pagination([['Earlier', next && pageUrl('/conflicts', { member, cursor: next })]]),
])}`,
    cursor === undefined,
  );
};

/** The goods of a member come after them, and must stay in reach. */
const OF_MEMBER_MAX = 5;

/** The newest conflicts on the page of a member; nothing if it has none. */
export async function memberConflicts(call: RpcCall, member: string): Promise<(names: Names) => Part> {
  const found = await call('supply_listConflicts', { member, limit: OF_MEMBER_MAX });
  const all = pagination([['All its conflicts', pageUrl('/conflicts', { member })]]);
  return names =>
    renderResult(found, ({ items }: Page<SupplyConflict>) =>
      items.length === 0
        ? null
        : section('Conflicts', [rows(items.map(each => conflictRow(each, names, false))), all], 'conflicts'),
    );
}
