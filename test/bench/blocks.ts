/** Reads the final blocks of a node, either afterwards or as they appear. */
import { rpcClient } from '../../app/client.ts';
import { pause } from '../../client/rpc/timer.ts';
import type { BenchNode } from './bench-network.ts';

export interface FinalBlock {
  readonly height: number;
  readonly id: string;
  /** Transaction ids, in block order. */
  readonly transactions: readonly string[];
}

/** Blocks per request. */
const BLOCKS_AT_ONCE = 50;

export async function finalHeight({ rpc, name }: BenchNode): Promise<number> {
  const status = await rpc.call('chain_getStatus', {});
  if (!status.ok) throw new Error(`${name}: ${status.error.code}: ${status.error.message}`);
  return status.value.finalHeight;
}

/** Yields the final blocks above height `above`, up to and including `to`. Only a few are in memory at a time. */
async function* finalBlocks({ rpc, name }: BenchNode, above: number, to: number): AsyncGenerator<FinalBlock> {
  for (let next = above + 1; next <= to; next += BLOCKS_AT_ONCE) {
    const heights = Array.from({ length: Math.min(BLOCKS_AT_ONCE, to - next + 1) }, (_, i) => ({ height: next + i }));
    for (const [i, block] of (await rpc.callMany('chain_getBlock', heights)).entries()) {
      if (!block.ok) throw new Error(`${name}: ${block.error.code}: ${block.error.message}`);
      const { id, transactions } = block.value;
      yield { height: next + i, id, transactions: transactions.map(String) };
    }
  }
}

export async function readBlocks(node: BenchNode, above: number, to: number): Promise<FinalBlock[]> {
  const blocks: FinalBlock[] = [];
  for await (const block of finalBlocks(node, above, to)) blocks.push(block);
  return blocks;
}

/** Returns the number of transactions in the blocks above height `above`, up to and including `to`. */
export async function countTransactions(node: BenchNode, above: number, to: number): Promise<number> {
  let count = 0;
  for await (const { transactions } of finalBlocks(node, above, to)) count += transactions.length;
  return count;
}

/** Interval at which nodes are polled for new blocks. The time of a block is accurate to this. */
const POLL_MS = 20;

/**
 * Records the final blocks of a node above height `above`, and when each was first seen. It goes on polling while the
 * node is not reachable.
 */
export function watchBlocks({ url }: BenchNode, above: number) {
  const rpc = rpcClient({ urls: [url], retryTimeoutMs: 0 });
  const stopping = new AbortController();
  const blocks: FinalBlock[] = [];
  const times: number[] = [];
  async function follow(): Promise<void> {
    while (!stopping.signal.aborted) {
      const height = above + blocks.length + 1;
      const block = await rpc.call('chain_getBlock', { height });
      if (!block.ok) {
        await pause(POLL_MS, stopping.signal).catch(() => {});
        continue;
      }
      blocks.push({ height, id: block.value.id, transactions: block.value.transactions.map(String) });
      times.push(performance.now());
    }
  }
  const following = follow();
  return {
    async stop() {
      stopping.abort();
      await following;
      return { blocks, times };
    },
  };
}

/** Returns the longest gap between consecutive times that ends after `from`, with its part before that. */
export function longestGap(times: readonly number[], from: number): number {
  const gaps = times.slice(1).map((end, i) => (end > from ? end - times[i]! : 0));
  return Math.max(0, ...gaps);
}
