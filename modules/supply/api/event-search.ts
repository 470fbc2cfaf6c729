/**
 * Searches supply events by their content, most recently recorded first. Each page takes a bounded share of the node's
 * time.
 */

import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height, Millis, TransactionId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import {
  type CallContext,
  type ChainReader,
  numericCursor,
  type Period,
  type RecordedTransaction,
  runInTurn,
  runSteps,
} from '../../../node/module.ts';
import {
  type EventIndexReader,
  type EventSearch,
  eventIndex,
  type SearchedBlock,
  searchBlocks,
} from '../indexes/event-index.ts';
import { createSkipToPeriod, timeIndex } from '../indexes/time-index.ts';
import { type CapturedEvent, capturedBy } from '../queries/captured-events.ts';
import { indexedAs, termsOf } from '../queries/search-terms.ts';
import { FUTURE_MS_MAX } from '../rules/capture.ts';
import { EVENT_TYPES } from '../rules/epcis/fields.ts';

export const ALWAYS: Period = [0, Number.MAX_SAFE_INTEGER];

/** Must yield before it reads the event: a query can have several. */
export type Condition = (event: CapturedEvent) => Coroutine<boolean>;

export interface EventQuery {
  /**
   * An event must match at least one term of each list: have the term itself, or one that matches the pattern. The
   * index cannot look up patterns, so these require looking through all events.
   */
  readonly terms: readonly (readonly (string | RegExp)[])[];
  /** What else must hold for an event. The index does not help with these. */
  readonly conditions: readonly Condition[];
  /** Limits the event time. */
  readonly happened: Period;
  /** Limits the record time. */
  readonly recorded: Period;
  /** The blocks that can contain such events, newest first; null: any block. */
  readonly heights: readonly Height[] | null;
  /** Whether to include error declarations, which repeat the event that they void. */
  readonly declarations: boolean;
}

export interface FoundEvent extends CapturedEvent {
  readonly transaction: TransactionId;
  readonly recordTime: Millis;
}

export interface EventsPage<T> {
  /** Can be fewer than the limit, or none, even if there are more pages. */
  readonly items: readonly T[];
  /** The position after which the next page begins; null on the last one. */
  readonly next: SearchPosition | null;
}

/** Matches every event. Used if a query has no term that the index contains. */
const ANY_EVENT = EVENT_TYPES.map(type => `eventType ${type}`);

/** The number of calls that one page counts as. */
export const SEARCH_COST = 20;
/**
 * Bounds on one page: transactions that are read, their bytes, and index lookups. Usually that is about 100 ms of work,
 * in slices that alternate with other calls.
 */
const TRANSACTIONS_READ_MAX = 1_000;
/** An event of one member can take as long to read as hundreds of usual ones. */
const READ_BYTES_MAX = 8 * 1024 * 1024;
const LOOKUPS_MAX = 20_000;
/** Bytes of events on one page. Without this bound, a page of large events would not fit into a response. */
const PAGE_BYTES_MAX = 1024 * 1024;

/**
 * The position of the last operation that a page has looked at: the height, the index of the transaction in the block,
 * and that of the operation. Searches go backwards from the newest.
 */
export type SearchPosition = readonly number[];
export const searchCursor = numericCursor(3);

const isOlder = (a: SearchPosition, b: SearchPosition): boolean => {
  const differs = a.findIndex((part, i) => part !== b[i]);
  return differs >= 0 && a[differs]! < b[differs]!;
};

const matches = (terms: ReadonlySet<string>, wanted: string | RegExp): boolean =>
  typeof wanted === 'string' ? terms.has(wanted) : terms.values().some(term => wanted.test(term));

const isIn = (time: Millis, [from, before]: Period): boolean => time >= from && time < before;

function* meetsAll({ terms, conditions }: EventQuery, event: CapturedEvent): Coroutine<boolean> {
  yield;
  const eventTerms = termsOf(event);
  for (const alternatives of terms) {
    if (!alternatives.some(term => matches(eventTerms, term))) return false;
    yield;
  }
  for (const holds of conditions) if (!(yield* holds(event))) return false;
  return true;
}

/** Searches only the given blocks. */
async function* searchAt(
  events: EventIndexReader,
  search: EventSearch,
  heights: readonly Height[],
): AsyncGenerator<SearchedBlock, void> {
  for (const height of heights)
    for await (const block of searchBlocks(events, search, height)) {
      yield block.height === height ? block : { height, indexes: [] };
      break;
    }
}

