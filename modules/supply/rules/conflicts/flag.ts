/** Records an event as the claim of its sender, and ends such claims. Nothing here changes custody or a quantity. */
import type { Context, ModuleState, Refusal } from '../../../../ledger/module/operation.ts';
import { isHash, type MemberId } from '../../../../ledger/types/ids.ts';
import { dispositionSubjects, recallStatementIn, recalls } from '../custody/recalls.ts';
import { digitsOf } from '../epcis/epc-id.ts';
import type { EpcisEvent } from '../epcis/event.ts';
import { containments, containmentsByContainer, isLocation } from '../items/containers.ts';
import { assignedLotMembers, assignedLots, items, outermostPlace } from '../items/item.ts';
import { custodianOf } from '../items/place.ts';
import { issuerOf, statedLot, withStatedLot } from '../items/registration.ts';
import { inputs, makings, outputs, transformationPath, uses } from '../items/transformations.ts';
import { eventRecords, namedBy, recordMetadata, storeRecord, updateWitnesses } from '../record.ts';
import type { RefusalCode } from '../refusals.ts';
import { segment, type Thing } from '../state-keys.ts';
import { CLAIMANTS_MAX, type Conflict, conflicts, conflictsByParty, PARTIES_MAX } from './conflict.ts';

/** The refusals of a valid event, by an account that may send it, for what else the ledger has recorded. */
export const CONFLICT_CODES: readonly string[] = [
  'EVENT_OUT_OF_ORDER',
  'NOT_YOUR_PREFIX',
  'ALREADY_COMMISSIONED',
  'NOT_COMMISSIONED',
  'DECOMMISSIONED',
  'CONSUMED',
  'NOT_HOLDER',
  'IN_TRANSIT',
  'SOLD',
  'NOT_ADDRESSED_TO_YOU',
  'NOT_SHIPPED',
  'AMBIGUOUS_DESTINATION',
  'INSIDE_CONTAINER',
  'NOT_INSIDE',
  'CONTAINER_NOT_EMPTY',
  'CONTAINER_FULL',
  'CONTAINER_TOO_DEEP',
  'CONTAINER_CYCLE',
  'INSUFFICIENT_QUANTITY',
  'TOO_MANY_SHIPPERS',
] satisfies RefusalCode[];

/** Flags an event that is unknown or unconfirmed. Returns false if too many other members claim it. */
export function flag(context: Context, event: EpcisEvent, { code, concerns }: Refusal): boolean {
  const { state, sender, emit } = context;
  const { hash } = event;
  const earlier = conflicts.get(state, hash);
  const claims = earlier ?? [];
  const own = claims.find(({ member }) => member === sender.member);
  if (own === undefined && claims.length === CLAIMANTS_MAX) return false;
  const parties = partiesOf(context, event, concerns);
  const claim = { ...recordMetadata(context), ...own, code, concerns, parties };
  if (own === undefined) setLinks(state, sender.member, event, true);
  else index(state, event, own, null);
  index(state, event, claim, true);
  conflicts.set(state, own === undefined ? [...claims, claim] : claims.with(claims.indexOf(own), claim), hash);
  if (claims.length === 0) {
    if (earlier !== null) keepFirstHeight(state, event);
    const lots = [...event.quantities, ...event.outputQuantities].map(each => withStatedLot(each, event).class.uri);
    storeRecord(context, event, new Set([...namedBy(event), ...lots]), null);
  }
  emit(earlier === null ? 'supply.flagged' : 'supply.stillFlagged', { hash, code, concerns, member: sender.member });
  return true;
}

/** Removes all claims to an event that is about to be recorded with its effects. */
export function clearClaims(state: ModuleState, event: EpcisEvent, claims: readonly Conflict[]): void {
  for (const claim of claims) removeClaim(state, event, claim);
  keepFirstHeight(state, event);
  conflicts.set(state, null, event.hash);
}

