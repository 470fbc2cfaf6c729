/**
 * The storage of a simulated node. The log's state, writer and reader are those of `node/storage`. Files, syncs and the
 * effects of a crash are simulated, in virtual time. The database is a list of blocks that lags behind the log.
 */
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import { type Bytes, EMPTY } from '../../ledger/types/bytes.ts';
import type { FaultError } from '../../ledger/types/errors.ts';
import type { PersistEffect } from '../../node/agreement/driver.ts';
import { diskFault } from '../../node/home/disk-faults.ts';
import { createLogReader } from '../../node/storage/log/reader.ts';
import {
  createLogRecovery,
  type DecidedBlock,
  type Recovered,
  withoutDecisions,
} from '../../node/storage/log/recovery.ts';
import { createLogState, type LogState } from '../../node/storage/log/state.ts';
import { createLogWriter, type LogOperation, type LogWriter } from '../../node/storage/log/writer.ts';
import { recordCoverage } from './checks.ts';
import {
  applyOperation,
  type CertifiedBlock,
  contentOf,
  type Disk,
  flipBit,
  tear,
  truncate,
  unsynced,
  writeShort,
} from './disk.ts';
import { checkDurability, expectedLog } from './durability-oracle.ts';
import { drawExtent, drawNumber, shouldInject } from './fault-injection.ts';
import { onDurable } from './node-checks.ts';
import { type Replica, scheduleOn } from './replica.ts';
import { assertInvariant } from './violation.ts';
import type { World } from './world.ts';

/** Small, so that segments are created and deleted within a run. */
const SEGMENT_BYTES_MAX = 16 * 1024;
/** A crash is this many times as likely during a sync as before an effect, because that is where data can be lost. */
const SYNC_CRASH_FACTOR = 5;
const FULL_MS_MAX = 5_000;
const GARBAGE_BYTES_MAX = 100;

interface Waiter {
  /** `done` is called when the log is durable up to this record. */
  readonly sequence: number;
  readonly done: () => void;
  readonly failed: (fault: FaultError) => void;
}

export interface Store {
  readonly logState: LogState;
  readonly writer: LogWriter;
  isFlushing: boolean;
  isFlushScheduled: boolean;
  /** The pending persist effect of the engine. There is at most one at a time. */
  waiter: Waiter | null;
}

export interface Opened {
  readonly store: Store;
  /** Decided blocks that are not in the database and have to be executed again. */
  readonly replay: readonly DecidedBlock[];
}

/**
 * Recovers the log and starts a new segment, as a node does at startup. Throws a FaultError if the log is damaged or
 * the disk full.
 */
export function openStore(world: World, { slot, disk }: Pick<Replica, 'slot' | 'disk'>): Opened {
  const { genesis, checks, faultInjector } = world;
  const genesisId = genesis.state.header.parent;
  const logRecovery = createLogRecovery(disk.blocks.length);
  const reader = createLogReader(genesisId, logRecovery.take);
  const isNew = disk.files.length === 0;
  for (const file of disk.files) {
    const end = reader.readNext(file, contentOf(file), file === disk.files.at(-1));
    if (end < file.length) recordCoverage(checks, 'torn tail');
    truncate(file, end);
    file.synced = end;
  }
  const logContent = logRecovery.finish();
  assertInvariant(!disk.isDamaged, () => 'a flipped bit in synced data was not detected');
  checkDurability(disk.oracle, logContent);
  if (!disk.isDatabaseLost) checkDatabase(disk, logContent);
  const recovered = disk.isDatabaseLost ? withoutDecisions(logContent) : logContent;
  disk.files = disk.files.filter(({ first }) => reader.segments.some(each => each.first === first));
  const logState = createLogState(recovered);
  const writer = createLogWriter({
    genesisId,
    next: reader.next,
    summary: logState.summary,
    segmentBytesMax: SEGMENT_BYTES_MAX,
    nonce: () => drawNumber(faultInjector, 'nonce', slot, 2 ** 32),
  });
  if (isNew || disk.isDatabaseLost) logState.decide(writer.append, genesisBlockOf(world), null);
  if (isFull(world, disk)) throw noSpace(disk);
  flushNow(disk, logState, writer);
  disk.isDatabaseLost = false;
  return {
    store: { logState, writer, isFlushing: false, isFlushScheduled: false, waiter: null },
    replay: recovered.decisions.filter(({ block }) => block.header.height > 0),
  };
}

