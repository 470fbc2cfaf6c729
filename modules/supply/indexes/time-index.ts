/**
 * An index of the blocks with supply events by the hour and the day in which these happened. Events can be recorded
 * years late, so without it a search for a period would look at every block since.
 */
import { bool } from '../../../ledger/types/codec.ts';
import type { Height, Millis } from '../../../ledger/types/ids.ts';
import { DAY_MS } from '../../../ledger/types/timestamp.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import type { BlockIndex, BlockIndexReader } from '../../../node/module.ts';
import { capturedBy, hasCaptured } from '../queries/captured-events.ts';

const SPANS_MS = [DAY_MS / 24, DAY_MS];
/** Keys that one search reads. A longer period is not looked up. */
const KEYS_MAX = 64;

const keyOf = (scale: number, count: number): string => `0${scale}${count.toString(16).padStart(8, '0')}`;

export const timeIndex: BlockIndex<boolean> = {
  type: 'blocks',
  name: 'eventTimes',
  title: 'the index of the times of supply events',
  bucket: 40,
  codec: bool,
  mayIndex: hasCaptured,
  *entriesOf({ transactions }, receipts) {
    const entries = new Map<string, boolean>();
    for (let i = 0; i < transactions.length; i++) {
      if (!hasCaptured(receipts[i]!)) continue;
      for (const { content } of capturedBy(summaryOf(transactions[i]!), receipts[i]!)) {
        for (const [scale, span] of SPANS_MS.entries())
          entries.set(keyOf(scale, Math.floor(content.time / span)), true);
        yield;
      }
    }
    return entries;
  },
};

/** Finds the highest block up to a height that may have events of a period. The heights must not increase. */
export type SkipToPeriod = (height: Height) => Promise<Height>;

/** Null if the period is too long for the index. */
export function createSkipToPeriod(times: BlockIndexReader<boolean>, from: Millis, until: Millis): SkipToPeriod | null {
  const scale = SPANS_MS.findIndex(span => until - from < (KEYS_MAX - 1) * span);
  if (scale < 0) return null;
  const [first, last] = [from, until].map(time => Math.floor(Math.max(0, time) / SPANS_MS[scale]!)) as [number, number];
  const cursors = Array.from({ length: last - first + 1 }, (_, i) => times.cursor(keyOf(scale, first + i)));
  return async height => {
    if (height < times.from) return height;
    await times.written(height);
    const found = await Promise.all(cursors.map(cursor => cursor(height)));
    // Any of the blocks from before the index may have some.
    return Math.max(times.from - 1, ...found.map(entry => entry?.height ?? -1));
  };
}
