/**
 * Finds out what the ledger has recorded of events that are captured again. It identifies an event by its content, so
 * an event that was declared an error counts as recorded, and so does a second event with the same content. If the two
 * have different ids of their own in `eventID`, the same thing happened twice and must not be counted only once.
 */

import { decodeEntry } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { conflicts } from '../rules/conflicts/conflict.ts';
import { type EpcisEvent, ownEventId } from '../rules/epcis/event.ts';
import { eventRecords } from '../rules/record.ts';
import { fetchUncommissioned } from './commissioning-checks.ts';

interface RepeatedEvent {
  readonly event: EpcisEvent;
  /** The block in which it was recorded; null if it may not be recorded. */
  readonly recordedAt: number | null;
}

/** What is recorded of an event. */
export interface EarlierRecord {
  /** Whether the member of the sender recorded it. */
  readonly isOwn: boolean;
  readonly height: number;
  /** The transaction that recorded it first. */
  readonly transaction: TransactionId;
  /** Whether it was declared an error. */
  readonly isVoid: boolean;
  /**
   * The `eventID` under which the member of the sender recorded it, if the event now has another one. Other members may
   * use ids of their own for the same event.
   */
  readonly conflictingId: string | null;
  /** Whether capturing it again may take effect: it is flagged, or has added goods without commissioning them. */
  readonly isOpen: boolean;
}

/**
 * Fetches the records of events, and leaves out those that the node does not return. Throws its fault instead if the
 * event is known to be recorded.
 */
export async function* fetchEarlierRecords<T extends RepeatedEvent>(
  rpc: Rpc,
  sender: Address,
  repeated: readonly T[],
): AsyncGenerator<readonly [T, EarlierRecord]> {
  if (repeated.length === 0) return;
  const keys = repeated.map(({ event }) => ({ key: eventRecords.path(event.hash) }));
  const [account, answers] = await Promise.all([
    rpc.call('account_get', { address: sender, limit: 1 }),
    rpc.callMany('state_get', keys),
  ]);
  const unsent = repeated.filter(
    ({ recordedAt }, i) => recordedAt === null && answers[i]!.ok && answers[i]!.value.value !== null,
  );
  const open = await fetchOpen(rpc, unsent);
  for (const [i, event] of repeated.entries()) {
    let answer = answers[i]!;
    // The node has not reached that block yet.
    if (event.recordedAt !== null && answer.ok && answer.value.value === null)
      answer = await rpc.call('state_get', { ...keys[i]!, height: event.recordedAt });
    for (const read of [account, answer]) if (event.recordedAt !== null && !read.ok) throw new FaultError(read.error);
    const value = answer.ok ? answer.value.value : null;
    const { hash } = event.event;
    const record = decodeEntry(eventRecords, value, hash);
    if (record === null) continue;
    const first = ownEventId({ alias: record.alias, hash });
    const second = ownEventId(event.event);
    const isOwn = account.ok && record.member === account.value.member;
    const conflictingId = isOwn && second !== null && first !== second ? first : null;
    const { height, transaction } = record;
    const isVoid = record.void !== null;
    yield [event, { isOwn, height, transaction, isVoid, conflictingId, isOpen: open.has(event) }];
  }
}

/** Includes the events of which the node does not tell whether they are flagged: the ledger then decides. */
async function fetchOpen(rpc: Rpc, repeated: readonly RepeatedEvent[]): Promise<ReadonlySet<RepeatedEvent>> {
  if (repeated.length === 0) return new Set();
  const keys = repeated.map(({ event }) => ({ key: conflicts.path(event.hash) }));
  const singly = repeated.map(({ event }) => [event]);
  const [flags, uncommissioned] = await Promise.all([
    rpc.callMany('state_get', keys),
    fetchUncommissioned(rpc, singly),
  ]);
  return new Set(
    repeated.filter((_, i) => !flags[i]!.ok || flags[i]!.value.value !== null || uncommissioned[i]!.length > 0),
  );
}
