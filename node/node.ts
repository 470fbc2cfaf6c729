/**
 * The composition root of a node. Parts are created in the order in which they depend on each other, each with the
 * narrow ports that it uses, and stopped in the reverse order. Everything impure is created here and passed down.
 */

import { join } from 'node:path';
import { type Fault, FaultError } from '../ledger/types/errors.ts';
import { MODULES } from '../modules/rules.ts';
import { unseal } from './backup/sealing.ts';
import { exposureFault, unencryptedFault } from './rpc/auth/exposure.ts';
import { type Guard, openGuard } from './rpc/auth/guard.ts';
import { watchLag } from './rpc/lag.ts';
import '../ledger/warm-up.ts';
import { randomBytes } from 'node:crypto';
import { availableParallelism } from 'node:os';
import { publicKeyOf } from '#crypto';
import type { CoreModule, Evidence } from '../consensus/core.ts';
import { engines } from '../consensus/registry.ts';
import { createAdmissionContext } from '../ledger/admission.ts';
import type { FinalBlock } from '../ledger/chain.ts';
import { genesisId } from '../ledger/genesis/genesis.ts';
import { createMempool } from '../ledger/mempool/mempool.ts';
import type { Hash, Millis } from '../ledger/types/ids.ts';
import { MODULE_APIS } from '../modules/api.ts';
import { openEvidence } from './agreement/evidence.ts';
import type { BlockTimes } from './agreement/ports.ts';
import { logReadiness } from './agreement/readiness.ts';
import { createNetworkClock, createOverdueTimer, type NetworkClock, nextBlockTime } from './clock.ts';
import { type Agreement, createAgreement } from './composition/agreement.ts';
import {
  clientsAllowed,
  memoryFault,
  openFilesFault,
  openFilesLimit,
  sodiumFault,
  stateCacheMb,
  tlsFault,
} from './composition/preflight.ts';
import { verificationWorkers } from './home/config.ts';
import { clearFault, genesisTimeFault, type Home, loadHome, saveFault } from './home/home.ts';
import { listenFault } from './home/listen-fault.ts';
import { createFinalityWaiters } from './intake/finality-waiters.ts';
import { Intake } from './intake/intake.ts';
import { createPacer } from './intake/pacer.ts';
import { startRebroadcast } from './intake/rebroadcast.ts';
import { createThroughput } from './intake/throughput.ts';
import { createTransactionBatches } from './intake/transaction-batches.ts';
import { type Lifecycle, type Running, startLifecycle } from './lifecycle.ts';
import { MIB, SNAPSHOT_AGE_MS_MAX, WAITERS_MAX } from './limits.ts';
import { createLog, type Log, type LogLevel } from './log/log.ts';
import { createLogThrottle } from './log/log-throttle.ts';
import { watchDisk } from './monitoring/disk-watch.ts';
import { createMetrics, type Metrics } from './monitoring/metrics.ts';
import { startMetricsServer } from './monitoring/metrics-server.ts';
import { createRequestFaults } from './monitoring/request-faults.ts';
import {
  blockTimeRange,
  chainReader,
  finalReceipt,
  nodeReader,
  poolReader,
  stateReader,
  submitter,
} from './rpc/adapters.ts';
import { readiness } from './rpc/http/health.ts';
import { type Server, startServer } from './rpc/http/server.ts';
import { type MethodPorts, methods } from './rpc/methods/methods.ts';
import { indexesOf } from './rpc/module-api.ts';
import type { ChainReader, ServerReporter } from './rpc/ports.ts';
import { prover } from './rpc/prover.ts';
import { answerForService, type Service, startService } from './rpc/services.ts';
import { createScheduler, type Scheduler } from './scheduling/scheduler.ts';
import { canTrustMembers, verifyPooled } from './signatures/client-signatures.ts';
import { startVerificationPool } from './signatures/verification-pool.ts';
import { createVerifier, type Verifier } from './signatures/verifier.ts';
import { type OpenStateIndex, openStateIndex, type StateIndex } from './state/ordered/state-index.ts';
import { applySuccessions, progressLog, resumeChain } from './state/resume.ts';
import { openStateCache } from './state/state-cache.ts';
import { stateVersions } from './state/state-versions.ts';
import { createTokenNames } from './state/token-names.ts';
import { openStore } from './storage/store.ts';

