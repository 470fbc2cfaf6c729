/** An auditor reads a validator's history as fast as it can, and a member measures how long its transfers take. */
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { stopNode } from '../../cli/network/process.ts';
import { networkUpWith, startBenchNetwork } from './bench-network.ts';
import { measureDisturbed, STRANGER, worstOf } from './disturbed-latency.ts';
import { HISTORY_NETWORK, type HistoryOptions, recordHistory } from './history.ts';
import { HttpConnection } from './http-connection.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

const CONNECTIONS = 200;
const RETRY_MS = 250;

/**
 * Returns the median time from submission to finality on a single validator during the worst kind of reads, each of
 * which lasts for `seconds`. The limit is that time without a reader. Both callers are limited like remote ones.
 */
export async function benchBusyReader(options: HistoryOptions, progress: BenchProgress): Promise<BenchResult> {
  const { transactions, seconds } = options;
  const network = await startBenchNetwork(HISTORY_NETWORK);
  try {
    const { anyId, anyBlock, anyPage } = await recordHistory(network, transactions, progress);
    const { url, home } = network.nodes[0]!;
    // Recording the history would have taken minutes within the rate limit.
    await stopNode(home);
    await networkUpWith(dirname(home), 'QUORATE_RPC_LIMIT_LOOPBACK', 'true');
    const reads = { none: null, chain_getBlock: anyBlock, account_getHistory: anyPage, tx_getProof: anyId };
    const points = [];
    for (const [method, params] of Object.entries(reads)) {
      const onProgress = (done: number) => progress(`Reads: ${method}`, Math.floor(done), seconds);
      const reader = params && createReader(url, method, params);
      const measured = await measureDisturbed(network, reader?.start ?? null, seconds, onProgress);
      points.push({ method, ...measured, readsPerSecond: rounded(reader?.perSecond() ?? 0) });
    }
    return { name: 'busy-reader', ...worstOf(points), figures: { ...options, connections: CONNECTIONS, points } };
  } finally {
    await network.close();
  }
}

/** Each connection sends its next call when the last one is answered. Stopping waits for all answers. */
function createReader(url: string, method: string, params: () => object) {
  let [results, durationMs] = [0, 0];
  let isStopped = false;

  async function read(): Promise<void> {
    const connection = await HttpConnection.open(url, STRANGER);
    while (!isStopped) {
      const response = await connection.post(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params: params() }));
      if (response.includes('"result":')) results++;
      else if (response.includes('"retryAfterMs":')) await sleep(RETRY_MS);
      else throw new Error(`${method}: ${response}`);
    }
    connection.close();
  }

  return {
    start() {
      const began = performance.now();
      const ends = Promise.allSettled(Array.from({ length: CONNECTIONS }, read));
      return async () => {
        isStopped = true;
        for (const each of await ends) if (each.status === 'rejected') throw each.reason;
        durationMs = performance.now() - began;
      };
    },
    perSecond: () => (1_000 * results) / durationMs,
  };
}
