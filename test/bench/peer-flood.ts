/**
 * A dishonest member or strangers flood a validator that a quorum needs, whose client measures how long transfers take.
 */

import { MEMBER_NODES_MAX } from '../../ledger/system/members/network-node.ts';
import { startBenchNetwork } from './bench-network.ts';
import { catchUp } from './catch-up.ts';
import { measureDisturbed, worstOf } from './disturbed-latency.ts';
import { startPeerFlood } from './load-process.ts';
import { allMetrics } from './node-metrics.ts';
import { PEER_FLOODS, STRANGER_FLOODS } from './peer-floods.ts';
import type { BenchProgress, BenchResult } from './result.ts';

const VALIDATORS = 4;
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
  for (const flood of Object.keys({ ...PEER_FLOODS, ...STRANGER_FLOODS })) {
    const onProgress = (done: number) => progress(`Flood: ${flood}`, Math.floor(done), seconds);
    points.push({ flood, ...(await measureFlood(flood, seconds, onProgress)) });
  }
  return { name: 'peer-flood', ...worstOf(points), figures: { seconds, nodes: MEMBER_NODES_MAX, points } };
}

async function measureFlood(flood: string, seconds: number, onProgress: (done: number) => void) {
  onProgress(0);
  const observers = new Array<number>(MEMBER_NODES_MAX - 1).fill(VALIDATORS);
  const network = await startBenchNetwork({ validators: VALIDATORS, observers, senders: 100, isStopped: true });
  try {
    // The observers belong to the member of the first validator.
    const honest = network.nodes.slice(1, VALIDATORS);
    const attackers = network.nodes.filter(each => !honest.includes(each)).map(each => each.home);
    const victim = honest[0]!;
    await Promise.all(honest.map(each => catchUp(each, 1, START_TIMEOUT_MS, () => {})));
    const stop = await startPeerFlood({ flood, victim: victim.home, attackers });
    try {
      const measured = await measureDisturbed({ ...network, nodes: [victim] }, null, seconds, onProgress);
      return { ...measured, peers: (await allMetrics([victim]))[0]!.total('quorate_network_peers') };
    } finally {
      await stop();
    }
  } finally {
    await network.close();
  }
}
