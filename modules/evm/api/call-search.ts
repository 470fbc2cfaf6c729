/**
 * Searches the index of calls. It begins with the block at which the node first ran a release that has it, so earlier
 * blocks are read instead. What they contain is remembered, and each search takes that further back.
 */
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';
import { type CallContext, type ChainReader, runSteps } from '../../../node/module.ts';
import { callIndex, callsIn, deploymentKey } from '../indexes/calls.ts';
import type { Hex } from '../rules/port.ts';

/** Headers and receipts that one search reads, which takes about a second. */
const READS_MAX = 50_000;
/** The reads that count as one call. */
const READS_PER_CALL = 1_000;
/** Some 20 MB. Blocks beyond are read again by each search that reaches them. */
const REMEMBERED_MAX = 200_000;

export interface BlockCalls {
  readonly height: Height;
  /** The places of the transactions in the block, ascending. */
  readonly indexes: readonly number[];
}

export interface Found {
  /** Newest first. */
  readonly blocks: readonly BlockCalls[];
  /** The search has given up before it had enough, and has not seen blocks below this height; otherwise null. */
  readonly stoppedAt: Height | null;
}

export interface Wanted {
  readonly key: string;
  /** The last block to include. */
  readonly to: Height;
  /** How many blocks are enough. */
  readonly count: number;
  /** Nothing before its deployment is of interest. */
  readonly contract: Hex;
}

export type CallSearch = (wanted: Wanted, context: CallContext) => Promise<Result<Found, Fault>>;

export function createCallSearch(chain: ChainReader, readsMax = READS_MAX): CallSearch {
  /** By key, newest first. It has all blocks from `rememberedFrom` up to the index. */
  const remembered = new Map<string, BlockCalls[]>();
  let rememberedFrom: Height | null = null;
  let rememberedCount = 0;

  function remember(height: Height, entries: ReadonlyMap<string, readonly number[]>): void {
    // Another search may have been here first.
    if (height + 1 !== rememberedFrom || rememberedCount >= REMEMBERED_MAX) return;
    rememberedFrom = height;
    rememberedCount += entries.size;
    for (const [key, indexes] of entries) remembered.getOrInsert(key, []).push({ height, indexes });
  }

  function recall({ key, to, count }: Wanted): BlockCalls[] {
    const all = remembered.get(key) ?? [];
    const start = lowerBound(all.length, at => all[at]!.height > to);
    return all.slice(start, start + count).filter(({ height }) => height >= chain.oldestHeight);
  }

  function* readBlocks(wanted: Wanted, context: CallContext): Coroutine<Result<Found, Fault>> {
    const blocks = recall(wanted);
    const deployment = deploymentKey(wanted.contract);
    let isAtDeployment = remembered.has(deployment);
    let height = Math.min(wanted.to, rememberedFrom! - 1);
    let reads = 0;
    for (; height >= chain.oldestHeight && blocks.length < wanted.count && !isAtDeployment; height--) {
      if (reads >= readsMax) return ok({ blocks, stoppedAt: height + 1 });
      const isEmpty = chain.header(height)?.header.transactionsRoot === EMPTY_ROOT;
      const receipts = (isEmpty ? null : chain.receipts(height)) ?? [];
      const entries = yield* callsIn(receipts.length === 0 ? [] : chain.lazyTransactions(height)!, receipts);
      remember(height, entries);
      if (entries.has(wanted.key)) blocks.push({ height, indexes: entries.get(wanted.key)! });
      isAtDeployment = entries.has(deployment);
      const charged = Math.floor(reads / READS_PER_CALL);
      reads += 1 + receipts.length;
      const due = Math.floor(reads / READS_PER_CALL) - charged;
      const limited = due > 0 && context.charge(due);
      if (limited) return err(limited);
      yield;
    }
    return ok({ blocks, stoppedAt: null });
  }

  return async (wanted, context) => {
    const index = chain.index(callIndex);
    await index.written(wanted.to);
    const cursor = index.cursor(wanted.key);
    const blocks: BlockCalls[] = [];
    for (let at = wanted.to; blocks.length < wanted.count;) {
      const entry = await cursor(at);
      if (entry === null || entry.height < index.from) break;
      blocks.push({ height: entry.height, indexes: entry.read() });
      at = entry.height - 1;
    }
    if (blocks.length === wanted.count || index.from <= chain.oldestHeight) return ok({ blocks, stoppedAt: null });
    const deployed = await index.cursor(deploymentKey(wanted.contract))(chain.finalHeight);
    if (deployed !== null) return ok({ blocks, stoppedAt: null });
    rememberedFrom ??= index.from;
    const rest = { ...wanted, count: wanted.count - blocks.length };
    const ran = await runSteps('search', context, readBlocks(rest, context));
    const older = ran.ok ? ran.value : ran;
    return older.ok ? ok({ ...older.value, blocks: [...blocks, ...older.value.blocks] }) : older;
  };
}
