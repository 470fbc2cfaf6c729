/** Who has a token, and how it has moved. */
import type { TokenHolder, TokenState, TokenTransfer } from '../../../client/api.ts';
import { GENESIS_KIND } from '../../../client/reading/transfers.ts';
import {
  accountLink,
  amountText,
  type Column,
  detailsLink,
  html,
  joined,
  type Names,
  type Part,
  type Row,
  table,
  timeElement,
} from '../../../explorer/module.ts';

/** The reward pool has no address. */
export type Holder = Omit<TokenHolder, 'address'> & { readonly address: string | null };

const totalOf = ({ amount, setAside, staked }: Holder): bigint => BigInt(amount) + BigInt(setAside) + BigInt(staked);

/** The accounts, and the reward pool unless it is empty. */
export function largestFirst(accounts: readonly TokenHolder[], rewardPool: string): readonly Holder[] {
  const pool: Holder = { address: null, amount: rewardPool, setAside: '0', staked: '0', frozen: false };
  return [...accounts, ...(rewardPool === '0' ? [] : [pool])].sort((a, b) => Number(totalOf(b) - totalOf(a)));
}

function shareText(units: bigint, supply: bigint): string {
  const hundredths = supply === 0n ? 0n : (units * 10_000n) / supply;
  return hundredths === 0n && units > 0n ? '< 0.01 %' : `${(Number(hundredths) / 100).toFixed(2)} %`;
}

/** What is missing from the supply in a part of the list. */
export function othersText(shown: readonly Holder[], { token, decimals, supply }: TokenState): string {
  const rest = shown.reduce((left, holder) => left - totalOf(holder), BigInt(supply));
  // The supply was read a moment before the holders, and may have grown since.
  const units = rest < 0n ? 0n : rest;
  return `The others have ${amountText(String(units), decimals)} ${token} (${shareText(units, BigInt(supply))}).`;
}

const POOL = html`Reward pool <small>not paid out yet</small>`;

export function holderTable(holders: readonly Holder[], { decimals, supply }: TokenState, names: Names): Part {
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

export const transferRow = (transfer: TokenTransfer, { token, decimals }: TokenState, names: Names): Row => ({
  when: timeElement(transfer.time),
  what: transferWords(transfer, names),
  about: [transfer.kind === GENESIS_KIND ? null : detailsLink(transfer.transaction)],
  sum: `${amountText(transfer.amount, decimals)} ${token}`,
});
