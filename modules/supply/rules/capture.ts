import {
  type Context,
  done,
  type Outcome,
  operation,
  type Refusal,
  refuse,
  weigh,
} from '../../../ledger/module/operation.ts';
import { EVENTS_FLAGGED, READ_WIDELY } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { bytes, list, struct, type TypeOf, text, union } from '../../../ledger/types/codec.ts';
import { type Hash, hash } from '../../../ledger/types/ids.ts';
import { type Conflict, conflicts } from './conflicts/conflict.ts';
import { CONFLICT_CODES, clearClaims, flag, withdrawClaims } from './conflicts/flag.ts';
import { createSupplyContext, type SupplyContext } from './context.ts';
import { applyObservation, applyRepeatedReceipt } from './custody/custody.ts';
import { storeDispositions, storeExpiry } from './custody/dispositions.ts';
import { indexRecall } from './custody/recalls.ts';
import { applySale, isSale } from './custody/sale.ts';
import { type EpcisEvent, readEvent } from './epcis/event.ts';
import type { EventType } from './epcis/fields.ts';
import { IGNORE_FIELD_BYTES_MAX, IGNORE_FIELDS_MAX } from './epcis/json-ld-context.ts';
import { applyDeclaration, declaredBefore, isVoidedByRecorder, storeDeclaration } from './error-declarations.ts';
import { recordUnderEventId } from './event-ids.ts';
import { addItem, addQuantity, uncommissionedPart } from './items/commissioning.ts';
import { applyAggregation, isLocation } from './items/containers.ts';
import { assignLots } from './items/lot-assignment.ts';
import { heldBy } from './items/place.ts';
import { statedLot, unknownItemRefusal, withStatedLot } from './items/registration.ts';
import { applyTransformation, linkTransformation, retireItem } from './items/transformations.ts';
import { isJournalTooLarge, journalEntries } from './journal.ts';
import { transferQuantity, unknownLotRefusal } from './lots/balances.ts';
import {
  attestations,
  declarationRecords,
  eventRecords,
  isVoid,
  namedBy,
  type RecordMetadata,
  recordMetadata,
  storeRecord,
  updateWitnesses,
  witnesses,
} from './record.ts';
import { firstRefusal, REFUSALS, refusal } from './refusals.ts';

/** Maximum size of an event in a payload. `limits.eventBytesMax` of a network cannot be higher. */
export const EVENT_BYTES_MAX = 256 * 1024;
/** How far `eventTime` may be ahead of block time, to allow for the clocks of devices that create events. */
export const FUTURE_MS_MAX = 5 * 60_000;

/** A bare event as UTF-8 JSON with its own `@context`, and the names of the fields that its hash leaves out. */
interface EventPayload {
  readonly event: Uint8Array;
  readonly ignoreFields: readonly string[];
}

/** Reserved for a later version: SHA-256 of a 32-byte salt and an event hash. */
interface Commitment {
  readonly commitment: Hash;
}

export const capturePayload = union({
  event: [
    0,
    struct<EventPayload>({
      event: bytes(EVENT_BYTES_MAX),
      ignoreFields: list(text(IGNORE_FIELD_BYTES_MAX), IGNORE_FIELDS_MAX),
    }),
  ],
  commitment: [1, struct<Commitment>({ commitment: hash })],
});

const OF_OTHER_OPERATIONS: readonly string[] = [
  'ALREADY_ADMITTED',
  'LOT_ADMITTED',
  'NOT_ADMITTED',
  'MASTER_DATA_TOO_LARGE',
];
/** The order of checks depends on the event: see ../spec/refusals.md. */
const CAPTURE_REFUSALS = Object.keys(REFUSALS).filter(code => !OF_OTHER_OPERATIONS.includes(code));

/**
 * Records an EPCIS 2.0 event and applies its effects.
 *
 * An event can be captured again. For members that recorded or attested it, this emits `supply.alreadyRecorded` and
 * changes nothing. For any other member it is an attestation (`supply.attested`), unless that member takes the event
 * over: see {@link takeOver}.
 */
export const capture = operation({
  kind: 'supply.capture',
  schema: capturePayload,
  refusals: CAPTURE_REFUSALS,
  apply: (context, payload) => applyPayload(context, payload, captureEvent),
});

/** Like {@link capture}, but an event that conflicts with the ledger is recorded as a claim, without any effect. */
export const captureOrFlag = operation({
  kind: 'supply.captureOrFlag',
  since: EVENTS_FLAGGED,
  schema: capturePayload,
  refusals: CAPTURE_REFUSALS,
  apply: (context, payload) => applyPayload(context, payload, captureOrFlagEvent),
});