/** Withdraws the claim of a member that declares the event an error; an administrator withdraws all claims. */
export function withdrawClaims({ state, sender, emit }: Context, event: EpcisEvent, claims: readonly Conflict[]): void {
  const left = sender.roles.includes('administer') ? [] : claims.filter(({ member }) => member !== sender.member);
  if (left.length === claims.length) return;
  for (const claim of claims) if (!left.includes(claim)) removeClaim(state, event, claim);
  for (const { member } of left) setLinks(state, member, event, true);
  conflicts.set(state, left, event.hash);
  keepFirstHeight(state, event);
  const record = eventRecords.get(state, event.hash)!;
  const declaration = event.declaration!.hash;
  if (left.length === 0) {
    eventRecords.set(state, { ...record, void: declaration }, event.hash);
    emit('supply.voided', { hash: event.hash, declaration });
    return;
  }
  const { member, height, recordTime, transaction } = left[0]!;
  eventRecords.set(state, { ...record, member, height, recordTime, transaction }, event.hash);
}

/** Queries find the event in the block in which it was first flagged, whatever its record says later. */
const keepFirstHeight = (state: ModuleState, { hash }: EpcisEvent): void =>
  updateWitnesses(state, hash, members => members);

function removeClaim(state: ModuleState, event: EpcisEvent, claim: Conflict): void {
  setLinks(state, claim.member, event, false);
  index(state, event, claim, null);
}

function index(state: ModuleState, { hash }: EpcisEvent, claim: Conflict, value: true | null): void {
  for (const party of ['*' as const, claim.member, ...claim.parties])
    conflictsByParty.set(state, value, party, claim.height, hash, claim.member);
}

/** Who has or issued what the refusal concerns, or recorded it; then the members that the event names as parties. */
function partiesOf({ state, sender }: Context, event: EpcisEvent, concerns: string): readonly MemberId[] {
  const item = concerns.includes(':') ? items.get(state, concerns) : null;
  const members = [
    isHash(concerns) ? (eventRecords.get(state, concerns)?.member ?? null) : null,
    item && custodianOf(outermostPlace(state, item.place)),
    issuerOf(state, { digits: digitsOf(concerns) }),
    ...[...event.sources, ...event.destinations].map(({ id }) => issuerOf(state, id)),
  ];
  return [...new Set(members.filter(member => member !== null))]
    .filter(member => member !== sender.member)
    .slice(0, PARTIES_MAX);
}

/**
 * Adds or removes the links by which traces and recalls follow a member's claim. Each has the hash of the event in its
 * key, and no rule reads it. Claims of several members share some links.
 */
function setLinks(state: ModuleState, member: MemberId, event: EpcisEvent, isPresent: boolean): void {
  const { hash, time } = event;
  const value = isPresent ? true : null;
  const path = transformationPath(member, event);
  for (const { uri } of [...event.inputs, ...event.inputQuantities.map(quantity => quantity.class)]) {
    inputs.set(state, value, path, segment(uri), hash);
    uses.set(state, value, segment(uri), path, hash);
  }
  for (const { uri } of [...event.outputs, ...event.outputQuantities.map(made => withStatedLot(made, event).class)]) {
    outputs.set(state, value, path, segment(uri), hash);
    makings.set(state, value, segment(uri), path, hash);
  }
  const stated = [...event.epcs, ...event.outputs].map(id => [id.uri, statedLot(id, event)] as const);
  for (const [uri, lot] of [...stated, ...event.inputs.map(id => [id.uri, id.lot] as const)]) {
    if (lot === null) continue;
    assignedLotMembers.set(state, value, lot, uri, hash);
    assignedLots.set(state, value, uri, lot, hash);
  }
  // Not the end of a recall: a claim must never make goods look safe.
  if (recallStatementIn(event) === 'recall')
    for (const uri of dispositionSubjects(event)) recalls.set(state, value, uri, time, hash);
  setContainments(state, event, isPresent);
}

/** Nodes rely on containments never being deleted, so one that is removed ends when it begins. */
function setContainments(state: ModuleState, event: EpcisEvent, isPresent: boolean): void {
  const { type, action, parent, hash, time } = event;
  if (parent === null || isLocation(parent) || action !== 'ADD' || type === 'TransactionEvent') return;
  const things: Thing[] = [
    ...event.epcs.filter(({ uri }) => uri !== parent.uri).map(({ uri }) => ({ type: 'item', uri }) as const),
    ...event.quantities
      .filter(quantity => quantity.class.level === 'lot')
      .map(({ class: { uri }, unit }) => ({ type: 'lot', uri, unit }) as const),
  ];
  const period = { from: time, until: isPresent ? null : { at: time, record: hash } };
  for (const thing of things) {
    containments.set(state, period, thing, parent.uri, hash);
    containmentsByContainer.set(state, true, parent.uri, thing, hash);
  }
}
