/** Aggregation and association: putting things into a parent and taking them out of it. */

import { entry } from '../../../../ledger/module/entry.ts';
import type { Outcome, Refusal } from '../../../../ledger/module/operation.ts';
import { mayIssue } from '../../../../ledger/system/members/prefixes.ts';
import { assert } from '../../../../ledger/types/assert.ts';
import { bool, option, struct } from '../../../../ledger/types/codec.ts';
import { type Hash, hash, type Millis, timestamp } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { alertIfAdmitted, conflictingHolder, dispute, endClaim, hasOpenClaim } from '../custody/claims.ts';
import { isZero } from '../epcis/decimal.ts';
import type { Id } from '../epcis/epc-id.ts';
import type { EpcisEvent, Quantity } from '../epcis/event.ts';
import { amountAt, countedStock, credit, debit, ensureLot, transferQuantity } from '../lots/balances.ts';
import { firstRefusal, refusal } from '../refusals.ts';
import { type Stock, segment, type Thing, thingPath } from '../state-keys.ts';
import {
  CONTENTS_MAX,
  contentsOf,
  DEPTH_MAX,
  eachContent,
  insert,
  nestingDepth,
  raiseDepth,
  remove,
} from './contents.ts';
import { changeRefusal, containersAround, type Item, items, moveItem, outermostPlace } from './item.ts';
import { custodianOf, heldBy, insideOf, isSold, type Place } from './place.ts';
import { commissionNewItem, ensureItem, issuerOf, unknownItemRefusal } from './registration.ts';

/** The period that a thing spent in a container. Recalls use it to find what was packed together. */
export interface ContainmentEntry {
  readonly from: Millis;
  /** Null: the thing is still inside. */
  readonly until: { readonly at: Millis; readonly record: Hash } | null;
}

export const containmentEntry = struct<ContainmentEntry>({
  from: timestamp,
  until: option(struct<{ at: Millis; record: Hash }>({ at: timestamp, record: hash })),
});

export const containments = entry(
  containmentEntry,
  (thing: Thing, container: string, record: Hash) => `supply/stay/${thingPath(thing)}/${segment(container)}/${record}`,
);
/** The same containments, indexed by container. */
export const containmentsByContainer = entry(
  bool,
  (container: string, thing: Thing, record: Hash) => `supply/guest/${segment(container)}/${record}/${thingPath(thing)}`,
);

/**
 * The record that began the containment of a lot that is in a container now. Parts of a lot cannot be told apart, so
 * the containment lasts until none of the lot is left in the container.
 */
export const openContainments = entry(
  hash,
  (container: string, thing: Thing) => `supply/staying/${segment(container)}/${thingPath(thing)}`,
);

/**
 * Whether an id names a location or a party. As the parent of an event it is not a container, and holds no contents.
 */
export const isLocation = (id: Id): boolean => id.ai === '414' || id.ai === '417';

/** Refuses unless the signer has custody of what is at `place`. */
function custodyRefusal(context: SupplyContext, uri: string, place: Place): Refusal | null {
  if (place.type === 'held' && place.holder === context.member) return null;
  if (isSold(place)) return refusal('SOLD', uri);
  return refusal(place.type === 'transit' && place.from === context.member ? 'IN_TRANSIT' : 'NOT_HOLDER', uri);
}

/**
 * Refuses unless the signer may move this item by itself: it can change, is in no container, and is in the signer's
 * custody.
 */
export function moveRefusal(context: SupplyContext, uri: string, item: Item): Refusal | null {
  const refused = changeRefusal(context, uri, item);
  if (refused !== null) return refused;
  return item.place.type === 'inside' ? refusal('INSIDE_CONTAINER', uri) : custodyRefusal(context, uri, item.place);
}

/**
 * Makes an item ready to leave the signer's custody by itself, by taking it out of the containers around it. A seller
 * need not record that a pallet is unpacked before selling from it.
 */