export interface StartOptions {
  readonly home: string;
  /** The operator's consent to vote without a record of earlier votes: see docs/recovery.md, "Lost votes". */
  readonly votesLost?: boolean;
}

interface Endpoints {
  readonly rpcUrl: string;
}

/** Starts the node of a home directory. Rejects with a {@link FaultError} if it cannot start. */
export async function startNode({ home: path, votesLost = false }: StartOptions): Promise<Running<Endpoints>> {
  const home = loadHome(path, process.env);
  const exposure = exposureFault(home.config);
  if (exposure) throw new FaultError(exposure);
  const log = createLog({ level: home.config.log.level });
  for (const fault of [
    openFilesFault(home.config, openFilesLimit(process.pid)),
    memoryFault(home.config),
    tlsFault(home.config),
    unencryptedFault(home.config),
    sodiumFault(),
    genesisTimeFault(home.genesis, Date.now()),
  ])
    if (fault) log.warn({ code: fault.code, hint: fault.hint }, fault.message);
  return await startLifecycle({
    start: lifecycle => compose(home, votesLost, log, lifecycle),
    started: () => clearFault(path),
    failed: cause => saveFault(path, cause),
    log,
  });
}

/** What every part of a node can use. */
interface Context extends Pick<Lifecycle, 'onStop' | 'restart' | 'fatal'> {
  readonly home: Home;
  readonly networkId: Hash;
  readonly module: CoreModule<unknown>;
  readonly log: Log & LogLevel;
  readonly metrics: Metrics;
  readonly requestFaults: ReturnType<typeof createRequestFaults>;
  readonly scheduler: Scheduler;
  /** Filled once the network runs. */
  readonly services: Map<string, Service>;
}

async function compose(home: Home, votesLost: boolean, log: Log & LogLevel, lifecycle: Lifecycle): Promise<Endpoints> {
  const { genesis } = home;
  const { onStop, restart, fatal } = lifecycle;
  const networkId = genesisId(genesis);
  const module = engines.get(genesis.consensus.engine)!;
  const requestFaults = createRequestFaults(log);
  const metrics: Metrics = createMetrics(() => ({
    ...ledger,
    ...consensus,
    firstHeight,
    self: home.validator?.self ?? null,
    damageFound: requestFaults.damageFound(),
    unreadyReasons: () => readiness(ports.chain, ports.node).reasons,
  }));
  const scheduler = createScheduler();
  const services = new Map<string, Service>();
  const context = { home, networkId, module, log, metrics, requestFaults, scheduler, services, onStop, restart, fatal };

  // First, so that a mistake in its files does not cost the time of a start.
  const guard = await startGuard(context);
  const ledger = await openLedger(context);
  await unseal(home.dataDirectory, home.nodeKey);
  const firstHeight = ledger.chain.final.header.height;
  const consensus = await createConsensus(context, ledger, votesLost);
  await consensus.agreement.start();
  startServices(context, ledger, consensus);
  const ports = createApiPorts(context, ledger, consensus);
  onStop(logReadiness(ports.node.unreadyReasons, log));
  const server = await openApi(context, ports, guard);
  onStop(() => server.close());
  if (home.config.metrics.enabled) {
    const access = { guard, hosts: home.config.rpc.hosts, isOpen: home.config.metrics.open };
    const metricsServer = await startMetricsServer(metrics, home.config.metrics.listen, scheduler, access);
    onStop(() => metricsServer.close());
  }
  onStop(() => consensus.waiters.close());
  const addresses = consensus.agreement.network.addresses();
  const { height } = ledger.chain.head.header;
  log.info({ rpc: server.url, addresses, genesisId: networkId, height }, 'the node is up');
  return { rpcUrl: server.url };
}

