/** What an account has of each token. */
import type { Balance } from '../client/api.ts';
import { type Column, table } from './components.ts';
import { html, type Part } from './html.ts';
import { amountText, tokenLink } from './links.ts';
import type { Modules } from './module-pages.ts';

export const balanceTable = (balances: readonly Balance[], modules: Modules): Part =>
  table<Balance>(
    'Balances',
    [
      { name: 'Token', cell: balance => tokenLink(balance.token) },
      { name: 'Amount', isNumber: true, cell: balance => amountText(balance.amount, balance.decimals) },
      ...modules
        .flatMap(module => module.balances ?? [])
        .map(({ name, amountOf }) => amountColumn(balances, name, amountOf)),
      balances.some(balance => balance.frozen)
        ? { name: 'State', cell: balance => (balance.frozen ? html`<span class="fault">frozen</span>` : 'not frozen') }
        : null,
    ],
    balances,
  );

/** A column for amounts that few accounts have; null if all are zero. */
const amountColumn = (
  balances: readonly Balance[],
  name: string,
  amountOf: (balance: Balance) => string,
): Column<Balance> | null =>
  balances.every(balance => amountOf(balance) === '0')
    ? null
    : { name, isNumber: true, cell: balance => amountText(amountOf(balance), balance.decimals) };
