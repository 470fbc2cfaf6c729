/**
 * The record that is kept of every event, apart from its effects: who recorded it, when, in which transaction, and
 * whether it was declared an error.
 */
import { sha256Hex } from '#crypto';
import { entry } from '../../../ledger/module/entry.ts';
import type { Context, ModuleState } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { bool, list, oneOf, option, struct, text } from '../../../ledger/types/codec.ts';
import {
  type Hash,
  type Height,
  hash,
  height,
  type MemberId,
  type Millis,
  memberId,
  type TransactionId,
  timestamp,
} from '../../../ledger/types/ids.ts';
import type { Action, EpcisEvent } from './epcis/event.ts';
import { EVENT_TYPES, type EventType } from './epcis/fields.ts';
import { segment } from './state-keys.ts';

/** Who recorded an event or declaration, when and where. */
export interface RecordMetadata {
  readonly member: MemberId;
  readonly height: Height;
  /** Time of the block, which is the event's `recordTime`. */
  readonly recordTime: Millis;
  /** The transaction that carries the bytes of the event. */
  readonly transaction: TransactionId;
}

const RECORD_TYPES = [...EVENT_TYPES, 'OpeningStock'] as const;
export type RecordType = EventType | 'OpeningStock';
const ACTIONS: readonly (Action | null)[] = [null, 'ADD', 'OBSERVE', 'DELETE'];

export interface EventRecord extends RecordMetadata {
  readonly type: RecordType;
  readonly action: Action | null;
  readonly bizStep: string | null;
  readonly disposition: string | null;
  readonly eventTime: Millis;
  /** The event's own `eventID`. */
  readonly alias: string | null;
  /** The declaration that voided the event; null: it is valid. */
  readonly void: Hash | null;
}

export interface DeclarationRecord extends RecordMetadata {
  /** Whether the member that declared the error was an administrator of the network. */
  readonly administrator: boolean;
  readonly correctives: readonly string[];
}

/** Fits a namespace and a word in it. */
const URI_BYTES_MAX = 640;
const metadataFields = { member: memberId, height, recordTime: timestamp, transaction: hash };

export const eventRecords = entry(
  struct<EventRecord>({
    ...metadataFields,
    type: oneOf<RecordType>(RECORD_TYPES),
    action: oneOf(ACTIONS),
    bizStep: option(text(URI_BYTES_MAX)),
    disposition: option(text(URI_BYTES_MAX)),
    eventTime: timestamp,
    alias: option(text(URI_BYTES_MAX)),
    void: option(hash),
  }),
  (event: Hash) => `supply/event/${event}`,
);

export const declarationRecords = entry(
  struct<DeclarationRecord>({ ...metadataFields, administrator: bool, correctives: list(text(URI_BYTES_MAX), 16) }),
  (event: Hash, declaration: Hash) => `supply/declaration/${event}/${declaration}`,
);

/** Other members that recorded the same event or declaration. `declaration` null: the event itself. */
export const attestations = entry(
  struct<RecordMetadata>(metadataFields),
  (event: Hash, declaration: Hash | null, member: MemberId) =>
    `supply/attestation/${event}/${declaration ?? 'event'}/${member}`,
);

/** The members that recorded an event after its first recorder, in the order in which they would take its place. */
interface Witnesses {
  /** The block in which the event was first recorded, by whichever member. */
  readonly height: Height;
  readonly members: readonly MemberId[];
}

/** One witness is enough to keep the event when the others declare it an error. */
const WITNESSES_MAX = 16;

export const witnesses = entry(
  struct<Witnesses>({ height, members: list(memberId, WITNESSES_MAX) }),
  (event: Hash) => `supply/witnesses/${event}`,
);

/** Replaces the list of witnesses of a recorded event. */
export function updateWitnesses(
  state: ModuleState,
  event: Hash,
  change: (members: readonly MemberId[]) => readonly MemberId[],
): void {
  const { height, members } = witnesses.get(state, event) ?? { ...eventRecords.get(state, event)!, members: [] };
  witnesses.set(state, { height, members: change(members).slice(0, WITNESSES_MAX) }, event);
}

/** Events by the hash of their own `eventID`, which several members can use. */
export const aliases = entry(bool, (alias: string, event: Hash) => `supply/alias/${sha256Hex(utf8(alias))}/${event}`);

/** Time as 15 digits, so that keys sort by time. Enough until the year 33658. */
export const sortableTime = (time: Millis): string => time.toString().padStart(15, '0');

/** Every event that concerns a thing, in order of event time. */
export const histories = entry(
  bool,
  (uri: string, time: Millis, event: Hash) => `supply/history/${segment(uri)}/${sortableTime(time)}/${event}`,
);

export const recordMetadata = ({ sender, height, time, transaction }: Context): RecordMetadata => ({
  member: sender.member,
  height,
  recordTime: time,
  transaction,
});

/** All ids that an event names as its objects. */
export function namedBy(event: EpcisEvent): ReadonlySet<string> {
  const ids = [...event.epcs, ...event.inputs, ...event.outputs, ...(event.parent === null ? [] : [event.parent])];
  const quantities = [...event.quantities, ...event.inputQuantities, ...event.outputQuantities];
  return new Set([...ids.map(id => id.uri), ...quantities.map(quantity => quantity.class.uri)]);
}

export function storeRecord(
  context: Context,
  event: EpcisEvent,
  concerned: Iterable<string>,
  voidedBy: Hash | null,
): void {
  const { state } = context;
  const { type, action, bizStep, disposition, time, alias, hash } = event;
  const content = { type, action, bizStep, disposition, eventTime: time, alias };
  eventRecords.set(state, { ...recordMetadata(context), ...content, void: voidedBy }, hash);
  if (alias !== null) aliases.set(state, true, alias, hash);
  for (const uri of concerned) histories.set(state, true, uri, time, hash);
}

/** Whether a member recorded the event, first or later, and the event is not void. */
export function vouchesFor(state: StateReader, member: MemberId, event: Hash): boolean {
  const record = eventRecords.get(state, event);
  if (record === null || record.void !== null) return false;
  return record.member === member || attestations.get(state, event, null, member) !== null;
}

/** Whether an event is void. Also true for an unknown event. */
export const isVoid = (state: StateReader, event: Hash): boolean => eventRecords.get(state, event)?.void !== null;
