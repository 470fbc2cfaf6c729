/** What the page of a product has besides that of any thing: its lots and items. */

import type { ItemState, LotState, Page } from '../../../../client/api.ts';
import {
  type Html,
  html,
  type Names,
  PAGE_SIZE,
  type Part,
  type Row,
  type RpcCall,
  valuesOf,
} from '../../../../explorer/module.ts';
import { type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import { itemLabelText } from './labels.ts';
import { itemLink } from './links.ts';
import { recallMark } from './recalls.ts';
import { sharesOf, whereWords } from './whereabouts.ts';

export interface ProductThing {
  readonly id: string;
  readonly state: ItemState | LotState | undefined;
}

export async function fetchProductThings(
  call: RpcCall,
  epc: string,
  cursor: string | undefined,
): Promise<Result<Page<ProductThing>, Fault>> {
  const found = await call('supply_listOfProduct', { epc, limit: PAGE_SIZE, cursor });
  if (!found.ok) return found;
  const { items, next } = found.value;
  const states = valuesOf(await Promise.all(items.map(epc => call('supply_getItem', { epc, includeItems: true }))));
  return ok({ items: items.map(id => ({ id, state: states.find(state => state.id === id) })), next });
}

/** A lot can be in a thousand cases. Its own page has them all. */
const SHARES_MAX = 6;

function whereParts(state: ProductThing['state'], names: Names): readonly Part[] {
  if (state === undefined) return [];
  if (state.type === 'item') return [whereWords(names, state.where)];
  const shares = sharesOf(state);
  const left = shares.length - SHARES_MAX;
  return [
    ...shares.slice(0, SHARES_MAX).map(({ where, amount }) => html`${whereWords(names, where)}: ${amount}`),
    left > 0 ? `and in ${left} more places` : null,
    state.stockIncomplete || state.itemsIncomplete ? 'perhaps more elsewhere' : null,
  ];
}

export const productRow = ({ id, state }: ProductThing, names: Names): Row => ({
  what: itemLink(id),
  about: [recallMark(id), ...whereParts(state, names)],
});

/** Asks for the number that tells whether somebody's own goods are affected. */
export const numberForm = (product: string): Html =>
  html`<form class="filters" action="/search"><input type="hidden" name="of" value="${itemLabelText(product)}">
<label>Enter the lot or serial number on yours<input name="q" maxlength="200" required></label>
<button>Check</button></form>`;
