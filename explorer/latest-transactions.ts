/**
 * Finds the latest transactions. An idle network creates thousands of empty blocks in a night. So the range of blocks
 * that was searched is remembered between page views, and each view extends it by a limited number of blocks until
 * enough transactions are found.
 */
import type { KnownTransaction } from '../client/api.ts';
import { EMPTY_ROOT } from '../ledger/crypto/merkle.ts';
import { type Fault, ok, type Result } from '../ledger/types/errors.ts';
import { type RpcCall, valuesOf } from './page-handler.ts';

/** Maximum number of headers that a node returns in one call. */
export const HEADERS_MAX = 500;
const LATEST = 10;

interface SearchedRange {
  /** The first height that was searched. */
  readonly from: number;
  /** The height after the last one that was searched. */
  readonly to: number;
  /** Heights of the newest blocks with transactions in this range, newest first; at most {@link LATEST}. */
  readonly heights: readonly number[];
}

/**
 * Heights of the blocks with transactions from `from` to `to`, newest first. The range must not exceed
 * {@link HEADERS_MAX}.
 */
export async function fetchNonEmptyHeights(
  call: RpcCall,
  from: number,
  to: number,
): Promise<Result<readonly number[], Fault>> {
  if (from > to) return ok([]);
  const headers = await call('chain_getBlocks', { from, to, limit: HEADERS_MAX });
  if (!headers.ok) return headers;
  const nonEmpty = headers.value.items.filter(({ header }) => header.transactionsRoot !== EMPTY_ROOT);
  return ok(nonEmpty.map(({ header }) => header.height).reverse());
}

/** Fetches transactions by their ids, and leaves out those that the node does not have. */
export const fetchTransactions = async (call: RpcCall, ids: readonly string[]): Promise<readonly KnownTransaction[]> =>
  valuesOf(await Promise.all(ids.map(id => call('tx_get', { id }))));

/** Creates a function that returns the latest transactions, newest first. */
export function latestTransactions(): (call: RpcCall, finalHeight: number) => Promise<readonly KnownTransaction[]> {
  let searched: SearchedRange = { from: 0, to: 0, heights: [] };

  /** Extends the searched range. If a call fails, the next view tries the same blocks again. */
  async function search(call: RpcCall, finalHeight: number): Promise<SearchedRange> {
    const newest = finalHeight + 1;
    const isFarBehind = newest - searched.to > HEADERS_MAX;
    const { from, to, heights } = isFarBehind ? { from: newest, to: newest, heights: [] } : searched;
    const newer = await fetchNonEmptyHeights(call, to, finalHeight);
    if (!newer.ok) return searched;
    const found = { from, to: newest, heights: [...newer.value, ...heights].slice(0, LATEST) };
    if (found.heights.length === LATEST) return found;
    const start = Math.max(0, from - HEADERS_MAX);
    const older = await fetchNonEmptyHeights(call, start, from - 1);
    return older.ok ? { from: start, to: newest, heights: [...found.heights, ...older.value].slice(0, LATEST) } : found;
  }

  return async (call, finalHeight) => {
    searched = await search(call, finalHeight);
    const ids: string[] = [];
    for (const height of searched.heights) {
      if (ids.length >= LATEST) break;
      const block = await call('chain_getBlock', { height });
      if (block.ok) ids.push(...(block.value.transactions as readonly string[]).toReversed());
    }
    return fetchTransactions(call, ids.slice(0, LATEST));
  };
}