type Ledger = Awaited<ReturnType<typeof openLedger>>;

/** Opens the database, and restores from it the chain, the state and their indexes. */
async function openLedger(context: Context) {
  const { home, networkId, module, log, metrics, requestFaults, scheduler, onStop, fatal } = context;
  const { genesis, dataDirectory } = home;
  const { accountHistory, retention } = home.config.storage;
  // Recent transaction ids are read from these blocks, for deduplication: by the next start, and by nodes that download
  // a snapshot.
  const keptMs = Math.max(retention, SNAPSHOT_AGE_MS_MAX + 2 * genesis.limits.windowMs);
  const indexes = indexesOf(MODULE_APIS);
  const store = await openStore(dataDirectory, {
    genesisId: networkId,
    indexes,
    accountHistory,
    retention: { keptMs },
    votedMarker: home.votedMarker,
    failed: fatal,
    synced: metrics.synced,
    damaged: error => requestFaults.record('database', error),
  });
  onStop(() => store.close());
  const disk = watchDisk(dataDirectory, log);
  onStop(() => disk.stop());
  const cache = await openStateCache(dataDirectory, stateCacheMb(home.config) * MIB, fatal);
  onStop(() => cache.close());
  const progress = progressLog(log);
  const chain = await resumeChain(genesis, MODULES, store, cache, progress);
  await applySuccessions(chain, module.spec.certificate, store, cache);
  const stateIndexes = new Map<StateIndex, OpenStateIndex>();
  for (const index of indexes.state) {
    const opened = await openStateIndex(index, chain, store, cache.keys, read => progress(index.name, read));
    stateIndexes.set(index, opened);
  }
  const tokenNames = await createTokenNames(store);
  const versions = stateVersions(chain, store, scheduler);

  function updateIndexes({ changes, undo }: FinalBlock): void {
    for (const index of stateIndexes.values()) index.apply(changes);
    tokenNames.apply(changes);
    versions.prune(undo);
  }

  const state = stateReader(versions, store, tokenNames, stateIndexes);
  return { store, disk, cache, chain, versions, state, updateIndexes };
}

type Consensus = Awaited<ReturnType<typeof createConsensus>>;

/** Creates, without starting it, all that turns transactions into final blocks. */
async function createConsensus(context: Context, ledger: Ledger, votesLost: boolean) {
  const { home, networkId, module, log, metrics, requestFaults, scheduler, onStop, restart, fatal } = context;
  const { store, chain, cache, versions } = ledger;
  const { params } = home.genesis.consensus;
  const clock = createNetworkClock(params.driftMs, chain.rules.quorum, log);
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
  const agreement: Agreement = createAgreement({
    home,
    networkId,
    module,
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
      reportBlock(context, final, times);
    },
    restart,
    recordError: requestFaults.record,
    report: reportEquivocations(evidence.add, log),
  });
  const reader: ChainReader = chainReader({
    chain,
    store,
    agreement,
    spec: module.spec,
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
function createTransactionPath(context: Context, { chain, store }: Ledger, parts: TransactionPathParts) {
  const { home, metrics, scheduler, onStop, fatal } = context;
  const { certificate } = context.module.spec;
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
    trustsMembers: canTrustMembers(certificate),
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
      return peer && canTrustMembers(certificate) ? performance.now() - peer.since : null;
    },
    verify: transactions => verifyPooled(pool, verifier, chain.rules, transactions, 'peer'),
    publish: batch => agreement().network.rebroadcast(batch),
    pacer,
    fatal,
  });
  onStop(rebroadcast.stop);
  return { pool, intake, flush: batches.flush, recordBlock: throughput.recordBlock, stopPacer: pacer.stop };
}

