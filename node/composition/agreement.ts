/**
 * Connects the consensus engine to the rest of the node: network, block and snapshot sync, ledger, store and mempool.
 * The files of `node/agreement/` each do one part of that.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { publicKeyOf } from '#crypto';
import { powerOf } from '../../consensus/quorum.ts';
import type { Chain, FinalBlock } from '../../ledger/chain.ts';
import { type CertificateRule, quorumForEngine } from '../../ledger/types/certificate.ts';
import { decode } from '../../ledger/types/codec.ts';
import { type Height, height as heightCodec, type PublicKey } from '../../ledger/types/ids.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import type { Agreement } from '../agreement/agreement.ts';
import { createBlockCompletion } from '../agreement/block-completion.ts';
import { type BlockTimer, createBlockTimer } from '../agreement/block-times.ts';
import { createCompactBlocks } from '../agreement/compact-blocks.ts';
import { watchConfig } from '../agreement/config-changes.ts';
import { createEngine, type Engine } from '../agreement/engine.ts';
import { createFinality } from '../agreement/finality.ts';
import { createHeldBlocks, type HeldBlocks } from '../agreement/held-blocks.ts';
import { createIncoming } from '../agreement/incoming.ts';
import { watchLedgerTime } from '../agreement/ledger-time.ts';
import { watchModules } from '../agreement/module-changes.ts';
import { createPerformer } from '../agreement/perform.ts';
import type { AgreementPorts } from '../agreement/ports.ts';
import { configOf, otherValidators } from '../agreement/registered-validators.ts';
import { capacityOfValidators, trackAbsent } from '../agreement/validator-capacity.ts';
import { STALL_HEARTBEATS } from '../limits.ts';
import type { Network } from '../network/network.ts';
import { createBuildBudget, quorumRoundTripMs } from '../proposer/build-budget.ts';
import { type Builder, createBuilder } from '../proposer/builder.ts';
import { createMiner, type Miner } from '../proposer/miner.ts';
import { createPendingWork, workIn } from '../proposer/pending-work.ts';
import { createQuorumGuard, type QuorumGuard, type RunningNode } from '../proposer/quorum-guard.ts';
import { type PauseWatch, watchPauses } from '../read-index/pause-watch.ts';
import { createReadIndex, progress, READ_TIMEOUT_MS, type ReadIndex } from '../read-index/read-index.ts';
import { executeNextSuccession } from '../state/resume.ts';
import { askOnce } from '../sync/client.ts';
import { type Peers, setUpPeers } from './peers.ts';
import { type Syncing, setUpSync } from './sync.ts';

interface ReadIndexParts {
  readonly chain: Pick<Chain, 'final'>;
  readonly engine: Pick<Engine, 'self' | 'progress'>;
  readonly network: Pick<Network, 'peerOf' | 'request'>;
  /** Starts block sync towards the height that a peer claims. */
  claimHeight(peer: PublicKey, height: Height): void;
}

const setUpReadIndex = (rule: CertificateRule, { chain, engine, network, claimHeight }: ReadIndexParts): ReadIndex =>
  createReadIndex({
    rule,
    final: () => ({ height: chain.final.header.height, validators: chain.final.validators }),
    async ask(validator) {
      if (validator === engine.self()) return engine.progress();
      const peer = network.peerOf(validator);
      const bytes = peer && (await askOnce(network.request, peer.key, { type: 'progress' }, READ_TIMEOUT_MS));
      const answer = bytes && decode(progress, bytes);
      return answer?.ok ? answer.value : null;
    },
    isAhead(validator, height) {
      const peer = network.peerOf(validator);
      if (peer) claimHeight(peer.key, height);
    },
  });

const validatorsOfPeers = (network: Pick<Network, 'peers'>): RunningNode[] =>
  network.peers().map(({ key, hello }) => ({ key, validator: hello.validator?.key ?? null }));

