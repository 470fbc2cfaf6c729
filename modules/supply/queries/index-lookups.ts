/** The look-ups of the search for recalls in a node's index, which has more keys than the lists of the rules. */
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { isUnconfirmed } from '../rules/conflicts/conflict.ts';
import { items, lots } from '../rules/items/item.ts';
import { transformationsOf } from '../rules/recall/links.ts';
import { type Lookups, plainLookups } from '../rules/recall/lookups.ts';
import { keysUnder, type Reader } from '../rules/recall/reader.ts';
import { eventRecords } from '../rules/record.ts';
import { segment } from '../rules/state-keys.ts';
import { thingsOfClass } from './keys.ts';
import { keysByTime } from './timelines.ts';

/** Beyond this, somebody repeats a recall to keep others from learning of any. */
const REPEATED_MAX = 1_000;

export const indexLookups = (reader: Reader): Lookups => ({
  ...plainLookups(reader),
  containmentKeys: keysByTime,
  thingsOfClass: kind => thingsOfClass(reader, kind),
  introducedAt: uri => introducedAt(reader, uri),
  repeatedMax: REPEATED_MAX,
});

/**
 * When a thing came into existence: the time of the first event that commissioned, made or admitted it. Any member can
 * state to have seen it at any time, so observations count only if there is no such event.
 *
 * Anybody can also state the commissioning of a thing from outside the network, and so hide what was made from it
 * before. For such a thing all events count.
 */
export function* introducedAt(reader: Reader, uri: string): Coroutine<Millis> {
  const isExternal = ((items.get(reader, uri) ?? lots.get(reader, uri))?.origin ?? 'external') === 'external';
  const makings = new Set<Hash>();
  for (const [, record] of transformationsOf(reader, 'making', uri)) {
    yield;
    makings.add(record);
  }
  let firstSeen = Number.MAX_SAFE_INTEGER;
  for (const name of keysUnder(reader, `supply/history/${segment(uri)}/`)) {
    yield;
    const record = name.split('/')[1] as Hash;
    const { type, action, eventTime, void: declaration } = eventRecords.get(reader, record)!;
    if (declaration !== null) continue;
    const isNew = type === 'OpeningStock' || (type === 'ObjectEvent' && action === 'ADD') || makings.has(record);
    if ((isNew && !isUnconfirmed(reader, record)) || isExternal) return eventTime;
    firstSeen = Math.min(firstSeen, eventTime);
  }
  return firstSeen;
}
