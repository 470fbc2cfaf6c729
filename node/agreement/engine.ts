/** Hosts the consensus engine: its clock, its driver, and the signer and the record of its votes. */

import type { ConsensusCore, Event, Status } from '../../consensus/core.ts';
import type { Chain } from '../../ledger/chain.ts';
import { assert } from '../../ledger/types/assert.ts';
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { BlockId, Millis, NodeId } from '../../ledger/types/ids.ts';
import { createMonotonicClock } from '../clock.ts';
import type { Progress } from '../read-index/read-index.ts';
import { leaseMsOf } from '../signer/lease/wire.ts';
import { openSigner, type Signer, type SignerPorts } from '../signer/signer.ts';
import { openStandby, type Standby } from '../standby/standby.ts';
import { createDriver, type Driver, type HostEffect, type PersistEffect } from './driver.ts';
import { createEnvelopes, type Envelopes } from './envelope.ts';
import { detectForgottenVotes, type ForgottenVotes } from './forgotten-votes.ts';
import type { HeldBlocks } from './held-blocks.ts';
import { createOwnVotes, type OwnVotes } from './own-votes.ts';
import type { AgreementPorts } from './ports.ts';
import { configOf } from './registered-validators.ts';

export interface Engine<M = unknown> {
  readonly envelopes: Envelopes<M>;
  /** null for an observer, which sends no consensus messages. */
  readonly signer: Signer | null;
  /** The signer again, if this node is one of a standby pair. */
  readonly standby: Standby | null;
  /** The validator that this node acts for; null for an observer, and for a standby. */
  self(): NodeId | null;
  /** How far that validator has voted; null unless this node is sure to know. */
  progress(): Progress | null;
  /** The engine's clock, which never decreases. */
  now(): Millis;
  post(event: Event<M>): void;
  status(): Status;
  /** Whether this validator has lost its votes, and has not heard from a quorum with records. */
  isRecoveryBlocked(): boolean;
  /** The validators that the engine has not heard from; none before its start. */
  missing(): readonly NodeId[];
  /** Must see each certificate before its block becomes final, to notice votes that this node has forgotten. */
  readonly certified: ForgottenVotes['certified'];
  start(): void;
  stop(): void;
  /** Whether the node is stopping. No block is executed then, because the state may be closed. */
  isStopped(): boolean;
}

/** None of these is called before `createEngine` has returned. */
export interface EngineBindings {
  observe(event: Event<unknown>): void;
  perform(effect: HostEffect<unknown>): void;
  /** This node has begun or ceased to act for its validator. */
  bindingChanged(): void;
  /** Whether it reaches validators that are a quorum with its own. */
  hasQuorum(): boolean;
  checkQuorum(): void;
}

const VOTES_MISSING =
  'this validator has no record of its votes, and its key may have voted: it waits for a quorum of validators ' +
  'with records, or for --votes-lost; if its data/ is only away, stop the node and put that back; ' +
  'see "Lost votes" in docs/recovery.md';

const hasLostVotes = ({ inForce }: AgreementPorts, votes: OwnVotes): boolean =>
  inForce.rule !== null && votes.missing() === 'lost';

/** A core that acts for `self`, and its driver. */
interface Run {
  readonly self: NodeId | null;
  readonly core: ConsensusCore<unknown>;
  readonly driver: Driver<unknown>;
}

function startRun({ self, driver }: Run, ports: AgreementPorts, votes: OwnVotes): void {
  const { store, chain, votesLost, log } = ports;
  if (self !== null && hasLostVotes(ports, votes) && !votesLost) log.warn({}, VOTES_MISSING);
  const { id, header } = chain.head;
  driver.start({
    records: votes.records(),
    blocks: store.recovered.pending
      .filter(block => block.header.height > header.height)
      .map(block => ({ id: block.id, header: block.header })),
    head: id,
    header,
    config: configOf(chain.rules, chain.head),
    votesLost,
    isNew: votes.missing() === 'new',
  });
}

function bodyOf(id: BlockId, held: HeldBlocks, chain: Chain): IdentifiedBlock {
  const block = held.get(id) ?? chain.candidate(id)?.block;
  assert(block, 'the engine persists a block whose body is missing');
  return block;
}

interface SignerBindings extends Pick<Engine, 'self'>, Pick<ForgottenVotes, 'refused'>, EngineBindings {
  actFor(self: NodeId | null): void;
}

