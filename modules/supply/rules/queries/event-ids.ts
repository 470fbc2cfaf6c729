import { sha256Hex } from '#crypto';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import type { Hash, MemberId } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { parseEventHash } from '../epcis/event-hash.ts';
import { eventsById, standsBy } from '../event-ids.ts';
import { keysUnder, type Reader } from './reader.ts';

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
