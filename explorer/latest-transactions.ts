/** Finds the latest transactions, however many empty blocks have followed them. */
import type { KnownTransaction, Methods } from '../client/api.ts';
import { type Fault, ok, type Result } from '../ledger/types/errors.ts';
import { type RpcCall, valuesOf } from './page-handler.ts';

const LATEST = 10;
/** A call finds too few only among blocks that an earlier release has stored. More would delay a page for seconds. */
const CALLS_MAX = 5;

export type NonEmptyBlocks = Methods['chain_getNonEmptyBlocks']['result'];

/** Heights of up to `limit` blocks with transactions, from `to` down. */
export async function fetchNonEmptyBlocks(
  call: RpcCall,
  to: number,
  limit: number,
): Promise<Result<NonEmptyBlocks, Fault>> {
  const items: number[] = [];
  let cursor: string | undefined;
  for (let calls = 1; ; calls++) {
    const found = await call('chain_getNonEmptyBlocks', { to, limit: limit - items.length, cursor });
    if (!found.ok) return found;
    items.push(...found.value.items);
    if (found.value.next === null || items.length === limit || calls === CALLS_MAX)
      return ok({ ...found.value, items });
    cursor = found.value.next;
  }
}

/** Fetches transactions by their ids, and leaves out those that the node does not have. */
export const fetchTransactions = async (call: RpcCall, ids: readonly string[]): Promise<readonly KnownTransaction[]> =>
  valuesOf(await Promise.all(ids.map(id => call('tx_get', { id }))));

export interface LatestTransactions extends Omit<NonEmptyBlocks, 'items'> {
  /** The newest first. */
  readonly items: readonly KnownTransaction[];
}

export async function fetchLatestTransactions(
  call: RpcCall,
  finalHeight: number,
): Promise<Result<LatestTransactions, Fault>> {
  const blocks = await fetchNonEmptyBlocks(call, finalHeight, LATEST);
  if (!blocks.ok) return blocks;
  const ids: string[] = [];
  for (const height of blocks.value.items) {
    if (ids.length >= LATEST) break;
    const block = await call('chain_getBlock', { height });
    if (!block.ok) return block;
    ids.push(...(block.value.transactions as readonly string[]).slice(-LATEST).toReversed());
  }
  return ok({ ...blocks.value, items: await fetchTransactions(call, ids.slice(0, LATEST)) });
}