/**
 * Checks that the database is not ahead of the durable log, and that the log still has all blocks that the database
 * lacks.
 */
function checkDatabase({ blocks }: Disk, { base, decided }: Recovered): void {
  assertInvariant(
    blocks.length <= (decided?.height ?? 0),
    () => `the database is at height ${blocks.length}, ahead of the log`,
  );
  assertInvariant(
    blocks.length >= (base?.height ?? 0),
    () => `the log does not have the blocks after height ${blocks.length}`,
  );
}

const genesisBlockOf = ({ genesis }: World): IdentifiedBlock => ({
  id: genesis.state.id,
  header: genesis.state.header,
  transactions: [],
});

const isFull = ({ now }: World, { fullUntil }: Disk): boolean => now < fullUntil;
const noSpace = ({ files }: Disk): FaultError =>
  diskFault('LOG_WRITE_FAILED', files.at(-1)?.path ?? 'log', Object.assign(new Error('ENOSPC'), { code: 'ENOSPC' }));
const failedSync = ({ files }: Disk): FaultError =>
  diskFault('LOG_SYNC_FAILED', files.at(-1)!.path, Object.assign(new Error('EIO'), { code: 'EIO' }));

/** Flushes the log without virtual delay. Only for use before the node runs. */
export function flushNow(disk: Disk, logState: LogState, writer: LogWriter): void {
  expectFlush(disk, logState);
  for (const operation of writer.flush()) applyOperation(disk, operation);
  markDurable(disk);
}

export function expectFlush(disk: Disk, logState: LogState): void {
  disk.oracle = { durable: disk.oracle.durable, flushing: expectedLog(logState) };
}

const markDurable = (disk: Disk): void => {
  disk.oracle = { durable: disk.oracle.flushing, flushing: disk.oracle.flushing };
};

/**
 * Executes a persist effect: writes records and blocks to the log and syncs it. The returned function gives a thenable
 * that resolves synchronously when the data is durable. A real promise would resolve outside the order of simulated
 * events.
 */
export function persist(world: World, replica: Replica, { writes, blocks }: PersistEffect): () => PromiseLike<void> {
  const { held, chain, store } = replica.runtime!;
  const bodies = blocks.map(id => {
    const block = held.get(id) ?? chain.candidate(id)?.block;
    assertInvariant(block !== undefined, () => 'the engine persists a block that is not held');
    return block;
  });
  return () => {
    const { logState, writer } = store;
    logState.persist(writer.append, writes, bodies);
    const subscribe = (done: () => void, failed: (fault: FaultError) => void): void => {
      store.waiter = { sequence: writer.appended, done, failed };
      settle(store);
      if (store.waiter !== null && !store.isFlushing) flush(world, replica);
    };
    // biome-ignore lint/suspicious/noThenProperty: the driver awaits a thenable, and this one resolves in virtual time.
    return { then: subscribe } as PromiseLike<void>;
  };
}

/** Stores the next final block. It can be read immediately and is durable after the next flush. */
export function commit(disk: Disk, { logState, writer }: Store, block: CertifiedBlock): void {
  logState.decide(writer.append, block.block, block.certificate);
  disk.blocks.push(block);
}

/** Flushes committed blocks after a delay, in case the engine does not persist anything before. */
export function writeBehind(world: World, replica: Replica): void {
  const { store } = replica.runtime!;
  if (store.isFlushScheduled) return;
  store.isFlushScheduled = true;
  scheduleOn(world, replica, world.faults.flushDelayMs, () => {
    store.isFlushScheduled = false;
    if (store.writer.appended <= store.writer.durable) return;
    if (store.isFlushing) writeBehind(world, replica);
    else flush(world, replica);
  });
}

function settle(store: Store): void {
  const { waiter, writer } = store;
  if (waiter === null || waiter.sequence > writer.durable) return;
  store.waiter = null;
  waiter.done();
}

