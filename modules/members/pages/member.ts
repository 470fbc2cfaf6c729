import type { MemberBudget, Methods, RegisteredNode } from '../../../client/api.ts';
import {
  accountLink,
  byName,
  type ComposedHandler,
  facts,
  fetchAdditions,
  fetchLiveness,
  fetchNames,
  fetchWholeList,
  html,
  type Liveness,
  listSection,
  memberUrl,
  more,
  type Names,
  nodeState,
  type Part,
  page,
  pageUrl,
  paragraph,
  type Row,
  renderResult,
  rows,
  section,
  signersText,
  table,
  timeElement,
  type UrlWith,
  validatorTable,
  warning,
} from '../../../explorer/module.ts';
import { bytesText, percentText } from '../client/budget-text.ts';

type Account = Methods['member_listAccounts']['result']['items'][number];

const HAS_LEFT = warning('Has left the network:', ' it has no roles, so its accounts can send nothing.');

/** `accounts` and `prefixes` are the cursors of these lists. */
export const member: ComposedHandler = async (call, query, modules) => {
  const id = query.id ?? '';
  const accounts = await call('member_listAccounts', { member: id, cursor: query.accounts });
  if (!accounts.ok) return accounts;
  const [members, prefixes, added, validators, nodes, liveness, budget] = await Promise.all([
    fetchWholeList(page => call('member_list', page)),
    call('member_listPrefixes', { member: id, cursor: query.prefixes }),
    fetchAdditions(modules, ({ member }) => member?.(call, id, query)),
    call('validator_list', { limit: 500 }),
    fetchWholeList(page => call('member_listNodes', page)),
    fetchLiveness(call),
    call('member_getBudget', { member: id }),
  ]);
  const member = (members.ok && members.value.find(listed => listed.id === id)) || null;
  const names = await fetchNames(call, accounts.value.items);
  const name = member?.name ?? id;
  const urlWith: UrlWith = query => pageUrl(memberUrl(id), { ...added.keeps, ...query });
  const accountRows = rows(accounts.value.items.map(account => accountRow(account, names))) ?? paragraph('None.');
  return page(
    name,
    html`<h1>${name} <small>${id}</small></h1>
${names.departed.has(id) ? HAS_LEFT : null}
${budget.ok && budget.value.isSpent ? stoppedWarning(budget.value) : null}
${facts([
  ['Roles', member && (member.roles.join(', ') || 'none')],
  [
    'GS1 prefixes',
    renderResult(prefixes, ({ items, next }) => [items.join(', ') || 'none', more('prefixes', next, urlWith)]),
  ],
  ['Recorded today', renderResult(budget, useOf)],
  ...added.facts,
])}
${added.body(names, urlWith)}${section(
  'Validators',
  renderResult(validators, list => validatorsOf(id, list)),
  'validators',
)}
${section(
  'Nodes',
  renderResult(nodes, all => nodesOf(id, all, liveness.ok ? liveness.value : null)),
  'nodes',
)}
${listSection('Accounts', 'accounts', accounts, urlWith, () => accountRows)}`,
  );
};

const stoppedWarning = ({ resetsAt }: MemberBudget): Part =>
  warning(
    'Has used up its budget:',
    html` until ${timeElement(resetsAt)}, its accounts can only suspend, vote and replace keys.`,
  );

function useOf({ isCounted, bytesPerDay, usedBytes, reserveBytes }: MemberBudget): string | null {
  if (!isCounted) return null;
  const used = bytesText(usedBytes);
  if (bytesPerDay === null) return `${used}; the network has no budget`;
  const reserve = reserveBytes === 0 ? '' : `, and ${bytesText(reserveBytes)} from the reserve`;
  return `${used}, ${percentText(usedBytes, bytesPerDay)} of its budget of ${bytesText(bytesPerDay)}${reserve}`;
}

function validatorsOf(member: string, { items, totalPower }: Methods['validator_list']['result']): Part {
  const own = items.filter(validator => validator.member === member);
  return own.length === 0 ? paragraph('None.') : validatorTable(own, totalPower);
}

function nodesOf(member: string, all: readonly RegisteredNode[], liveness: Liveness | null): Part {
  const own = all.filter(node => node.member === member);
  if (own.length === 0) return paragraph('None.');
  return table<RegisteredNode>(
    'Nodes',
    [
      { name: 'Name', cell: node => node.name },
      { name: 'Role', cell: node => node.role },
      { name: 'State', cell: node => nodeState(liveness?.byNode.get(node.nodeKey)) },
      { name: 'Key', cell: node => html`<code>${node.nodeKey}</code>` },
    ],
    own.toSorted(byName),
  );
}

function accountRow({ address, suspended, roles, threshold, keys }: Account, names: Names): Row {
  const rolesPart = roles.length === 0 ? 'no roles' : `roles: ${roles.join(', ')}`;
  return {
    what: accountLink(names, address),
    about: [suspended ? html`<span class="fault">suspended</span>` : rolesPart, signersText(threshold, keys.length)],
  };
}
