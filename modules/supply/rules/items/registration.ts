/** How ids are commissioned, and how unknown ids are registered when an event first names them. */

import type { Outcome, Refusal } from '../../../../ledger/module/operation.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { mayIssue, prefixOwner } from '../../../../ledger/system/members/prefixes.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import { type Id, lotOf } from '../epcis/epc-id.ts';
import type { EpcisEvent, Quantity } from '../epcis/event.ts';
import { refusal } from '../refusals.ts';
import { changeRefusal, createItem, type Item, items } from './item.ts';
import { heldBy } from './place.ts';

/** The lot of an instance: the one that its link names, else the `lotNumber` in the master data of the event. */
export const statedLot = (id: Id, { lotNumber }: Pick<EpcisEvent, 'lotNumber'>): string | null =>
  id.lot ?? (lotNumber === null ? null : lotOf(id, lotNumber));

/** The quantity with its class replaced by the lot, if the master data of the event has a `lotNumber`. */
export function withStatedLot(quantity: Quantity, { lotNumber }: Pick<EpcisEvent, 'lotNumber'>): Quantity {
  const kind = quantity.class;
  const lot = kind.level === 'class' && lotNumber !== null ? lotOf(kind, lotNumber) : null;
  return lot === null ? quantity : { ...quantity, class: { ...kind, uri: lot, level: 'lot' } };
}

/** The member that registered the prefix of an id; null: no member did. */
export const issuerOf = (state: StateReader, id: Pick<Id, 'digits'>): MemberId | null =>
  id.digits === null ? null : prefixOwner(state, id.digits);

/** Refuses unless the signer may commission this id. */
export function commissionRefusal(context: SupplyContext, id: Id): Refusal | null {
  if (!context.roles.includes('commission')) return refusal('NOT_AUTHORISED', id.uri);
  const allowed = id.digits !== null && mayIssue(context.state, context.member, id.digits, context.blockTime);
  return allowed ? null : refusal('NOT_YOUR_PREFIX', id.uri);
}

/** Commissions an instance into the signer's custody. */
export function commissionNewItem(context: SupplyContext, id: Id, lot: string | null): Refusal | null {
  const known = items.get(context.state, id.uri);
  if (known !== null) return changeRefusal(context, id.uri, known) ?? refusal('ALREADY_COMMISSIONED', id.uri);
  const refused = commissionRefusal(context, id);
  if (refused !== null) return refused;
  createItem(context, id.uri, 'commissioned', heldBy(context.member), lot);
  return null;
}

/**
 * Returns the item of an id that the signer acts on. An unknown id is registered as external and in the signer's
 * custody if its prefix is unregistered, and refused otherwise. `isNew`: the item is external, and the current record
 * has registered or changed it.
 */
export function ensureItem(context: SupplyContext, id: Id): Outcome<{ readonly item: Item; readonly isNew: boolean }> {
  const known = items.get(context.state, id.uri);
  if (known !== null)
    return { ok: true, item: known, isNew: known.origin === 'external' && known.changed === context.recordHash };
  if (issuerOf(context.state, id) !== null) return refusal('NOT_COMMISSIONED', id.uri);
  const created = createItem(context, id.uri, 'external', heldBy(context.member), id.lot);
  return { ok: true, item: created, isNew: true };
}

/** Refuses an unknown id under a registered prefix. Registers nothing. */
export function unknownItemRefusal(context: SupplyContext, id: Id): Refusal | null {
  const known = items.get(context.state, id.uri) !== null || issuerOf(context.state, id) === null;
  return known ? null : refusal('NOT_COMMISSIONED', id.uri);
}
