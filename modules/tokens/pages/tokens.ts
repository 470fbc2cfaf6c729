import type { TokenHolder, TokenState, TokenTransfer } from '../../../client/api.ts';
import { GENESIS_KIND } from '../../../client/reading/transfers.ts';
import {
  accountLink,
  amountText,
  type Column,
  detailsLink,
  earlier,
  facts,
  fetchNames,
  html,
  itemsOf,
  joined,
  memberLink,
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
  type Row,
  renderResult,
  rows,
  section,
  table,
  timeElement,
  tokenLink,
  tokenUrl,
} from '../../../explorer/module.ts';

/** The reward pool has no address. */
type Holder = Omit<TokenHolder, 'address'> & { readonly address: string | null };

const totalOf = ({ amount, setAside, staked }: Holder): bigint => BigInt(amount) + BigInt(setAside) + BigInt(staked);

/** The accounts, and the reward pool unless it is empty. */
function largestFirst(accounts: readonly TokenHolder[], rewardPool: string): readonly Holder[] {
  const pool: Holder = { address: null, amount: rewardPool, setAside: '0', staked: '0', frozen: false };
  return [...accounts, ...(rewardPool === '0' ? [] : [pool])].sort((a, b) => Number(totalOf(b) - totalOf(a)));
}

function shareText(units: bigint, supply: bigint): string {
  const hundredths = supply === 0n ? 0n : (units * 10_000n) / supply;
  return hundredths === 0n && units > 0n ? '< 0.01 %' : `${(Number(hundredths) / 100).toFixed(2)} %`;
}

/** What is missing from the supply in a part of the list. */
function othersText(shown: readonly Holder[], { token, decimals, supply }: TokenState): string {
  const rest = shown.reduce((left, holder) => left - totalOf(holder), BigInt(supply));
  // The supply was read a moment before the holders, and may have grown since.
  const units = rest < 0n ? 0n : rest;
  return `The others have ${amountText(String(units), decimals)} ${token} (${shareText(units, BigInt(supply))}).`;
}

const POOL = html`Reward pool <small>not paid out yet</small>`;

function holderTable(holders: readonly Holder[], { decimals, supply }: TokenState, names: Names): Part {
  const column = (name: string, field: 'amount' | 'setAside' | 'staked'): Column<Holder> | null =>
    field !== 'amount' && holders.every(holder => holder[field] === '0')
      ? null
      : { name, isNumber: true, cell: holder => amountText(holder[field], decimals) };
  const frozen = html` <span class="fault">frozen</span>`;
  return table<Holder>(
    'Holders',
    [
      {
        name: 'Account',
        cell: holder => [
          holder.address === null ? POOL : accountLink(names, holder.address),
          holder.frozen ? frozen : null,
        ],
      },
      column('Amount', 'amount'),
      column('Set aside', 'setAside'),
      column('Staked', 'staked'),
      { name: 'Share', isNumber: true, cell: holder => shareText(totalOf(holder), BigInt(supply)) },
    ],
    holders,
  );
}

/** By kind, the words before the first account, if they are not the usual ones. */
const LEADS: ReadonlyMap<string, Part> = new Map<string, Part>([
  [GENESIS_KIND, 'Given at genesis to'],
  ['tokens.transferForced', html`<strong class="fault">Forced</strong> from`],
  ['deals.paid', 'Paid in a deal from'],
  ['staking.claimed', 'Reward from the pool to'],
  ['staking.burnt', html`<strong class="fault">Slashed</strong> from the stake of`],
]);

function transferWords({ kind, from, to }: TokenTransfer, names: Names): Part {
  const lead = LEADS.get(kind) ?? (from === null ? 'Issued to' : to === null ? 'Destroyed by' : 'From');
  const accounts = [from, to].flatMap(address => (address === null ? [] : accountLink(names, address)));
  return html`${lead} ${joined(accounts, ' to ')}`;
}

const transferRow = (transfer: TokenTransfer, { token, decimals }: TokenState, names: Names): Row => ({
  when: timeElement(transfer.time),
  what: transferWords(transfer, names),
  about: [transfer.kind === GENESIS_KIND ? null : detailsLink(transfer.transaction)],
  sum: `${amountText(transfer.amount, decimals)} ${token}`,
});

