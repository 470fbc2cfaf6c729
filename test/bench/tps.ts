import { type BenchNetworkOptions, startBenchNetwork } from './bench-network.ts';
import { verifyLimit } from './calibration.ts';
import { packCaptures } from './captures.ts';
import { runLoad } from './load.ts';
import { manager, onboard } from './onboarding.ts';
import type { PackedTransactions, Sign } from './packed-transactions.ts';
import { packTransfers } from './packed-transfers.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { throughputResult } from './throughput-result.ts';

export interface TpsOptions extends Pick<BenchNetworkOptions, 'delayMs'> {
  readonly transactions: number;
  readonly validators: number;
  readonly senders: number;
}

/** Further accounts are added by transactions: a node needs several KB for each one in genesis when it first starts. */
const GENESIS_SENDERS_MAX = 50_000;

/**
 * Measures transfers committed on all validators per second. Every validator verifies every signature. A warm-up run of
 * the same length comes first, because a node runs at half speed until its code is compiled. The limit is the mean of
 * measurements before and after the run, because the load from other programs on the machine may change.
 */
export const benchTps = (options: TpsOptions, progress: BenchProgress): Promise<BenchResult> =>
  benchCommitted('tps', packTransfers, options, progress);

/** The same for supply-chain events of 1 KB, each about a new item. Most of their time is execution. */
export const benchEvents = (options: TpsOptions, progress: BenchProgress): Promise<BenchResult> =>
  benchCommitted('events', packCaptures(1_024), options, progress);

async function benchCommitted(
  name: string,
  sign: Sign,
  options: TpsOptions,
  progress: BenchProgress,
): Promise<BenchResult> {
  const { transactions: count, validators, delayMs = 0 } = options;
  const before = await verifyLimit();
  const added = Math.max(0, options.senders - GENESIS_SENDERS_MAX);
  const moreAccounts = added > 0 ? [[manager]] : [];
  await using network = await startBenchNetwork({
    validators,
    senders: options.senders - added,
    moreAccounts,
    delayMs,
  });
  const { genesis, nodes } = network;
  const senders = network.senders.concat(
    await onboard(network, added, done => progress('Adding accounts', done, added)),
  );
  const run = (step: string, transactions: PackedTransactions) =>
    runLoad(nodes, transactions, done => progress(step, done, count));
  await run(
    'Warming up',
    sign(genesis.chainId, senders, { count }, () => {}),
  );
  // Goes on with the senders whose turn it is. Those of the warm-up may be in a cache.
  const turn = count % senders.length;
  const inTurn = senders.slice(turn).concat(senders.slice(0, turn));
  const transactions = sign(genesis.chainId, inTurn, { count }, done => progress('Signing', done, count));
  const load = await run('Committing', transactions);
  const after = await verifyLimit();
  const secondsPerVerify = (before.secondsPerVerify + after.secondsPerVerify) / 2;
  const { cores } = before;
  const limit = cores / (validators * secondsPerVerify);
  const verifyMicroseconds = rounded(secondsPerVerify * 1e6);
  const figures = { warmUpTransactions: count, verifyMicroseconds, cores, delayMs };
  return throughputResult(name, { ...network, senders }, { transactions, load, limit, figures });
}
