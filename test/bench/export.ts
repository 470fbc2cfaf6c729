/** Times `quorate export sql` on the blocks that a run of `tps` has just made. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { hasPostgres, type Postgres, startPostgres } from '../support/postgres.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { createBenchDirectory, killOnEarlyEnd } from './cleanup.ts';
import { runLoad } from './load.ts';
import { packTransfers } from './packed-transfers.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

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

/** Runs a whole export. Its time includes the start of the process, and the creation of the tables. */
async function timeExport({ url, home }: BenchNode, to: string, count: number) {
  const args = ['export', 'sql', '--to', to, '--rpc', url, '--genesis', join(home, 'genesis.json'), '--json'];
  const began = performance.now();
  const child = killOnEarlyEnd(spawn(process.execPath, [LAUNCHER, ...args], { stdio: ['ignore', 'pipe', 'inherit'] }));
  const samples: number[] = [];
  const sampling = setInterval(() => samples.push(residentMb(child.pid!)), SAMPLE_MS);
  const [answer] = await Promise.all([text(child.stdout), once(child, 'close')]).finally(() => clearInterval(sampling));
  const seconds = (performance.now() - began) / 1_000;
  if (JSON.parse(answer).transactions !== count) throw new Error(`the export lacks transactions: ${answer}`);
  const peakIn = (quarter: number) =>
    Math.max(0, ...samples.slice((samples.length * (quarter - 1)) / 4, (samples.length * quarter) / 4).filter(Boolean));
  return { perSecond: count / seconds, seconds, peakMbByQuarter: QUARTERS.map(each => Math.round(peakIn(each))) };
}

/** The value is the rate of the slower database. The limit is that at which the network has committed the transfers. */
export async function benchExport(
  { transactions: count, validators }: { readonly transactions: number; readonly validators: number },
  progress: BenchProgress,
): Promise<BenchResult> {
  let postgres: Postgres | undefined;
  const directory = createBenchDirectory(() => postgres?.abandon());
  try {
    await using network = await startBenchNetwork({ validators, senders: 1_000 });
    const { genesis, nodes, senders } = network;
    function commit(step: string) {
      const transfers = packTransfers(genesis.chainId, senders, { count }, done => progress('Signing', done, count));
      return runLoad(nodes, transfers, done => progress(step, done, count));
    }
    await commit('Warming up');
    const tps = count / (await commit('Committing')).seconds;
    if (hasPostgres) postgres = await startPostgres();
    const targets = [['sqlite', `sqlite:${join(directory.path, 'ledger.db')}`]];
    if (postgres) targets.push(['postgres', await postgres.createDatabase('ledger')]);
    const databases = [];
    for (const [database, to] of targets) {
      progress('Exporting', databases.length, targets.length);
      const { perSecond, seconds, peakMbByQuarter } = await timeExport(nodes[0]!, to!, 2 * count);
      const ratio = rounded(perSecond / tps, 3);
      databases.push({ database, perSecond: rounded(perSecond), ratio, seconds: rounded(seconds, 2), peakMbByQuarter });
    }
    const value = Math.min(...databases.map(({ perSecond }) => perSecond));
    return {
      name: 'export',
      value,
      unit: 'transactions/s',
      ratio: rounded(value / tps, 3),
      limit: rounded(tps),
      figures: {
        exportedTransactions: 2 * count,
        validators,
        skipped: postgres ? undefined : 'PostgreSQL is not installed',
        databases,
      },
    };
  } finally {
    await postgres?.stop();
    directory.remove();
  }
}