function reportBlock({ log, metrics }: Context, { block, failures }: FinalBlock, times: BlockTimes): void {
  for (const failure of failures)
    log.error(
      { ...failure },
      'an operation was refused and undone because of a defect in this program: please report it',
    );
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
async function startVerifier({ home, log, onStop, fatal }: Context) {
  const { uncheckedSignatures } = home.config.bench;
  if (uncheckedSignatures)
    log.warn(
      { chainId: home.genesis.chainId },
      'CLIENT SIGNATURES ARE NOT CHECKED: anyone can act for anyone on this chain, which is for measurements alone',
    );
  const { workers } = home.config.verification;
  const count = workers === 'auto' ? verificationWorkers(availableParallelism()) : workers;
  const verificationPool = count === 0 || uncheckedSignatures ? null : await startVerificationPool(count, fatal);
  if (verificationPool) onStop(() => verificationPool.stop());
  const verifier = createVerifier({ uncheckedTransactions: uncheckedSignatures, pool: verificationPool });
  onStop(() => verifier.stop());
  return { verifier, verificationPool };
}

function startServices(context: Context, { state }: Ledger, { reader: chain, agreement }: Consensus): void {
  const { home, scheduler, requestFaults, services, onStop } = context;
  const { config, genesis, dataDirectory } = home;
  const own = { nodeKey: publicKeyOf(home.nodeKey), network: agreement.network, recordError: requestFaults.record };
  for (const { name, start } of MODULE_APIS) {
    if (start === undefined) continue;
    const service = startService(name, start, { ...own, chain, state, scheduler, config, genesis, dataDirectory });
    services.set(name, service);
    onStop(() => service.stop());
  }
}

function createApiPorts(context: Context, ledger: Ledger, consensus: Consensus): MethodPorts {
  const { home, requestFaults, scheduler } = context;
  const { spec } = context.module;
  const { chain, store, cache, versions } = ledger;
  const { agreement, clock, pool, intake, waiters, overdueMs } = consensus;
  const node = nodeReader({
    nodeKey: publicKeyOf(home.nodeKey),
    validator: home.validator,
    evidence: consensus.evidence.all,
    chain,
    store,
    spec,
    agreement,
    clock,
    overdueMs,
    uncheckedSignatures: home.config.bench.uncheckedSignatures,
    damageFound: requestFaults.damageFound,
  });
  return {
    chain: consensus.reader,
    state: ledger.state,
    submitter: submitter({ rules: chain.rules, chain, cache, pool, intake, waiters, scheduler, now: clock.now }),
    pool: poolReader(pool),
    prover: prover({ genesis: home.genesis, spec, chain, versions, store, scheduler }),
    node,
    lag: watchLag(consensus.reader, node),
    scheduler,
    services: context.services,
    log: context.log,
    readIndex: agreement.readIndex,
  };
}

function startGuard({ home, log, onStop }: Context): Promise<Guard> {
  const stopping = new AbortController();
  onStop(() => stopping.abort());
  const shouldLog = createLogThrottle();
  function onFault(error: unknown): void {
    const { code, message, hint } = error as Fault;
    if (shouldLog(message)) log.error({ code, hint }, message);
  }
  return openGuard(home.path, home.config, { signal: stopping.signal, onFault });
}

async function openApi(
  { home, log, metrics, requestFaults }: Context,
  ports: MethodPorts,
  guard: Guard,
): Promise<Server> {
  const shouldLog = createLogThrottle();
  const reporter: ServerReporter = {
    recordCall: metrics.called,
    recordThrottling: metrics.throttled,
    recordRefusal(limit, address) {
      metrics.refused(limit);
      if (shouldLog(limit)) log.warn({ limit, address }, 'the API has no room for more connections');
    },
    recordError: requestFaults.record,
  };
  const rpc = { ...home.config.rpc, connectionsMax: clientsAllowed(home.config, openFilesLimit(process.pid)) };
  try {
    return await startServer(rpc, {
      ...ports,
      methods: methods(ports, MODULE_APIS),
      modules: MODULE_APIS,
      reporter,
      guard,
      genesisFile: join(home.path, 'genesis.json'),
    });
  } catch (error) {
    throw listenFault(error, 'rpc', rpc.listen) ?? error;
  }
}
