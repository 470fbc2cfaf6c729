/** Hosts the consensus engine: its clock, its driver, and the signer and the record of its votes. */

import type { Event, Resume, Status } from '../../consensus/core.ts';
import { assert } from '../../ledger/types/assert.ts';
import type { Millis, NodeId } from '../../ledger/types/ids.ts';
import { createMonotonicClock } from '../clock.ts';
import type { Progress } from '../read-index/read-index.ts';
import { leaseMsOf } from '../signer/lease/wire.ts';
import { openSigner, type Signer, type SignerPorts } from '../signer/signer.ts';
import { openStandby, type Standby } from '../standby/standby.ts';
import { createDriver, type Driver, type HostEffect } from './driver.ts';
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

function resumeOf({ store, chain, votesLost }: AgreementPorts, votes: OwnVotes): Resume {
  const { id, header } = chain.head;
  return {
    records: votes.records(),
    blocks: store.recovered.pending
      .filter(block => block.header.height > header.height)
      .map(block => ({ id: block.id, header: block.header })),
    head: id,
    header,
    config: configOf(chain.rules, chain.head),
    votesLost,
    isNew: votes.missing() === 'new',
  };
}

export function createEngine(ports: AgreementPorts, held: HeldBlocks, bindings: EngineBindings): Engine {
  const { home, module, store, chain, log, fatal } = ports;
  const { genesis, validator } = home;
  const { chainId } = genesis;
  const { params, own } = genesis.consensus;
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
  const votes = createOwnVotes(store, validator, fatal);
  const hasLostVotes = (): boolean => ports.inForce.rule !== null && votes.missing() === 'lost';

  /** Creates a core that acts for `self`, and its driver. */
  function createRun(self: NodeId | null) {
    const core = module.create({ self, chainId, params, own, seed: ports.seed });
    const driver: Driver<unknown> = createDriver({
      core,
      now,
      persist({ writes, blocks }) {
        const bodies = blocks.map(id => {
          const block = held.get(id) ?? chain.candidate(id)?.block;
          assert(block, 'the engine persists a block whose body is missing');
          return block;
        });
        votes.note(writes, bodies);
        standby?.replicate();
        return () => store.persist(writes, bodies);
      },
      perform: bindings.perform,
      fatal,
    });
    function start(): void {
      if (self !== null && hasLostVotes() && !ports.votesLost) log.warn({}, VOTES_MISSING);
      driver.start(resumeOf(ports, votes));
    }
    return { self, core, driver, start };
  }

  /** To the core, a takeover is a restart from the votes of the other node. So is news about a key without votes. */
  function actFor(self: NodeId | null): void {
    if (isStopped) return;
    run.driver.stop();
    run = createRun(self);
    run.driver.post(work);
    bindings.bindingChanged();
    if (isStarted) run.start();
  }

  function stop(): void {
    run.driver.stop();
    signer?.close();
  }

  const forgottenVotes = detectForgottenVotes({
    // The operator has accepted that the record of votes is lost. While the node syncs it will see votes that it has
    // forgotten.
    self: ports.votesLost ? null : (validator?.self ?? null),
    hasWaited: !votes.hasRecord() && !home.config.validator.standby,
    // Block sync may deliver blocks before the engine has started.
    isVoting: () => (standby?.holdsLease() ?? true) && (isStarted ? run.core.status().voting : votes.hasRecord()),
    isNew: () => run.self !== null && votes.missing() === 'new',
    hasBlock: votes.mayBeFor,
    // The engine stops first, so that no further vote is sent. The block that has revealed the missing votes is not
    // stored before the record is deleted.
    discardVotes() {
      stop();
      store.clearRecords().then(ports.restart, fatal);
    },
    fatal,
    log,
  });
  const signerPorts: SignerPorts | null = validator && {
    ...validator,
    chainId,
    nodeKey: home.nodeKey,
    log,
    refused: forgottenVotes.refused,
    hasRecord: votes.hasRecord,
    heardOfKey(use) {
      const before = votes.missing();
      votes.hear(use);
      if (run.self !== null && votes.missing() !== before) actFor(run.self);
    },
    signerAnswered: ports.signerAnswered,
    bound: bindings.bindingChanged,
  };
  const standby: Standby | null =
    signerPorts && home.config.validator.standby
      ? openStandby({
          ...signerPorts,
          leaseMs: leaseMsOf(params),
          fitness: () => ({ height: chain.final.header.height, hasQuorum: bindings.hasQuorum() }),
          checkQuorum: bindings.checkQuorum,
          votes: votes.all,
          promoted(inherited) {
            if (inherited !== null) votes.inherit(inherited);
            actFor(signerPorts.self);
          },
          demoted: () => actFor(null),
          superseded: votes.discard,
        })
      : null;
  const signer: Signer | null = standby ?? (signerPorts && openSigner(signerPorts));
  let run = createRun(standby ? null : (validator?.self ?? null));

  function status(): Status {
    const isSigned = !signer?.fault && (standby?.holdsLease() ?? true);
    return isSigned ? run.core.status() : { ...run.core.status(), voting: false };
  }

  return {
    envelopes: createEnvelopes(chainId, module, { claims: message => run.core.claims(message) }),
    signer,
    standby,
    self: () => run.self,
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
    isRecoveryBlocked: () => (isStarted ? run.core.status().isRecoveryBlocked === true : hasLostVotes()),
    missing: () => (isStarted ? run.core.status().missing : []),
    certified: forgottenVotes.certified,
    start() {
      isStarted = true;
      run.start();
    },
    stop() {
      isStopped = true;
      stop();
    },
    isStopped: () => isStopped,
  };
}
