/**
 * Finds events that reuse an `eventID` of their sender's member, such as those of a file that was edited after it was
 * captured. The ledger refuses them only if it recorded the first one under version 7 of the rules or a later one.
 */

import type { Rpc } from '../../../client/rpc/rpc.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { type EpcisEvent, hasHash, ownEventId } from '../rules/epcis/event.ts';
import { declarationRecords, eventRecords } from '../rules/record.ts';
import { idBatches } from './id-batches.ts';

/** An event as its sender wrote it: one, or the parts into which it was divided. */
export type EventParts = readonly EpcisEvent[];

/**
 * Returns the hash of the other event for each of `events` whose `eventID` is taken, on the ledger or by an earlier one
 * of them. `withdrawn` are the hashes of events that are declared an error before these are recorded.
 */
export async function findTakenEventIds(
  rpc: Rpc,
  sender: Address,
  events: readonly EventParts[],
  withdrawn: ReadonlySet<string> = new Set(),
): Promise<Result<ReadonlyMap<EpcisEvent, string>, Fault>> {
  const named = events.filter(([first]) => ownEventId(first!) !== null);
  const taken = new Map<EpcisEvent, string>();
  if (named.length === 0) return ok(taken);
  const recorded = await fetchHashes(rpc, sender, [...new Set(named.map(([first]) => first!.alias!))]);
  if (!recorded.ok) return recorded;
  const hashesById = recorded.value;
  const isWithdrawn = (part: EpcisEvent): boolean => [part.hash, ...part.otherHashes].some(hash => withdrawn.has(hash));
  for (const parts of named.filter(([first]) => first!.declaration !== null)) {
    const hashes = hashesById.get(parts[0]!.alias!)!;
    const [other] = hashes;
    if (other === undefined || hashes.some(hash => parts.some(part => hasHash(part, hash)))) continue;
    // It would void an event that nobody has recorded, and leave the one that it names.
    const isKnown = await isAnyRecorded(rpc, parts);
    if (!isKnown.ok) return isKnown;
    if (!isKnown.value) for (const part of parts) taken.set(part, other);
  }
  for (const parts of named.filter(each => each[0]!.declaration === null && !each.every(isWithdrawn))) {
    const eventId = parts[0]!.alias!;
    const hashes = hashesById.get(eventId)!.filter(hash => !withdrawn.has(hash));
    const other = hashes.find(hash => !parts.some(part => hasHash(part, hash)));
    if (other === undefined)
      hashesById.set(
        eventId,
        parts.map(({ hash }) => hash),
      );
    else for (const part of parts) if (!hashes.some(hash => hasHash(part, hash))) taken.set(part, other);
  }
  return ok(taken);
}

/** Whether the ledger has any of these error declarations, or of the events that they are about. */
async function isAnyRecorded(rpc: Rpc, declarations: EventParts): Promise<Result<boolean, Fault>> {
  const keys = declarations.flatMap(({ hash, otherHashes, declaration }) =>
    [hash, ...otherHashes].flatMap(each => [eventRecords.path(each), declarationRecords.path(each, declaration!.hash)]),
  );
  for (const key of keys) {
    const found = await rpc.call('state_get', { key });
    if (!found.ok) return found;
    if (found.value.value !== null) return ok(true);
  }
  return ok(false);
}

async function fetchHashes(
  rpc: Rpc,
  sender: Address,
  eventIds: readonly string[],
): Promise<Result<Map<string, readonly string[]>, Fault>> {
  const hashesById = new Map<string, readonly string[]>(eventIds.map(eventId => [eventId, []]));
  const account = await rpc.call('account_get', { address: sender, limit: 1 });
  if (!account.ok) return account;
  const { member } = account.value;
  if (member === null) return ok(hashesById);
  for (const eventIDs of idBatches(eventIds)) {
    const found = await rpc.call('supply_checkEventIds', { member, eventIDs });
    if (!found.ok) return found;
    for (const [i, eventId] of eventIDs.entries()) hashesById.set(eventId, found.value[i]!);
  }
  return ok(hashesById);
}