/** Whether an operation has the payload of {@link capture}. */
export const isCapture = ({ kind }: { readonly kind: string }): boolean =>
  kind === capture.kind || kind === captureOrFlag.kind;

function applyPayload(context: Context, payload: TypeOf<typeof capturePayload>, record: typeof captureEvent): Outcome {
  if (payload.type === 'commitment') return refuse('NOT_YET_SUPPORTED', payload.commitment);
  const size = payload.event.length;
  const sizeMax = context.limits.eventBytesMax;
  if (size > sizeMax) return refuse('EVENT_TOO_LARGE', `${size} of ${sizeMax} bytes`);
  const charge = (weight: number): void => weigh(context, weight);
  const read = readEvent(payload.event, payload.ignoreFields, EVENT_BYTES_MAX, charge, context.rulesVersion);
  if (!read.ok) return refuse(read.error.code, read.error.concerns);
  const event = withRecordedHash(context, read.value);
  if (event.time > context.time + FUTURE_MS_MAX) return refuse('EVENT_IN_FUTURE', event.hash);
  if (event.declaration !== null) return captureDeclaration(context, event) ?? done;
  return recordUnderEventId(context, event, () => record(context, event)) ?? done;
}

/** An event keeps the hash under which it was recorded, or declared an error, in another spelling. */
function withRecordedHash({ state, sender }: Context, event: EpcisEvent): EpcisEvent {
  const hash = event.otherHashes.find(
    other => (eventRecords.get(state, other) ?? declaredBefore(state, other, sender.member)) !== null,
  );
  return hash === undefined ? event : { ...event, hash };
}

/** Captures an event without an error declaration. */
function captureEvent(context: Context, event: EpcisEvent): Refusal | null {
  const first = eventRecords.get(context.state, event.hash);
  if (first === null) return recordFirst(context, event);
  const claims = claimsTo(context, event);
  return claims === null ? captureAgain(context, event, first) : confirm(context, event, first, claims);
}

/** Null unless the event is flagged. */
const claimsTo = ({ state, rulesVersion }: Context, { hash }: EpcisEvent): readonly Conflict[] | null =>
  rulesVersion < EVENTS_FLAGGED ? null : conflicts.get(state, hash);

/** Records a flagged event with its effects, in the name of whichever member the rules accept it from. */
function confirm(context: Context, event: EpcisEvent, first: RecordMetadata, claims: readonly Conflict[]) {
  const { state, sender, emit } = context;
  if (declaredBefore(state, event.hash, sender.member) !== null) return reportRecorded(context, event, first);
  clearClaims(state, event, claims);
  const refused = applyAndStore(context, event, null);
  if (refused === null) emit('supply.confirmed', { hash: event.hash });
  return refused;
}

function captureOrFlagEvent(context: Context, event: EpcisEvent): Refusal | null {
  const refused = allOrNothing(context, trial => captureEvent(trial, event));
  if (refused === null || !CONFLICT_CODES.includes(refused.code)) return refused;
  // A claim must not replace a record to which items and lots may refer.
  if (eventRecords.get(context.state, event.hash) !== null && claimsTo(context, event) === null) return refused;
  return flag(context, event, refused) ? null : refused;
}

/** Keeps the writes and events of `apply` only if it does not refuse. */
function allOrNothing(context: Context, apply: (trial: Context) => Refusal | null): Refusal | null {
  const state = new Overlay(context.state);
  const emitted: Parameters<Context['emit']>[] = [];
  const refused = apply({ ...context, state, emit: (...args) => void emitted.push(args) });
  if (refused !== null) return refused;
  for (const [key, value] of state.writes()) context.state.set(key, value);
  for (const args of emitted) context.emit(...args);
  return null;
}

/**
 * Captures an event that is recorded already. `first` is the existing record. The cases are those of
 * modules/supply/spec/rules.md, "Repeated events", in the same order.
 */
function captureAgain(context: Context, event: EpcisEvent, first: RecordMetadata): Refusal | null {
  const { state, sender } = context;
  const { hash } = event;
  const isOwn = first.member === sender.member;
  const late = isOwn && context.rulesVersion >= READ_WIDELY ? uncommissionedPart(context, event) : null;
  if (late !== null) return commissionLate(context, late);
  // A member that declared the event an error before it was recorded neither attests it nor takes it over.
  if (isOwn || declaredBefore(state, hash, sender.member) !== null) return reportRecorded(context, event, first);
  if (isVoidedByRecorder(state, hash)) return takeOver(context, event, null);
  if (attestations.get(state, hash, null, sender.member) !== null) return reportRecorded(context, event, first);
  // The journal is not decoded: it can have megabytes.
  const hadNoEffect = !isVoid(state, hash) && state.get(journalEntries.path(hash)) === null;
  if (hadNoEffect && wouldHaveEffect(context, event)) return takeOver(context, event, first);
  applyRepeatedReceipt(createSupplyContext(context, hash, event.time), event);
  storeStatements(context, event);
  updateWitnesses(state, hash, members => [...members, sender.member]);
  return attest(context, event, first);
}

