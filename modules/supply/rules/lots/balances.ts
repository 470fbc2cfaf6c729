/**
 * Exact balances of lots, for each lot, unit and place. Moving an amount subtracts it at one place and adds it at
 * another, so the sum over all places is everything that was ever brought in: commissioned and admitted amounts, stock
 * that was present without having been counted, goods of external lots, and surpluses found by receipts. Classes
 * without a lot and quantities without an amount are not counted.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { ModuleState, Refusal } from '../../../../ledger/module/operation.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { mayIssue } from '../../../../ledger/system/members/prefixes.ts';
import { compareText } from '../../../../ledger/types/bytes.ts';
import { bool, type Codec, list, struct } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, type Millis, memberId, timestamp } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { covers, type Decimal, isZero, subtractDecimals, ZERO } from '../epcis/decimal.ts';
import type { Quantity } from '../epcis/event.ts';
import { CONTENTS_MAX, contentsOf, insert, remove } from '../items/contents.ts';
import { indexPlace, lots, type Origin, registerLot } from '../items/item.ts';
import { heldBy, type Place, placePath } from '../items/place.ts';
import { commissionRefusal, issuerOf } from '../items/registration.ts';
import { refusal } from '../refusals.ts';
import { type Stock, segment, thingPath } from '../state-keys.ts';
import { type Arrival, addArrival, arrivals, total, withdraw } from './arrivals.ts';
import { addBroughtIn } from './surplus.ts';

/** The unit of quantities without one. */
const PIECES = '';

export interface Balance {
  readonly changed: Hash;
  /** When the first of the present stock arrived after the balance was zero. Nothing can leave at an earlier time. */
  readonly since: Millis;
  /** The balance is the sum of these amounts. */
  readonly arrivals: readonly Arrival[];
}

export const balance: Codec<Balance> = struct<Balance>({ changed: hash, since: timestamp, arrivals });

export const balances = entry(balance, (stock: Stock, at: string) => `supply/balance/${thingPath(stock)}/${at}`);

const SHIPPERS_MAX = 256;

/**
 * Members that shipped some of a lot which has not been received yet, by destination: a member, `*` for any member, or
 * a party outside the network as a key segment. Receipts draw from these members.
 */
export const shippers = entry(
  list(memberId, SHIPPERS_MAX),
  (stock: Stock, to: string) => `supply/shippers/${thingPath(stock)}/${to}`,
);

/**
 * Members that brought in some of a lot that is not counted, with the last record that added to it or drew on it: see
 * {@link addUncounted}.
 */
export const uncounted = entry(hash, (lot: string, member: MemberId) => `supply/uncounted/${segment(lot)}/${member}`);

/**
 * Events that moved some of a lot to a place without stating an amount, or sold more than was there. Balances do not
 * contain it, but a recall has to find it.
 */
export const uncountedMoves = entry(
  bool,
  (lot: string, to: string, record: Hash) => `supply/moved/${segment(lot)}/${to}/${record}`,
);

/** Stores that an uncounted quantity is now at a place. Does nothing for a class without a lot. */
export function noteUncounted({ state, recordHash }: SupplyContext, { class: kind }: Quantity, at: Place): void {
  if (kind.level === 'lot') uncountedMoves.set(state, true, kind.uri, placePath(at), recordHash);
}

/**
 * Stores that the signer has an unknown amount of a lot: it commissioned or admitted some without stating how much, or
 * received some from outside in an event that another member recorded first.
 */
export function addUncounted(context: SupplyContext, quantity: Quantity): void {
  uncounted.set(context.state, context.recordHash, quantity.class.uri, context.member);
  noteUncounted(context, quantity, heldBy(context.member));
}

export const amountAt = (state: StateReader, stock: Stock, at: Place): Decimal =>
  total(balances.get(state, stock, placePath(at))?.arrivals ?? []);

