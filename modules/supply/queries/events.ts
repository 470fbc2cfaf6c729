/** Finds recorded events: by an id that they name, by their hash, or by their `eventID`. */

import { sha256Hex } from '#crypto';
import type { Page } from '../../../client/api.ts';
import { compareText, utf8 } from '../../../ledger/types/bytes.ts';
import type { Hash, Height, MemberId, Millis } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type Conflict, conflicts, isUnconfirmed } from '../rules/conflicts/conflict.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import { hashUri, parseEventHash } from '../rules/epcis/event-hash.ts';
import { eventsById, standsBy } from '../rules/event-ids.ts';
import { type Containment, walkContainments } from '../rules/recall/containments.ts';
import { ALWAYS } from '../rules/recall/periods.ts';
import { keysUnder, type Reader } from '../rules/recall/reader.ts';
import { declarationRecords, type EventRecord, eventRecords, sortableTime, witnesses } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';
import { keysByTime } from './timelines.ts';

/** One event of an id's history. */
export interface EventAnswer extends EventRecord {
  readonly hash: Hash;
  /** The hash as an RFC 6920 URI; null for opening stock, which is not an event. */
  readonly eventID: string | null;
  /** The container that the event names, if it concerns the id only through that; else null. */
  readonly container: string | null;
  /** Other members that recorded the same event. */
  readonly attestedBy: readonly MemberId[];
  /** If the event is void: the recorded events that correct it. */
  readonly correctedBy: readonly Hash[];
  /** Whether it is flagged, and so has no effect; or the id was in `container` only according to a flagged event. */
  readonly unconfirmed: boolean;
  /** Why it is flagged; null if it is not, or the claim was withdrawn. */
  readonly conflict: Pick<Conflict, 'code' | 'concerns'> | null;
}

/**
 * A page of the events that name an id, newest first by event time, void ones included. With `containers`, the history
 * of an item or lot also includes observations of its containers while it was inside: a bottle is shipped when its
 * pallet is.
 *
 * Runs in steps, because a crate that has circulated for years has thousands of events, and a lot is packed in
 * thousands of cases. The page ends after the first event for which `isFullWith` returns true.
 */
export function* eventsOf(
  reader: Reader,
  id: Id,
  cursor: string | null,
  limit: number,
  containers = false,
  isFullWith: (event: EventAnswer) => boolean = () => false,
): Coroutine<Page<EventAnswer>> {
  const mentions = yield* findMentions(reader, id, cursor, limit + 1, containers);
  return yield* readMentions(reader, mentions, limit, isFullWith);
}

/** The place of an event in a history. */
export interface Mention extends Pick<EventAnswer, 'container'> {
  /** The event time and hash, which order the history. */
  readonly name: string;
  /** Whether the id was in the container only according to a flagged event. */
  readonly isClaimed: boolean;
}

export const hashIn = (name: string): Hash => name.split('/')[1] as Hash;

/** Finds up to `countMax` events of {@link eventsOf} that follow the one named `cursor`. */
export function* findMentions(
  reader: Reader,
  id: Pick<Id, 'uri'>,
  cursor: string | null,
  countMax: number,
  containers: boolean,
): Coroutine<readonly Mention[]> {
  const found = new Map<string, Omit<Mention, 'name'>>();
  const newest = (): string[] => [...found.keys()].sort((a, b) => compareText(b, a));
  /** Finds the newest events of `uri` between two event times. */
  function* findEvents(way: Omit<Mention, 'name'>, from: Millis, until: Millis): Coroutine<void> {
    const { container } = way;
    const prefix = `supply/history/${segment(container ?? id.uri)}/`;
    const first = sortableTime(from);
    const last = `${sortableTime(until)}~`;
    const start = cursor !== null && cursor < last ? cursor : last;
    let count = 0;
    for (const name of keysUnder(reader, prefix, prefix + start, 'listBack')) {
      yield;
      if (count >= countMax || name < first) return;
      const hash = hashIn(name);
      if (found.has(name) || (container !== null && eventRecords.get(reader, hash)?.action !== 'OBSERVE')) continue;
      found.set(name, way);
      count += 1;
    }
  }
  function* findInContainers(isClaimed: boolean, counts: (containment: Containment) => boolean): Coroutine<void> {
    const options = { keys: keysByTime, counts, followed: new Map() };
    for (const containment of walkContainments(reader, new Map([[id.uri, ALWAYS]]), 'around', options)) {
      yield;
      if (!containment) continue;
      yield* findEvents({ container: containment.container, isClaimed }, containment.from, containment.until);
      // Without this, the events of all cases of a lot could fill the memory.
      if (found.size > 2 * countMax) for (const name of newest().slice(countMax)) found.delete(name);
    }
  }
  let hasClaims = false;
  function isConfirmed({ record }: Containment): boolean {
    const isFlagged = isUnconfirmed(reader, record);
    hasClaims ||= isFlagged;
    return !isFlagged;
  }
  yield* findEvents({ container: null, isClaimed: false }, 0, Number.MAX_SAFE_INTEGER);
  if (containers) yield* findInContainers(false, isConfirmed);
  if (hasClaims) yield* findInContainers(true, () => true);
  const names = newest().slice(0, countMax);
  return names.map(name => ({ name, ...found.get(name)! }));
}

