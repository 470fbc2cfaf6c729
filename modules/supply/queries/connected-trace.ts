/**
 * Traces with all connections. A walk yields each thing once, after the first thing that led to it, but several others
 * can have led to it, too.
 */

import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { isUnconfirmed } from '../rules/conflicts/conflict.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import { containmentsOf, isPart } from '../rules/recall/containments.ts';
import { inputsUntil, lotsOf, outputsSince, thingsOf, transformationsOf } from '../rules/recall/links.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { pagedWalk, type Walk } from './paged-walk.ts';
import { type Direction, THINGS_MAX, type WalkStep, walk } from './trace.ts';

export interface ConnectedStep extends WalkStep {
  /** Other things on the same page that lead to this one directly. */
  readonly alsoReachedFrom: readonly string[];
}

/** Entries that are read for one page. Beyond this, some connections are left out. */
const ENTRIES_MAX = 10_000;

type Connection = readonly [origin: string, product: string, isFlagged: boolean];
/** `until`: see {@link inputsUntil}. */
type Input = readonly [id: string, until: number, isFlagged: boolean];

/** What each of the things was made from or is a part of. Omits inputs of transformations that are not among them. */
function* connectionsOf(reader: Reader, things: ReadonlyMap<string, unknown>): Generator<Connection | undefined, void> {
  // A thousand bottles may have been filled by one transformation.
  const inputsByTransformation = new Map<string, readonly Input[]>();
  function* inputsOf(transformation: string): Coroutine<readonly Input[]> {
    const known = inputsByTransformation.get(transformation);
    if (known !== undefined) return known;
    const inputs: Input[] = [];
    for (const [id, event] of thingsOf(reader, 'input', transformation)) {
      yield;
      if (things.has(id)) inputs.push([id, inputsUntil(reader, event), isUnconfirmed(reader, event)]);
    }
    inputsByTransformation.set(transformation, inputs);
    return inputs;
  }
  for (const uri of things.keys()) {
    for (const edge of lotsOf(reader, uri)) yield edge && [edge.id, uri, edge.unconfirmed];
    for (const [transformation, event] of transformationsOf(reader, 'making', uri)) {
      yield;
      const since = outputsSince(reader, event);
      const isFlagged = isUnconfirmed(reader, event);
      for (const [id, until, isInputFlagged] of yield* inputsOf(transformation))
        yield since < until ? [id, uri, isFlagged || isInputFlagged] : undefined;
    }
    for (const containment of containmentsOf(reader, 'stay', uri))
      yield containment && isPart(reader, containment)
        ? [uri, containment.container, isUnconfirmed(reader, containment.record)]
        : undefined;
  }
}

/** Adds the connections to the steps of a page. Void steps have none, and confirmed ones none by flagged events. */
function* withConnections(
  reader: Reader,
  steps: readonly WalkStep[],
  direction: Direction,
): Coroutine<readonly ConnectedStep[]> {
  const found = new Map(steps.flatMap(step => (step.void ? [] : [[step.id, new Set<string>()]])));
  const unconfirmed = new Set(steps.filter(step => step.unconfirmed).map(step => step.id));
  for (const connection of connectionsOf(reader, found).take(ENTRIES_MAX)) {
    yield;
    if (connection === undefined) continue;
    const [origin, product, isFlagged] = connection;
    const [from, to] = direction === 'downstream' ? [origin, product] : [product, origin];
    if (found.has(from) && (!isFlagged || unconfirmed.has(to))) found.get(to)?.add(from);
  }
  return steps.map(step => ({
    ...step,
    alsoReachedFrom: [...(found.get(step.id) ?? [])].filter(id => id !== step.reachedFrom && id !== step.id),
  }));
}

export function trace(
  reader: Reader,
  { uri }: Pick<Id, 'uri'>,
  direction: Direction,
  thingsMax = THINGS_MAX,
): Walk<ConnectedStep> {
  const steps = pagedWalk(walk(reader, [uri], direction, thingsMax), step => step);
  return {
    *page(cursor, limit, isFullWith = () => false, isDue) {
      const found = yield* steps.page(cursor, limit, step => isFullWith({ ...step, alsoReachedFrom: [] }), isDue);
      return found && { ...found, items: yield* withConnections(reader, found.items, direction) };
    },
  };
}
