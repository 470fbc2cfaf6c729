import type { Hash, MemberId, Millis } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { Unanswered } from '../answers.ts';
import { items, lots } from '../items/item.ts';
import { allKeys, type ContainmentKeys } from './containments.ts';
import { allItemsOf, transformationsOf, upstream, type Way } from './links.ts';
import type { Period } from './periods.ts';
import type { Reader } from './reader.ts';
import { recallersOf } from './recallers.ts';

type Items = Iterable<string | undefined>;

/**
 * What the search for recalls reads. Rules use {@link plainLookups}. Queries replace some of them, to leave out what
 * cannot lead to a recall, and to list what rules cannot.
 */
export interface Lookups {
  readonly reader: Reader;
  readonly containmentKeys: ContainmentKeys;
  readonly upstream: Way;
  /** True only if no recall concerns a thing, nor anything that was inside it during the period. */
  isRuledOut(id: string, period: Period): boolean;
  /** The items of a lot: those to follow before uncertain recalls are reported, and the others. */
  itemsOfLot(lot: string): readonly [first: Items, rest: Items];
  /** The lots and items of a class. */
  thingsOfClass(kind: string): Iterable<string>;
  /** When a thing came into existence. */
  introducedAt(id: string): Coroutine<Millis>;
  /** The members for which the recall of a thing in an event counts. */
  recallersOf(id: string, event: Hash): Coroutine<readonly MemberId[]>;
  /** How many events of one recall are read, from the first that counts. */
  readonly repeatedMax: number;
}

/** No list has the things of a class, or the history of a thing. */
function unlisted(): never {
  throw new Unanswered('RECALL_UNCERTAIN');
}

export const plainLookups = (reader: Reader): Lookups => ({
  reader,
  containmentKeys: allKeys,
  upstream: upstream(reader),
  isRuledOut: () => false,
  itemsOfLot: lot => [[], allItemsOf(reader, lot).map(item => item?.id)],
  thingsOfClass: unlisted,
  *introducedAt(id) {
    // These reads and steps decide nothing, but they are charged.
    if (items.get(reader, id) === null) lots.get(reader, id);
    for (const _ of transformationsOf(reader, 'making', id)) yield;
    return unlisted();
  },
  recallersOf: (id, event) => recallersOf(reader, id, event),
  repeatedMax: Number.POSITIVE_INFINITY,
});
