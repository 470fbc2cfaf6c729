import { leaderOf, startBenchNetwork } from './bench-network.ts';
import { verifyLimit } from './calibration.ts';
import { runClients } from './clients.ts';
import { etcdVersion, measurePuts, startEtcd } from './etcd.ts';
import { runLoad } from './load.ts';
import { allMetrics, metricsDelta } from './node-metrics.ts';
import type { PackedTransactions } from './packed-transactions.ts';
import { packPuts } from './puts.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

export interface Raft3Options {
  readonly transactions: number;
  /** Duration of the load on etcd for each number of clients. */
  readonly secondsEach: number;
}

const NODES = 3;
/** Value size. The keys have 16 bytes. */
const VALUE_BYTES = 256;
const CLIENTS = [1, 100, 400] as const;
/** Warm-up before each measurement of etcd. */
const ETCD_WARM_UP_SECONDS = 1;
/** Writes with a request each, relative to those in batches. */
const UNBATCHED_SHARE = 1 / 4;
const COMPARED =
  'quorate: signed puts of new keys with 256-byte values, one in each request to the leader, executed on all three nodes; ' +
  'etcd: the same puts without signatures, one in each request, acknowledged once a majority has stored them, default settings';

/**
 * Measures the writes per second that three nodes commit on all of them under Raft, after as many writes to warm up.
 * The value has a request for each write, like the load of etcd on the same machine. Without etcd, the limit is the
 * rate at which the cores verify signatures.
 */
export async function benchRaft3(options: Raft3Options, progress: BenchProgress): Promise<BenchResult> {
  const { transactions: count } = options;
  const { cores, secondsPerVerify } = await verifyLimit();
  const quorate = await measureQuorate(count, progress);
  const version = etcdVersion();
  const etcd = version === null ? null : await measureEtcd(options.secondsEach, progress);
  const best = etcd === null ? null : Math.max(...etcd.map(each => each.perSecond));
  // Only the leader verifies the signature of a client that submits to the leader.
  const verifyPerSecond = cores / secondsPerVerify;
  const limit = best ?? verifyPerSecond;
  const { unbatchedPerSecond } = quorate.figures;
  return {
    name: 'raft3',
    value: unbatchedPerSecond,
    unit: 'writes/s',
    ratio: rounded(unbatchedPerSecond / limit, 3),
    limit: rounded(limit),
    figures: {
      limitIs:
        best === null
          ? 'signatures verified per second: etcd is not on the PATH (on Debian: apt-get install etcd-server)'
          : "etcd's best",
      compared: COMPARED,
      transactions: count,
      nodes: NODES,
      cores,
      verifyLimit: rounded(verifyPerSecond),
      batchedPerSecond: rounded(quorate.perSecond),
      ...quorate.figures,
      etcd: version === null ? null : { version, valueBytes: VALUE_BYTES, runs: etcd },
    },
  };
}

async function measureQuorate(count: number, progress: BenchProgress) {
  await using network = await startBenchNetwork({ engine: 'raft', validators: NODES, senders: 1_000 });
  const { genesis, nodes, senders } = network;
  const sign = (prefix: string, length: number) =>
    packPuts(genesis.chainId, senders, { count: length, valueBytes: VALUE_BYTES, prefix });
  const run = async (step: string, transactions: PackedTransactions) => {
    const onProgress = (done: number) => progress(step, done, transactions.count);
    return runLoad(nodes, transactions, onProgress, [await leaderOf(nodes)]);
  };
  await run('Warming up', sign('warm', count));
  const transactions = sign('puts', count);
  const before = await allMetrics(nodes);
  const load = await run('Committing', transactions);
  const after = await allMetrics(nodes);
  const memory = network.memory();
  const leader = await leaderOf(nodes);
  const runUnbatched = (step: string, prefix: string) => {
    const puts = sign(prefix, Math.ceil(count * UNBATCHED_SHARE));
    return runClients([leader], puts, Math.max(...CLIENTS), done => progress(step, done, puts.count));
  };
  await runUnbatched('Warming up single requests', 'heat');
  const unbatched = await runUnbatched('Single requests', 'each');
  return {
    perSecond: count / load.seconds,
    figures: {
      unbatchedPerSecond: unbatched.perSecond,
      unbatchedBusyAnswers: unbatched.busyAnswers,
      warmUpTransactions: count,
      bytesPerTransaction: transactions.bytes(0).length,
      seconds: rounded(load.seconds, 2),
      blocks: load.blocks,
      busyAnswers: load.busyAnswers,
      ...metricsDelta(before, after, load.seconds),
      ...memory,
      params: genesis.consensus.params,
    },
  };
}

async function measureEtcd(seconds: number, progress: BenchProgress) {
  await using etcd = await startEtcd(NODES);
  const runs = [];
  for (const [i, clients] of CLIENTS.entries()) {
    progress('etcd', i, CLIENTS.length);
    const plan = { clients, seconds, valueBytes: VALUE_BYTES, prefix: `c${clients}` };
    runs.push({ clients, ...(await measurePuts(etcd.leaderUrl, plan, ETCD_WARM_UP_SECONDS)) });
  }
  return runs;
}