function flush(world: World, replica: Replica): void {
  const { disk } = replica;
  const { store } = replica.runtime!;
  const logged = disk.blocks.length;
  const operations = store.writer.flush();
  store.isFlushing = true;
  expectFlush(disk, store.logState);
  const proceed = (): void => {
    const { value: operation, done } = operations.next();
    if (done) {
      store.isFlushing = false;
      disk.written = logged;
      onDurable(world, replica, logged);
      markDurable(disk);
      pruneSegments(disk, store);
      settle(store);
      if (store.waiter !== null && !store.isFlushing && replica.runtime?.store === store) flush(world, replica);
    } else if (operation.type === 'write') write(world, replica, operation, proceed);
    else
      sync(world, replica, () => {
        applyOperation(disk, operation);
        proceed();
      });
  };
  proceed();
}

type WriteOperation = Extract<LogOperation, { type: 'write' }>;

function write(world: World, replica: Replica, operation: WriteOperation, done: () => void): void {
  const { disk, slot } = replica;
  const { faultInjector: injector, faults } = world;
  if (!isFull(world, disk) && shouldInject(injector, 'disk full', faults.diskFullPermille, slot)) {
    disk.fullUntil = world.now + 1 + drawExtent(injector, FULL_MS_MAX);
    const bytes = operation.chunks.reduce((sum, each) => sum + each.length, 0);
    writeShort(disk, operation.chunks, drawExtent(injector, bytes));
  }
  if (isFull(world, disk)) {
    fail(world, replica, noSpace(disk));
    return;
  }
  applyOperation(disk, operation);
  done();
}

function sync(world: World, replica: Replica, done: () => void): void {
  const { faultInjector: injector, faults } = world;
  const { slot, disk } = replica;
  scheduleOn(world, replica, faults.syncMs, () => {
    if (shouldInject(injector, 'disk error', faults.diskErrorPermille, slot)) fail(world, replica, failedSync(disk));
    else if (shouldInject(injector, 'crash', SYNC_CRASH_FACTOR * faults.crashPermille, slot)) world.onCrash(replica);
    else done();
  });
}

/**
 * Fails the pending persist, or crashes the node if there is none. The current incarnation writes nothing after this.
 */
function fail(world: World, replica: Replica, fault: FaultError): void {
  const { waiter } = replica.runtime!.store;
  if (waiter === null) world.onCrash(replica);
  else waiter.failed(fault);
}

/** Deletes all segments before the last one, once the database durably has all blocks that were decided before it. */
function pruneSegments(disk: Disk, { writer, logState }: Store): void {
  const last = disk.files.at(-1)!;
  if (disk.files.length === 1 || last.first !== writer.newest || disk.written < logState.base) return;
  disk.checkpoint = disk.written;
  disk.files = [last];
}

/**
 * Simulates a power failure: unsynced data is lost, complete, torn with garbage after it, or complete except for a
 * flipped bit.
 */
export function loseUnsynced(world: World, { slot, disk, runtime }: Replica): void {
  const { faultInjector: injector, faults } = world;
  const bytes = unsynced(disk);
  if (bytes === 0 || shouldInject(injector, 'unacknowledged write', faults.unacknowledgedPermille, slot)) return;
  if (shouldInject(injector, 'torn write', faults.tornPermille, slot))
    tear(
      disk,
      drawExtent(injector, bytes),
      garbage(bound => drawExtent(injector, bound)),
    );
  else if (shouldInject(injector, 'flipped bit', faults.flippedPermille, slot)) {
    const last = disk.files.at(-1)!;
    flipBit(last, 8 * last.synced + drawExtent(injector, 8 * bytes));
  } else {
    tear(disk, 0, EMPTY);
    if (runtime?.store.waiter) recordCoverage(world.checks, 'lost persist');
  }
}

const garbage = (draw: (bound: number) => number): Bytes =>
  Uint8Array.from({ length: draw(GARBAGE_BYTES_MAX) }, () => draw(256));

/**
 * Simulates the end of the process: the database keeps a random part of the blocks that were written without a sync.
 */
export function loseUnwritten(world: World, { slot, disk }: Replica): void {
  const { written, checkpoint } = disk;
  const remaining = checkpoint + drawNumber(world.faultInjector, 'written', slot, written - checkpoint + 1);
  disk.blocks = disk.blocks.slice(0, remaining);
  disk.written = remaining;
  disk.checkpoint = remaining;
}
