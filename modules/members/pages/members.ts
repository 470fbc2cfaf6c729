import type { MemberState, RegisteredNode } from '../../../client/api.ts';
import {
  byName,
  type ComposedHandler,
  fetchAdditions,
  fetchNames,
  html,
  listSection,
  memberLink,
  page,
  pageUrl,
  table,
  validatorTable,
} from '../../../explorer/module.ts';

/** As many as a node returns at once, because each page is sorted by itself. */
const LISTED_MAX = 500;

/** `members`, `validators` and `nodes` are the cursors of these lists. */
export const members: ComposedHandler = async (call, query, modules) => {
  const [members, validators, added, nodes] = await Promise.all([
    call('member_list', { limit: LISTED_MAX, cursor: query.members }),
    call('validator_list', { limit: LISTED_MAX, cursor: query.validators }),
    fetchAdditions(modules, ({ members }) => members?.(call, query)),
    call('member_listNodes', { limit: LISTED_MAX, cursor: query.nodes }),
  ]);
  if (!members.ok) return members;
  const names = await fetchNames(call, added.mentions);
  const urlWith = (query: Readonly<Record<string, string>>) => pageUrl('/members', query);
  return page(
    'Members',
    html`<h1>Members</h1>
${added.body(names, urlWith)}${listSection('Organisations', 'members', members, urlWith, ({ items }) =>
  table<MemberState>(
    'Members',
    [
      { name: 'Name', cell: member => memberLink(names, member.id) },
      { name: 'Roles', cell: member => member.roles.join(', ') || 'none' },
      { name: 'Nodes', isNumber: true, cell: member => member.nodes },
    ],
    items.toSorted(byName),
  ),
)}
${listSection('Validators', 'validators', validators, urlWith, ({ items, totalPower }) =>
  validatorTable(items, totalPower, names),
)}
${listSection('Nodes that may connect', 'nodes', nodes, urlWith, ({ items }) =>
  table<RegisteredNode>(
    'Nodes',
    [
      { name: 'Name', cell: node => node.name },
      { name: 'Member', cell: node => memberLink(names, node.member) },
      { name: 'Role', cell: node => node.role },
      { name: 'Key', cell: node => html`<code>${node.nodeKey}</code>` },
    ],
    items.toSorted(byName),
  ),
)}`,
  );
};
