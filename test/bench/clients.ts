/** Clients as most applications are: each sends one transaction in a request, and waits until it is final. */
import { pause } from '../../client/rpc/timer.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { measureCapacity } from './capacity.ts';
import { HttpConnection } from './http-connection.ts';
import type { PackedTransactions } from './packed-transactions.ts';
import { packTransfers } from './packed-transfers.ts';
import {
  type BenchProgress,
  type BenchResult,
  type BenchSizes,
  rounded,
  sizesUpTo,
  timePercentiles,
} from './result.ts';

const FEWER_CLIENTS = [1, 10, 100];
/** Keeps the runs with few clients short. */
const TRANSACTIONS_PER_CLIENT_MAX = 200;
const ATTEMPTS_MAX = 100;
const RETRY_MS_DEFAULT = 250;

/** Returns the transfers per second of the most clients. The limit is the rate of the same network with batches. */
export async function benchClients(
  options: Pick<Required<BenchSizes>, 'clients' | 'transactions' | 'validators' | 'delayMs'>,
  progress: BenchProgress,
): Promise<BenchResult> {
  const { transactions, validators, delayMs } = options;
  await using network = await startBenchNetwork({ validators, senders: 1_000, delayMs });
  const { genesis, nodes, senders } = network;
  const run = (step: string, clients: number) => {
    const count = Math.min(transactions, clients * TRANSACTIONS_PER_CLIENT_MAX);
    const transfers = packTransfers(genesis.chainId, senders, { count }, done => progress('Signing', done, count));
    return runClients(nodes, transfers, clients, done => progress(step, done, count));
  };
  await run('Warming up', options.clients);
  const runs = [];
  for (const clients of sizesUpTo(FEWER_CLIENTS, options.clients)) runs.push(await run(`${clients} at once`, clients));
  const value = runs.at(-1)!.perSecond;
  const limit = await measureCapacity(network, transactions, progress);
  return {
    name: 'clients',
    value,
    unit: 'transactions/s',
    ratio: rounded(value / limit, 3),
    limit: rounded(limit),
    figures: { validators, delayMs, runs, ...network.memory(), params: genesis.consensus.params },
  };
}

/**
 * Has `clients`, which are spread over `nodes`, submit all transactions. Times are from the first attempt to finality.
 * Throws if a transaction fails or is refused, unless the node is only busy for a while.
 */
export async function runClients(
  nodes: readonly Pick<BenchNode, 'url'>[],
  transactions: PackedTransactions,
  clients: number,
  onProgress: (done: number) => void = () => {},
) {
  const open = (_: unknown, i: number) => HttpConnection.open(nodes[i % nodes.length]!.url);
  const connections = await Promise.all(Array.from({ length: clients }, open));
  const times: number[] = [];
  let sent = 0;
  let busyAnswers = 0;

  async function submit(connection: HttpConnection, transaction: Buffer): Promise<void> {
    const params = { tx: transaction.toString('base64') };
    const request = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tx_submitAndWait', params });
    for (let attempt = 1; ; attempt++) {
      const response = await connection.post(request);
      if (response.includes('"succeeded":true')) return;
      const refusal = JSON.parse(response.toString()).error?.data;
      if (refusal?.code !== 'BUSY' || attempt === ATTEMPTS_MAX)
        throw new Error(`a transaction has failed: ${response}`);
      busyAnswers++;
      await pause(refusal.retryAfterMs ?? RETRY_MS_DEFAULT);
    }
  }

  async function client(connection: HttpConnection): Promise<void> {
    while (sent < transactions.count) {
      const since = performance.now();
      await submit(connection, transactions.bytes(sent++));
      onProgress(times.push(performance.now() - since));
    }
  }

  const start = performance.now();
  try {
    await Promise.all(connections.map(client));
    return {
      clients,
      perSecond: rounded((1_000 * times.length) / (performance.now() - start)),
      ...timePercentiles(times),
      busyAnswers,
    };
  } finally {
    for (const each of connections) each.close();
  }
}