/** Applies the part of the sender's own event that had no effect, and adds its changes to those of the event. */
function commissionLate(context: Context, part: EpcisEvent): Refusal | null {
  const { state, emit } = context;
  const supply = createSupplyContext(context, part.hash, part.time);
  const refused = objectEvent(supply, part);
  if (refused !== null) return refused;
  assignLots(supply, part);
  const both = [...supply.journal.entries(), ...(journalEntries.get(state, part.hash) ?? [])];
  const changes = [...new Map(both.map(change => [change.key, change])).values()].sort((a, b) =>
    compareText(a.key, b.key),
  );
  if (isJournalTooLarge(changes)) return refusal('EVENT_TOO_LARGE', `${changes.length} changes`);
  journalEntries.set(state, changes, part.hash);
  emit('supply.confirmed', { hash: part.hash });
  return null;
}

/** Captures an error declaration, which is identified by the hash of its event and its own hash. */
function captureDeclaration(context: Context, event: EpcisEvent): Refusal | null {
  const { state, sender, emit } = context;
  const declaration = event.declaration!.hash;
  const first = declarationRecords.get(state, event.hash, declaration);
  const hasAttested = attestations.get(state, event.hash, declaration, sender.member) !== null;
  if (first !== null && (first.member === sender.member || hasAttested)) return reportRecorded(context, event, first);
  // Apply it even if another member has recorded it: that member may not have been allowed to void the event.
  const claims = claimsTo(context, event);
  const original = claims === null ? eventRecords.get(state, event.hash) : null;
  const refused = applyDeclaration(context, event, original, () => passOn(context, event));
  if (refused !== null) return refused;
  if (claims !== null) withdrawClaims(context, event, claims);
  // That of an administrator counts for all members. It must not remain an attestation of the recorder's declaration.
  const isDecisive =
    sender.roles.includes('administer') && eventRecords.get(state, event.hash)?.member !== sender.member;
  if (first !== null && !isDecisive) return attest(context, event, first);
  storeDeclaration(context, event);
  if (first !== null) attestations.set(state, first, event.hash, declaration, first.member);
  emit('supply.declared', { hash: event.hash, declaration });
  return null;
}

/** Reports that the sender recorded or attested the event or declaration before. Changes nothing. */
function reportRecorded({ emit }: Context, { hash }: EpcisEvent, first: RecordMetadata): null {
  emit('supply.alreadyRecorded', { hash, height: String(first.height) });
  return null;
}

/** Stores that the sender, too, states the event or declaration that `first` records. */
function attest(context: Context, { hash, declaration }: EpcisEvent, first: RecordMetadata): null {
  const { state, sender, emit } = context;
  attestations.set(state, recordMetadata(context), hash, declaration?.hash ?? null, sender.member);
  emit('supply.attested', { hash, height: String(first.height), member: sender.member });
  return null;
}

/**
 * Whether the event would change items, lots or containers if the sender recorded it. Applies it to a discarded
 * overlay.
 */
function wouldHaveEffect(context: Context, event: EpcisEvent): boolean {
  const supply = createSupplyContext(
    { ...context, state: new Overlay(context.state), emit() {} },
    event.hash,
    event.time,
  );
  return APPLY_BY_TYPE[event.type]({ ...supply, isTrial: true }, event) === null && supply.journal.entries().length > 0;
}

/**
 * Records the event again in the sender's name. Events can be copied by anyone who sees them, and a member that records
 * a copy first must not keep the event from the member it belongs to.
 *
 * `first` is the record of a member in whose name the event had no effect. That member becomes the first witness, and
 * gets the event back if the sender declares it an error. Null: the previous recorder declared the event an error.
 */
function takeOver(context: Context, event: EpcisEvent, first: RecordMetadata | null): Refusal | null {
  const { state, sender, emit } = context;
  const before = first === null ? [] : [first.member];
  updateWitnesses(state, event.hash, members => [...before, ...members.filter(member => member !== sender.member)]);
  const refused = applyAndStore(context, event, null);
  if (refused !== null) return refused;
  attestations.set(state, null, event.hash, null, sender.member);
  if (first !== null) attestations.set(state, first, event.hash, null, first.member);
  emit('supply.takenOver', { hash: event.hash });
  return null;
}

