/**
 * Splits long lists into pages. A cursor is opaque to clients: it is the base64url of the position after which the next
 * page begins.
 */

import * as v from 'valibot';
import { type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import type { Waiter } from '../../server/scheduling/scheduler.ts';
import { annotated, integer, nullable, showing, text } from '../../server/schemas.ts';
import { createPageLimiter } from '../json.ts';
import type { StateEntry } from '../storage/state-values.ts';
import type { CallContext } from './method.ts';
import type { StateReader, StateVersion } from './ports.ts';
import { runInTurn } from './work.ts';

const PAGE_ITEMS_DEFAULT = 50;
export const PAGE_ITEMS_MAX = 500;

export const encodeCursor = (position: string): string => Buffer.from(position, 'utf8').toString('base64url');
const decodeCursor = (cursor: string): string => Buffer.from(cursor, 'base64url').toString('utf8');

/** Converts a cursor to its position. */
const cursorText = v.pipe(
  text('the `next` of the page before', /^.{0,2048}$/su),
  v.check(cursor => encodeCursor(decodeCursor(cursor)) === cursor),
  v.transform(decodeCursor),
);

/** The parameters of a paged method, after its own. The handler gets the position that the cursor stands for. */
export const pageParams = {
  limit: v.optional(integer('an integer from 1 to 500', 1, PAGE_ITEMS_MAX), PAGE_ITEMS_DEFAULT),
  cursor: v.optional(cursorText),
};

/** The `cursor` of lists whose positions are `count` numbers with dots between them, such as a height and an index. */
export function numericCursor(count: number) {
  const pattern = new RegExp(String.raw`^\d{1,15}(\.\d{1,9}){${count - 1}}$`);
  return v.optional(
    v.pipe(
      cursorText,
      v.check(position => pattern.test(position)),
      v.transform(position => position.split('.').map(Number)),
    ),
  );
}

export interface Page<T> {
  readonly items: readonly T[];
  /** The cursor of the next page; null on the last one. */
  readonly next: string | null;
}

export const pageObject = <T extends v.GenericSchema>(item: T) =>
  annotated(v.object({ items: v.array(item), next: showing(null, nullable(v.string())) }), { pageOf: item });

export interface PageRequest {
  readonly limit: number;
  /** The position after which the page begins; the first page without it. */
  readonly cursor?: string | undefined;
}

/** Returns a page of a list in memory, which must be in ascending order of `keyOf`. */
export function memoryPage<T>(
  all: readonly T[],
  keyOf: (item: T) => string,
  { limit, cursor: after }: PageRequest,
): Page<T> {
  const remaining = all.filter(item => after === undefined || keyOf(item) > after);
  const items = remaining.slice(0, limit);
  return { items, next: remaining.length > limit ? encodeCursor(keyOf(items.at(-1)!)) : null };
}

/**
 * The lists of an address share one place in the scheduler, as do those of all connections without a rate limit. It is
 * not the place of the caller, behind whose whole backlog a list would keep a permit that others wait for.
 */
const listWaiter = ({ caller }: Waiter): Waiter => ({
  caller: typeof caller === 'string' ? `lists of ${caller}` : 'lists',
});

/**
 * Returns a page of the entries of the newest state whose key begins with `prefix`, in the order of keys. Entries that
 * are created during the call may be missing. `presenterFor` gets the state when it is the call's turn, and must not
 * use an earlier state or time. Its presenter gets the rest of each key, and can return null to leave an entry out, so
 * a page can have fewer items than its limit without being the last.
 */
export function entriesPage<T>(
  state: StateReader,
  prefix: string,
  request: PageRequest,
  context: CallContext,
  presenterFor: (view: StateVersion) => (rest: string) => T | null,
): Promise<Result<Page<T>, Fault>> {
  // If each call needed the newest block of its own turn, a busy node would answer only a few for each block.
  const { newest: minHeight } = state.range();
  return runInTurn('list', context, async () => {
    const entries = await listPage(state, prefix, request, minHeight);
    const view = state.range().newest === minHeight ? withEntries(state.newest(), entries) : state.newest();
    const present = presenterFor(view);
    // An entry may have been deleted since it was listed.
    const presentIfKept = ([key]: StateEntry) => (view.get(key) === null ? null : present(key.slice(prefix.length)));
    return ok(await presentPage(entries, prefix, request, context, presentIfKept));
  });
}

/** `entries` must be those of `view`. If the state exceeds its cache, each look-up in `view` can read from the disk. */
function withEntries(view: StateVersion, entries: readonly StateEntry[]): StateVersion {
  const values = new Map(entries);
  return { get: key => values.get(key) ?? view.get(key) };
}

/**
 * Reads one entry more than the limit, to find out whether there is a next page. Needs a permit for `list`.
 */
export const listPage = async (
  state: StateReader,
  prefix: string,
  { limit, cursor }: PageRequest,
  minHeight: Height,
  bytesMax?: number,
) => state.list(prefix, cursor === undefined ? null : prefix + cursor, limit + 1, minHeight, bytesMax);

/** Makes a page of the result of {@link listPage}, in slices. */
export const presentPage = <T>(
  entries: readonly StateEntry[],
  prefix: string,
  { limit }: PageRequest,
  context: CallContext,
  present: (entry: StateEntry) => T | null,
): Promise<Page<T>> =>
  context.scheduler.run('list', presentEntries(entries, prefix, limit, present), listWaiter(context));

function* presentEntries<T>(
  entries: readonly StateEntry[],
  prefix: string,
  limit: number,
  present: (entry: StateEntry) => T | null,
): Coroutine<Page<T>> {
  const items: T[] = [];
  const isFullWith = createPageLimiter();
  let readCount = 0;
  for (const entry of entries.slice(0, limit)) {
    yield;
    readCount++;
    const item = present(entry);
    if (item === null) continue;
    items.push(item);
    if (isFullWith(item)) break;
  }
  if (readCount === entries.length) return { items, next: null };
  const [lastKey] = entries[readCount - 1]!;
  return { items, next: encodeCursor(lastKey.slice(prefix.length)) };
}
