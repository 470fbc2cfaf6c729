/** Puts together all that turns transactions into final blocks. */

import { randomBytes } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { outcomeReader } from '../../client/transactions/outcome.ts';
import type { Evidence } from '../../consensus/core.ts';
import { createAdmissionContext } from '../../ledger/admission.ts';
import type { FinalBlock } from '../../ledger/chain.ts';
import { createMempool } from '../../ledger/mempool/mempool.ts';
import { quorumForEngine } from '../../ledger/types/certificate.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Agreement } from '../agreement/agreement.ts';
import { openEvidence } from '../agreement/evidence.ts';
import type { BlockTimes } from '../agreement/ports.ts';
import { createNetworkClock, createOverdueTimer, type NetworkClock, nextBlockTime } from '../clock.ts';
import { verificationWorkers } from '../home/config.ts';
import { createFinalityWaiters } from '../intake/finality-waiters.ts';
import { Intake } from '../intake/intake.ts';
import { createPacer } from '../intake/pacer.ts';
import { startRebroadcast } from '../intake/rebroadcast.ts';
import { createThroughput } from '../intake/throughput.ts';
import { createTransactionBatches } from '../intake/transaction-batches.ts';
import { WAITERS_MAX } from '../limits.ts';
import { createFailureLog } from '../log/failure-log.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';
import { blockTimeRange, chainReader, finalReceipt } from '../rpc/adapters.ts';
import type { ChainReader } from '../rpc/ports.ts';
import { answerForService } from '../rpc/services.ts';
import { canTrustMembers, verifyPooled } from '../signatures/client-signatures.ts';
import { startVerificationPool } from '../signatures/verification-pool.ts';
import { createVerifier, type Verifier } from '../signatures/verifier.ts';
import { createAgreement } from './agreement.ts';
import type { Context } from './context.ts';
import type { Ledger } from './ledger.ts';

export type Consensus = Awaited<ReturnType<typeof createConsensus>>;

/** Creates, without starting it, all that turns transactions into final blocks. */
export async function createConsensus(context: Context, ledger: Ledger, votesLost: boolean) {
  const { home, networkId, module, log, metrics, requestFaults, scheduler, onStop, restart, fatal } = context;
  const { store, chain, inForce, cache, versions } = ledger;
  const { params } = inForce;
  const clock = createNetworkClock(params, total => quorumForEngine(inForce.spec().name)(total), log);
  const { verifier, verificationPool } = await startVerifier(context);
  const transactions = createTransactionPath(context, ledger, {
    verifier,
    clock,
    agreement: () => agreement,
    isSyncing: () => reader.syncStatus().syncing,
  });
  const { pool, intake } = transactions;
  const waiters = createFinalityWaiters(WAITERS_MAX);
  const evidence = openEvidence(home.dataDirectory, log);
  const overdueTimer = createOverdueTimer(params);
  const overdueMs = (): Millis => overdueTimer.overdueMs(pool.oldestWaitingSince(), agreement.now());
  const logFailures = createFailureLog(log);
  const agreement: Agreement = createAgreement({
    home,
    networkId,
    module,
    inForce,
    store,
    chain,
    cache,
    versions,
    pool,
    verifier,
    scheduler,
    finalityWaiters: waiters,
    log,
    votesLost,
    clock,
    fatal,
    seed: randomBytes(8).readBigUInt64BE(),
    intake,
    overdueMs,
    answerForService: (question, from) => answerForService(context.services, question, from),
    signerAnswered: metrics.signerAnswered,
    flushTransactions: transactions.flush,
    finalised(final, times) {
      ledger.updateIndexes(final);
      transactions.recordBlock(final.block.transactions);
      overdueTimer.decided();
      logFailures(final);
      for (const service of context.services.values()) service.finalised?.(final);
      reportBlock(context, final, times);
    },
    restart,
    recordError: requestFaults.record,
    report: reportEquivocations(evidence.add, log),
  });
  const reader: ChainReader = chainReader({
    outcomeOf: outcomeReader(context.modules.clients),
    chain,
    store,
    agreement,
    inForce,
    genesis: home.genesis,
    genesisId: networkId,
    waiters,
    scheduler,
    now: clock.now,
  });
  onStop(agreement.stop);
  // The pacer stops first: without peers, all that waits would be admitted.
  onStop(transactions.stopPacer);
  return { agreement, reader, clock, pool, intake, verifier, verificationPool, waiters, evidence, overdueMs };
}

