/** One member overloads the network with signatures, and another one measures how long its own transfers take. */

import { usageError } from '../../cli/fault.ts';
import { type AccountPlan, plannedAddress } from '../../cli/network/plan.ts';
import { createTransactionBody } from '../../client/transactions/transaction.ts';
import { transactionId, transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { costOfSignatures } from '../../ledger/types/signature-cost.ts';
import { encodeTransaction, SIGNATURES_MAX } from '../../ledger/types/transaction.ts';
import { type BenchNode, startBenchNetwork } from './bench-network.ts';
import { finalHeight, longestGap, watchBlocks } from './blocks.ts';
import { verifyLimit } from './calibration.ts';
import { measureCapacity } from './capacity.ts';
import { VALID_MS } from './load.ts';
import { allMetrics, metricsDelta } from './node-metrics.ts';
import { finalityPercentiles, offerLoad } from './open-loop-load.ts';
import { type PackedTransactions, pack } from './packed-transactions.ts';
import { paymentAt } from './payments.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';
import { type Curve, createThrowawayKey, type ThrowawayKey } from './throwaway-keys.ts';

export interface FloodOptions {
  readonly validators: number;
  /** Duration of each flood. */
  readonly seconds: number;
}

/** How each transaction of a flood is signed, from the lowest cost to the highest. */
const FLOODS = [
  { curve: 'ed25519', signatures: 1 },
  { curve: 'secp256k1', signatures: 1 },
  { curve: 'ed25519', signatures: SIGNATURES_MAX },
  { curve: 'secp256k1', signatures: SIGNATURES_MAX },
] as const;

const ACCOUNTS = 100;
/** The offered signatures relative to what the machine verifies singly. */
const FACTOR = 3;
/** Transfers of the other member, for each curve. Each is followed until it is final. */
const SAMPLED_PER_SECOND = 10;
const WARM_UP_TRANSACTIONS = 6_000;
/** A much longer flood would outlast its transactions. */
const SECONDS_MAX = 60;

interface Account extends AccountPlan {
  /** In the order of the signatures of a transaction. */
  readonly signers: readonly ThrowawayKey[];
}

/**
 * Returns the median time from submission to finality for the other member during the worst flood. The limit is that
 * during a flood of ordinary transfers. Each flood gets a new network, so that none inherits a backlog.
 */
export async function benchFlood({ validators, seconds }: FloodOptions, progress: BenchProgress): Promise<BenchResult> {
  if (validators < 2) throw usageError('flood needs two members', 'give --validators 2 or more');
  if (seconds > SECONDS_MAX) throw usageError('the flood is too long', `give --seconds ${SECONDS_MAX} or less`);
  const { cores, secondsPerVerify } = await verifyLimit();
  const offeredCost = (FACTOR * seconds * cores) / (validators * secondsPerVerify);
  const sampling = [createAccounts('ed25519', 1), createAccounts('secp256k1', 1)];
  const points = [];
  for (const { curve, signatures } of FLOODS) {
    const step: BenchProgress = (what, done, total) => progress(`${signatures} × ${curve}: ${what}`, done, total);
    const flooding = createAccounts(curve, signatures);
    const count = Math.ceil(offeredCost / costOfSignatures(flooding[0]!.keys));
    await using network = await startBenchNetwork({
      validators,
      senders: 1_000,
      moreAccounts: [sampling.flat(), flooding],
    });
    const { genesis, nodes } = network;
    const flood = signWith(genesis.chainId, flooding, count, step);
    const sampled = sampling.map(each => signWith(genesis.chainId, each, SAMPLED_PER_SECOND * seconds, () => {}));
    await measureCapacity(network, WARM_UP_TRANSACTIONS, step);
    points.push({ curve, signatures, ...(await measure(nodes, flood, sampled, seconds, step)) });
  }
  const medians = points.map(each => Math.max(each.p50Ms, each.secp256k1P50Ms));
  const [value, limit] = [Math.max(...medians), medians[0]!];
  return {
    name: 'flood',
    value,
    unit: 'ms',
    ratio: rounded(limit / value, 3),
    limit,
    figures: { validators, seconds, factor: FACTOR, verifyMicroseconds: rounded(secondsPerVerify * 1e6), points },
  };
}

/** The accounts have most keys in common. A short flood would otherwise measure how nodes get to know new keys. */
function createAccounts(curve: Curve, threshold: number): Account[] {
  const all = Array.from({ length: ACCOUNTS + threshold }, () => createThrowawayKey(curve));
  all.sort((a, b) => compareText(a.key, b.key));
  return Array.from({ length: ACCOUNTS }, (_, i) => {
    const signers = all.slice(i, i + threshold);
    return { signers, keys: signers.map(each => each.key), threshold, roles: ['submit'] };
  });
}

/** The accounts take turns. */
function signWith(chainId: ChainId, accounts: readonly Account[], count: number, progress: BenchProgress) {
  const payers = accounts.map(each => ({ address: plannedAddress(each) }));
  return pack(count, i => {
    const from = i % accounts.length;
    if (from === 0) progress('Signing', i, count);
    const operations = [paymentAt(payers, i)];
    const validUntil = Date.now() + VALID_MS;
    const body = createTransactionBody({ chainId, sender: payers[from]!.address, validUntil, operations });
    const message = transactionSigningBytes(chainId, transactionId(body));
    const signatures = accounts[from]!.signers.map(({ key, sign }) => ({ key, signature: sign(message) }));
    return encodeTransaction({ body, signatures });
  });
}

/** `sampled` are the transfers of the other member, signed with ed25519 and with secp256k1. */
async function measure(
  nodes: readonly BenchNode[],
  flood: PackedTransactions,
  sampled: readonly PackedTransactions[],
  seconds: number,
  progress: BenchProgress,
) {
  const before = await allMetrics(nodes);
  const watcher = watchBlocks(nodes[0]!, await finalHeight(nodes[0]!));
  const start = performance.now();
  const sampling = { perSecond: SAMPLED_PER_SECOND, seconds, sampledPerSecond: SAMPLED_PER_SECOND };
  const [flooding, ...others] = await Promise.all([
    offerLoad(nodes, flood, { perSecond: flood.count / seconds, seconds, sampledPerSecond: 0 }, done =>
      progress('Flooding', Math.floor(done), seconds),
    ),
    ...sampled.map(each => offerLoad(nodes, each, sampling)),
  ]).finally(watcher.stop);
  const { blocks, times } = await watcher.stop();
  const end = performance.now();
  const { eventLoopDelayP99Ms } = metricsDelta(before, await allMetrics(nodes), seconds);
  const [, ...answers] = await Promise.all([flooding.waitForAnswers(), ...others.map(each => each.waitForAnswers())]);
  const sampledIds = new Set(answers.flatMap(({ samples }) => samples.map(each => each.id)));
  const committed = blocks.flatMap(each => each.transactions).filter(id => !sampledIds.has(id)).length;
  const perSecond = (count: number) => rounded((1_000 * count) / (end - start));
  const [ed25519, secp256k1] = answers.map(each => finalityPercentiles(each.samples));
  return {
    offeredPerSecond: perSecond(flooding.offered),
    committedPerSecond: perSecond(committed),
    p50Ms: ed25519!.p50Ms,
    p99Ms: ed25519!.p99Ms,
    secp256k1P50Ms: secp256k1!.p50Ms,
    secp256k1P99Ms: secp256k1!.p99Ms,
    longestGapMs: rounded(longestGap([start, ...times, end], 0), 0),
    eventLoopDelayP99Ms: Math.max(...eventLoopDelayP99Ms),
  };
}
