/**
 * Connects the consensus engine to the rest of the node: network, block and snapshot sync, ledger, store and mempool.
 * The files of `node/agreement/` each do one part of that.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { publicKeyOf } from '#crypto';
import { powerOf } from '../../consensus/quorum.ts';
import type { Chain, FinalBlock } from '../../ledger/chain.ts';
import { type CertificateRule, quorumForEngine } from '../../ledger/types/certificate.ts';
import { height as heightCodec } from '../../ledger/types/ids.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import type { Agreement } from '../agreement/agreement.ts';
import { createBlockCompletion } from '../agreement/block-completion.ts';
import { createBlockTimer, watchLedgerTime } from '../agreement/block-times.ts';
import { createCompactBlocks } from '../agreement/compact-blocks.ts';
import { watchConfig } from '../agreement/config-changes.ts';
import { createEngine, type Engine } from '../agreement/engine.ts';
import { createFinality } from '../agreement/finality.ts';
import { createHeldBlocks } from '../agreement/held-blocks.ts';
import { createIncoming } from '../agreement/incoming.ts';
import { createPerformer } from '../agreement/perform.ts';
import type { AgreementPorts } from '../agreement/ports.ts';
import { configOf, otherValidators } from '../agreement/registered-validators.ts';
import { capacityOfValidators, trackAbsent } from '../agreement/validator-capacity.ts';
import { STALL_HEARTBEATS } from '../limits.ts';
import type { Network } from '../network/network.ts';
import { type BuildBudget, createBuildBudget, quorumRoundTripMs } from '../proposer/build-budget.ts';
import { type Builder, type BuilderPorts, createBuilder } from '../proposer/builder.ts';
import { createMiner } from '../proposer/miner.ts';
import { createPendingWork, workIn } from '../proposer/pending-work.ts';
import { createQuorumGuard, type QuorumGuard, type RunningNode } from '../proposer/quorum-guard.ts';
import { type PauseWatch, watchPauses } from '../read-index/pause-watch.ts';
import { createReadIndex, progress, READ_TIMEOUT_MS, type ReadIndex } from '../read-index/read-index.ts';
import { executeNextSuccession } from '../state/resume.ts';
import { askOnce } from '../sync/client.ts';
import { type Peers, setUpPeers } from './peers.ts';
import { type Syncing, setUpSync } from './sync.ts';

const readIndexOf = (rule: CertificateRule, chain: Chain, engine: Engine, network: Network, sync: Syncing): ReadIndex =>
  createReadIndex({
    rule,
    final: () => ({ height: chain.final.header.height, validators: chain.final.validators }),
    async ask(validator) {
      if (validator === engine.self()) return engine.progress();
      const peer = network.peerOf(validator);
      return peer && askOnce(network.request, peer.key, { type: 'progress' }, progress, READ_TIMEOUT_MS);
    },
    isAhead(validator, height) {
      const peer = network.peerOf(validator);
      if (peer) sync.claimHeight(peer.key, height);
    },
  });

const validatorsOfPeers = (network: Pick<Network, 'peers'>): RunningNode[] =>
  network.peers().map(({ key, hello }) => ({ key, validator: hello.validator?.key ?? null }));

const pauseWatchOf = ({ home, chain, inForce, clock }: AgreementPorts, network: Network, sync: Syncing): PauseWatch =>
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
    askHeight: peer => askOnce(network.request, peer, { type: 'height' }, heightCodec, READ_TIMEOUT_MS),
    claimHeight: sync.claimHeight,
    // The network clock goes by the monotonic one until it has been compared again.
    latestBlockTime: () => Math.max(clock.now(), Date.now()) + inForce.params.driftMs,
  });

/** Closing a connection discards what it has not sent, such as the news that this node leaves. */
const FAREWELL_MS = 20;

function buildBudgetOf(ports: AgreementPorts, { network, exchange }: Peers, sync: Syncing): BuildBudget {
  const { home, chain, fatal } = ports;
  const { params, rule } = ports.inForce;
  return createBuildBudget({
    params,
    roundTripMs: () => quorumRoundTripMs(chain.head.validators, rule, home.validator?.self ?? null, network.peers()),
    async measureLag() {
      const { height } = chain.final.header;
      const validators = network.validatorPeers();
      await Promise.all(validators.map(exchange.queryPeer)).catch(fatal);
      return Math.max(0, ...validators.map(({ key }) => height - (sync.networkHeight.heightOf(key) ?? height)));
    },
  });
}

type BuilderParts = Pick<BuilderPorts, 'held' | 'miner' | 'budget' | 'quorumGuard' | 'executed'>;

function builderOf(ports: AgreementPorts, { signer, post, isStopped }: Engine, parts: BuilderParts): Builder {
  const { rule, params } = ports.inForce;
  return createBuilder({ ...ports, ...parts, rule, params, signer, post, isStopped, now: ports.clock.now });
}

function quorumGuardOf({ home, chain, clock }: AgreementPorts, network: Network): QuorumGuard {
  const self = { key: publicKeyOf(home.nodeKey), validator: home.validator?.self ?? null };
  return createQuorumGuard({ chain, running: () => [self, ...validatorsOfPeers(network)], now: clock.now });
}

/** Whether the validators that answer promptly are a quorum with the one of this node. */
function reachesQuorum({ home, chain, inForce }: AgreementPorts, { membership }: Peers): boolean {
  const { validators } = chain.head;
  const reached = membership.reachedValidators(true);
  const power = powerOf(validators, key => key === home.validator?.self || reached.has(key));
  return power >= quorumForEngine(inForce.spec().name)(totalPower(validators));
}

/** The parts refer to each other, so functions here use some before they are defined. None runs before the start. */
function createParts(ports: AgreementPorts) {
  const { module, store, chain, pool, clock, log, fatal } = ports;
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
    hasQuorum: () => reachesQuorum(ports, peers),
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
  const quorumGuard = quorumGuardOf(ports, network);
  const finality = createFinality({
    ...ports,
    now,
    isWithheld: quorumGuard.wouldStop,
    certified,
    applied,
    finalised,
    succession: () => executeNextSuccession(chain, module.spec.certificate),
  });
  const sync = setUpSync(ports, { network, outages, finality, engine, timer });
  const incoming = createIncoming({
    ...ports,
    envelopes,
    held,
    compacts,
    post,
    claimHeight: sync.claimHeight,
    proposed(peer, header) {
      sync.networkHeight.noteClaim(peer, header.height - 1);
      sync.forkDetector.observe(peer, header);
    },
  });
  const readIndex = rule && readIndexOf(rule, chain, engine, network, sync);
  const pauses: PauseWatch = pauseWatchOf(ports, network, sync);
  const miner = createMiner();
  const budget = buildBudgetOf(ports, peers, sync);
  const builder = builderOf(ports, engine, { held, miner, budget, quorumGuard, executed: timer.executed });
  const complete = createBlockCompletion({ request: network.request, held, compacts, incoming, fatal });
  const blocks = { held, compacts, complete };
  const performer = createPerformer(ports, { engine, blocks, peers, sync, finality, builder, timer });
  let inLastBlock = 0;
  const pendingWork = createPendingWork(
    () => workIn(pool, inLastBlock),
    work => post({ type: 'work', ...work }),
  );
  const checkLedgerTime = watchLedgerTime(params, clock.now, log);
  const logConfigChanges = watchConfig(chain, log);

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
    logConfigChanges();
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
