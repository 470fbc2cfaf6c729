import { setTimeout as sleep } from 'node:timers/promises';
import { runningPid } from '../../cli/network/process.ts';
import { type BenchNetwork, leaderOf, startBenchNetwork } from './bench-network.ts';
import { finalHeight, longestGap, watchBlocks } from './blocks.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { runSteadyLoad } from './steady-load.ts';

export interface FailoverOptions {
  readonly validators: number;
  readonly delayMs: number;
}

const ENGINES = ['pbft', 'raft', 'paxos'];
/** Enough for one block to follow the other without a gap. */
const PER_SECOND = 200;
const WARM_UP_SECONDS = 4;
/** Long enough for a second election. */
const FAILED_SECONDS = 7;

/**
 * Measures the longest time without a final block when the leader's process is killed, which closes its connections,
 * and when it is frozen, which leaves them open like a power failure. The result is the longest pause of any engine
 * after a kill, and the limit the base timeout.
 */
export async function benchFailover(options: FailoverOptions, progress: BenchProgress): Promise<BenchResult> {
  let limit = 0;
  async function run(engine: string, signal: NodeJS.Signals): Promise<number> {
    await using network = await startBenchNetwork({ ...options, engine, senders: 200 });
    limit = network.genesis.consensus.params.viewTimeoutMs;
    const onProgress = (done: number, total: number) => progress(`${engine}, ${signal}`, done, total);
    return await measurePause(network, signal, onProgress);
  }
  const killedMs: Record<string, number> = {};
  const frozenMs: Record<string, number> = {};
  for (const engine of ENGINES) {
    killedMs[engine] = await run(engine, 'SIGKILL');
    frozenMs[engine] = await run(engine, 'SIGSTOP');
  }
  const value = Math.max(...Object.values(killedMs));
  return {
    name: 'failover',
    value,
    unit: 'ms',
    ratio: rounded(limit / value, 3),
    limit,
    figures: { validators: options.validators, delayMs: options.delayMs, killedMs, frozenMs },
  };
}

async function measurePause(
  network: BenchNetwork,
  signal: NodeJS.Signals,
  onProgress: (done: number, total: number) => void,
): Promise<number> {
  const { nodes } = network;
  async function load(targets: typeof nodes, seconds: number): Promise<void> {
    const plan = { perSecond: PER_SECOND, seconds };
    const { answers } = await runSteadyLoad({ ...network, nodes: targets }, plan, done => onProgress(done, seconds));
    if (answers.unfinished.length + answers.broken > 0) throw new Error('some transfers did not become final');
  }
  await load(nodes, WARM_UP_SECONDS);
  // Under pbft it may no longer lead when it fails, but its turn comes within a few blocks.
  const leader = await leaderOf(nodes);
  const others = nodes.filter(each => each !== leader);
  const pid = runningPid(leader.home)!;
  const watcher = watchBlocks(others[0]!, await finalHeight(others[0]!));
  try {
    const failing = sleep(1_000).then(() => {
      process.kill(pid, signal);
      return performance.now();
    });
    const [, failedAt] = await Promise.all([load(others, 1 + FAILED_SECONDS), failing]);
    return rounded(longestGap((await watcher.stop()).times, failedAt));
  } finally {
    // A frozen process would not stop on request.
    if (signal === 'SIGSTOP') process.kill(pid, 'SIGKILL');
    await watcher.stop();
  }
}
