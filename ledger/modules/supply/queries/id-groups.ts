/**
 * Reads the ids of an index class by class. The keys of a class are next to each other, so one look-up steps over all
 * bottles of a case, or of a day's production.
 */
import { classUriOf } from '../epcis/epc-id.ts';
import { segment } from '../state-keys.ts';
import { firstIdOf, keysUnder, LAST, type Reader } from './reader.ts';

/** Ids of one class. An id that belongs to no class, such as an SSCC, is its own. */
export interface IdGroup {
  readonly kind: string;
  /** Reads the ids, some of them more than once. */
  ids(): Iterable<string>;
}

/** The ids in the keys under `prefix`, after `skipped` other segments. A class can have several groups. */
export function* groupsUnder(reader: Reader, prefix: string, skipped = 0): Generator<IdGroup, void> {
  for (let [row] = reader.list(prefix, null, 1); row !== undefined; ) {
    const { key } = row;
    const path = key.slice(prefix.length).split('/').slice(skipped).join('/');
    const first = firstIdOf(path);
    const kind = classUriOf(first);
    const common = key.slice(0, -path.length) + segment(kind);
    // An id without a class may be the beginning of unrelated ones.
    const isSingle = first === kind;
    yield {
      kind,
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

/** Everything that was ever recorded as directly inside a container, even by a void event. */
export const guestsOf = (reader: Reader, container: string): Generator<IdGroup, void> =>
  groupsUnder(reader, `supply/guest/${segment(container)}/`, 1);
