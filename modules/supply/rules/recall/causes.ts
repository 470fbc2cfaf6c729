/** Finds the things whose recall would concern a given one. Yields undefined for each step that finds none. */
import type { Millis } from '../../../../ledger/types/ids.ts';
import { isUnconfirmed } from '../conflicts/conflict.ts';
import { classUriOf } from '../epcis/epc-id.ts';
import { eachContent } from '../items/contents.ts';
import { insideOf, placePath } from '../items/place.ts';
import { eventRecords } from '../record.ts';
import { uriOfSegment } from '../state-keys.ts';
import { type Containment, isPart, walkContainments } from './containments.ts';
import { lotsOf, transformationLinks } from './links.ts';
import type { Lookups } from './lookups.ts';
import { ALL_TIME, ALWAYS, FOR_EVER, type Period } from './periods.ts';
import { uncountedPrefix, uncountedUnder, VISITS_PER_STEP } from './reader.ts';

/** How a recalled thing is related to the one that is asked about. */
export type Concern =
  | 'itself'
  | 'itsLot'
  | 'itsClass'
  | 'wasIn'
  | 'madeFrom'
  | 'contains'
  // It was packed into the queried thing. The member that unpacked it may still have it.
  | 'contained'
  // The queried thing is a lot or a class, and one of the above applies to an item or a lot of it.
  | 'itemsOfIt'
  // It is of the same class as something that the queried thing was made from. No event tells whether it is the same lot
  // or item.
  | 'perhaps';

/** A search that leaves out flagged events. */
export interface ConfirmedOnly {
  /** Whether it has met one, so that a search with them may find more. */
  hasSkipped: boolean;
}

/** Whether a search follows a link. `isFlagged` is not called for a search with all events, whose `only` is null. */
export function follows(only: ConfirmedOnly | null, isFlagged: () => boolean): boolean {
  if (only === null || !isFlagged()) return true;
  only.hasSkipped = true;
  return false;
}

/** How far a thing is followed. It is followed again if it is reached later in a way that leads further. */
const REACH = {
  none: 0,
  /** A container, whose outer containers were found together with it. */
  withoutContainers: 1,
  all: 2,
} as const;
type Reach = (typeof REACH)[keyof typeof REACH];

export interface Cause {
  readonly id: string;
  readonly concern: Concern;
  readonly reach: Reach;
  /**
   * Time of the event that used it as an input. If it is a class, without a lot or serial number, only lots and items
   * that existed by then can have been used.
   */
  readonly usedAt: Millis;
}

export const NEVER_USED = Number.MAX_SAFE_INTEGER;

export type Causes = Generator<Cause | undefined, void>;

/**
 * Remembers what it has followed for one answer. The bottles of a lot were made, packed and shipped together, so their
 * common history is followed only once.
 */
export class CauseFinder {
  readonly #lookups: Lookups;
  readonly #only: ConfirmedOnly | null;
  readonly #reached = new Map<string, Reach>();
  /** See {@link transformationLinks}. */
  readonly #transformations = new Map<string, number>();
  /** See {@link walkContainments}. */
  readonly #containers = new Map<string, Period[]>();

  constructor(lookups: Lookups, only: ConfirmedOnly | null) {
    this.#lookups = lookups;
    this.#only = only;
  }

  /** The causes of a thing, and of what is or was inside it. `concern`, if given, replaces the concern of each. */
  *causesOf(thing: string, concern: Concern | null): Causes {
    const { reader, containmentKeys: keys, isRuledOut } = this.#lookups;
    if (isRuledOut(thing, ALL_TIME)) return;
    yield* this.#origins(thing, concern ?? 'itself');
    for (const id of this.#contentsNow(thing))
      if (id === undefined) yield;
      else yield* this.#origins(id, concern ?? 'contains');
    const counts = (each: Containment): boolean =>
      !isRuledOut(each.thing, [each.from, each.until]) && this.#isPacking(each);
    for (const containment of walkContainments(reader, new Map([[thing, ALWAYS]]), 'inside', { keys, counts }))
      if (containment === undefined) yield;
      else yield* this.#origins(containment.thing, concern ?? 'contained');
  }

  /** Parts do not count: when a faulty part was replaced, the fault went with it. */
  #isPacking(containment: Containment): boolean {
    const { reader } = this.#lookups;
    return !isPart(reader, containment) && follows(this.#only, () => isUnconfirmed(reader, containment.record));
  }

  #isReached(id: string, reach: Reach): boolean {
    return (this.#reached.get(id) ?? REACH.none) >= reach;
  }

  /** A thing, its lots, what it was made from, and the containers that all of these were in. */
  *#origins(first: string, firstConcern: Concern): Causes {
    const { reader, containmentKeys: keys, upstream } = this.#lookups;
    const queue: Cause[] = [{ id: first, concern: firstConcern, reach: REACH.all, usedAt: NEVER_USED }];
    // A lot may have been made in thousands of runs from the same inputs. Only for a class does the time of use matter.
    const inputs = new Set<string>();
    const around = { keys, counts: (each: Containment) => this.#isPacking(each), followed: this.#containers };
    for (const cause of queue) {
      yield cause;
      if (this.#isReached(cause.id, cause.reach)) continue;
      this.#reached.set(cause.id, cause.reach);
      const isSame = cause.concern === 'itself' || cause.concern === 'itsLot';
      const add = (concern: Concern, id: string, reach: Reach, usedAt = NEVER_USED): void => {
        if (usedAt !== NEVER_USED || !this.#isReached(id, reach))
          queue.push({ id, reach, concern: isSame ? concern : cause.concern, usedAt });
      };
      for (const lot of lotsOf(reader, cause.id)) {
        if (lot !== undefined && follows(this.#only, () => lot.unconfirmed)) add('itsLot', lot.id, cause.reach);
        yield;
      }
      for (const input of transformationLinks(reader, cause.id, upstream, this.#transformations)) {
        if (input && !input.void && !inputs.has(input.id) && follows(this.#only, () => input.unconfirmed)) {
          if (classUriOf(input.id) !== input.id) inputs.add(input.id);
          add('madeFrom', input.id, REACH.all, eventRecords.get(reader, input.event)!.eventTime);
        }
        yield;
      }
      if (cause.reach < REACH.all) continue;
      for (const containment of walkContainments(reader, new Map([[cause.id, ALWAYS]]), 'around', around)) {
        if (containment !== undefined) add('wasIn', containment.container, REACH.withoutContainers);
        yield;
      }
    }
  }

  /**
   * Everything that is inside a container now, at any depth, with lots of which some may be left there. Yields undefined
   * for entries of void events, and for containers that are ruled out, which it does not open.
   */
  *#contentsNow(container: string): Generator<string | undefined, void> {
    const { reader, isRuledOut } = this.#lookups;
    const queue = [container];
    let visited = 0;
    for (const each of queue) {
      if (++visited % VISITS_PER_STEP === 0) yield;
      // Read in one step, because the next block may unpack the container.
      for (const { uri } of [...eachContent(reader, each)]) {
        const isSkipped = isRuledOut(uri, [FOR_EVER, FOR_EVER]);
        if (!isSkipped) queue.push(uri);
        yield isSkipped ? undefined : uri;
      }
      for (const [, lot] of uncountedUnder(reader, uncountedPrefix(placePath(insideOf(each)))))
        yield lot === null ? undefined : uriOfSegment(lot);
    }
  }
}