export function unpackItem(context: SupplyContext, uri: string, item: Item): Refusal | null {
  if (item.place.type !== 'inside') return moveRefusal(context, uri, item);
  const around = containersAround(context.state, item.place);
  const refused =
    firstRefusal([[uri, item] as const, ...around], ([id, item]) => changeRefusal(context, id, item)) ??
    custodyRefusal(context, uri, outermostPlace(context.state, item.place));
  if (refused === null) moveToOwnCustody(context, uri, item);
  return refused;
}

/** Takes an item out of its container, if it is in one, and into the signer's custody. */
function moveToOwnCustody(context: SupplyContext, uri: string, item: Item): void {
  // Leave `changedAt` of the containers as it is, so that earlier removals by others can still be recorded.
  for (const [container, containerItem] of containersAround(context.state, item.place))
    items.set(context.state, { ...containerItem, changed: context.recordHash }, container);
  if (item.place.type === 'inside') endContainment(context, uri, item.place);
  moveItem(context, uri, item, heldBy(context.member));
}

/**
 * Bounds the items, with their contents, that one record may take from other members. Each costs far more to process
 * than the bytes that name it.
 */
const TAKEN_MAX = 1_000;

/** Takes custody of an item from another member. What is inside the item stays in the custody that the item was in. */
export function takeCustody(context: SupplyContext, uri: string, item: Item): Refusal | null {
  if (context.affectedIds.size >= TAKEN_MAX)
    return refusal('EVENT_TOO_LARGE', `more than ${TAKEN_MAX} things of others`);
  context.affectedIds.add(uri);
  // Use the time of the item's last change, so that whatever happened to the contents since then can still be recorded.
  const asOfLastChange = { ...context, eventTime: item.changedAt };
  const refused = takeAllOut(asOfLastChange, uri, outermostPlace(context.state, item.place));
  if (refused === null) moveToOwnCustody(context, uri, item);
  return refused;
}

/**
 * Returns an item as the signer may act on it. If the signer has an open claim, this uses the claim and takes custody
 * from the member that had the item.
 */
export function enforceClaim(context: SupplyContext, id: Id, item: Item): Outcome<{ readonly item: Item }> {
  const { uri } = id;
  const unchanged = { ok: true, item } as const;
  if (!hasOpenClaim(context, id, item)) return unchanged;
  const other = custodianOf(outermostPlace(context.state, item.place))!;
  const isExternal = issuerOf(context.state, id) === null;
  // The maker's event is earlier than the last change by others, so the item went from the maker to them.
  if (other !== context.member && !isExternal && context.eventTime < item.changedAt) return unchanged;
  endClaim(context, uri);
  if (other === context.member) return unchanged;
  if (isExternal) dispute(context, uri, other, other);
  else context.alert(uri, 'ADMITTED', other);
  return (
    takeCustody(context, uri, isExternal ? item : { ...item, origin: 'commissioned' }) ?? {
      ok: true,
      item: items.get(context.state, uri)!,
    }
  );
}

/** Applies `rule` to each named item, except for those inside a container that is named too: they move with it. */
export function eachOutermostItem(
  context: SupplyContext,
  named: readonly Id[],
  rule: (id: Id, item: Item) => Refusal | null,
): Refusal | null {
  const uris = new Set(named.map(id => id.uri));
  return firstRefusal(named, id => {
    const ensured = ensureItem(context, id);
    if (!ensured.ok) return ensured;
    const movesWithContainer = containersAround(context.state, ensured.item.place).some(([container]) =>
      uris.has(container),
    );
    return movesWithContainer ? null : rule(id, ensured.item);
  });
}

/** The quantities of an event that do not move with its parent, because none of the lot is inside the parent. */
export function looseQuantities(context: SupplyContext, event: EpcisEvent): readonly Quantity[] {
  const parent = event.parent;
  if (parent === null) return event.quantities;
  return event.quantities.filter(quantity => {
    const counted = countedStock(quantity);
    return counted === null || isZero(amountAt(context.state, counted.stock, insideOf(parent.uri)));
  });
}

