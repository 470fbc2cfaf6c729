/**
 * Compares the processor time for a transaction with that of another checkout:
 * `node test/bench/compare.ts LOAD CHECKOUT [--json]`. A network of each runs at the same time, so that whatever else
 * slows the machine down slows both. Linux only.
 */
import { execFile } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { runningPid } from '../../cli/network/process.ts';
import { table } from '../../cli/output/layout.ts';
import { withNodeOption } from '../support/node-option.ts';
import { type BenchNetwork, leaderOf, startBenchNetwork } from './bench-network.ts';
import { killOnEarlyEnd } from './cleanup.ts';
import { runClients } from './clients.ts';
import { type ComparedLoad, LOADS } from './compared-loads.ts';
import { readCpuTime, totalOf } from './cpu-time.ts';
import { runLoad } from './load.ts';
import type { PackedTransactions } from './packed-transactions.ts';
import { rounded } from './result.ts';
import { sum } from './statistics.ts';

const WARM_UP_ROUNDS = 3;
const ROUNDS = 10;
const THIS_CHECKOUT = join(import.meta.dirname, '../..');

/** Processor time of all nodes, in microseconds. */
interface Time {
  readonly main: number;
  readonly all: number;
}

async function runIn(checkout: string, ...args: readonly string[]): Promise<void> {
  const running = promisify(execFile)(process.execPath, args, { cwd: checkout });
  killOnEarlyEnd(running.child);
  await running;
}

function timeOf({ nodes }: BenchNetwork): Time {
  const times = nodes.map(({ home }) => readCpuTime(runningPid(home)!));
  return { main: sum(times.map(each => each.main)), all: sum(times.map(totalOf)) };
}

/** Returns how often a transaction was refused as `BUSY`. */
async function commit(
  { nodes, genesis }: BenchNetwork,
  transactions: PackedTransactions,
  clients?: number,
): Promise<number> {
  const targets = genesis.consensus.engine === 'raft' ? [await leaderOf(nodes)] : nodes;
  const { busyAnswers } = clients
    ? await runClients(targets, transactions, clients)
    : await runLoad(nodes, transactions, () => {}, targets);
  return busyAnswers;
}

/**
 * Each round waits for both networks, so that neither has the machine to itself for long. Returns the refusals of each.
 */
async function runRounds(step: string, rounds: number, networks: readonly BenchNetwork[], load: ComparedLoad) {
  let busyAnswers = networks.map(() => 0);
  for (let round = 1; round <= rounds; round++) {
    process.stderr.write(`${step}: round ${round} of ${rounds}\n`);
    const signed = networks.map(({ genesis, senders }) => load.sign(genesis.chainId, senders, load, () => {}));
    const busy = await Promise.all(networks.map((each, i) => commit(each, signed[i]!, load.clients)));
    busyAnswers = busyAnswers.map((total, i) => total + busy[i]!);
  }
  return busyAnswers;
}

/** Returns the figures of each checkout by name. Times are for one transaction. */
async function measure(load: ComparedLoad, checkouts: readonly string[]): Promise<Record<string, number>[]> {
  await using started = new AsyncDisposableStack();
  const networks: BenchNetwork[] = [];
  for (const checkout of checkouts) {
    process.stderr.write(`Starting the nodes of ${checkout}\n`);
    // Without a current bundle a node would run its sources.
    const { scripts } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
    await runIn(checkout, scripts.program.split(' ')[1]);
    const { RULES_VERSION_MAX: rulesVersion } = await import(join(checkout, 'ledger/rules-version.ts'));
    const network = await startBenchNetwork({ ...load.network, rulesVersion, isStopped: true });
    networks.push(started.use(network));
    const up = () => runIn(checkout, 'cli/quorate.js', 'network', 'up', dirname(network.nodes[0]!.home));
    await withNodeOption(load.network.nodeOption ?? '', up);
  }
  await runRounds('Warming up', WARM_UP_ROUNDS, networks, load);
  const before = networks.map(timeOf);
  const busyAnswers = await runRounds('Measuring', ROUNDS, networks, load);
  const count = ROUNDS * load.count;
  return networks.map(timeOf).map(({ all, main }, i) => ({
    allThreadsMicroseconds: rounded((all - before[i]!.all) / count),
    mainThreadsMicroseconds: rounded((main - before[i]!.main) / count),
    peakMb: Math.max(...networks[i]!.memory().peakMb),
    busyAnswers: busyAnswers[i]!,
  }));
}

const [name = '', checkout, ...surplus] = process.argv.slice(2).filter(each => each !== '--json');
const load = LOADS.get(name);
if (!load || !checkout || surplus.length > 0 || !existsSync(join(checkout, 'node_modules'))) {
  process.stderr.write(`usage: compare.ts ${[...LOADS.keys()].join('|')} CHECKOUT [--json]; run npm ci there first\n`);
  process.exit(2);
}
const [other, own] = await measure(load, [resolve(checkout), THIS_CHECKOUT]);
const rows = Object.entries(own!).map(([figure, value]) => ({
  figure,
  other: other![figure]!,
  this: value,
  ratio: other![figure] === 0 ? null : rounded(value / other![figure]!, 3),
}));
const cells = rows.map(row => Object.values(row).map(each => each ?? ''));
const isJson = process.argv.includes('--json');
process.stdout.write(`${isJson ? JSON.stringify(rows) : table(Object.keys(rows[0]!), cells)}\n`);
