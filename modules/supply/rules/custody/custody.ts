/**
 * Custody. It moves when the holder of something records its shipping and another member records its receipt. A
 * container moves with its contents. Other observations change nothing.
 */

import type { Outcome, Refusal } from '../../../../ledger/module/operation.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { addDecimals, covers, type Decimal, isZero, lesserOf, subtractDecimals, ZERO } from '../epcis/decimal.ts';
import { digitsOf, distinct, type Id, readId } from '../epcis/epc-id.ts';
import type { EpcisEvent, Quantity } from '../epcis/event.ts';
import {
  accepting,
  location,
  owningParty,
  possessingParty,
  receiving,
  returned,
  shipping,
  voidShipping,
} from '../epcis/vocabulary.ts';
import { eachOutermostItem, enforceClaim, isLocation, looseQuantities, moveRefusal } from '../items/containers.ts';
import { eachContent } from '../items/contents.ts';
import { changeRefusal, containersAround, type Item, items, moveItem, outermostPlace } from '../items/item.ts';
import { custodianOf, heldBy, insideOf, isSold, type Place, soldBy } from '../items/place.ts';
import { issuerOf, unknownItemRefusal } from '../items/registration.ts';
import { acceptReceived, addReceived } from '../lots/acceptance.ts';
import {
  addUncounted,
  amountAt,
  countedStock,
  credit,
  debit,
  ensureLot,
  isExternal,
  noteUncounted,
  shippers,
  transferQuantity,
} from '../lots/balances.ts';
import { addBroughtIn, isWithinTolerance, tryAddSurplus } from '../lots/surplus.ts';
import { firstRefusal, refusal } from '../refusals.ts';
import { type Stock, segment, type Thing, thingPath } from '../state-keys.ts';
import { alertIfAdmitted, conflictingHolder, dispute } from './claims.ts';
import { alertConditions } from './dispositions.ts';
import { applySale, isSale } from './sale.ts';

type Rule = (context: SupplyContext, event: EpcisEvent, named: readonly Id[]) => Refusal | null;

/** Observations that move custody, by business step. */
const MOVES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  [shipping, ship],
  [receiving, receive],
  [accepting, receive],
  [voidShipping, cancelShipping],
]);

const namedIn = ({ parent, epcs }: EpcisEvent): readonly Id[] =>
  distinct([...(parent === null || isLocation(parent) ? [] : [parent]), ...epcs]);

/** Applies an object, aggregation or association event with action OBSERVE. */
export function applyObservation(context: SupplyContext, event: EpcisEvent): Refusal | null {
  const named = namedIn(event);
  const rule = isSale(event) ? applySale : MOVES.get(event.bizStep ?? '');
  if (rule !== undefined) return rule(context, event, named);
  return (
    firstRefusal(named, id => observe(context, id)) ??
    firstRefusal(event.quantities, quantity => ensureLot(context, quantity))
  );
}

/**
 * Applies an observation that moves nothing. Anybody may observe anything at any time, and does not get custody by it.
 * Raises an alert for items that should no longer be around.
 */
function observe(context: SupplyContext, id: Id): Refusal | null {
  const place = items.get(context.state, id.uri)?.place;
  if (place === undefined) return unknownItemRefusal(context, id);
  if (place.type === 'consumed') context.alert(id.uri, 'CONSUMED');
  if (place.type === 'decommissioned') context.alert(id.uri, 'DECOMMISSIONED');
  // The seller may still observe the item, for example as it leaves the shop.
  if (isSold(place) && custodianOf(place) !== context.member) context.alert(id.uri, 'SOLD');
  return null;
}

/** Where this event ships to: in transit to the member that owns the destination, or out of the network. */
function destinationOf(context: SupplyContext, event: EpcisEvent): Outcome<{ readonly place: Place }> {
  const partiesOfType = (type: string) =>
    distinct(event.destinations.filter(party => party.type === type).map(party => party.id));
  const parties =
    [partiesOfType(possessingParty), partiesOfType(location), partiesOfType(owningParty)].find(ids => ids.length > 0) ??
    [];
  if (parties.length > 1) return refusal('AMBIGUOUS_DESTINATION', parties[1]!.uri);
  const [party] = parties;
  if (party === undefined) return { ok: true, place: { type: 'transit', from: context.member, to: null } };
  const to = issuerOf(context.state, party);
  const place: Place =
    to === null
      ? { type: 'left', from: context.member, party: party.uri }
      : { type: 'transit', from: context.member, to };
  return { ok: true, place };
}