/**
 * Returns a page of the events that match a query, starting after the position `after`, or with the newest event.
 * `present` must not keep the event's `json`, which can take eighty times the memory of its text. If it adds much
 * from the state, `isFullWith` must end the page.
 */
export const searchEvents = <T>(
  chain: ChainReader,
  query: EventQuery,
  limit: number,
  after: SearchPosition | null,
  present: (event: FoundEvent) => T,
  context: CallContext,
  isFullWith: (item: T) => boolean = () => false,
): Promise<Result<EventsPage<T>, Fault>> =>
  runInTurn('search', context, () => searchPage(chain, query, limit, after, present, isFullWith, context));

async function searchPage<T>(
  chain: ChainReader,
  query: EventQuery,
  limit: number,
  after: SearchPosition | null,
  present: (event: FoundEvent) => T,
  isFullWith: (item: T) => boolean,
  context: CallContext,
): Promise<Result<EventsPage<T>, Fault>> {
  const { terms, happened, recorded, heights, declarations } = query;
  const events = chain.index(eventIndex);
  const final = chain.status().finalHeight;
  const start = after ?? [final + 1, 0, 0];
  // Events cannot be recorded much before they happen, so the event time also limits the block.
  const oldest = chain.heightAtTime(Math.max(recorded[0], happened[0] - FUTURE_MS_MAX), events.from, final + 1);
  const newest = Math.min(start[0]!, chain.heightAtTime(recorded[1], events.from, final + 1) - 1);
  // Each term once: the index is read for every one, and a block can have a long entry for it.
  const indexed = terms
    .map(alternatives => [...new Set(alternatives.map(term => (typeof term === 'string' ? indexedAs(term) : null)))])
    .filter(alternatives => !alternatives.includes(null)) as string[][];
  if (indexed.length === 0) indexed.push(ANY_EVENT);

  const items: T[] = [];
  let lookups = 0;
  let transactionsRead = 0;
  let bytesRead = 0;
  let bytes = 0;

  /** Adds the events of one block that match. Returns the position at which the page ends, or null if it goes on. */
  function* scan(height: Height, transactions: readonly RecordedTransaction[]): Coroutine<SearchPosition | null> {
    for (const { transaction, receipt, index, time } of transactions) {
      for (const event of [...capturedBy(transaction.body, receipt)].reverse()) {
        const position = [height, index, event.operation];
        if (!isOlder(position, start) || !isIn(event.content.time, happened)) continue;
        if (event.declaration !== null && !declarations) continue;
        if (!(yield* meetsAll(query, event))) continue;
        items.push(present({ ...event, transaction: transaction.id, recordTime: time }));
        bytes += transaction.body.operations[event.operation]!.payload.length;
        if (items.length === limit || bytes > PAGE_BYTES_MAX || isFullWith(items.at(-1)!)) return position;
      }
      bytesRead += transaction.size;
      if (++transactionsRead === TRANSACTIONS_READ_MAX || bytesRead > READ_BYTES_MAX) return [height, index, 0];
      yield;
    }
    yield;
    lookups += indexed.flat().length;
    return lookups >= LOOKUPS_MAX ? [height, 0, 0] : null;
  }

  const search = { terms: indexed, from: happened[0], until: happened[1] };
  // No event happens much after the last block.
  const until = Math.min(happened[1], chain.status().time + FUTURE_MS_MAX);
  const skipToPeriod = happened[0] === 0 ? null : createSkipToPeriod(chain.index(timeIndex), happened[0], until);
  const candidates = heights?.filter(height => height <= newest);
  const blocks =
    candidates === undefined
      ? searchBlocks(events, search, newest, skipToPeriod)
      : searchAt(events, search, candidates);
  for await (const { height, indexes } of blocks) {
    if (height < oldest) break;
    const remaining = indexes.filter(index => isOlder([height, index, 0], start)).reverse();
    // Without its caller, behind whose other calls the search would keep a permit that others wait for.
    const read =
      remaining.length === 0 ? [] : await chain.transactionsAt(height, remaining, { signal: context.signal });
    const end = await runSteps('search', context, scan(height, read));
    if (!end.ok) return end;
    if (end.value !== null) return ok({ items, next: end.value });
  }
  return ok({ items, next: null });
}