/** The stock and amount that a quantity of an event counts for; null if it is not counted. */
export function countedStock({ class: kind, amount, unit }: Quantity): { stock: Stock; amount: Decimal } | null {
  if (kind.level !== 'lot' || amount === null || isZero(amount)) return null;
  return { stock: { type: 'lot', uri: kind.uri, unit }, amount };
}

/**
 * Updates the shippers of a lot after the balance at `path` has become present or empty. Refuses if a receipt would
 * have to look through too many shippers.
 */
export function updateShippers(state: ModuleState, stock: Stock, path: string, present: boolean): Refusal | null {
  const [type, first, second] = path.split('/') as [Place['type'], string, string?];
  // Sales to consumers have no list: a return comes from the signer's own sales.
  if (type !== 'transit' && (type !== 'left' || second === '*')) return null;
  const [to, from] = (type === 'transit' ? [first, second] : [second, first]) as [string, MemberId];
  const others = (shippers.get(state, stock, to) ?? []).filter(member => member !== from);
  const now = present ? [...others, from].sort(compareText) : others;
  if (now.length > SHIPPERS_MAX) return refusal('TOO_MANY_SHIPPERS', stock.uri);
  shippers.set(state, now.length === 0 ? null : now, stock, to);
  return null;
}

function setBalance(context: SupplyContext, stock: Stock, at: Place, arrivals: readonly Arrival[]): Refusal | null {
  const before = balances.get(context.state, stock, placePath(at));
  const wasPresent = before !== null && before.arrivals.length > 0;
  const present = arrivals.length > 0;
  const refused = present === wasPresent ? null : updateShippers(context.state, stock, placePath(at), present);
  if (refused !== null) return refused;
  const since = wasPresent && before.since < context.eventTime ? before.since : context.eventTime;
  balances.set(context.state, { changed: context.recordHash, since, arrivals }, stock, placePath(at));
  if (present === wasPresent) return null;
  indexPlace(context.state, at, stock, present);
  if (at.type === 'inside') (present ? insert : remove)(context.state, at.container, stock);
  return null;
}

/** Adds an amount at a place. Accepts any event time, because the events of a lot may be recorded in any order. */
export function credit(context: SupplyContext, stock: Stock, at: Place, amount: Decimal): Refusal | null {
  const before = balances.get(context.state, stock, placePath(at))?.arrivals ?? [];
  if (at.type === 'inside' && before.length === 0 && contentsOf(context.state, at.container).count >= CONTENTS_MAX) {
    return refusal('CONTAINER_FULL', at.container);
  }
  return setBalance(context, stock, at, addArrival(before, context.eventTime, amount));
}

/**
 * Subtracts an amount at a place. Refuses if too little is there, or if nothing was there yet at the time of the event.
 */
export function debit(context: SupplyContext, stock: Stock, at: Place, amount: Decimal): Refusal | null {
  const found = balances.get(context.state, stock, placePath(at));
  if (found !== null && context.eventTime < found.since) return refusal('EVENT_OUT_OF_ORDER', found.changed);
  if (found === null || !covers(total(found.arrivals), amount)) return refusal('INSUFFICIENT_QUANTITY', stock.uri);
  const { left, isEarly } = withdraw(found.arrivals, context.eventTime, amount);
  if (isEarly) context.alert(stock.uri, 'TOO_EARLY');
  return setBalance(context, stock, at, left);
}

/** Refuses a lot under a registered prefix that was never brought in. Registers nothing. */
export function unknownLotRefusal(context: SupplyContext, { class: kind }: Quantity): Refusal | null {
  const known =
    kind.level !== 'lot' || lots.get(context.state, kind.uri) !== null || issuerOf(context.state, kind) === null;
  return known ? null : refusal('NOT_COMMISSIONED', kind.uri);
}

/**
 * Registers an unknown lot as external if its prefix is unregistered, and refuses it otherwise. Classes need no
 * registration.
 */
export function ensureLot(context: SupplyContext, { class: kind }: Quantity): Refusal | null {
  if (kind.level !== 'lot' || lots.get(context.state, kind.uri) !== null) return null;
  if (issuerOf(context.state, kind) !== null) return refusal('NOT_COMMISSIONED', kind.uri);
  registerLot(context, kind.uri, 'external');
  return null;
}