function ship(context: SupplyContext, event: EpcisEvent, named: readonly Id[]): Refusal | null {
  const destination = destinationOf(context, event);
  if (!destination.ok) return destination;
  const first = named[0] ?? event.quantities[0]?.class;
  if (first !== undefined && destination.place.type === 'transit' && destination.place.to === null)
    context.alert(first.uri, 'NO_DESTINATION');
  alertConditions(context, event, named);
  const shipItem = (id: Id, known: Item): Refusal | null => {
    const { uri } = id;
    const claimed = enforceClaim(context, id, known);
    if (!claimed.ok) return claimed;
    const refused = moveRefusal(context, uri, claimed.item);
    if (refused === null) moveItem(context, uri, claimed.item, destination.place);
    return refused;
  };
  const ownCustody = heldBy(context.member);
  return (
    eachOutermostItem(context, named, shipItem) ??
    firstRefusal(looseQuantities(context, event), quantity =>
      transferQuantity(context, quantity, ownCustody, destination.place),
    )
  );
}

/** Whether the event happened at a location of another member, and at none of the signer's. */
function isElsewhere(context: SupplyContext, { readPoint, bizLocation }: EpcisEvent): boolean {
  const places = [readPoint, bizLocation].filter(uri => uri !== null);
  const owners = places.map(uri => issuerOf(context.state, { digits: digitsOf(uri) })).filter(owner => owner !== null);
  return owners.length > 0 && !owners.includes(context.member);
}

/**
 * Bounds how often one receipt looks for a lot among what was shipped to a party outside the network. An event can name
 * thousands of lots and 32 parties, and would take seconds.
 */
const SEARCHES_MAX = 10_000;

/**
 * Applies receiving and accepting. Goods from outside the network go into the signer's custody, unless the event
 * happened at another member's location: then the signer only observed the receipt.
 */
function receive(context: SupplyContext, event: EpcisEvent, named: readonly Id[]): Refusal | null {
  const parties = distinct([...event.sources, ...event.destinations].map(party => party.id));
  if (event.quantities.length * parties.length > SEARCHES_MAX)
    return refusal('EVENT_TOO_LARGE', `more than ${SEARCHES_MAX} pairs of lots and parties`);
  const known = (id: Id) => items.get(context.state, id.uri) !== null || issuerOf(context.state, id) !== null;
  const isObservedOnly = isElsewhere(context, event);
  const originsOf = createOrigins(context, event, parties);
  alertMissing(context, event);
  alertConditions(context, event, named);
  return (
    eachOutermostItem(context, isObservedOnly ? named.filter(known) : named, (id, item) =>
      receiveItem(context, id, item, isObservedOnly),
    ) ??
    firstRefusal(looseQuantities(context, event), quantity =>
      receiveQuantity(context, event, quantity, originsOf, isObservedOnly),
    )
  );
}

/**
 * Bounds the alerts about missing contents that one receipt raises, and what it reads: a short event can name a full
 * container.
 */
const MISSING_SHOWN_MAX = 10;

/**
 * Raises alerts for contents of a received container that the event does not name, and for lots of which it states less
 * than there is inside. They count as received with the container, but may not have arrived. Something counts as named
 * if an item inside it is.
 */
function alertMissing(context: SupplyContext, event: EpcisEvent): void {
  const container = event.parent && items.get(context.state, event.parent.uri);
  if (container === null) return;
  const named = new Set(event.quantities.map(quantity => quantity.class.uri));
  for (const { uri } of event.epcs) {
    named.add(uri);
    const item = items.get(context.state, uri);
    for (const [around] of item === null ? [] : containersAround(context.state, item.place)) named.add(around);
  }
  const stated = new Map<string, Decimal>();
  for (const { stock, amount } of event.quantities.map(countedStock).filter(counted => counted !== null))
    stated.set(thingPath(stock), addDecimals(stated.get(thingPath(stock)) ?? ZERO, amount));
  const inside = insideOf(event.parent!.uri);
  const isShort = (thing: Thing): boolean => {
    const amount = stated.get(thingPath(thing));
    return thing.type === 'lot' && amount !== undefined && !covers(amount, amountAt(context.state, thing, inside));
  };
  const shipper = custodianOf(outermostPlace(context.state, container.place))!;
  const missing = eachContent(context.state, event.parent!.uri).filter(
    content => !named.has(content.uri) || isShort(content),
  );
  for (const { uri } of missing.take(MISSING_SHOWN_MAX)) context.alert(uri, 'MISSING', shipper);
}

