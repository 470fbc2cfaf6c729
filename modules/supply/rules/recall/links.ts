/** The links between things through transformations, and between items and their lots. */
import type { Hash } from '../../../../ledger/types/ids.ts';
import { isUnconfirmed } from '../conflicts/conflict.ts';
import { declaredBefore } from '../error-declarations.ts';
import { items } from '../items/item.ts';
import { attestations, declarationRecords, eventRecords } from '../record.ts';
import { segment, uriOfSegment } from '../state-keys.ts';
import { firstIdOf, keysUnder, type Reader } from './reader.ts';

/** The thing at the other end of a link. */
interface Link {
  readonly id: string;
  /** Whether the link rests on a flagged event. */
  readonly unconfirmed: boolean;
}

interface TransformationLink extends Link {
  /** As `transformationPath` writes it. */
  readonly transformation: string;
  /** The event that names the thing. */
  readonly event: Hash;
  /** Whether an error declaration has cut the link. */
  readonly void: boolean;
}

/** The height from which the outputs of an event exist; Infinity if the event is void. */
export function outputsSince(reader: Reader, event: Hash): number {
  const { height, void: declaration } = eventRecords.get(reader, event)!;
  return declaration === null ? height : Number.POSITIVE_INFINITY;
}

/**
 * The height up to which outputs count as made from the inputs of an event; Infinity if the event is valid. All events
 * of a transformation have common inputs, so a member could hide delivered products from a recall by declaring an event
 * with a bad input an error. Products that were recorded by then are therefore still made from that input, unless an
 * administrator of another member has declared the error.
 */
export function inputsUntil(reader: Reader, event: Hash): number {
  const { member, void: declaration } = eventRecords.get(reader, event)!;
  if (declaration === null) return Number.POSITIVE_INFINITY;
  const declared = declarationRecords.get(reader, event, declaration)!;
  const isDecisive = declared.administrator && declared.member !== member;
  if (isDecisive || declaredBefore(reader, event, member) !== null) return 0;
  return (attestations.get(reader, event, declaration, member) ?? declared).height;
}

/** The transformations that used or made a thing, as `transformationPath` writes them, with each event. */
export function* transformationsOf(
  reader: Reader,
  family: 'use' | 'making',
  uri: string,
): Generator<readonly [transformation: string, record: Hash]> {
  for (const rest of keysUnder(reader, `supply/${family}/${segment(uri)}/`)) yield rest.split('/') as [string, Hash];
}

/** The inputs or outputs of a transformation, with the event that names each. */
export function* thingsOf(
  reader: Reader,
  family: 'input' | 'output',
  transformation: string,
): Generator<readonly [uri: string, record: Hash]> {
  for (const rest of keysUnder(reader, `supply/${family}/${transformation}/`)) {
    const [thing, record] = rest.split('/') as [string, Hash];
    yield [uriOfSegment(thing), record];
  }
}

/**
 * A direction through transformations. Two things are linked if `start` of the far event is below `end` of the near
 * one. The lists may have undefined, for work that has found nothing.
 */
export interface Way {
  /** The transformations next to a thing. */
  near(uri: string): Iterable<readonly [transformation: string, record: Hash] | undefined>;
  /** The things on the other side of one. */
  far(transformation: string): Iterable<readonly [uri: string, record: Hash] | undefined>;
  end(event: Hash): number;
  start(event: Hash): number;
}

/** From outputs to inputs. The heights are negated, as `outputsSince` has to be below `inputsUntil`. */
export const upstream = (reader: Reader): Way => ({
  near: uri => transformationsOf(reader, 'making', uri),
  far: transformation => thingsOf(reader, 'input', transformation),
  end: event => -outputsSince(reader, event),
  start: event => -inputsUntil(reader, event),
});

/** No transformation begins with it. */
const UNCONFIRMED = '?';

/**
 * The things on the other side of the transformations of a thing. `followed` contains the transformations that this
 * search has followed, with the `end` up to which it did. A thousand things may have gone through one transformation
 * together, and the first of them has led to everything that the others lead to.
 */
export function* transformationLinks(
  reader: Reader,
  from: string,
  way: Way,
  followed: Map<string, number>,
): Generator<TransformationLink | undefined> {
  // Several events can name this thing in one transformation. The one that connects it with the most others counts.
  const endByTransformation = new Map<string, number>();
  for (const near of way.near(from)) {
    yield;
    if (near === undefined) continue;
    const [transformation, record] = near;
    // A flagged event must not stand in for a confirmed one of the same transformation.
    const name = isUnconfirmed(reader, record) ? UNCONFIRMED + transformation : transformation;
    const before = endByTransformation.get(name) ?? Number.NEGATIVE_INFINITY;
    endByTransformation.set(name, Math.max(before, way.end(record)));
  }
  for (const [name, end] of endByTransformation) {
    const before = followed.get(name);
    if (before !== undefined && before >= end) continue;
    followed.set(name, end);
    const isFlagged = name.startsWith(UNCONFIRMED);
    const transformation = isFlagged ? name.slice(UNCONFIRMED.length) : name;
    for (const far of way.far(transformation)) {
      if (far === undefined) {
        yield;
        continue;
      }
      const [id, event] = far;
      const isCut = way.start(event) >= end;
      yield { id, transformation, event, void: isCut, unconfirmed: isFlagged || isUnconfirmed(reader, event) };
    }
  }
}

/** `rest` is the other id, and the event if one assigned the lot later. */
const isClaimed = (reader: Reader, rest: string): boolean =>
  rest.includes('/') && isUnconfirmed(reader, rest.split('/')[1] as Hash);

/** The lot of an item, or several if its maker assigned it to them. Yields undefined for other keys. */
export function* lotsOf(reader: Reader, item: string): Generator<Link | undefined> {
  const lot = items.get(reader, item)?.lot ?? null;
  if (lot !== null) yield { id: lot, unconfirmed: false };
  for (const rest of keysUnder(reader, `supply/lots/${segment(item)}/`)) {
    const id = firstIdOf(rest);
    yield id === lot ? undefined : { id, unconfirmed: isClaimed(reader, rest) };
  }
}

export function isItemOf(reader: Reader, lot: string, id: string): boolean {
  const key = `supply/lot/${segment(lot)}/${segment(id)}`;
  const [first] = reader.list(key, null, 1);
  return first !== undefined && (first.key === key || reader.list(`${key}/`, null, 1).length > 0);
}

/** The items of a lot that were admitted as opening stock, or else the others. Yields undefined for other keys. */
export function* itemsOf(reader: Reader, lot: string, admitted: boolean): Generator<Link | undefined> {
  let last: string | null = null;
  for (const rest of keysUnder(reader, `supply/lot/${segment(lot)}/`)) {
    const id = firstIdOf(rest);
    const isAdmitted = items.get(reader, id)?.origin === 'admitted';
    const unconfirmed = isClaimed(reader, rest);
    yield id !== last && isAdmitted === admitted ? { id, unconfirmed } : undefined;
    if (!unconfirmed) last = id;
  }
}

/** All items of a lot. Admitted ones come last, because any member could have added them. */
export function* allItemsOf(reader: Reader, lot: string): Generator<Link | undefined> {
  yield* itemsOf(reader, lot, false);
  yield* itemsOf(reader, lot, true);
}
