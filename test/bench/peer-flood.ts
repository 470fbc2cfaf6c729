/**
 * A dishonest member or strangers flood a validator that a quorum needs, whose client measures how long transfers take.
 */

import { MEMBER_NODES_MAX } from '../../ledger/system/members/network-node.ts';
import { memoryOf, startBenchNetwork } from './bench-network.ts';
import { catchUp } from './catch-up.ts';
import { allMetrics } from './node-metrics.ts';
import { PEER_FLOODS, STRANGER_FLOODS } from './peer-floods.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { runSteadyLoad } from './steady-load.ts';
import { startPeerFlood } from './workers.ts';

const VALIDATORS = 4;
const SAMPLED_PER_SECOND = 10;
const START_TIMEOUT_MS = 120_000;

/**
 * Returns the median time from submission to finality during the worst flood, each of which lasts for `seconds`. The
 * limit is that time while the same nodes are connected and silent.
 */
export async function benchPeerFlood(
  { seconds }: { readonly seconds: number },
  progress: BenchProgress,
): Promise<BenchResult> {
  const points = [];
  const floods = Object.keys({ ...PEER_FLOODS, ...STRANGER_FLOODS });
  for (const [i, flood] of floods.entries()) {
    const ofFlood: BenchProgress = (step, ...done) => progress(`${i + 1}/${floods.length} ${flood}: ${step}`, ...done);
    points.push({ flood, ...(await measureFlood(flood, seconds, ofFlood)) });
  }
  const value = Math.max(...points.map(each => each.p50Ms));
  const limit = points[0]!.p50Ms;
  const figures = { seconds, nodes: MEMBER_NODES_MAX, points };
  return { name: 'peer-flood', value, unit: 'ms', ratio: rounded(limit / value, 3), limit, figures };
}

async function measureFlood(flood: string, seconds: number, progress: BenchProgress) {
  progress('starting', 0, 1);
  const observers = new Array<number>(MEMBER_NODES_MAX - 1).fill(VALIDATORS);
  await using network = await startBenchNetwork({ validators: VALIDATORS, observers, senders: 100, isStopped: true });
  // The observers belong to the member of the first validator.
  const honest = network.nodes.slice(1, VALIDATORS);
  const attackers = network.nodes.filter(each => !honest.includes(each)).map(each => each.home);
  const victim = honest[0]!;
  await Promise.all(honest.map(each => catchUp(each, 1, START_TIMEOUT_MS, () => {})));
  const stop = await startPeerFlood({ flood, victim: victim.home, attackers }, count =>
    progress('connecting', count, attackers.length),
  );
  try {
    const plan = { perSecond: SAMPLED_PER_SECOND, seconds, sampledPerSecond: SAMPLED_PER_SECOND };
    const { finality, metrics } = await runSteadyLoad({ ...network, nodes: [victim] }, plan, done =>
      progress('flooding', done, seconds),
    );
    return {
      p50Ms: finality.p50Ms,
      maxMs: finality.maxMs,
      eventLoopDelayP99Ms: metrics.eventLoopDelayP99Ms[0],
      peakMb: memoryOf([victim]).peakMb[0],
      peers: (await allMetrics([victim]))[0]!.total('quorate_network_peers'),
    };
  } finally {
    await stop();
  }
}
