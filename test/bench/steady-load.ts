/** Transfers at a constant rate, of which some are followed until they are final. */
import type { BenchNetwork } from './bench-network.ts';
import { finalHeight } from './blocks.ts';
import { allMetrics, metricsDelta } from './node-metrics.ts';
import { finalityPercentiles, type OpenLoopLoad, offerLoad } from './open-loop-load.ts';
import { packTransfers, steadyPlan } from './packed-transfers.ts';

/** Offers the transfers to the nodes of `network`, waits for all answers, and returns what changed meanwhile. */
export async function runSteadyLoad(
  { genesis, nodes, senders }: BenchNetwork,
  plan: OpenLoopLoad,
  onSecond: (done: number) => void,
) {
  const count = Math.ceil(plan.perSecond * plan.seconds);
  const transfers = packTransfers(genesis.chainId, senders, steadyPlan(count, plan.perSecond));
  const [metricsBefore, heightBefore] = await Promise.all([allMetrics(nodes), finalHeight(nodes[0]!)]);
  const load = await offerLoad(nodes, transfers, plan, done => onSecond(Math.floor(done)));
  const answers = await load.waitForAnswers();
  const [metricsAfter, heightAfter] = await Promise.all([allMetrics(nodes), finalHeight(nodes[0]!)]);
  return {
    load,
    answers,
    finality: finalityPercentiles(answers.samples),
    blocks: heightAfter - heightBefore,
    metrics: metricsDelta(metricsBefore, metricsAfter, load.seconds),
  };
}
