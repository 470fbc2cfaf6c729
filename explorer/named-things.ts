import type { Methods } from '../client/api.ts';
import { canonicalUri } from '../ledger/modules/supply/epcis/epc-id.ts';
import type { RpcCall } from './page-handler.ts';

export interface SomeThings {
  /** In their canonical form. */
  readonly ids: ReadonlySet<string>;
  /** False if there may be others. */
  readonly isAll: boolean;
}

/**
 * The things in the newest events that match a filter. A node lists only a few things of each event, and may have
 * deleted old events.
 */
export async function fetchNamedThings(
  call: RpcCall,
  filter: Methods['supply_findEvents']['params'],
): Promise<SomeThings> {
  const events = await call('supply_findEvents', filter);
  if (!events.ok) return { ids: new Set(), isAll: false };
  const { items, next, oldestHeight } = events.value;
  const isCut = next !== null || oldestHeight > 1 || items.some(each => each.thingsCount > each.things.length);
  const named = new Set(items.flatMap(({ things }) => things.map(({ id }) => id)));
  return { ids: new Set([...named].map(canonicalUri)), isAll: !isCut };
}
