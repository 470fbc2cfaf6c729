/** How bytes, times and receipts are written in the JSON that clients get, and how much of it fits on a page. */
import { outcomeOf } from '../client/transactions/outcome.ts';
import type { Bytes } from '../ledger/types/bytes.ts';
import type { Millis } from '../ledger/types/ids.ts';
import type { FinalReceipt } from '../ledger/types/receipt.ts';

export function toBase64(bytes: Bytes): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('base64');
}

/**
 * Decodes base64. Returns null unless {@link toBase64} would write exactly this text, so that bytes have only one
 * spelling.
 */
export function fromBase64(text: string): Bytes | null {
  const bytes = Buffer.from(text, 'base64');
  const { length } = text;
  const padding = text.endsWith('==') ? 2 : text.endsWith('=') ? 1 : 0;
  // The decoder skips characters outside its alphabet, which results in too few bytes. It also accepts `-` and `_`.
  if (length % 4 !== 0 || bytes.length !== (length / 4) * 3 - padding) return null;
  if (text.includes('-') || text.includes('_')) return null;
  // The decoder reads only the lower byte of each character: `Ł` (U+0141) would pass as `A`.
  if (Buffer.byteLength(text) !== length) return null;
  // Only the last character before the padding has unused bits. Encoding everything again would detect these as well,
  // but take twice as long.
  if (padding > 0 && bytes.toString('base64', bytes.length - (3 - padding)) !== text.slice(-4)) return null;
  return new Uint8Array(bytes);
}

/** 9999-12-31T23:59:59.999Z. Later times have no RFC 3339 form, and are shown as this one. */
const TIME_MAX = 253_402_300_799_999;

export const formatTimestamp = (time: Millis): string => new Date(Math.min(time, TIME_MAX)).toISOString();

export const presentFinalReceipt = ({ receipt, height, index }: FinalReceipt) => ({
  ...outcomeOf(receipt),
  height,
  index,
});

/**
 * Approximate length of a page in JSON. Without this bound, anybody could put so much into another account's list that
 * no response could hold it. A single item is at most a few MB, since the events of a receipt are bounded.
 */
const PAGE_LENGTH_MAX = 1024 * 1024;

/** Returns a function that takes the items of a page one by one, and returns true once the page is full. */
export function createPageLimiter(lengthMax = PAGE_LENGTH_MAX): (item: unknown) => boolean {
  let length = 0;
  return item => {
    length += JSON.stringify(item).length;
    return length >= lengthMax;
  };
}
