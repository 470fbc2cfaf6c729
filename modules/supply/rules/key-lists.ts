/**
 * Lets rules list the keys that lead from a thing to its recalls. The state can only be read by key, so the keys of
 * each thing are also kept in a list of pages. A list only grows: readers skip the keys that were deleted.
 */

import { entry } from '../../../ledger/module/entry.ts';
import type { ModuleState, OperationDefinition } from '../../../ledger/module/operation.ts';
import { KEYS_LISTED } from '../../../ledger/rules-version.ts';
import { Overlay, STATE_KEY_BYTES_MAX, type StateReader } from '../../../ledger/state/overlay.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { list, struct, text, uint } from '../../../ledger/types/codec.ts';
import { classUriOf } from './epcis/epc-id.ts';
import { segment, uriOfSegment } from './state-keys.ts';

/** Each addition writes a page again. */
const PAGE_LENGTH = 2_048;
/** About 700 keys. A transaction could not follow more. */
const PAGES_MAX = 32;

const FAMILIES = ['lot', 'lots', 'making', 'input', 'stay', 'guest', 'recalled', 'recallEnded', 'attestation'];
/** The keys of the state that lists can have begin with one of these. */
export const LISTED_PREFIXES: readonly string[] = [...FAMILIES, 'moved', 'balance'].map(family => `supply/${family}/`);

const OF_THING = new RegExp(`^supply/((${FAMILIES.join('|')})/([^/]+))/(.*)$`, 's');
const OF_AMOUNT = /^supply\/(?:balance|moved)\/([^/]+)\//;
const MOVED_INSIDE = /^supply\/moved\/([^/]+)\/inside\/([^/]+)\/([^/]+)$/;

interface Page {
  /** How many pages precede it. With {@link PAGES_MAX}, the list is too long and no longer kept. */
  readonly number: number;
  readonly rests: readonly string[];
}

const page = struct<Page>({ number: uint(PAGES_MAX), rests: list(text(STATE_KEY_BYTES_MAX), PAGE_LENGTH) });

export const lastPages = entry(page, (name: string) => `supply/list/${name}`);
export const fullPages = entry(page, (name: string, number: number) => `supply/listPage/${name}/${number}`);

/** Begins the name of a list that has a single empty entry, once there have been amounts of a lot. */
const AMOUNTS = 'amounts/';

export const hadAmounts = (state: StateReader, lot: string): boolean =>
  lastPages.get(state, AMOUNTS + segment(lot)) !== null;

/** The lists that have a key of the state, each with the part of the key that its name does not tell. */
function listsOf(key: string): readonly (readonly [name: string, rest: string])[] {
  const [, name, family, id, rest] = OF_THING.exec(key) ?? [];
  if (name === undefined) {
    const [, lot, container, event] = MOVED_INSIDE.exec(key) ?? [];
    const [, counted] = OF_AMOUNT.exec(key) ?? [];
    return [
      ...(lot === undefined ? [] : [[`movedInto/${container}`, `${lot}/${event}`] as const]),
      ...(counted === undefined ? [] : [[AMOUNTS + counted, ''] as const]),
    ];
  }
  const kind = family === 'recalled' ? segment(classUriOf(uriOfSegment(id!))) : id;
  const ofClass = kind === id ? [] : [[`recalledOf/${kind}`, `${id}/${rest}`] as const];
  return [[name, rest!], ...ofClass];
}

/** What these keys of the state add to each list, by its name. */
export function restsByList(keys: Iterable<string>): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, string[]>();
  for (const key of keys)
    for (const [name, rest] of listsOf(key)) {
      if (!found.has(name)) found.set(name, []);
      if (!name.startsWith(AMOUNTS) || found.get(name)!.length === 0) found.get(name)!.push(rest);
    }
  return found;
}

export function appendToList(state: ModuleState, name: string, added: readonly string[]): void {
  const last = lastPages.get(state, name) ?? { number: 0, rests: [] };
  if (last.number === PAGES_MAX || added.length === 0 || (name.startsWith(AMOUNTS) && last.rests.length > 0)) return;
  const pages = [[...last.rests]];
  let length = last.rests.reduce((sum, rest) => sum + rest.length, 0);
  for (const rest of added) {
    if (length >= PAGE_LENGTH) {
      pages.push([]);
      length = 0;
    }
    pages.at(-1)!.push(rest);
    length += rest.length;
  }
  const rests = pages.pop()!;
  const number = last.number + pages.length;
  if (number < PAGES_MAX)
    for (const [at, full] of pages.entries())
      fullPages.set(state, { number: last.number + at, rests: full }, name, last.number + at);
  lastPages.set(state, number < PAGES_MAX ? { number, rests } : { number: PAGES_MAX, rests: [] }, name);
}

/** null if the list is too long to be kept. */
export function readList(state: StateReader, name: string): ReadonlySet<string> | null {
  const last = lastPages.get(state, name) ?? { number: 0, rests: [] };
  if (last.number === PAGES_MAX) return null;
  const full = Array.from({ length: last.number }, (_, number) => fullPages.get(state, name, number)!);
  return new Set([...full, last].flatMap(({ rests }) => rests));
}

/** The same operation, which also adds the keys that it creates to their lists. */
export const keepingLists = (operation: OperationDefinition): OperationDefinition => ({
  ...operation,
  apply(context, payload) {
    const { state, rulesVersion } = context;
    if (rulesVersion < KEYS_LISTED) return operation.apply(context, payload);
    assert(state instanceof Overlay, 'lists need checkpoints');
    const checkpoint = state.checkpoint();
    const outcome = operation.apply(context, payload);
    if (outcome.ok)
      for (const [name, rests] of restsByList(state.keysAddedSince(checkpoint))) appendToList(state, name, rests);
    return outcome;
  },
});
