/**
 * An index of supply events by the terms that people search for, such as a step, a place, an order or an item. It is
 * written with each block and is not part of the state, because consensus does not use it.
 */

import { sha256Text } from '#crypto';
import { BLOCK_TRANSACTIONS_MAX, type IdentifiedBlock } from '../../../ledger/types/block.ts';
import { fromBinaryString, toHex } from '../../../ledger/types/bytes.ts';
import { type Codec, list, struct, uint } from '../../../ledger/types/codec.ts';
import type { Height, Millis } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import type { BlockIndex, BlockIndexReader } from '../../../node/module.ts';
import { capturedBy, hasCaptured } from '../queries/captured-events.ts';
import { indexedAs, termsOf } from '../queries/search-terms.ts';
import type { SkipToPeriod } from './time-index.ts';

/** A search for events. */
export interface EventSearch {
  /**
   * An event matches if it has at least one term of each list, in the form that `indexedAs` returns. There must be at
   * least one list.
   */
  readonly terms: readonly (readonly string[])[];
  /** The range of the event's time, inclusive, to the minute. */
  readonly from: Millis;
  readonly until: Millis;
}

/** A block that was searched, with the indexes of its transactions that may match, ascending. Often there are none. */
export interface SearchedBlock {
  readonly height: Height;
  readonly indexes: readonly number[];
}

/** An event in the index, under one of its terms. */
interface Posting {
  readonly index: number;
  /** Unix time in minutes. */
  readonly minute: number;
}

/** The postings of one block, by the index name of the term. */
type Postings = ReadonlyMap<string, readonly Posting[]>;

const MINUTE_MS = 60_000;
const minuteOf = (time: Millis): number => Math.floor(time / MINUTE_MS);

const postings: Codec<readonly Posting[]> = list(
  struct<Posting>({ index: uint(BLOCK_TRANSACTIONS_MAX), minute: uint() }),
  Number.MAX_SAFE_INTEGER,
);

/**
 * Length of a term's hash in keys. Short, as every posting has one: if two terms collide, the reader of the event sees
 * which one it has.
 */
const NAME_BYTES = 6;

const nameOf = (term: string): string => toHex(fromBinaryString(sha256Text(term), NAME_BYTES));

/** One event can have tens of thousands of terms, and consensus would wait until all of them are hashed. */
const TERMS_PER_STEP = 256;

/** Computes the postings of a block, step by step: reading a thousand events takes longer than consensus may wait. */
function* postingsOf({ transactions }: IdentifiedBlock, receipts: readonly Receipt[]): Coroutine<Postings> {
  const found = new Map<string, Posting[]>();
  for (let index = 0; index < transactions.length; index++) {
    for (const event of capturedBy(summaryOf(transactions[index]!), receipts[index]!)) {
      yield;
      const posting = { index, minute: minuteOf(event.content.time) };
      const terms = new Set<string>();
      let count = 0;
      for (const each of termsOf(event)) {
        if (++count % TERMS_PER_STEP === 0) yield;
        const term = indexedAs(each);
        if (term === null || terms.has(term)) continue;
        terms.add(term);
        const postings = found.getOrInsertComputed(nameOf(term), () => []);
        // Two terms of the event can have the same name.
        if (postings.at(-1) !== posting) postings.push(posting);
      }
      yield;
    }
  }
  return found;
}

export const eventIndex: BlockIndex<readonly Posting[]> = {
  type: 'blocks',
  name: 'events',
  title: 'the index of supply events',
  bucket: 11,
  codec: postings,
  mayIndex: hasCaptured,
  entriesOf: postingsOf,
};

export type EventIndexReader = BlockIndexReader<readonly Posting[]>;

/** The transactions of an entry whose events are within the time range of the search. */
const within = (found: readonly Posting[], { from, until }: EventSearch): number[] =>
  found.filter(({ minute }) => minute >= minuteOf(from) && minute <= minuteOf(until)).map(({ index }) => index);

/** Searches blocks from `height` downwards, and ends when no older block can match. */
export async function* searchBlocks(
  events: EventIndexReader,
  search: EventSearch,
  height: Height,
  skipToPeriod: SkipToPeriod | null = null,
): AsyncGenerator<SearchedBlock, void> {
  await events.written(height);
  const { from } = events;
  const cursorsByList = search.terms.map(terms => terms.map(term => events.cursor(nameOf(term))));
  for (let at = height; at >= from;) {
    if (skipToPeriod !== null) at = await skipToPeriod(at);
    if (at < from) return;
    const heads = await Promise.all(cursorsByList.map(cursors => Promise.all(cursors.map(cursor => cursor(at)))));
    const found = heads.map(entries => entries.filter(entry => entry !== null));
    const heights = found.map(entries => Math.max(-1, ...entries.map(entry => entry.height)));
    const lowest = Math.min(...heights);
    if (lowest < from) return;
    if (Math.max(...heights) > lowest) {
      // No block above `lowest` has a term of each list.
      yield { height: lowest + 1, indexes: [] };
      at = lowest;
      continue;
    }
    const [candidates, ...others] = found.map(
      entries =>
        new Set(entries.filter(entry => entry.height === lowest).flatMap(entry => within(entry.read(), search))),
    );
    const indexes = [...candidates!].filter(index => others.every(other => other.has(index)));
    yield { height: lowest, indexes: indexes.sort((a, b) => a - b) };
    at = lowest - 1;
  }
}