/**
 * Applies a receipt that another member recorded first, since nobody can tell who copied the event from whom: disputes
 * items, and lets the signer pass on what it received of lots. Registers no unknown ids: an attestation has no journal,
 * so that could not be reverted.
 */
export function applyRepeatedReceipt(context: SupplyContext, event: EpcisEvent): void {
  const isReceipt = event.action === 'OBSERVE' && MOVES.get(event.bizStep ?? '') === receive;
  if (!isReceipt || isElsewhere(context, event)) return;
  const known = namedIn(event).filter(({ uri }) => items.get(context.state, uri) !== null);
  eachOutermostItem(context, known, (id, item) => {
    const otherHolder = conflictingHolder(context, id, item);
    if (otherHolder !== null) dispute(context, id.uri, otherHolder);
    return null;
  });
  for (const quantity of event.quantities)
    if (quantity.class.level === 'lot' && isExternal(context, quantity)) addUncounted(context, quantity);
}

function receiveItem(context: SupplyContext, id: Id, item: Item, isObservedOnly: boolean): Refusal | null {
  const { uri } = id;
  const { place } = item;
  // Accepting received goods, or receiving goods that never left, changes nothing.
  if (place.type === 'held' && place.holder === context.member) return null;
  const otherHolder = conflictingHolder(context, id, item);
  if (otherHolder !== null) {
    if (!isObservedOnly) dispute(context, uri, otherHolder);
    return null;
  }
  const refused = changeRefusal(context, uri, item);
  if (refused !== null) return refused;
  if (place.type === 'inside') return refusal('INSIDE_CONTAINER', uri);
  if (place.type === 'held') return refusal('NOT_SHIPPED', uri);
  if (place.type === 'transit' && place.to !== null && place.to !== context.member) {
    return refusal('NOT_ADDRESSED_TO_YOU', uri);
  }
  const takesBack = custodianOf(place) === context.member || issuerOf(context.state, id) === context.member;
  if (isSold(place) && !takesBack) return refusal('SOLD', uri);
  alertIfFromOutside(context, uri, place);
  alertIfAdmitted(context, uri, item);
  moveItem(context, uri, item, heldBy(context.member));
  return null;
}

/**
 * Alerts the shipper that an item it had shipped out of the network was received by a member. Raises no alert if the
 * item returns to its shipper, or if the receiver is the party it was shipped to, which has joined since.
 */
function alertIfFromOutside(context: SupplyContext, uri: string, place: Place): void {
  if (place.type !== 'left' || place.party === null || place.from === context.member) return;
  if (issuerOf(context.state, readId(place.party, 'party')) !== context.member)
    context.alert(uri, 'FROM_OUTSIDE', place.from);
}

/**
 * Returns a function that yields the places from which the signer can receive some of a lot. Members that the event
 * names as sources come first. Stock that left the network counts only if the event names the party it went to:
 * otherwise a receipt that is recorded before its shipment would draw on what other members sold.
 */
function createOrigins(
  context: SupplyContext,
  event: EpcisEvent,
  parties: readonly Id[],
): (stock: Stock) => Generator<Place, void> {
  const owners = event.sources.map(party => issuerOf(context.state, party.id));
  function shippersTo(stock: Stock, to: string): readonly MemberId[] {
    const members = shippers.get(context.state, stock, to) ?? [];
    const isNamed = (member: MemberId) => owners.includes(member);
    return [...members.filter(isNamed), ...members.filter(member => !isNamed(member))];
  }
  return function* originsOf(stock) {
    for (const to of [context.member, null])
      for (const from of shippersTo(stock, to ?? '*')) yield { type: 'transit', from, to };
    for (const { uri: party } of parties)
      for (const from of shippersTo(stock, segment(party))) yield { type: 'left', from, party };
    if (event.disposition === returned) yield soldBy(context.member);
  };
}

/**
 * Receives or accepts an amount of a lot. Accepting uses up what the signer has received before it draws on shipments.
 */
function receiveQuantity(
  context: SupplyContext,
  event: EpcisEvent,
  quantity: Quantity,
  originsOf: (stock: Stock) => Iterable<Place>,
  isObservedOnly: boolean,
): Refusal | null {
  const refused = ensureLot(context, quantity);
  if (refused !== null) return refused;
  const counted = countedStock(quantity);
  if (counted === null) {
    if (!isObservedOnly) noteUncounted(context, quantity, heldBy(context.member));
    return null;
  }
  const held = () => amountAt(context.state, counted.stock, heldBy(context.member));
  const before = held();
  if (event.bizStep === accepting) {
    const accepted = acceptReceived(context, counted.stock, counted.amount);
    return drawFromTransit(context, originsOf(counted.stock), quantity, accepted, before, isObservedOnly);
  }
  const refusedReceipt = drawFromTransit(context, originsOf(counted.stock), quantity, ZERO, ZERO, isObservedOnly);
  if (refusedReceipt === null) addReceived(context, counted.stock, subtractDecimals(held(), before)!);
  return refusedReceipt;
}

