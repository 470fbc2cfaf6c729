/**
 * Transformations: their inputs are consumed and their outputs commissioned. Every output is considered made from every
 * input.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { Context, Refusal } from '../../../../ledger/module/operation.ts';
import { READ_WIDELY } from '../../../../ledger/rules-version.ts';
import { mayIssue } from '../../../../ledger/system/members/prefixes.ts';
import { bool } from '../../../../ledger/types/codec.ts';
import type { Hash, MemberId } from '../../../../ledger/types/ids.ts';
import type { SupplyContext } from '../context.ts';
import type { Id } from '../epcis/epc-id.ts';
import type { EpcisEvent } from '../epcis/event.ts';
import { commissionQuantity, transferQuantity } from '../lots/balances.ts';
import { firstRefusal, refusal } from '../refusals.ts';
import { segment, uriOfSegment } from '../state-keys.ts';
import { addItem, addQuantity, commissionItem } from './commissioning.ts';
import { movableItem } from './containers.ts';
import { contentsOf } from './contents.ts';
import { moveItem } from './item.ts';
import { heldBy, type Place } from './place.ts';
import { ensureItem, statedLot, withStatedLot } from './registration.ts';

/**
 * A transformation as a segment of state keys: the hash of its only event, or the member and its transformationID. Each
 * member has IDs of its own, so that nobody can take an ID before the member that needs it.
 */
export const transformationPath = (member: MemberId, { transformation, hash }: EpcisEvent): string =>
  transformation === null ? hash : `${member}~${segment(transformation)}`;

/** Reverses {@link transformationPath}: `id` is the transformationID, or the hash of the event if `member` is null. */
export function transformationOfPath(path: string): { readonly member: MemberId | null; readonly id: string } {
  const end = path.indexOf('~');
  return end < 0
    ? { member: null, id: path }
    : { member: path.slice(0, end) as MemberId, id: uriOfSegment(path.slice(end + 1)) };
}

const link = (family: string) =>
  entry(bool, (from: string, to: string, record: Hash) => `supply/${family}/${from}/${to}/${record}`);

/** What went into a transformation and what came out of it, and both again indexed by thing. */
export const inputs = link('input');
export const outputs = link('output');
export const uses = link('use');
export const makings = link('making');

/** An id that is no GS1 key is under nobody's prefix, so any member can make it, as with an ObjectEvent ADD. */
const isKeyless = ({ rulesVersion }: Pick<Context, 'rulesVersion'>, { digits }: Id): boolean =>
  digits === null && rulesVersion >= READ_WIDELY;

export function applyTransformation(context: SupplyContext, event: EpcisEvent): Refusal | null {
  const name = event.transformation ?? event.hash;
  return (
    firstRefusal(event.inputs, id => consume(context, id, name)) ??
    firstRefusal(event.inputQuantities, quantity =>
      transferQuantity(context, quantity, heldBy(context.member), {
        type: 'consumed',
        by: context.member,
        transformation: name,
      }),
    ) ??
    firstRefusal(event.outputs, id =>
      (isKeyless(context, id) ? addItem : commissionItem)(context, id, statedLot(id, event)),
    ) ??
    firstRefusal(event.outputQuantities, quantity =>
      isKeyless(context, quantity.class)
        ? addQuantity(context, quantity)
        : commissionQuantity(context, withStatedLot(quantity, event), 'commissioned'),
    )
  );
}

function consume(context: SupplyContext, id: Id, transformation: string): Refusal | null {
  const ensured = ensureItem(context, id);
  if (!ensured.ok) return ensured;
  const { place } = ensured.item;
  // An input that is named again under the same transformationID is consumed only once.
  if (place.type === 'consumed' && place.by === context.member && place.transformation === transformation) return null;
  return retireItem(context, id, { type: 'consumed', by: context.member, transformation });
}

/** Ends the existence of an item by moving it to `end`: consumed or decommissioned. */
export function retireItem(context: SupplyContext, id: Id, end: Place): Refusal | null {
  const movable = movableItem(context, id);
  if (!movable.ok) return movable;
  const { item } = movable;
  if (contentsOf(context.state, id.uri).count > 0) return refusal('CONTAINER_NOT_EMPTY', id.uri);
  moveItem(context, id.uri, item, end);
  return null;
}

/**
 * Stores the links between inputs and outputs for a member that recorded or attested the event. They remain after an
 * error declaration, and are then shown as void. Only transformations have any.
 *
 * Outputs that the member may not issue are left out. Otherwise a member that attests the event of another could use a
 * bad input under the same transformationID, and a recall of it would list the other's products.
 */
export function linkTransformation(context: Context, event: EpcisEvent): void {
  const { state, sender, time } = context;
  const path = transformationPath(sender.member, event);
  for (const { uri } of [...event.inputs, ...event.inputQuantities.map(quantity => quantity.class)]) {
    inputs.set(state, true, path, segment(uri), event.hash);
    uses.set(state, true, segment(uri), path, event.hash);
  }
  const made = event.outputQuantities.map(quantity => withStatedLot(quantity, event).class);
  for (const id of [...event.outputs, ...made]) {
    const { uri, digits } = id;
    if (digits === null ? !isKeyless(context, id) : !mayIssue(state, sender.member, digits, time)) continue;
    outputs.set(state, true, path, segment(uri), event.hash);
    makings.set(state, true, segment(uri), path, event.hash);
  }
}
