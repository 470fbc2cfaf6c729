/** Measures how long a member's transfers take while somebody else keeps its node busy. */
import { type BenchNetwork, memoryOf } from './bench-network.ts';
import { allMetrics, metricsDelta } from './node-metrics.ts';
import { finalityPercentiles, offerLoad } from './open-loop-load.ts';
import { packTransfers, steadyPlan } from './packed-transfers.ts';
import { type BenchResult, rounded } from './result.ts';

const SAMPLED_PER_SECOND = 10;
/** The address of the other caller. Only Linux has more than one loopback address by default. */
export const STRANGER = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1';

/** Returns times from submission to finality. `start` begins the disturbance, and returns a function that ends it. */
export async function measureDisturbed(
  network: BenchNetwork,
  start: (() => () => unknown) | null,
  seconds: number,
  onProgress: (done: number) => void,
) {
  const { genesis, nodes, senders } = network;
  const plan = steadyPlan(SAMPLED_PER_SECOND * seconds, SAMPLED_PER_SECOND);
  const transfers = packTransfers(genesis.chainId, senders, plan, () => {});
  const sampling = { perSecond: SAMPLED_PER_SECOND, seconds, sampledPerSecond: SAMPLED_PER_SECOND };
  const before = await allMetrics(nodes);
  const stop = start?.();
  const load = await offerLoad(nodes, transfers, sampling, onProgress).finally(stop);
  const { p50Ms, maxMs } = finalityPercentiles((await load.waitForAnswers()).samples);
  const [eventLoopDelayP99Ms] = metricsDelta(before, await allMetrics(nodes), seconds).eventLoopDelayP99Ms;
  return { p50Ms, maxMs, eventLoopDelayP99Ms, peakMb: memoryOf(nodes).peakMb[0] };
}

/** Compares the worst median with the first one, which must be that without a disturbance. */
export function worstOf(points: readonly { readonly p50Ms: number }[]): Omit<BenchResult, 'name' | 'figures'> {
  const [value, limit] = [Math.max(...points.map(each => each.p50Ms)), points[0]!.p50Ms];
  return { value, unit: 'ms', ratio: rounded(limit / value, 3), limit };
}