const setUpPauseWatch = (
  { home, chain, inForce, clock }: AgreementPorts,
  network: Pick<Network, 'peers' | 'request'>,
  claimHeight: Syncing['claimHeight'],
): PauseWatch =>
  watchPauses({
    rule: inForce.rule,
    final: () => ({
      height: chain.final.header.height,
      time: chain.final.header.time,
      validators: chain.final.validators,
    }),
    // The other node of a pair may have taken over.
    self: home.config.validator.standby ? null : (home.validator?.self ?? null),
    peers: () => validatorsOfPeers(network),
    async askHeight(peer) {
      const bytes = await askOnce(network.request, peer, { type: 'height' }, READ_TIMEOUT_MS);
      const answer = bytes && decode(heightCodec, bytes);
      return answer?.ok ? answer.value : null;
    },
    claimHeight,
    // The network clock goes by the monotonic one until it has been compared again.
    latestBlockTime: () => Math.max(clock.now(), Date.now()) + inForce.params.driftMs,
  });

/** Closing a connection discards what it has not sent, such as the news that this node leaves. */
const FAREWELL_MS = 20;

/** Creates what builds this node's blocks. */
function setUpProposer(
  ports: AgreementPorts,
  {
    engine,
    held,
    peers,
    sync,
    timer,
    quorumGuard,
  }: { engine: Engine; held: HeldBlocks; peers: Peers; sync: Syncing; timer: BlockTimer; quorumGuard: QuorumGuard },
): { miner: Miner; builder: Builder } {
  const { home, inForce, chain, cache, pool, verifier, log, fatal } = ports;
  const { params, rule } = inForce;
  const { network, exchange } = peers;
  const { signer, post, isStopped } = engine;
  const budget = createBuildBudget({
    params,
    roundTripMs: () => quorumRoundTripMs(chain.head.validators, rule, home.validator?.self ?? null, network.peers()),
    async measureLag() {
      const { height } = chain.final.header;
      const validators = network.validatorPeers();
      await Promise.all(validators.map(exchange.queryPeer)).catch(fatal);
      return Math.max(0, ...validators.map(({ key }) => height - (sync.networkHeight.heightOf(key) ?? height)));
    },
  });
  const miner = createMiner();
  const builder = createBuilder({
    rule,
    params,
    signer,
    chain,
    cache,
    pool,
    held,
    verifier,
    miner,
    budget,
    quorumGuard,
    log,
    now: ports.clock.now,
    post,
    executed: timer.executed,
    isStopped,
    fatal,
  });
  return { miner, builder };
}

