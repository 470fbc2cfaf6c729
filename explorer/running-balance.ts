/** Calculates the balance of an account before and after each transaction on its page. */
import type { AccountHistory, HistoryItem } from '../client/api.ts';
import { balanceDirection } from '../client/reading/balance-change.ts';
import { decodeEntry } from '../client/reading/state-reader.ts';
import { holdings } from '../ledger/system/tokens/token.ts';
import type { Address } from '../ledger/types/address.ts';
import type { RpcCall } from './page-handler.ts';

/** Token → base units. */
export type Amounts = ReadonlyMap<string, bigint>;

/** How a transaction changed the balances of an account. `bonded` is the token of events that do not name one. */
export function changesOf({ events }: Pick<HistoryItem, 'events'>, address: string, bonded: string | null): Amounts {
  const sum = new Map<string, bigint>();
  for (const event of events) {
    const { token = bonded, amount = '0' } = event.attributes;
    const sign = balanceDirection(address, event);
    if (token !== null && sign !== 0) sum.set(token, (sum.get(token) ?? 0n) + BigInt(sign) * BigInt(amount));
  }
  return new Map([...sum].filter(([, change]) => change !== 0n));
}

/**
 * The newest transaction of the page must be among this many latest ones of the account. All that are newer are read,
 * because their changes are subtracted from the current balance.
 */
const NEWER_MAX = 100;

/**
 * The balances of the account right after the newest of `items`, for each token that they change. `height` is the
 * height at which the history was read. `isNewest`: the account has no later transactions. Null if the page is too far
 * back, or if the node no longer has the state at that height.
 */
export async function fetchBalancesAfter(
  call: RpcCall,
  account: string,
  { items }: AccountHistory,
  { height, isNewest, bonded }: { readonly height: number; readonly isNewest: boolean; readonly bonded: string | null },
): Promise<Amounts | null> {
  const address = account as Address;
  const tokens = new Set(items.flatMap(item => [...changesOf(item, account, bonded).keys()]));
  if (tokens.size === 0) return null;
  const since = isNewest ? null : await call('account_getHistory', { address, height, limit: NEWER_MAX });
  const later = since === null ? [] : since.ok ? laterThan(items[0]!, since.value.items) : null;
  if (later === null) return null;
  const balances = new Map<string, bigint>();
  for (const token of tokens) {
    const holding = await call('state_get', { key: holdings.path(token, address), height });
    if (!holding.ok) return null;
    balances.set(token, decodeEntry(holdings, holding.value.value, token, address)?.amount ?? 0n);
  }
  for (const item of later)
    for (const [token, change] of changesOf(item, account, bonded))
      if (tokens.has(token)) balances.set(token, balances.get(token)! - change);
  return balances;
}

/** The transactions after this one; null if `items` do not reach back to it. */
function laterThan({ transaction }: HistoryItem, items: readonly HistoryItem[]): readonly HistoryItem[] | null {
  const index = items.findIndex(item => item.transaction === transaction);
  return index === -1 ? null : items.slice(0, index);
}