/** Opens the signer of this node's validator. Its reports decide whom the engine acts for, and from which votes. */
function signerOf(ports: AgreementPorts, votes: OwnVotes, engine: SignerBindings): Pick<Engine, 'signer' | 'standby'> {
  const { validator, genesis, nodeKey, config } = ports.home;
  if (validator === null) return { signer: null, standby: null };
  const signerPorts: SignerPorts = {
    ...validator,
    chainId: genesis.chainId,
    nodeKey,
    log: ports.log,
    refused: engine.refused,
    hasRecord: votes.hasRecord,
    heardOfKey(use) {
      const before = votes.missing();
      votes.hear(use);
      if (engine.self() !== null && votes.missing() !== before) engine.actFor(engine.self());
    },
    signerAnswered: ports.signerAnswered,
    bound: engine.bindingChanged,
  };
  if (!config.validator.standby) return { signer: openSigner(signerPorts), standby: null };
  const standby = openStandby({
    ...signerPorts,
    leaseMs: leaseMsOf(genesis.consensus.params),
    fitness: () => ({ height: ports.chain.final.header.height, hasQuorum: engine.hasQuorum() }),
    checkQuorum: engine.checkQuorum,
    votes: votes.all,
    promoted(inherited) {
      if (inherited !== null) votes.inherit(inherited);
      engine.actFor(validator.self);
    },
    demoted: () => engine.actFor(null),
    superseded: votes.discard,
  });
  return { signer: standby, standby };
}

type VotingEngine = Pick<Engine, 'self' | 'stop'> & { isVoting(): boolean };

function watchVotes(ports: AgreementPorts, votes: OwnVotes, engine: VotingEngine): ForgottenVotes {
  const { home, store, log, fatal } = ports;
  return detectForgottenVotes({
    // The operator has accepted that the record of votes is lost. While the node syncs it will see votes that it has
    // forgotten.
    self: ports.votesLost ? null : (home.validator?.self ?? null),
    hasWaited: !votes.hasRecord() && !home.config.validator.standby,
    isVoting: engine.isVoting,
    isNew: () => engine.self() !== null && votes.missing() === 'new',
    hasBlock: votes.mayBeFor,
    // The engine stops first, so that no further vote is sent. The block that has revealed the missing votes is not
    // stored before the record is deleted.
    discardVotes() {
      engine.stop();
      store.clearRecords().then(ports.restart, fatal);
    },
    fatal,
    log,
  });
}

export function createEngine(ports: AgreementPorts, held: HeldBlocks, bindings: EngineBindings): Engine {
  const { home, module, store, chain, fatal } = ports;
  const { chainId, consensus } = home.genesis;
  /**
   * Validators only vote for a block once their clocks are within `driftMs` of its time. If the last block is dated
   * further ahead, because most clocks were wrong, the next one is too, and this validator must not find it too early.
   */
  const earliestTime = (): Millis => chain.head.header.time - ports.inForce.params.driftMs;
  let isStarted = false;
  // Block sync and arriving transactions read this clock before the engine starts. It must not follow the machine's
  // clock until that is synchronised: it could not go back.
  const now = createMonotonicClock(() => Math.max(earliestTime(), isStarted ? ports.clock.now() : 0));
  let isStopped = false;
  /** A new core must be told again. */
  let work: Event<unknown> = { type: 'work', since: null };
  const votes = createOwnVotes(store, home.validator, fatal);

  function persist({ writes, blocks }: PersistEffect): () => Promise<void> {
    const bodies = blocks.map(id => bodyOf(id, held, chain));
    votes.note(writes, bodies);
    standby?.replicate();
    return () => store.persist(writes, bodies);
  }

  function createRun(self: NodeId | null): Run {
    const core = module.create({ self, chainId, params: consensus.params, own: consensus.own, seed: ports.seed });
    return { self, core, driver: createDriver({ core, now, persist, perform: bindings.perform, fatal }) };
  }

  /** To the core, a takeover is a restart from the votes of the other node. So is news about a key without votes. */
  function actFor(self: NodeId | null): void {
    if (isStopped) return;
    run.driver.stop();
    run = createRun(self);
    run.driver.post(work);
    bindings.bindingChanged();
    if (isStarted) startRun(run, ports, votes);
  }

  function stop(): void {
    run.driver.stop();
    signer?.close();
  }

  const self = (): NodeId | null => run.self;
  // Block sync may deliver blocks before the engine has started.
  const isVoting = (): boolean =>
    (standby?.holdsLease() ?? true) && (isStarted ? run.core.status().voting : votes.hasRecord());
  const { certified, refused } = watchVotes(ports, votes, { self, isVoting, stop });
  const { signer, standby } = signerOf(ports, votes, { ...bindings, self, refused, actFor });
  let run = createRun(standby ? null : (home.validator?.self ?? null));

  function status(): Status {
    const isSigned = !signer?.fault && (standby?.holdsLease() ?? true);
    return isSigned ? run.core.status() : { ...run.core.status(), voting: false };
  }

  return {
    envelopes: createEnvelopes(chainId, module, { claims: message => run.core.claims(message) }),
    signer,
    standby,
    self,
    progress() {
      const final = chain.final.header.height;
      return status().voting ? { final, voted: Math.max(final, votes.height()) } : null;
    },
    now,
    post(event) {
      if (event.type === 'work') work = event;
      bindings.observe(event);
      run.driver.post(event);
    },
    status,
    isRecoveryBlocked: () => (isStarted ? run.core.status().isRecoveryBlocked === true : hasLostVotes(ports, votes)),
    missing: () => (isStarted ? run.core.status().missing : []),
    certified,
    start() {
      isStarted = true;
      startRun(run, ports, votes);
    },
    stop() {
      isStopped = true;
      stop();
    },
    isStopped: () => isStopped,
  };
}