interface TransactionPathParts {
  readonly verifier: Verifier;
  readonly clock: NetworkClock;
  /** The agreement needs the pool, so it is created later. */
  agreement(): Agreement;
  isSyncing(): boolean;
}

/** Creates the pool, the ways into it for clients and peers, and the ways out of it to other nodes. */
function createTransactionPath(context: Context, { chain, store, inForce }: Ledger, parts: TransactionPathParts) {
  const { home, metrics, scheduler, onStop, fatal } = context;
  const { verifier, clock, agreement, isSyncing } = parts;
  const self = home.validator?.self ?? null;
  const now = (): Millis => agreement().now();
  const pool = createMempool(chain.rules);
  const batches = createTransactionBatches(
    batch => agreement().network.broadcast('transactions', batch),
    () => pool.ready,
  );
  onStop(() => batches.stop());
  const pacer = createPacer({
    capacity() {
      const { quorum, all } = agreement().capacity();
      return { quorum: quorum - batches.bytes, all: all - batches.bytes };
    },
    flush: batches.flush,
  });
  const throughput = createThroughput();
  const intake = new Intake({
    outcomeOf: outcomeReader(context.modules.clients),
    rules: chain.rules,
    pool,
    verifier,
    scheduler,
    pacer,
    now,
    admissionContext: () => createAdmissionContext(chain.final, nextBlockTime(chain.final, clock.now)),
    arrived: transactions => agreement().transactionsArrived(transactions),
    finalReceipt: id => finalReceipt(store, id),
    blockTimeRange: () => blockTimeRange(store, chain.final),
    isSyncing,
    backlogMax: throughput.backlogMax,
    broadcast: bytes => batches.add(bytes),
    rejected: metrics.rejected,
    get trustsMembers() {
      return canTrustMembers(inForce.rule);
    },
    isLeader: () => self !== null && agreement().status().leader === self,
    repeated: id => rebroadcast.noteRepeated(id),
  });
  const validatorPeers = () => agreement().network.validatorPeers();
  const rebroadcast = startRebroadcast(pool, {
    now,
    connectionAges: () => validatorPeers().map(peer => performance.now() - peer.since),
    leaderConnectionAge() {
      const { leader } = agreement().status();
      const peer = validatorPeers().find(({ hello }) => hello.validator?.key === leader);
      return peer && canTrustMembers(inForce.rule) ? performance.now() - peer.since : null;
    },
    verify: transactions => verifyPooled(pool, verifier, chain, transactions, 'peer'),
    publish: batch => agreement().network.rebroadcast(batch),
    pacer,
    fatal,
  });
  onStop(rebroadcast.stop);
  return { pool, intake, flush: batches.flush, recordBlock: throughput.recordBlock, stopPacer: pacer.stop };
}

function reportBlock({ log, metrics }: Context, { block }: FinalBlock, times: BlockTimes): void {
  const transactions = block.transactions.length;
  metrics.finalised(transactions, times);
  const { decisionMs, executionMs } = times;
  log.debug({ height: block.header.height, id: block.id, transactions, decisionMs, executionMs }, 'final');
}

function reportEquivocations(keep: (evidence: Evidence) => void, log: Log): (evidence: Evidence) => void {
  const shouldLog = createLogThrottle();
  return equivocation => {
    keep(equivocation);
    // A dishonest validator can do it at every height.
    if (shouldLog(equivocation.offender))
      log.warn(
        { ...equivocation, first: undefined, second: undefined },
        'a validator signed two messages that contradict each other',
      );
  };
}

/** Starts the verifier, with threads unless the settings ask for none. */
async function startVerifier({ home, onStop, fatal }: Context) {
  const { workers } = home.config.verification;
  const count = workers === 'auto' ? verificationWorkers(availableParallelism()) : workers;
  const verificationPool = count === 0 ? null : await startVerificationPool(count, fatal);
  if (verificationPool) onStop(() => verificationPool.stop());
  const verifier = createVerifier({ pool: verificationPool });
  onStop(() => verifier.stop());
  return { verifier, verificationPool };
}