export const tokens: PageHandler = async (call, { cursor }) => {
  const found = await call('token_list', { cursor });
  if (!found.ok) return found;
  const { items, next } = found.value;
  const list = table<TokenState>(
    'Tokens',
    [
      { name: 'Token', cell: state => tokenLink(state.token) },
      { name: 'Name', cell: state => state.name },
      { name: 'Supply', isNumber: true, cell: state => amountText(state.supply, state.decimals) },
    ],
    items,
  );
  return page(
    'Tokens',
    html`<h1>Tokens</h1>
${items.length === 0 ? paragraph('There are no tokens.') : list}
${pagination([['More', next && pageUrl('/tokens', { cursor: next })]])}`,
  );
};

const TERMS: Readonly<Record<TokenState['terms'][number], string>> = {
  forcedTransfers: 'The issuer can move it from one account to another, and has to give a reason',
  membersOnly: 'Only accounts of members can receive it',
  listedMembersOnly: 'Only accounts of members that the issuer lists can receive it',
};

const FREEZE_NOTE = html`<p class="more">The issuer can also freeze an account for this token. \
What the account had already set aside for a deal may still be paid.</p>`;

/** Holders that are compared: as many as a node returns at once. */
const HOLDERS_MAX = 500;

/** `holders` and `transfers` are the cursors of these lists; `from` is the index of the first holder to show. */
export const token: PageHandler = async (call, { symbol = '', ...query }) => {
  const found = await call('token_get', { token: symbol });
  if (!found.ok) return found;
  const { token, name, decimals, supply, rewardPool, admins, creator, terms, members } = found.value;
  const [holders, transfers] = await Promise.all([
    call('token_listHolders', { token, limit: HOLDERS_MAX, cursor: query.holders }),
    call('token_listTransfers', { token, limit: PAGE_SIZE, cursor: query.transfers }),
  ]);
  const start = parseNumber(query.from) ?? 0;
  const sorted = largestFirst(itemsOf(holders), query.holders === undefined ? rewardPool : '0');
  const shown = sorted.slice(start, start + PAGE_SIZE);
  const names = await fetchNames(call, [found.value, shown, transfers]);
  const urlOf = (list: string, more: Parameters<typeof pageUrl>[1]) => `${pageUrl(tokenUrl(token), more)}#${list}`;
  const holdersPart = renderResult(holders, ({ items, next }) => {
    if (sorted.length === 0) return nothing(next, 'Nobody has any.');
    const isAll = next === null && query.holders === undefined;
    const count = `${items.length} ${items.length === 1 ? 'account' : 'accounts'}${rewardPool === '0' ? ' in all' : ' and the reward pool'}`;
    const isWhole = isAll && shown.length === sorted.length;
    const rest =
      start + PAGE_SIZE < sorted.length
        ? { holders: query.holders, from: start + PAGE_SIZE }
        : next && { holders: next };
    return [
      paragraph(
        isAll
          ? `${count}, the largest first.`
          : `There are too many to compare: they are listed ${HOLDERS_MAX} addresses at a time, the largest of those first.`,
      ),
      holderTable(shown, found.value, names),
      isWhole ? null : paragraph(`${shown.length} are shown here. ${othersText(shown, found.value)}`),
      pagination([
        ['Back', start > 0 ? urlOf('holders', { holders: query.holders, from: Math.max(0, start - PAGE_SIZE) }) : null],
        ['More', rest ? urlOf('holders', rest) : null],
      ]),
    ];
  });
  const transfersPart = renderResult(transfers, list => [
    rows(list.items.map(transfer => transferRow(transfer, found.value, names))) ?? nothing(list.next, 'None.'),
    earlier(list, next => urlOf('transfers', { transfers: next }), 'transfers'),
  ]);
  return page(
    token,
    html`<h1>${name} <small>${token}</small></h1>
${facts([
  ['Supply', `${amountText(supply, decimals)} ${token}`],
  ['Decimals', decimals],
  [
    'Issued by',
    admins.length === 0
      ? 'nobody: its supply can never grow'
      : admins.map(admin => html`<div>${accountLink(names, admin)}</div>`),
  ],
  ['Created by', creator && accountLink(names, creator)],
  ['Terms', terms.length === 0 ? null : terms.map(term => html`<div>${TERMS[term]}</div>`)],
  ['For', members.length === 0 ? null : members.map(member => html`<div>${memberLink(names, member)}</div>`)],
])}
${admins.length === 0 ? null : FREEZE_NOTE}
${section('Holders', holdersPart, 'holders')}
${section('Transfers', transfersPart, 'transfers')}`,
  );
};