/** Makes a page of the first events. There must be more `mentions` than `limit`, unless the history ends with them. */
export function* readMentions(
  reader: Reader,
  mentions: readonly Mention[],
  limit: number,
  isFullWith: (event: EventAnswer) => boolean,
): Coroutine<Page<EventAnswer>> {
  const items: EventAnswer[] = [];
  for (const { name, container, isClaimed } of mentions.slice(0, limit)) {
    yield;
    const recorded = eventOf(reader, hashIn(name))!;
    const event = { ...recorded, container, unconfirmed: recorded.unconfirmed || isClaimed };
    items.push(event);
    if (isFullWith(event)) break;
  }
  return { items, next: mentions.length > items.length ? mentions[items.length - 1]!.name : null };
}

const NAMED_MAX = 100;

/** An event by its hash; null if it is not recorded. */
export function eventOf(reader: Reader, hash: Hash): EventAnswer | null {
  const record = eventRecords.get(reader, hash);
  if (record === null) return null;
  const attested = reader.list(`supply/attestation/${hash}/event/`, null, NAMED_MAX);
  const claims = conflicts.get(reader, hash);
  const [claim] = claims ?? [];
  return {
    ...record,
    unconfirmed: claims !== null,
    conflict: claim === undefined ? null : { code: claim.code, concerns: claim.concerns },
    hash,
    container: null,
    eventID: record.type === 'OpeningStock' ? null : hashUri(hash),
    attestedBy: attested.map(({ key }) => key.split('/').at(-1) as MemberId),
    correctedBy: record.void === null ? [] : correctionsOf(reader, hash, record.void),
  };
}

function correctionsOf(reader: Reader, event: Hash, declaration: Hash): readonly Hash[] {
  const named = declarationRecords.get(reader, event, declaration)?.correctives ?? [];
  return named.flatMap(name => resolveEvent(reader, name));
}

/** The events that a name refers to: a hash, its URI, or the `eventID` that the recorder gave it. */
export function resolveEvent(reader: Reader, name: string): readonly Hash[] {
  const hash = parseEventHash(name);
  if (hash !== null && eventRecords.get(reader, hash) !== null) return [hash];
  const prefix = `supply/alias/${sha256Hex(utf8(name))}/`;
  return reader.list(prefix, null, NAMED_MAX).map(({ key }) => key.slice(prefix.length) as Hash);
}

/**
 * The heights, highest first, of the blocks with the named events and with declarations that they are errors. Runs in
 * steps, because an alias may refer to many events.
 */
export function* heightsOf(reader: Reader, names: readonly string[]): Coroutine<readonly Height[]> {
  const heights = new Set<Height>();
  // A declaration can be recorded before its event, which is then known only by its hash.
  for (const name of names)
    for (const hash of new Set([...resolveEvent(reader, name), parseEventHash(name)])) {
      yield;
      if (hash === null) continue;
      const record = eventRecords.get(reader, hash);
      if (record !== null) heights.add(witnesses.get(reader, hash)?.height ?? record.height);
      const prefix = `supply/declaration/${hash}/`;
      for (const { key } of reader.list(prefix, null, NAMED_MAX))
        heights.add(declarationRecords.get(reader, hash, key.slice(prefix.length) as Hash)!.height);
    }
  return [...heights].sort((a, b) => b - a);
}

/** Events that are read for one `eventID`, which any member can use. Few events are divided into more parts. */
const EVENTS_READ_MAX = 1_000;

/** The events that a member stands by under an `eventID`. Versions 1 to 6 of the rules did not keep them by member. */
export function* eventsUnderId(reader: Reader, member: MemberId, eventId: string): Coroutine<readonly Hash[]> {
  const aliased = keysUnder(reader, `supply/alias/${sha256Hex(utf8(eventId))}/`).take(EVENTS_READ_MAX);
  const found: Hash[] = [];
  for (const hash of new Set([eventsById.get(reader, member, eventId), parseEventHash(eventId), ...aliased])) {
    if (hash !== null && standsBy(reader, member, hash as Hash)) found.push(hash as Hash);
    yield;
  }
  return found;
}