/** Whether more of a lot can enter the network at any time, because its prefix is unregistered. */
export const isExternal = (context: SupplyContext, { class: kind }: Quantity): boolean =>
  issuerOf(context.state, kind) === null;

/**
 * Whether an external lot was never counted at `from` nor in the signer's custody, so that its amount there is unknown.
 */
const neverCounted = (context: SupplyContext, quantity: Quantity, stock: Stock, from: Place): boolean =>
  isExternal(context, quantity) &&
  [from, heldBy(context.member)].every(at => balances.get(context.state, stock, placePath(at)) === null);

/** Whether the signer has an unknown amount of the lot, and may still bring in more of it. */
function hasUncounted(context: SupplyContext, quantity: Quantity): boolean {
  const { state, member, blockTime } = context;
  const { uri, digits } = quantity.class;
  if (uncounted.get(state, uri, member) === null) return false;
  return isExternal(context, quantity) || (digits !== null && mayIssue(state, member, digits, blockTime));
}

/**
 * Moves a quantity of an event from one place to another. If the signer has an unknown amount of the lot, whatever
 * leaves its custody may be part of that.
 */
export function transferQuantity(context: SupplyContext, quantity: Quantity, from: Place, to: Place): Refusal | null {
  const refused = ensureLot(context, quantity) ?? moveCounted(context, quantity, from, to);
  const { uri } = quantity.class;
  const isDrawnOn =
    refused === null && from.type === 'held' && uncounted.get(context.state, uri, context.member) !== null;
  if (isDrawnOn) uncounted.set(context.state, context.recordHash, uri, context.member);
  return refused;
}

/**
 * Moves a counted amount. If the stock at `from` was not fully counted, whatever is missing there is assumed to have
 * been present.
 */
function moveCounted(context: SupplyContext, quantity: Quantity, from: Place, to: Place): Refusal | null {
  const counted = countedStock(quantity);
  if (counted === null) {
    noteUncounted(context, quantity, to);
    return null;
  }
  const { stock, amount } = counted;
  const found = balances.get(context.state, stock, placePath(from));
  // Stock that arrived after this event is not used.
  const available = found !== null && context.eventTime >= found.since ? total(found.arrivals) : ZERO;
  const isUndercounted =
    !covers(available, amount) &&
    (neverCounted(context, quantity, stock, from) || (from.type === 'held' && hasUncounted(context, quantity)));
  const taken = isUndercounted ? available : amount;
  if (isUndercounted && found === null && !isZero(amountAt(context.state, { ...stock, unit: PIECES }, from)))
    context.alert(stock.uri, 'IN_PIECES');
  const refused = (isZero(taken) ? null : debit(context, stock, from, taken)) ?? credit(context, stock, to, amount);
  if (refused === null && isUndercounted) addBroughtIn(context.state, stock, subtractDecimals(amount, available)!);
  return refused;
}

/**
 * Commissions or admits an amount of a class or lot into the signer's custody. A lot can be commissioned any number of
 * times; only instances are unique.
 */
export function commissionQuantity(context: SupplyContext, quantity: Quantity, origin: Origin): Refusal | null {
  const refused = origin === 'commissioned' ? commissionRefusal(context, quantity.class) : null;
  if (refused !== null) return refused;
  const { uri, level } = quantity.class;
  if (level !== 'lot') return null;
  context.affectedIds.add(uri);
  const known = lots.get(context.state, uri);
  if (origin === 'commissioned' && known?.origin === 'admitted') context.alert(uri, 'ADMITTED');
  registerLot(context, uri, origin);
  const counted = countedStock(quantity);
  if (counted === null) {
    addUncounted(context, quantity);
    return null;
  }
  addBroughtIn(context.state, counted.stock, counted.amount);
  return credit(context, counted.stock, heldBy(context.member), counted.amount);
}
