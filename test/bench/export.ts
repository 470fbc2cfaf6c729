/** Times `quorate export` on the blocks that a run of `tps` has just made. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { type Kafka, startKafka } from '../support/kafka.ts';
import { hasPostgres, type Postgres, startPostgres } from '../support/postgres.ts';
import { startBenchNetwork } from './bench-network.ts';
import { createBenchDirectory, killOnEarlyEnd } from './cleanup.ts';
import { runLoad } from './load.ts';
import { packTransfers } from './packed-transfers.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

type Network = Awaited<ReturnType<typeof startBenchNetwork>>;

interface Sizes {
  readonly transactions: number;
  readonly validators: number;
}

interface History {
  /** Of a node. */
  readonly url: string;
  readonly count: number;
  readonly tps: number;
}

const SAMPLE_MS = 100;
const QUARTERS = [1, 2, 3, 4];

/** NaN once the process has ended. */
function residentMb(pid: number): number {
  try {
    return Number(/VmRSS:\s+(\d+) kB/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1024;
  } catch {
    return Number.NaN;
  }
}

/** Runs a whole export. Its time includes the start of the process, and the creation of tables or topics. */
async function timeExport(target: readonly string[], { url, count, tps }: History) {
  const args = ['export', ...target, '--rpc', url, '--json'];
  const began = performance.now();
  const child = killOnEarlyEnd(spawn(process.execPath, [LAUNCHER, ...args], { stdio: ['ignore', 'pipe', 'inherit'] }));
  const samples: number[] = [];
  const sampling = setInterval(() => samples.push(residentMb(child.pid!)), SAMPLE_MS);
  const [answer] = await Promise.all([text(child.stdout), once(child, 'close')]).finally(() => clearInterval(sampling));
  const seconds = (performance.now() - began) / 1_000;
  const { transactions, events } = JSON.parse(answer);
  // A transfer has one event.
  if ((transactions ?? events) !== count) throw new Error(`the export lacks transactions: ${answer}`);
  const peakIn = (quarter: number) =>
    Math.max(0, ...samples.slice((samples.length * (quarter - 1)) / 4, (samples.length * quarter) / 4).filter(Boolean));
  return {
    perSecond: rounded(count / seconds),
    ratio: rounded(count / seconds / tps, 3),
    seconds: rounded(seconds, 2),
    peakMbByQuarter: QUARTERS.map(each => Math.round(peakIn(each))),
  };
}

/** Commits the transfers twice, and times the second half. */
async function commitHistory(network: Network, count: number, progress: BenchProgress): Promise<History> {
  const { genesis, nodes, senders } = network;
  function commit(step: string) {
    const transfers = packTransfers(genesis.chainId, senders, { count }, done => progress('Signing', done, count));
    return runLoad(nodes, transfers, done => progress(step, done, count));
  }
  await commit('Warming up');
  const { seconds } = await commit('Committing');
  return { url: nodes[0]!.url, count: 2 * count, tps: count / seconds };
}

/** The limit is the rate at which the network has committed the transfers. */
const resultOf = (name: string, value: number, { count, tps }: History, figures: object): BenchResult => ({
  name,
  value,
  unit: 'transactions/s',
  ratio: rounded(value / tps, 3),
  limit: rounded(tps),
  figures: { exportedTransactions: count, ...figures },
});

/** The value is the rate of the slower database. */
export async function benchExport({ transactions, validators }: Sizes, progress: BenchProgress): Promise<BenchResult> {
  let postgres: Postgres | undefined;
  const directory = createBenchDirectory(() => postgres?.abandon());
  try {
    await using network = await startBenchNetwork({ validators, senders: 1_000 });
    const history = await commitHistory(network, transactions, progress);
    const genesis = join(network.nodes[0]!.home, 'genesis.json');
    if (hasPostgres) postgres = await startPostgres();
    const targets = [['sqlite', `sqlite:${join(directory.path, 'ledger.db')}`]];
    if (postgres) targets.push(['postgres', await postgres.createDatabase('ledger')]);
    const databases = [];
    for (const [database, to] of targets) {
      progress('Exporting', databases.length, targets.length);
      databases.push({ database, ...(await timeExport(['sql', '--to', to!, '--genesis', genesis], history)) });
    }
    const value = Math.min(...databases.map(({ perSecond }) => perSecond));
    const skipped = postgres ? undefined : 'PostgreSQL is not installed';
    return resultOf('export', value, history, { validators, skipped, databases });
  } finally {
    await postgres?.stop();
    directory.remove();
  }
}

/** The broker is started after the transfers, so that it does not slow them down. */
export async function benchKafka({ transactions, validators }: Sizes, progress: BenchProgress): Promise<BenchResult> {
  let kafka: Kafka | undefined;
  const directory = createBenchDirectory(() => void kafka?.kill());
  try {
    await using network = await startBenchNetwork({ validators, senders: 1_000 });
    const history = await commitHistory(network, transactions, progress);
    progress('Exporting', 0, 1);
    kafka = await startKafka(directory.path);
    const target = ['kafka', '--brokers', kafka.address, '--topic', 'ledger'];
    const { perSecond, seconds, peakMbByQuarter } = await timeExport(target, history);
    return resultOf('kafka', perSecond, history, { validators, seconds, peakMbByQuarter });
  } finally {
    await kafka?.kill();
    directory.remove();
  }
}
