/**
 * The contents of a container, as a doubly linked list of state entries that starts at the container. Operations can
 * read state entries by key only, not by prefix. Inserting, removing and finding the first member take constant time.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../../ledger/module/operation.ts';
import type { StateReader } from '../../../../ledger/state/overlay.ts';
import { assert } from '../../../../ledger/types/assert.ts';
import { option, struct, text, uint } from '../../../../ledger/types/codec.ts';
import { segment, type Thing, thingOfPath, thingPath } from '../state-keys.ts';

/** Maximum number of direct members of a container. Bounds the operation that takes all of them out. */
export const CONTENTS_MAX = 1_000;
/** Maximum nesting of containers. Bounds the walk to the outermost one. */
export const DEPTH_MAX = 8;

export interface Contents {
  readonly count: number;
  /** Upper bound of the nesting depth of its members. It is reset only when the container becomes empty. */
  readonly depth: number;
  readonly first: string | null;
}

interface Link {
  readonly previous: string | null;
  readonly next: string | null;
}

/** Fits an id of 256 characters with each of them escaped, and a unit. */
const path = text(1_024);

export const contents = entry(
  struct<Contents>({ count: uint(CONTENTS_MAX), depth: uint(DEPTH_MAX), first: option(path) }),
  (container: string) => `supply/contents/${segment(container)}`,
);

export const links = entry(
  struct<Link>({ previous: option(path), next: option(path) }),
  (container: string, thing: string) => `supply/inside/${segment(container)}/${thing}`,
);

const EMPTY_CONTENTS: Contents = { count: 0, depth: 0, first: null };

export const contentsOf = (state: StateReader, container: string): Contents =>
  contents.get(state, container) ?? EMPTY_CONTENTS;

/** Adds a thing that is not inside yet at the head of the list. */
export function insert(state: ModuleState, container: string, thing: Thing): void {
  const name = thingPath(thing);
  const { count, depth, first } = contentsOf(state, container);
  assert(count < CONTENTS_MAX, 'a full container');
  assert(links.get(state, container, name) === null, 'inside twice');
  if (first !== null) links.set(state, { ...links.get(state, container, first)!, previous: name }, container, first);
  links.set(state, { previous: null, next: first }, container, name);
  contents.set(state, { count: count + 1, depth, first: name }, container);
}

export function remove(state: ModuleState, container: string, thing: Thing): void {
  const name = thingPath(thing);
  const link = links.get(state, container, name);
  assert(link !== null, 'not inside');
  const { count, depth, first } = contentsOf(state, container);
  const { previous, next } = link;
  if (previous !== null) links.set(state, { ...links.get(state, container, previous)!, next }, container, previous);
  if (next !== null) links.set(state, { ...links.get(state, container, next)!, previous }, container, next);
  links.set(state, null, container, name);
  const remaining: Contents = { count: count - 1, depth, first: first === name ? next : first };
  contents.set(state, remaining.count === 0 ? null : remaining, container);
}

/** Raises the depth of a container that now holds something with `depth` levels of its own. */
export function raiseDepth(state: ModuleState, container: string, depth: number): void {
  const current = contentsOf(state, container);
  if (depth > current.depth) contents.set(state, { ...current, depth }, container);
}

/** How many levels of nesting a thing adds to its container: 0 if it holds nothing. */
export function nestingDepth(state: StateReader, container: string): number {
  const { count, depth } = contentsOf(state, container);
  return count === 0 ? 0 : depth + 1;
}

/** The members, most recently added first. Nothing may be inserted or removed meanwhile. */
export function* eachContent(state: StateReader, container: string): Generator<Thing, void> {
  const { count, first } = contentsOf(state, container);
  let name = first;
  for (let found = 0; name !== null; found++) {
    assert(found < count, 'a chain longer than its count');
    yield thingOfPath(name);
    name = links.get(state, container, name)!.next;
  }
}
