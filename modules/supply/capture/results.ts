/** What has become of captured events, as receipts tell it, and what to do about those that have failed. */
import type { FinalReceipt } from '../../../client/api.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import type { Fault, Result } from '../../../ledger/types/errors.ts';
import type { Hash, TransactionId } from '../../../ledger/types/ids.ts';
import { capturedHashes } from '../queries/captured-events.ts';
import type { EpcisEvent } from '../rules/epcis/event.ts';
import { hashUri } from '../rules/epcis/event-hash.ts';
import { supplyHint } from './hints.ts';
import type { MasterDataResult } from './master-data/record.ts';
import type { CapturePorts } from './ports.ts';

/** `flagged`: recorded as a claim, without effect. `unknown`: the event may be recorded, or may still be. */
export type Outcome = 'recorded' | 'alreadyRecorded' | 'attested' | 'flagged' | 'refused' | 'unknown';

/** A possible error: what the ledger noticed about the thing `id`, and the member to ask about it. */
interface CaptureAlert {
  readonly id: string;
  readonly reason: string;
  readonly member: string;
}

/** What looked wrong to the ledger about an event that it has just recorded. */
export const captureAlertText = ({ id, reason, member }: CaptureAlert): string =>
  `alert ${reason}: ${refusalText(reason)} (${id}; ask ${member})`;

/** What became of one event. */
export interface EventResult {
  /** Position in the document, from 1. All parts of a divided event have the same position. */
  readonly position: number;
  readonly eventTime: string | null;
  /** The hash of the event in the form of CBV 2.0; null if the event could not be read. */
  readonly eventID: string | null;
  readonly outcome: Outcome;
  /** The block in which it is recorded. */
  readonly height: number | null;
  /**
   * The transaction that recorded it, of which `quorate tx proof` makes a proof; or the one that the ledger refused.
   */
  readonly transaction: TransactionId | null;
  /** If it was refused or flagged, or its outcome is unknown: the code, what that concerns, and what to do. */
  readonly code: string | null;
  readonly concerns: string | null;
  readonly hint: string | null;
  /** What looked wrong to the ledger about an event that it recorded. */
  readonly alerts: readonly CaptureAlert[];
}

/** What became of a document. */
export interface CaptureResult {
  /** In the order of the document. */
  readonly events: readonly EventResult[];
  /** `flagged` is there only with `onConflict: 'flag'`. */
  readonly counts: Readonly<Record<Exclude<Outcome, 'flagged'>, number>> & { readonly flagged?: number };
  /** Absent if the document has none. Each refusal is among the notices, too. */
  readonly masterData?: MasterDataResult;
  readonly notices: readonly string[];
  /**
   * The first error declaration and the first other event that did not get into a block, if any. Each event waits for
   * the one before it, so all later ones of the same kind failed, too.
   */
  readonly firstUnrecorded: readonly EventResult[];
}

export function countsOf(events: readonly EventResult[], { onConflict }: Pick<CapturePorts, 'onConflict'>) {
  const flagged = onConflict === 'flag' ? { flagged: 0 } : {};
  const counts = { recorded: 0, alreadyRecorded: 0, attested: 0, ...flagged, refused: 0, unknown: 0 };
  for (const { outcome } of events) counts[outcome] = (counts[outcome] ?? 0) + 1;
  return counts;
}

const CAPTURE_AGAIN = 'capture the document again: no event is recorded twice';

/** Hints for results that are not refusals by the ledger, or that need other advice for an event. */
const HINTS: Readonly<Record<string, string>> = {
  OUTCOME_UNKNOWN: CAPTURE_AGAIN,
  EXPIRED: `the network was too slow: ${CAPTURE_AGAIN}`,
  UNKNOWN_CONTEXT:
    'nodes fetch no contexts: save a copy of this one, and name it with --context URL=FILE; ' +
    'a prefix must be defined in @context, which must also include the EPCIS context',
  TOO_MUCH_WORK: 'divide the event: name fewer things in each part, or use shorter ids',
  ERROR_STANDS:
    'this corrects an event that still counts, because its error declaration was refused: ' +
    'correct the declaration first, and capture the file again; ' +
    'if the product has already moved on, see "Correct a mistake" in modules/supply/README.md',
  DECLARED_ERROR:
    'this event was declared an error, and does not count: if it happened all the same, give it another eventTime, ' +
    'such as a more precise one, or a field of your own; another eventID alone is not enough',
  WAS_CONCEALED:
    'fields of this event were concealed, which this would publish: capture the file that supply conceal has written',
  SAME_CONTENT:
    'an event with the same content is recorded under that eventID, and the two count as one: ' +
    'if it happened twice, give this one a more precise eventTime, or a field of your own that tells them apart',
};

/** What a result is about. The event is null if it could not be read. */
type Subject = { readonly position: number; readonly event: EpcisEvent | null };

export function resultOf(
  sent: Subject & { readonly event: EpcisEvent },
  transaction: TransactionId,
  outcome: Result<FinalReceipt, Fault>,
  declaredHere: ReadonlySet<Hash>,
): EventResult {
  if (!outcome.ok) {
    const { code, message, hint } = outcome.error;
    return failed(sent, code, message, transaction, hint);
  }
  const { succeeded, code, concerns, events, height } = outcome.value;
  if (!succeeded) return failed(sent, code, concerns, transaction);
  // The ledger may know the event by its former hash.
  const of = { ...sent, event: { ...sent.event, hash: capturedHashes(events)[0] ?? sent.event.hash } };
  const flag = events.find(({ kind }) => kind === 'supply.flagged' || kind === 'supply.stillFlagged')?.attributes;
  if (flag) return { ...failed(of, flag.code!, flag.concerns!, transaction), outcome: 'flagged', height };
  // The event was declared an error before it was recorded.
  if (events.some(event => event.attributes.void === 'true') && !declaredHere.has(sent.event.hash))
    return failed(of, 'DECLARED_ERROR', '', transaction);
  const earlier = events.find(event => event.kind === 'supply.alreadyRecorded');
  const attested = events.some(event => event.kind === 'supply.attested');
  if (earlier) return accepted(of, 'alreadyRecorded', Number(earlier.attributes.height), null);
  const alerts = events.flatMap(({ kind, attributes: { id, reason, member } }) =>
    kind === 'supply.alert' ? [{ id: id!, reason: reason!, member: member! }] : [],
  );
  return { ...accepted(of, attested ? 'attested' : 'recorded', height, transaction), alerts };
}

export function accepted(
  of: Subject,
  outcome: Outcome,
  height: number,
  transaction: TransactionId | null,
): EventResult {
  return { ...eventFields(of), outcome, height, transaction, code: null, concerns: null, hint: null, alerts: [] };
}

const eventFields = ({ position, event }: Subject) => ({
  position,
  eventTime: event && new Date(event.time).toISOString(),
  eventID: event && hashUri(event.hash),
});

export function failed(
  of: Subject,
  code: string,
  concerns: string,
  transaction: TransactionId | null = null,
  otherHint = supplyHint(code),
): EventResult {
  const outcome = code === 'OUTCOME_UNKNOWN' ? 'unknown' : 'refused';
  const hint = HINTS[code] ?? otherHint;
  return { ...eventFields(of), outcome, height: null, transaction, code, concerns, hint, alerts: [] };
}
