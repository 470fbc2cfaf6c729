import type { Stock, Whereabouts } from '../../../client/api.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { formatDecimal, isZero } from '../rules/epcis/decimal.ts';
import { items, outermostPlace } from '../rules/items/item.ts';
import { custodianOf, type Place, placePath } from '../rules/items/place.ts';
import { total } from '../rules/lots/arrivals.ts';
import { balance } from '../rules/lots/balances.ts';
import { type Reader, uncountedUnder } from '../rules/recall/reader.ts';
import { segment, thingOfPath, uriOfSegment } from '../rules/state-keys.ts';
import { segmentsUnder } from './keys.ts';

/** For a thing under an unregistered prefix that was only observed. */
export const UNKNOWN: Whereabouts = { status: 'unknown', member: null, to: null, container: null };

const statusAt = (type: Place['type']): Whereabouts['status'] => (type === 'left' ? 'leftNetwork' : type);

/** A member, or a party outside the network. Null: any member may receive it, or it was not shipped. */
const receiverOf = (place: Place): string | null =>
  place.type === 'transit' ? place.to : place.type === 'left' ? place.party : null;

/** In a container, the status is that of the outermost one, which decides custody. */
export function whereabouts(reader: Reader, place: Place): Whereabouts {
  const outermost = outermostPlace(reader, place);
  return {
    status: statusAt(outermost.type),
    member: custodianOf(outermost),
    to: receiverOf(outermost),
    container: place.type === 'inside' ? place.container : null,
  };
}

/** The whereabouts of something at a path that {@link placePath} wrote. `known` keeps those of outer containers. */
function whereaboutsOfPath(reader: Reader, path: string, known: Map<string, Whereabouts>): Whereabouts {
  const [type, first, second] = path.split('/') as [Place['type'], string, string?];
  if (type === 'inside') {
    const container = uriOfSegment(first);
    const place = items.get(reader, container)?.place;
    assert(place !== undefined, 'inside a container that is not known');
    if (place.type !== 'inside') return { ...whereabouts(reader, place), container };
    return { ...known.getOrInsertComputed(place.container, () => whereabouts(reader, place)), container };
  }
  if (type === 'transit') return { status: type, member: second!, to: first === '*' ? null : first, container: null };
  const to = type === 'left' && second !== '*' ? uriOfSegment(second!) : null;
  return { status: statusAt(type), member: first, to, container: null };
}

/**
 * Balances that are read for one lot. They are read in one go, because the lot may move in the meantime; this takes
 * about 20 ms. 10,000 bottles in cartons of a dozen are at 834 places.
 */
const BALANCES_MAX = 1_000;
/**
 * The order in which the places of a lot are read. Containers come last, because a lot can have been in thousands of
 * them, and emptied ones are read too. Otherwise they could hide the members that hold or have sold some of it.
 */
const READ_ORDER: readonly Place['type'][] = ['consumed', 'decommissioned', 'held', 'left', 'transit', 'inside'];

/** Where a lot is, and how much of it. */
export interface LotStock {
  readonly stock: readonly Stock[];
  /** Whether there may be more of the lot elsewhere, mostly in containers. */
  readonly stockIncomplete: boolean;
}

/** The places to which events moved some of a lot without stating how much. Void events do not count. */
function uncountedStock(reader: Reader, lot: string, known: Map<string, Whereabouts>): LotStock {
  const stock: Stock[] = [];
  let remaining = BALANCES_MAX;
  for (const type of READ_ORDER)
    for (const [, rest] of uncountedUnder(reader, `supply/moved/${segment(lot)}/${type}/`)) {
      if (remaining-- === 0) return { stock, stockIncomplete: true };
      if (rest !== null)
        stock.push({ ...whereaboutsOfPath(reader, `${type}/${rest}`, known), quantity: null, unit: null });
    }
  // Whoever has received some of the lot is listed already.
  const receivers = new Set(stock.filter(line => line.status === 'held').map(line => line.member));
  return {
    stock: stock.filter(line => line.status !== 'transit' || !receivers.has(line.to)),
    stockIncomplete: false,
  };
}

export function stockOf(reader: Reader, lot: string): LotStock {
  const known = new Map<string, Whereabouts>();
  const counted = countedStock(reader, lot, known);
  const uncounted = uncountedStock(reader, lot, known);
  return {
    stock: [...counted.stock, ...uncounted.stock],
    stockIncomplete: counted.stockIncomplete || uncounted.stockIncomplete,
  };
}

function countedStock(reader: Reader, lot: string, known: Map<string, Whereabouts>): LotStock {
  const prefix = `supply/balance/${segment(lot)}/`;
  const units = [...segmentsUnder(reader, prefix).take(BALANCES_MAX + 1)];
  const stock: Stock[] = [];
  let remaining = BALANCES_MAX;
  for (const type of READ_ORDER)
    for (const unit of units) {
      const rows = reader.list(`${prefix}${unit}/${type}/`, null, remaining + 1);
      for (const { key, value } of rows.slice(0, remaining)) {
        const amount = total(decodeTrusted(balance, value).arrivals);
        if (isZero(amount)) continue;
        const where = whereaboutsOfPath(reader, key.slice(`${prefix}${unit}/`.length), known);
        stock.push({ ...where, quantity: formatDecimal(amount), unit: unit === '-' ? null : unit });
      }
      if (rows.length > remaining) return { stock, stockIncomplete: true };
      remaining -= rows.length;
    }
  return { stock, stockIncomplete: false };
}

/** The amount of a lot at a place; null for an item. `path` is that of the item or lot, as `thingPath` writes it. */
export function quantityAt(reader: Reader, path: string, place: Place): string | null {
  const thing = thingOfPath(path);
  if (thing.type === 'item') return null;
  const value = reader.get(`supply/balance/${path}/${placePath(place)}`);
  return value === null ? '0' : formatDecimal(total(decodeTrusted(balance, value).arrivals));
}
