/**
 * Reads the ids of an index class by class. The keys of a class are next to each other, so one look-up steps over all
 * bottles of a case, or of a day's production.
 */
import type { Hash } from '../../../ledger/types/ids.ts';
import { classUriOf } from '../rules/epcis/epc-id.ts';
import { containments } from '../rules/items/containers.ts';
import { ALL_TIME, type Period } from '../rules/recall/periods.ts';
import { firstIdOf, keysUnder, type Reader } from '../rules/recall/reader.ts';
import { segment } from '../rules/state-keys.ts';
import { LAST, SKIPPED_PER_STEP, segmentAfter, segmentsUnder } from './keys.ts';
import { circulates, packingsDuring, widestPeriod } from './timelines.ts';

/** Ids of one class. An id that belongs to no class, such as an SSCC, is its own. */
export interface IdGroup {
  readonly kind: string;
  /** Reads the ids, some of them more than once. */
  ids(): Iterable<string>;
  /**
   * For the contents of a container: when one of them was there. All time unless it circulates, as other things have
   * few contents from other times.
   */
  periodOf?(id: string): Period;
}

/** The ids in the keys under `prefix`, after `skipped` other segments. A class can have several groups. */
export function* groupsUnder(
  reader: Reader,
  prefix: string,
  skipped = 0,
): Generator<IdGroup & { readonly firstKey: string }, void> {
  for (let [row] = reader.list(prefix, null, 1); row !== undefined;) {
    const { key } = row;
    const path = key.slice(prefix.length).split('/').slice(skipped).join('/');
    const first = firstIdOf(path);
    const kind = classUriOf(first);
    const common = key.slice(0, -path.length) + segment(kind);
    // An id without a class may be the beginning of unrelated ones.
    const isSingle = first === kind;
    yield {
      kind,
      firstKey: key,
      *ids() {
        yield first;
        if (isSingle) return;
        const start = segment(kind);
        for (const rest of keysUnder(reader, common, key)) yield firstIdOf(start + rest);
      },
    };
    [row] = reader.list(prefix, key === common ? key : `${common}${isSingle ? '/' : ''}${LAST}`, 1);
  }
}

/**
 * Everything that was recorded as directly inside a container during a period, even by a void event, and perhaps more.
 * Yields undefined now and then while it searches. `read` collects the packings of periods, which later calls leave
 * out.
 */
export function* guestsOf(
  reader: Reader,
  container: string,
  period = ALL_TIME,
  read?: Set<string>,
): Generator<IdGroup | undefined, void> {
  const prefix = `supply/guest/${segment(container)}/`;
  function periodOf(record: Hash, uri: string): Period {
    const entry = circulates(reader, uri) ? containments.get(reader, { type: 'item', uri }, container, record) : null;
    return entry === null ? ALL_TIME : widestPeriod(reader, entry);
  }
  function* groupsAt(start: string, skipped: number): Generator<IdGroup, void> {
    for (const { kind, ids, firstKey } of groupsUnder(reader, start, skipped))
      yield { kind, ids, periodOf: id => periodOf(segmentAfter(prefix, firstKey) as Hash, id) };
  }
  const packings = yield* packingsDuring(reader, container, period);
  if (packings === null && read === undefined) return yield* groupsAt(prefix, 1);
  let skipped = 0;
  for (const packing of packings ?? segmentsUnder(reader, prefix)) {
    const start = `${prefix}${packing}/`;
    if (!read?.has(start)) yield* groupsAt(start, 0);
    else if (++skipped % SKIPPED_PER_STEP === 0) yield;
    if (packings !== null) read?.add(start);
  }
}