/** The parts refer to each other, so functions here use some before they are defined. None runs before the start. */
function createParts(ports: AgreementPorts) {
  const { home, module, store, chain, pool, verifier, finalityWaiters, clock, log, fatal } = ports;
  const { params, rule, limits } = ports.inForce;
  const held = createHeldBlocks();
  const compacts = createCompactBlocks(pool, leaf => ports.intake.peerSignatures.find(leaf), held.isWanted, limits);
  for (const block of store.recovered.pending) held.keep(block);

  const engine: Engine = createEngine(ports, held, {
    observe: event => timer.observe(event),
    perform: effect => performer.perform(effect),
    // Peers read a hello only once. They connect again within a second.
    bindingChanged() {
      peers.membership.bindingChanged();
      network.disconnectAll('REPLACED');
    },
    hasQuorum() {
      const { validators } = chain.head;
      const reached = peers.membership.reachedValidators(true);
      const power = powerOf(validators, key => key === home.validator?.self || reached.has(key));
      return power >= quorumForEngine(ports.inForce.spec().name)(totalPower(validators));
    },
    checkQuorum: () => peers.membership.probeValidators(),
  });
  const { envelopes, post, now, certified } = engine;
  const timer = createBlockTimer(ports, now);
  const peers: Peers = setUpPeers(ports, {
    engine,
    held,
    incoming: () => incoming,
    sync: () => sync,
    pauses: () => pauses,
  });
  const { network, outages } = peers;
  const self = { key: publicKeyOf(home.nodeKey), validator: home.validator?.self ?? null };
  const quorumGuard = createQuorumGuard({
    chain,
    running: () => [self, ...validatorsOfPeers(network)],
    now: clock.now,
  });
  const finality = createFinality({
    chain,
    store,
    pool,
    finalityWaiters,
    now,
    isWithheld: quorumGuard.wouldStop,
    certified,
    applied,
    finalised,
    fatal,
    succession: () => executeNextSuccession(chain, module.spec.certificate),
  });
  const sync = setUpSync(ports, { network, outages, finality, engine, timer });
  const incoming = createIncoming({
    envelopes,
    verifier,
    held,
    compacts,
    chain,
    post,
    claimHeight: sync.claimHeight,
    proposed(peer, header) {
      sync.networkHeight.noteClaim(peer, header.height - 1);
      sync.forkDetector.observe(peer, header);
    },
  });
  const readIndex = rule && setUpReadIndex(rule, { chain, engine, network, claimHeight: sync.claimHeight });
  const pauses: PauseWatch = setUpPauseWatch(ports, network, sync.claimHeight);
  const { miner, builder } = setUpProposer(ports, { engine, held, peers, sync, timer, quorumGuard });
  const complete = createBlockCompletion({ request: network.request, held, compacts, incoming, fatal });
  const blocks = { held, compacts, complete };
  const performer = createPerformer(ports, { engine, blocks, peers, sync, finality, builder, timer });
  let inLastBlock = 0;
  const pendingWork = createPendingWork(
    () => workIn(pool, inLastBlock),
    work => post({ type: 'work', ...work }),
  );
  const checkLedgerTime = watchLedgerTime(params, clock.now, log);
  const logConfigChanges = watchConfig(chain.rules, chain.head, log);
  const logModuleChanges = watchModules(chain.rules.host, chain.head, log);

  /** The ledger has a new head: informs the engine and releases what older heights needed. */
  function applied(): void {
    const { id, header } = chain.head;
    timer.applied();
    // Before the blocks are dropped: until the engine knows the new head, any event may make it persist that block.
    pendingWork.report();
    held.prune(chain.final.header.height);
    compacts.prune(header.height);
    post({ type: 'applied', head: id, header, config: configOf(chain.rules, chain.head) });
    performer.retryOrphans();
    logConfigChanges(chain.head);
    logModuleChanges(chain.head);
  }

  function finalised(block: FinalBlock): void {
    inLastBlock = block.block.transactions.length;
    // The block may have revoked nodes. They are disconnected at once, or as soon as this ledger is up to date.
    network.disconnectUnadmitted();
    peers.membership.finalised(block.changes);
    sync.feed.finalised(block.block.header.height);
    if (clock.now() - block.block.header.time < STALL_HEARTBEATS * params.heartbeatMs) {
      sync.client.caughtUp();
      store.recordCatchUp().catch(fatal);
    }
    checkLedgerTime(block.block.header.time);
    builder.finalised(block.block);
    ports.finalised(block, timer.timesOf(block.block));
    readIndex?.finalised();
    pauses.finalised();
  }

  return { engine, peers, sync, incoming, miner, pendingWork, readIndex, pauses, quorumGuard };
}

export function createAgreement(ports: AgreementPorts): Agreement {
  const { home, inForce, chain, fatal } = ports;
  const { engine, peers, sync, incoming, miner, pendingWork, readIndex, pauses, quorumGuard } = createParts(ports);
  const { network, membership, clockSync } = peers;
  const { networkHeight, forkDetector } = sync;
  const absent = trackAbsent(engine.missing, inForce.params, () => performance.now());

  return {
    network,
    membership,
    readIndex,
    pauses,
    quorumGuard,
    standby: engine.standby,
    status: engine.status,
    now: engine.now,
    blocksBehind: () =>
      Math.max(0, Math.max(networkHeight.height(), engine.status().target ?? 0) - chain.final.header.height),
    heightOf: networkHeight.heightOf,
    polls: sync.polls,
    forkReason: forkDetector.reason,
    signer: engine.signer,
    signerFault: () => engine.signer?.fault ?? null,
    capacity: () => capacityOfValidators(chain.head.validators, absent(), inForce.rule, engine.self(), network.peers()),
    transactionsArrived(transactions) {
      incoming.transactionsArrived(transactions);
      pendingWork.arrived(transactions.length);
    },
    async start() {
      await membership.start();
      if (engine.isStopped()) return;
      await network.start();
      if (engine.isStopped()) return;
      sync.feed.start();
      if (otherValidators(chain.head, home.validator?.self).length === 0) engine.start();
      else new Promise<void>(clockSync.whenChecked).then(engine.start).catch(fatal);
    },
    async stop() {
      engine.stop();
      readIndex?.stop();
      pauses.stop();
      clockSync.stop();
      peers.exchange.stop();
      await sync.stop();
      await miner.stop();
      membership.leave();
      if (network.peers().length > 0) await sleep(FAREWELL_MS);
      await network.stop();
      await peers.offer?.close();
    },
  };
}