/** Applies an aggregation or association event with action ADD or DELETE. */
export function applyAggregation(context: SupplyContext, event: EpcisEvent): Refusal | null {
  const parent = event.parent;
  assert(parent !== null, 'contents without a parent');
  if (isLocation(parent)) return ensureKnown(context, event);
  const refused = openContainer(context, parent, event.action === 'ADD');
  if (refused !== null) return refused;
  return event.action === 'ADD' ? putIn(context, parent.uri, event) : takeOut(context, parent.uri, event);
}

/**
 * Applies an event whose parent is a location. Nothing is packed, so this only checks the ids and registers external
 * lots.
 */
function ensureKnown(context: SupplyContext, event: EpcisEvent): Refusal | null {
  return (
    firstRefusal(event.epcs, id => unknownItemRefusal(context, id)) ??
    firstRefusal(event.quantities, quantity => ensureLot(context, quantity))
  );
}

/**
 * Refuses unless the signer may change the contents of the parent. Marks the parent and all containers around it as
 * changed. Registers a parent that is not known yet.
 */
function openContainer(context: SupplyContext, parent: Id, adding: boolean): Refusal | null {
  if (adding && isNewContainer(context, parent)) return commissionNewItem(context, parent, null);
  const ensured = ensureItem(context, parent);
  if (!ensured.ok) return ensured;
  const claimed = enforceClaim(context, parent, ensured.item);
  if (!claimed.ok) return claimed;
  const { item } = claimed;
  const chain = [[parent.uri, item] as const, ...containersAround(context.state, item.place)];
  const refused =
    firstRefusal(chain, ([uri, item]) => changeRefusal(context, uri, item)) ??
    custodyRefusal(context, parent.uri, outermostPlace(context.state, item.place));
  if (refused !== null) return refused;
  for (const [uri, containerItem] of chain) moveItem(context, uri, containerItem, containerItem.place);
  return null;
}

/** Logistic units and returnable assets are commissioned by the first event that puts something into them. */
const isNewContainer = (context: SupplyContext, { ai, uri, digits }: Id): boolean =>
  (ai === '00' || ai === '8003') &&
  items.get(context.state, uri) === null &&
  mayIssue(context.state, context.member, digits!, context.blockTime);

function putIn(context: SupplyContext, parent: string, event: EpcisEvent): Refusal | null {
  const around = containersAround(context.state, items.get(context.state, parent)!.place).map(([uri]) => uri);
  return (
    firstRefusal(event.epcs, id => putItemIn(context, [parent, ...around], id)) ??
    firstRefusal(event.quantities, quantity => moveQuantity(context, quantity, parent, 'in'))
  );
}

/** Returns an item that the signer may move. Registers an unknown id, and uses an open claim of the signer. */
export function movableItem(context: SupplyContext, id: Id): Outcome<{ readonly item: Item }> {
  const ensured = ensureItem(context, id);
  if (!ensured.ok) return ensured;
  const claimed = enforceClaim(context, id, ensured.item);
  if (!claimed.ok) return claimed;
  return moveRefusal(context, id.uri, claimed.item) ?? claimed;
}

/** `chain`: the parent, then the containers around it, innermost first. */
function putItemIn(context: SupplyContext, chain: readonly string[], id: Id): Refusal | null {
  const parent = chain[0]!;
  if (chain.includes(id.uri)) return refusal('CONTAINER_CYCLE', id.uri);
  const movable = movableItem(context, id);
  if (!movable.ok) return movable;
  const { item } = movable;
  if (contentsOf(context.state, parent).count >= CONTENTS_MAX) return refusal('CONTAINER_FULL', parent);
  if (chain.length + nestingDepth(context.state, id.uri) > DEPTH_MAX) return refusal('CONTAINER_TOO_DEEP', id.uri);
  moveItem(context, id.uri, item, { type: 'inside', container: parent, since: context.recordHash });
  insert(context.state, parent, { type: 'item', uri: id.uri });
  for (const [i, container] of chain.entries()) {
    raiseDepth(context.state, container, nestingDepth(context.state, i === 0 ? id.uri : chain[i - 1]!));
  }
  beginContainment(context, { type: 'item', uri: id.uri }, parent);
  return null;
}

