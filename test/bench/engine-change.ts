import { setTimeout as sleep } from 'node:timers/promises';
import { operationOf } from '../../client/transactions/transaction.ts';
import { proposeEngine } from '../../ledger/system/validators/propose-engine.ts';
import type { VotableEngine } from '../../ledger/types/epoch.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { createVoters } from '../support/voters.ts';
import { startBenchNetwork } from './bench-network.ts';
import { finalHeight, watchBlocks } from './blocks.ts';
import type { FailoverOptions } from './failover.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { runSteadyLoad } from './steady-load.ts';

/** Has each ordered pair of engines once. */
const TOUR: readonly VotableEngine[] = ['raft', 'pbft', 'paxos', 'raft', 'paxos', 'pbft', 'raft'];
const LOAD = { perSecond: 200, seconds: 5 };
const TIMEOUTS_MAX = 3;

/** Measures the time from the last block of an engine to the first of the next. The limit is three view timeouts. */
export async function benchEngineChange(options: FailoverOptions, progress: BenchProgress): Promise<BenchResult> {
  const voters = createVoters(options.validators);
  const { moreAccounts } = voters;
  await using network = await startBenchNetwork({ ...options, engine: TOUR[0]!, senders: 200, moreAccounts });
  const node = network.nodes[0]!;

  async function measurePause(engine: VotableEngine): Promise<number> {
    const watcher = watchBlocks(node, await finalHeight(node));
    const voting = sleep(1_000).then(() => voters.decide(node.rpc, operationOf(proposeEngine, { engine })));
    const loading = runSteadyLoad(network, LOAD, done => progress(`to ${engine}`, done, LOAD.seconds));
    const [, { answers }] = await Promise.all([voting, loading]).finally(watcher.stop);
    const { blocks, times } = await watcher.stop();
    const { from } = unwrap(await node.rpc.call('validator_getParameters', {})).engines.at(-1)!;
    const at = blocks.findIndex(({ height }) => height === from);
    if (answers.unfinished.length + answers.broken > 0) throw new Error('some transfers did not become final');
    if (at < 1) throw new Error(`${engine} has decided no block under load`);
    return rounded(times[at]! - times[at - 1]!);
  }

  const pauseMs: Record<string, number> = {};
  for (const [i, engine] of TOUR.slice(1).entries()) pauseMs[`${TOUR[i]} to ${engine}`] = await measurePause(engine);
  const value = Math.max(...Object.values(pauseMs));
  const limit = TIMEOUTS_MAX * network.genesis.consensus.params.viewTimeoutMs;
  const figures = { validators: options.validators, delayMs: options.delayMs, pauseMs };
  return { name: 'engine-change', value, unit: 'ms', ratio: rounded(limit / value, 3), limit, figures };
}
