import type { BenchNetwork, BenchNode } from './bench-network.ts';
import { finalityPercentiles, offerLoad } from './open-loop-load.ts';
import { packTransfers, steadyPlan } from './packed-transfers.ts';

/** Enough for one block to follow the other without a gap. */
const PER_SECOND = 100;

/** Offers `nodes` a light load, and returns percentiles of the time from submission to finality there. */
export async function finalityTimes(
  { genesis, senders }: BenchNetwork,
  nodes: readonly BenchNode[],
  seconds: number,
  onProgress: (seconds: number) => void = () => {},
) {
  const transfers = packTransfers(genesis.chainId, senders, steadyPlan(PER_SECOND * seconds, PER_SECOND));
  const load = await offerLoad(nodes, transfers, { perSecond: PER_SECOND, seconds }, done =>
    onProgress(Math.floor(done)),
  );
  const { samples, unfinished } = await load.waitForAnswers();
  return { ...finalityPercentiles(samples), unfinished: unfinished.length };
}