function beginContainment(context: SupplyContext, thing: Thing, container: string): void {
  containments.set(context.state, { from: context.eventTime, until: null }, thing, container, context.recordHash);
  containmentsByContainer.set(context.state, true, container, thing, context.recordHash);
}

/** Begins or ends the containment of a lot after some of it was put in or taken out. */
function updateLotContainment(context: SupplyContext, stock: Stock, container: string): void {
  const { state, eventTime, recordHash: record } = context;
  const isThere = !isZero(amountAt(state, stock, insideOf(container)));
  const began = openContainments.get(state, container, stock);
  if (isThere === (began !== null)) return;
  if (began === null) beginContainment(context, stock, container);
  else
    containments.set(
      state,
      { ...containments.get(state, stock, container, began)!, until: { at: eventTime, record } },
      stock,
      container,
      began,
    );
  openContainments.set(state, isThere ? record : null, container, stock);
}

function moveQuantity(
  context: SupplyContext,
  quantity: Quantity,
  container: string,
  direction: 'in' | 'out',
): Refusal | null {
  const ownCustody = heldBy(context.member);
  const refused =
    direction === 'in'
      ? transferQuantity(context, quantity, ownCustody, insideOf(container))
      : transferQuantity(context, quantity, insideOf(container), ownCustody);
  const counted = countedStock(quantity);
  if (refused === null && counted !== null) updateLotContainment(context, counted.stock, container);
  return refused;
}

/** Takes out the children that the event lists, or everything if it lists none. */
function takeOut(context: SupplyContext, parent: string, event: EpcisEvent): Refusal | null {
  const ownCustody = heldBy(context.member);
  if (event.epcs.length + event.quantities.length === 0) return takeAllOut(context, parent, ownCustody);
  const takeOne = (id: Id): Refusal | null => {
    const ensured = ensureItem(context, id);
    if (!ensured.ok) return ensured;
    const otherHolder = conflictingHolder(context, id, ensured.item);
    // If this event registered the item, nothing is known of where it was before.
    if (otherHolder === null)
      return ensured.isNew ? null : takeItemOut(context, parent, id.uri, ensured.item, ownCustody);
    dispute(context, id.uri, otherHolder);
    return null;
  };
  return (
    firstRefusal(event.epcs, takeOne) ??
    firstRefusal(event.quantities, quantity => moveQuantity(context, quantity, parent, 'out'))
  );
}

function takeAllOut(context: SupplyContext, parent: string, to: Place): Refusal | null {
  return firstRefusal([...eachContent(context.state, parent)], thing => {
    context.affectedIds.add(thing.uri);
    return thing.type === 'item'
      ? takeItemOut(context, parent, thing.uri, items.get(context.state, thing.uri)!, to)
      : takeStockOut(context, parent, thing, to);
  });
}

function takeItemOut(context: SupplyContext, parent: string, uri: string, item: Item, to: Place): Refusal | null {
  const refused = changeRefusal(context, uri, item);
  if (refused !== null) return refused;
  const { place } = item;
  if (place.type !== 'inside' || place.container !== parent) return refusal('NOT_INSIDE', uri);
  endContainment(context, uri, place);
  alertIfAdmitted(context, uri, item);
  moveItem(context, uri, item, to);
  return null;
}

function endContainment(
  context: SupplyContext,
  uri: string,
  { container, since }: Extract<Place, { type: 'inside' }>,
): void {
  const thing: Thing = { type: 'item', uri };
  const containment = containments.get(context.state, thing, container, since);
  assert(containment !== null, 'inside without a containment');
  remove(context.state, container, thing);
  containments.set(
    context.state,
    { ...containment, until: { at: context.eventTime, record: context.recordHash } },
    thing,
    container,
    since,
  );
}

function takeStockOut(context: SupplyContext, parent: string, stock: Stock, to: Place): Refusal | null {
  const inside = insideOf(parent);
  const amount = amountAt(context.state, stock, inside);
  const refused = debit(context, stock, inside, amount) ?? credit(context, stock, to, amount);
  if (refused === null) updateLotContainment(context, stock, parent);
  return refused;
}