/**
 * Hands a voided event over to its first witness, as if that member had recorded it. Returns false if there is no
 * witness, or if the event would be refused in that member's name. It is applied without any roles, because those
 * depend on the account, and attestations name only the member.
 */
function passOn(context: Context, event: EpcisEvent): boolean {
  const { hash } = event;
  const [successor, ...others] = witnesses.get(context.state, hash)?.members ?? [];
  if (successor === undefined) return false;
  const sender = { ...context.sender, member: successor, roles: [] };
  if (allOrNothing({ ...context, sender }, trial => applyAndStore(trial, event, null)) !== null) return false;
  const attestation = attestations.get(context.state, hash, null, successor)!;
  eventRecords.set(context.state, { ...eventRecords.get(context.state, hash)!, ...attestation }, hash);
  attestations.set(context.state, null, hash, null, successor);
  updateWitnesses(context.state, hash, () => others);
  return true;
}

const APPLY_BY_TYPE: Readonly<Record<EventType, (supply: SupplyContext, event: EpcisEvent) => Refusal | null>> = {
  ObjectEvent: objectEvent,
  AggregationEvent: parentEvent,
  AssociationEvent: parentEvent,
  TransactionEvent: transactionEvent,
  TransformationEvent: applyTransformation,
};

function recordFirst(context: Context, event: EpcisEvent): Refusal | null {
  const voidedBy = declaredBefore(context.state, event.hash, context.sender.member);
  const refused = applyAndStore(context, event, voidedBy);
  if (refused !== null) return refused;
  context.emit('supply.recorded', { hash: event.hash, type: event.type, void: String(voidedBy !== null) });
  return null;
}

/**
 * Applies an event and stores its record. `voidedBy` is the declaration that voided the event before it was recorded;
 * such an event has no effects. Null: the event is valid.
 */
function applyAndStore(context: Context, event: EpcisEvent, voidedBy: Hash | null): Refusal | null {
  const { state } = context;
  const supply = createSupplyContext(context, event.hash, event.time);
  const refused = voidedBy === null ? APPLY_BY_TYPE[event.type](supply, event) : null;
  if (refused !== null) return refused;
  if (voidedBy === null) {
    assignLots(supply, event);
    storeExpiry(state, event);
  }
  const changes = supply.journal.entries();
  if (isJournalTooLarge(changes)) return refusal('EVENT_TOO_LARGE', `${changes.length} changes`);
  storeStatements(context, event);
  storeRecord(context, event, new Set([...namedBy(event), ...supply.affectedIds]), voidedBy);
  if (changes.length > 0) journalEntries.set(state, changes, event.hash);
  return null;
}

/** Stores what an event states besides its effects, which counts for each member that records or attests it. */
function storeStatements(context: Context, event: EpcisEvent): void {
  linkTransformation(context, event);
  indexRecall(context, event);
  storeDispositions(context, event);
}

function objectEvent(supply: SupplyContext, event: EpcisEvent): Refusal | null {
  const ownCustody = heldBy(supply.member);
  const decommissioned = { type: 'decommissioned', by: supply.member } as const;
  switch (event.action) {
    case 'ADD':
      return (
        firstRefusal(event.epcs, id => addItem(supply, id, statedLot(id, event))) ??
        firstRefusal(event.quantities, quantity => addQuantity(supply, withStatedLot(quantity, event)))
      );
    case 'DELETE':
      // A sold item is not decommissioned, because it may be returned.
      if (isSale(event)) return applySale(supply, event, event.epcs);
      return (
        firstRefusal(event.epcs, id => retireItem(supply, id, decommissioned)) ??
        firstRefusal(event.quantities, quantity => transferQuantity(supply, quantity, ownCustody, decommissioned))
      );
    default:
      return applyObservation(supply, event);
  }
}

function parentEvent(supply: SupplyContext, event: EpcisEvent): Refusal | null {
  return event.action === 'OBSERVE' ? applyObservation(supply, event) : applyAggregation(supply, event);
}

/** Links business transactions to items and lots. Moves nothing and registers no unknown ids. */
function transactionEvent(supply: SupplyContext, event: EpcisEvent): Refusal | null {
  const parent = event.parent === null || isLocation(event.parent) ? [] : [event.parent];
  return (
    firstRefusal([...parent, ...event.epcs], id => unknownItemRefusal(supply, id)) ??
    firstRefusal(event.quantities, quantity => unknownLotRefusal(supply, quantity))
  );
}
