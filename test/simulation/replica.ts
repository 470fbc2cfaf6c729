/**
 * One simulated node. The driver, ledger, mempool and held blocks are real. The disk may lose unsynced data, the clock
 * is inaccurate, and the node may crash before any effect. `perform.ts` executes the effects.
 */

import type { ConsensusCore, Event } from '../../consensus/core.ts';
import { createAdmissionContext } from '../../ledger/admission.ts';
import type { Chain } from '../../ledger/chain.ts';
import { epochOf } from '../../ledger/chain-config.ts';
import { createMempool, type Mempool } from '../../ledger/mempool/mempool.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Header } from '../../ledger/types/header.ts';
import type { BlockId, Millis, NodeId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { createDriver, type Driver } from '../../node/agreement/driver.ts';
import { createHeldBlocks, type HeldBlocks } from '../../node/agreement/held-blocks.ts';
import { configOf } from '../../node/agreement/registered-validators.ts';
import { UNSOLICITED_HEIGHTS_MAX } from '../../node/limits.ts';
import { isSameWork, NO_WORK, type Work, workIn } from '../../node/proposer/pending-work.ts';
import type { Timers } from '../../server/scheduling/timers.ts';
import { recordCoverage } from './checks.ts';
import { type Clock, durationOf, newClock, readClock } from './clock.ts';
import { type Clocks, startClocks } from './clock-sync.ts';
import { type Disk, dropDatabase, newDisk, wipeDisk } from './disk.ts';
import { shouldInject } from './fault-injection.ts';
import { transferOf } from './ledger-model.ts';
import { handleMessage } from './message-handler.ts';
import { onWipe } from './node-checks.ts';
import type { Packet } from './packet.ts';
import { perform } from './perform.ts';
import { resumeChain } from './resume.ts';
import { loseUnsynced, loseUnwritten, type Opened, openStore, persist, type Store } from './store.ts';
import { CHAIN_ID } from './stub-blocks.ts';
import { peerKeyOf } from './stub-keys.ts';
import {
  connect,
  disconnectAll,
  handleHello,
  newSyncHost,
  receiveAnswer,
  type SyncHost,
  serveQuestion,
  setPeerHeight,
} from './sync.ts';
import { schedule, type World } from './world.ts';

/** The state of a running process. A crash discards it. */
export interface Runtime {
  readonly core: ConsensusCore<unknown>;
  readonly driver: Driver<unknown>;
  readonly store: Store;
  readonly chain: Chain;
  readonly pool: Mempool;
  readonly held: HeldBlocks;
  /** Blocks that cannot be validated before their parent. */
  readonly orphans: Set<BlockId>;
  /** Jobs of the proof-of-work searches in progress. */
  readonly mining: Set<string>;
  readonly syncing: SyncHost;
  /** null if the node goes by its machine's clock, see {@link World.clockSync}. */
  readonly clocks: Clocks | null;
  /** The latest time that the node has read: local time never goes back. */
  latestTime: Millis;
  reportedWork: Work;
  /** The number of transactions in the newest final block. */
  inLastBlock: number;
}

export interface Replica {
  readonly slot: number;
  /** The validator key; null for an observer. */
  readonly key: NodeId | null;
  /** A Byzantine replica may break the protocol, so its statements and blocks are not checked. */
  readonly byzantine: boolean;
  /** null while the node is down. */
  runtime: Runtime | null;
  /** Counts restarts. Events that were scheduled in an earlier incarnation are dropped. */
  incarnation: number;
  readonly disk: Disk;
  readonly genesis: Header;
  readonly clock: Clock;
  /** The events that wait until the pause ends; null if the node is not paused. */
  paused: (() => void)[] | null;
  /** The operator lets the validator vote although its vote records are lost (`node start --votes-lost`). */
  votesLost: boolean;
  /** The disk was wiped and the validator has not voted since. */
  wiped: boolean;
}

export const newReplica = (slot: number, key: NodeId | null, byzantine: boolean, genesis: Header): Replica => ({
  slot,
  key,
  byzantine,
  genesis,
  runtime: null,
  incarnation: 0,
  disk: newDisk(),
  clock: newClock(),
  paused: null,
  votesLost: false,
  wiped: false,
});

/** Time until an operator notices a damaged log and wipes the disk. */
const OPERATOR_MS = 1000;
/** Errors that end a process because it cannot write its log. It can be started again. */
const WRITE_FAULTS: readonly string[] = ['DISK_FULL', 'LOG_WRITE_FAILED', 'LOG_SYNC_FAILED'];

/** The header of the latest final block; while the node is down, of the latest one on disk. */
export function tip({ runtime, disk, genesis }: Replica): Header {
  return runtime?.chain.final.header ?? disk.blocks.at(-1)?.block.header ?? genesis;
}

/** The engine's clock. */
export function localTime(world: World, { runtime, clock }: Replica): Millis {
  if (runtime?.clocks) return runtime.clocks.engine();
  const now = Math.max(runtime?.latestTime ?? 0, readClock(clock, world.now));
  if (runtime !== null) runtime.latestTime = now;
  return now;
}

/** The clock by which blocks are dated. */
export const networkTime = (world: World, replica: Replica): Millis =>
  replica.runtime?.clocks?.network() ?? localTime(world, replica);

/**
 * Starts a node. If its disk is full or damaged, it starts later: when there is space again, or after an operator has
 * wiped it.
 */
export function start(world: World, replica: Replica): void {
  const opened = open(world, replica);
  if (opened === null) return;
  const { key } = replica;
  const { params, profile, model } = world;
  const { store } = opened;
  const chain = resumeChain(world, replica, opened);
  const seed = BigInt(world.seed * 1000 + replica.slot * 100 + replica.incarnation);
  const core = profile.module.create({
    self: key,
    chainId: CHAIN_ID,
    params,
    own: model.genesis.consensus.own,
    seed,
  });
  const held = createHeldBlocks();
  const { header } = chain.head;
  const pending = store.logState.pending().filter(each => each.header.height > header.height);
  for (const block of pending) held.keep(block);
  if (replica.incarnation > 0) recordCoverage(world.checks, 'restart');
  if (header.height > 0 && replica.incarnation > 0) recordCoverage(world.checks, 'recovered from disk');
  const runtime: Runtime = {
    core,
    store,
    chain,
    held,
    pool: createMempool(chain.rules),
    orphans: new Set(),
    mining: new Set(),
    latestTime: 0,
    reportedWork: NO_WORK,
    inLastBlock: 0,
    syncing: newSyncHost(),
    driver: driverOf(world, replica, core),
    clocks: world.clockSync ? startClocks(world, replica, chain, world.clockSync.busyMs) : null,
  };
  replica.runtime = runtime;
  const startEngine = (): void => {
    // Block sync may have moved the head meanwhile.
    const { id, header } = chain.head;
    runtime.driver.start({
      records: new Map(store.logState.records),
      blocks: pending.filter(each => each.header.height > header.height).map(({ id, header }) => ({ id, header })),
      head: id,
      header,
      config: configOf(chain.rules, chain.head),
      votesLost: replica.votesLost,
      isNew: replica.disk.isFirst && store.logState.records.size === 0,
    });
  };
  if (runtime.clocks === null) startEngine();
  else runtime.clocks.whenChecked(startEngine);
  if (replica.runtime === runtime) connect(world, replica);
}

function driverOf(world: World, replica: Replica, core: ConsensusCore<unknown>): Driver<unknown> {
  return createDriver<unknown>({
    core,
    now: () => localTime(world, replica),
    persist: effect => persist(world, replica, effect),
    perform(effect) {
      if (shouldInject(world.faultInjector, 'crash', world.faults.crashPermille, replica.slot)) world.onCrash(replica);
      else perform(world, replica, effect);
    },
    fatal(error) {
      if (error instanceof FaultError && WRITE_FAULTS.includes(error.code)) world.onCrash(replica);
      else throw error;
    },
    timers: timersOf(world, replica),
  });
}

/** Timers that run at the speed of the replica's clock, and end with its process. */
export const timersOf = (world: World, replica: Replica): Timers => ({
  set(ms, fire) {
    let isCleared = false;
    scheduleOn(world, replica, durationOf(replica.clock, ms), () => {
      if (!isCleared) fire();
    });
    return () => {
      isCleared = true;
    };
  },
});

/** Opens the log. If the disk is full or damaged, returns null and schedules another start. */
function open(world: World, replica: Replica): Opened | null {
  const retryStart = (delayMs: Millis, prepare: () => void): null => {
    schedule(world, delayMs, () => {
      if (replica.runtime !== null) return;
      prepare();
      start(world, replica);
    });
    return null;
  };
  const { disk } = replica;
  try {
    return openStore(world, replica);
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    if (error.code === 'DISK_FULL') return retryStart(disk.fullUntil - world.now, () => {});
    if (error.code !== 'LOG_DAMAGED' || !disk.isDamaged) throw error;
    recordCoverage(world.checks, 'damage refused');
    return retryStart(OPERATOR_MS, () => {
      if (disk.isDamaged) wipe(world, replica);
    });
  }
}

/** Ends the process but not the machine: everything written to the log survives, synced or not. */
export function kill(world: World, replica: Replica): void {
  if (replica.runtime === null) return;
  replica.runtime.driver.stop();
  replica.runtime = null;
  replica.paused = null;
  replica.incarnation++;
  loseUnwritten(world, replica);
  disconnectAll(world, replica);
}

/** Simulates a power failure: unsynced data may be lost. */
export function crash(world: World, replica: Replica): void {
  if (replica.runtime === null) return;
  const after = epochOf(replica.runtime.chain.final)?.after ?? 0;
  loseUnsynced(world, replica);
  kill(world, replica);
  if (tip(replica).height < after) recordCoverage(world.checks, 'last block of an engine lost');
}

/** Stops the node and erases its disk. */
export function wipe(world: World, replica: Replica): void {
  crash(world, replica);
  wipeDisk(replica.disk);
  onWipe(world, replica);
  replica.wiped = replica.key !== null;
}

/** Stops the node and deletes its database, but not its log. */
export function deleteDatabase(world: World, replica: Replica): void {
  kill(world, replica);
  dropDatabase(replica.disk);
  onWipe(world, replica);
}

/**
 * Schedules `action` for the current incarnation of the replica. If the replica is paused by then, it runs after the
 * pause.
 */
export function scheduleOn(world: World, replica: Replica, delayMs: number, action: () => void): void {
  const { incarnation } = replica;
  const fire = (): void => {
    if (replica.incarnation !== incarnation) return;
    if (replica.paused === null) action();
    else replica.paused.push(fire);
  };
  schedule(world, delayMs, fire);
}

/** Suspends the process for a while, as a long garbage collection or a suspended machine does. */
export function pause(world: World, replica: Replica, ms: Millis): void {
  if (replica.runtime === null || replica.paused !== null) return;
  replica.paused = [];
  const { incarnation } = replica;
  schedule(world, ms, () => {
    if (replica.incarnation === incarnation) wake(replica);
  });
}

export function wake(replica: Replica): void {
  const queued = replica.paused ?? [];
  replica.paused = null;
  for (const each of queued) each();
}

export function post(replica: Replica, event: Event<unknown>): void {
  replica.runtime?.driver.post(event);
}

/** Tells the engine after `delayMs` that another validator has probably stopped. */
export function suspect(world: World, replica: Replica, validator: NodeId, delayMs: Millis): void {
  if (validator !== replica.key)
    scheduleOn(world, replica, delayMs, () => post(replica, { type: 'suspected', validator }));
}

/** Submits the transfer with this number to one replica. */
export function submit(world: World, replica: Replica, transaction: number): void {
  admit(world, replica, transferOf(world.model, transaction, world.now));
}

/** Submits a transaction to one replica. Returns whether its mempool accepted it. */
export function admit(world: World, replica: Replica, transaction: IdentifiedTransaction): boolean {
  const { runtime } = replica;
  if (runtime === null || replica.paused !== null) return false;
  const { final } = runtime.chain;
  const admitted = runtime.pool.admit(
    localTime(world, replica),
    createAdmissionContext(final, final.header.time + 1),
    transaction,
  );
  notifyWork(replica);
  return admitted.ok;
}

/** Tells the engine since when transactions have been waiting, if that has changed. */
export function notifyWork(replica: Replica): void {
  const { runtime } = replica;
  if (runtime === null) return;
  const work = workIn(runtime.pool, runtime.inLastBlock);
  if (isSameWork(work, runtime.reportedWork)) return;
  runtime.reportedWork = work;
  post(replica, { type: 'work', ...work });
}

export function receive(world: World, replica: Replica, packet: Packet): void {
  const { runtime } = replica;
  if (runtime === null) return;
  if (replica.paused !== null) {
    replica.paused.push(() => receive(world, replica, packet));
    return;
  }
  switch (packet.type) {
    case 'message':
      handleMessage(world, replica, packet);
      break;
    case 'transactions':
      for (const each of packet.transactions) admit(world, replica, each);
      break;
    case 'block':
      offer(world, replica, packet);
      break;
    case 'hello':
      handleHello(world, replica, packet);
      break;
    case 'question':
      serveQuestion(world, replica, packet);
      break;
    case 'answer':
      receiveAnswer(world, replica, packet);
      break;
  }
}

/**
 * Holds a published block if it was requested or is close to the head. The engine is notified only of requested ones.
 */
function offer(world: World, replica: Replica, { block, slot }: Extract<Packet, { type: 'block' }>): void {
  const { chain, held } = replica.runtime!;
  const { header, id } = block;
  const head = chain.head.header.height;
  if (header.height > head + 1) setPeerHeight(world, replica, slot, header.height - 1);
  if (header.height <= chain.final.header.height) return;
  const isNear = header.height <= head + UNSOLICITED_HEIGHTS_MAX;
  if ((isNear || held.isWanted(id)) && held.offer(block, peerKeyOf(slot))) post(replica, { type: 'block', id, header });
}