/**
 * Moves what is in transit of a quantity into the signer's custody. When accepting, `accepted` of the amount was
 * received before, and `held` is the signer's whole balance of the lot; both are zero when receiving.
 */
function drawFromTransit(
  context: SupplyContext,
  origins: Iterable<Place>,
  quantity: Quantity,
  accepted: Decimal,
  held: Decimal,
  isObservedOnly: boolean,
): Refusal | null {
  const counted = countedStock(quantity)!;
  const ownCustody = heldBy(context.member);
  let remaining = subtractDecimals(counted.amount, accepted)!;
  let outOfOrder: Refusal | null = null;
  for (const place of origins) {
    if (isZero(remaining)) break;
    const available = lesserOf(remaining, amountAt(context.state, counted.stock, place));
    if (isZero(available)) continue;
    const refusedDebit = debit(context, counted.stock, place, available);
    if (refusedDebit?.code === 'EVENT_OUT_OF_ORDER') {
      // Shipped after this event, so the goods came from another shipper, if any had shipped by then.
      outOfOrder ??= refusedDebit;
      continue;
    }
    const refused = refusedDebit ?? credit(context, counted.stock, ownCustody, available);
    if (refused !== null) return refused;
    alertIfFromOutside(context, counted.stock.uri, place);
    remaining = subtractDecimals(remaining, available)!;
  }
  const unaccepted = subtractDecimals(held, accepted) ?? ZERO;
  if (covers(unaccepted, remaining)) return null;
  const surplus = subtractDecimals(remaining, unaccepted)!;
  // More of an external lot can enter the network at any time.
  if (isExternal(context, quantity)) {
    if (isObservedOnly) return null;
    addBroughtIn(context.state, counted.stock, surplus);
    return credit(context, counted.stock, ownCustody, surplus);
  }
  const expected = subtractDecimals(counted.amount, surplus)!;
  if (!isWithinTolerance(expected, surplus)) return outOfOrder ?? refusal('INSUFFICIENT_QUANTITY', counted.stock.uri);
  context.alert(counted.stock.uri, 'SURPLUS');
  // Accepting adds a surplus only if none of the lot was held. Otherwise each repeated acceptance would add it again.
  const isAdded = isZero(held) && tryAddSurplus(context, counted.stock, surplus);
  return isAdded ? credit(context, counted.stock, ownCustody, surplus) : null;
}

/** Takes goods that the signer shipped, and nobody has received, back into its custody. Refuses if there are none. */
function cancelShipping(context: SupplyContext, event: EpcisEvent, named: readonly Id[]): Refusal | null {
  const ownCustody = heldBy(context.member);
  let cancelled = event.quantities.length;
  const cancel = ({ uri }: Id, item: Item): Refusal | null => {
    const { place } = item;
    if ((place.type !== 'transit' && place.type !== 'left') || isSold(place) || place.from !== context.member)
      return null;
    const refused = changeRefusal(context, uri, item);
    if (refused !== null) return refused;
    cancelled += 1;
    moveItem(context, uri, item, ownCustody);
    return null;
  };
  const refused = eachOutermostItem(context, named, cancel);
  if (refused !== null) return refused;
  if (cancelled === 0) return refusal('NOT_SHIPPED', named[0]?.uri ?? '');
  const destination = destinationOf(context, event);
  if (!destination.ok) return destination;
  return firstRefusal(looseQuantities(context, event), quantity =>
    cancelQuantity(context, quantity, destination.place, ownCustody),
  );
}

function cancelQuantity(context: SupplyContext, quantity: Quantity, from: Place, to: Place): Refusal | null {
  const counted = countedStock(quantity);
  if (counted === null) {
    const refused = ensureLot(context, quantity);
    if (refused === null) noteUncounted(context, quantity, to);
    return refused;
  }
  const amount = lesserOf(counted.amount, amountAt(context.state, counted.stock, from));
  if (isZero(amount)) return refusal('NOT_SHIPPED', counted.stock.uri);
  return debit(context, counted.stock, from, amount) ?? credit(context, counted.stock, to, amount);
}
