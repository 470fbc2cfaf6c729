/**
 * Commissioning of instances that may be known already, or whose prefix no member has registered. Such events also
 * state their lot.
 */

import type { Context, Refusal } from '../../../../ledger/module/operation.ts';
import { mayIssue } from '../../../../ledger/system/members/prefixes.ts';
import type { SupplyContext } from '../context.ts';
import { admitters, claim, hasClaimed } from '../custody/claims.ts';
import type { Id } from '../epcis/epc-id.ts';
import type { EpcisEvent, Quantity } from '../epcis/event.ts';
import { journalEntries } from '../journal.ts';
import { commissionQuantity, ensureLot } from '../lots/balances.ts';
import { hasBroughtIn } from '../lots/surplus.ts';
import { isVoid } from '../record.ts';
import { segment } from '../state-keys.ts';
import { takeCustody } from './containers.ts';
import {
  createItem,
  isLotCommissioned,
  itemLot,
  items,
  joinLot,
  type Origin,
  outermostPlace,
  reportedLots,
} from './item.ts';
import { custodianOf, heldBy } from './place.ts';
import { commissionNewItem, commissionRefusal, issuerOf, withStatedLot } from './registration.ts';

/**
 * Commissions an instance. If others admitted it, or received it while its prefix was unregistered, its maker can still
 * commission it once. The maker then gets custody if the event is later than their last change, and a claim otherwise.
 */
export function commissionItem(context: SupplyContext, id: Id, lot: string | null): Refusal | null {
  const { state, member } = context;
  const known = items.get(state, id.uri);
  if (known === null || known.origin === 'commissioned' || commissionRefusal(context, id) !== null)
    return commissionNewItem(context, id, lot);
  // The signer has admitted or commissioned it before, so this is refused.
  const isAdmitter = known.origin === 'admitted' && admitters.get(state, id.uri) === member;
  if (isAdmitter || hasClaimed(state, member, id.uri)) return commissionNewItem(context, id, lot);
  const other = custodianOf(outermostPlace(state, known.place))!;
  if (other !== member) context.alert(id.uri, 'ADMITTED', other);
  if (context.eventTime > known.changedAt) {
    // Whatever the others had before this time cannot have been this instance.
    const refused = takeCustody(context, id.uri, known);
    if (refused !== null) return refused;
    createItem(context, id.uri, 'commissioned', heldBy(member), lot ?? known.lot);
  } else {
    claim(context, id.uri);
    reportLot(context, id.uri, lot, 'commissioned');
  }
  return null;
}

/**
 * Applies an ObjectEvent ADD to an instance. Under an unregistered prefix any member may record such an event, which
 * suppliers pass on with their goods; it then gives no custody.
 */
export function addItem(context: SupplyContext, id: Id, lot: string | null): Refusal | null {
  if (issuerOf(context.state, id) !== null) return commissionItem(context, id, lot);
  reportLot(context, id.uri, lot, 'external');
  return null;
}

/** Applies an ObjectEvent ADD to an amount of a class or lot, in the same way as {@link addItem}. */
export function addQuantity(context: SupplyContext, quantity: Quantity): Refusal | null {
  const { uri } = quantity.class;
  if (issuerOf(context.state, quantity.class) !== null) return commissionQuantity(context, quantity, 'commissioned');
  context.affectedIds.add(uri);
  return ensureLot(context, quantity);
}

/**
 * Records the lot that a commissioning event states. The first one counts as the lot on the label; a recall of any of
 * them finds the instance.
 */
function reportLot(context: SupplyContext, uri: string, lot: string | null, origin: Origin): void {
  if (lot === null) return;
  const known = itemLot(context.state, uri);
  if (known === null) reportedLots.set(context.state, lot, uri);
  else if (known !== lot) context.alert(uri, 'OTHER_LOT');
  joinLot(context, lot, uri, origin);
}

/** The entries that commissioning changes, up to the id. */
const COMMISSIONED = /^supply\/(?:item|balance|uncounted)\/([^/]+)/;

/**
 * An ObjectEvent ADD commissions nothing under a prefix that no member has. Captured again later, it does. Returns the
 * sender's recorded event with only the things that it may issue now and has not commissioned; null if there are none.
 */
export function uncommissionedPart({ state, sender, time }: Context, event: EpcisEvent): EpcisEvent | null {
  if (event.type !== 'ObjectEvent' || event.action !== 'ADD' || isVoid(state, event.hash)) return null;
  const changed = new Set((journalEntries.get(state, event.hash) ?? []).map(({ key }) => COMMISSIONED.exec(key)?.[1]));
  const isOpen = ({ uri, digits }: Id): boolean =>
    digits !== null && !changed.has(segment(uri)) && mayIssue(state, sender.member, digits, time);
  const isNew = ({ uri }: Id): boolean =>
    items.get(state, uri)?.origin !== 'commissioned' &&
    admitters.get(state, uri) !== sender.member &&
    !hasClaimed(state, sender.member, uri);
  const epcs = event.epcs.filter(id => isOpen(id) && isNew(id));
  /** As opening stock, or from outside: the amount of the event would count twice. */
  const wasBroughtIn = ({ class: { uri }, unit }: Quantity): boolean =>
    !isLotCommissioned(state, uri) && hasBroughtIn(state, { type: 'lot', uri, unit });
  const quantities = event.quantities
    .map(quantity => withStatedLot(quantity, event))
    .filter(each => each.class.level === 'lot' && isOpen(each.class) && !wasBroughtIn(each));
  return epcs.length + quantities.length === 0 ? null : { ...event, epcs, quantities };
}
