/**
 * Writes final blocks to the database in the background, in order and in whole blocks. Only blocks that are durable in
 * the log are written, and without a sync: the database is never ahead of the log, and the log brings it up to date
 * after a crash.
 *
 * A node that votes syncs the log for the next block anyway, and blocks wait for that. A sync of their own would hold up
 * the vote for as long as it takes (docs/decisions/0037-slow-disks.md).
 *
 * Small blocks are gathered, so that together they are worth a sync of the blob files and stay out of LevelDB's merges
 * (docs/decisions/0016-large-values-outside-leveldb.md).
 */
import { assert } from '../../ledger/types/assert.ts';
import type { BlockId, Height, Millis, TransactionId } from '../../ledger/types/ids.ts';
import type { StoredBlock, TransactionPosition } from './block-store.ts';
import type { StateValues } from './state-store.ts';
import type { WriteAheadLog } from './write-ahead-log.ts';

/**
 * Limits of the queue, above which commits have to wait. Queued blocks are served from memory, where they take ten to
 * twenty times their encoded size.
 */
const WAITING_BLOCKS_MAX = 128;
const WAITING_BYTES_MAX = 512 * 1024;
/**
 * Encoded bytes at which a batch is full; its last block may exceed this. Preparing a larger batch would block the
 * event loop.
 */
const BATCH_BYTES_MAX = 512 * 1024;
/** How long a block waits for more blocks to be written with. */
const GATHER_MS = 1_000;
/** The same if a reader waits for it; and for more blocks to be synced with, if no vote is expected. */
const LINGER_MS = 20;
/**
 * From these sizes on blocks do not wait for more. They have to be written while the next block is executed, or it would
 * find the queue full.
 */
const GATHER_BYTES_MAX = WAITING_BYTES_MAX / 4;
const GATHER_BLOCKS_MAX = WAITING_BLOCKS_MAX / 2;
/** A short transaction can change thousands of state keys, each of which blocks the event loop when it is written. */
const GATHER_CHANGES_MAX = 2_000;
/**
 * How long blocks wait for the sync of the next vote, if the last one took `voteSyncMs`: the pause between blocks,
 * their execution, the leader's sync and this node's, with a reserve.
 */
const patienceMs = (voteSyncMs: Millis): Millis => Math.min(2 * LINGER_MS + 4 * voteSyncMs, 2_000);

export interface UnwrittenBlock extends StoredBlock {
  readonly changes: StateValues;
  readonly undo: StateValues;
}

export interface WriteBehind {
  /**
   * Queues the block that follows the last one. Its decision must have been appended to the log. Resolves when there is
   * room for the next.
   */
  add(block: UnwrittenBlock): Promise<void>;
  /** The log was synced for the engine, which took `durationMs`. */
  voteSynced(durationMs: Millis): void;
  /** Resolves when everything added so far is in the database. `hurry` skips even a short wait for more blocks. */
  flush(hurry?: boolean): Promise<void>;
  at(height: Height): UnwrittenBlock | null;
  heightOf(id: BlockId): Height | null;
  transactionPosition(id: TransactionId): TransactionPosition | null;
}

interface QueuedBlock extends UnwrittenBlock {
  /** The block is durable with the record of the log that has this sequence number. */
  readonly logged: number;
  /** By `performance.now()`, like all times in this file. */
  readonly addedAt: Millis;
}

interface Waiter {
  /** Resolved when this many blocks in total have been written. */
  readonly written: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

interface Ports {
  readonly log: Pick<WriteAheadLog, 'appended' | 'durable' | 'sync'>;
  /** Writes one or more blocks atomically. */
  readonly write: (blocks: readonly UnwrittenBlock[]) => Promise<void>;
  readonly failed: (error: Error) => void;
}

const sizeOf = ({ encoded }: UnwrittenBlock): number => encoded.header.length + encoded.body.length;

export function createWriteBehind({ log, write, failed }: Ports): WriteBehind {
  const queue: QueuedBlock[] = [];
  const heights = new Map<BlockId, Height>();
  /** Transaction positions by block. Computed on demand, as most blocks are written before anyone asks. */
  const positionsByBlock = new WeakMap<UnwrittenBlock, Map<TransactionId, TransactionPosition>>();
  let bytes = 0;
  let changes = 0;
  let added = 0;
  let written = 0;
  let waiters: Waiter[] = [];
  let running = false;
  let hurried = false;
  let wake: (() => void) | null = null;
  let fault: Error | null = null;
  /** How long the last sync for the engine took. null if there was none since the last one for blocks. */
  let voteSyncMs: Millis | null = null;

  const isFull = (): boolean => queue.length > WAITING_BLOCKS_MAX || bytes > WAITING_BYTES_MAX;
  const isDue = (): boolean =>
    hurried || queue.length >= GATHER_BLOCKS_MAX || bytes >= GATHER_BYTES_MAX || changes >= GATHER_CHANGES_MAX;

  const isDurable = (block: QueuedBlock | undefined): boolean => block !== undefined && block.logged <= log.durable;

  /** When the next batch should be written. */
  const writeTime = (): Millis => (isDue() ? 0 : queue[0]!.addedAt + (waiters.length > 0 ? LINGER_MS : GATHER_MS));

  /** When to sync the log for the oldest block that is not durable, unless a vote does it before. */
  function syncTime({ addedAt }: QueuedBlock): Millis {
    const latest = addedAt + (voteSyncMs === null ? LINGER_MS : patienceMs(voteSyncMs));
    // A fast disk has synced a large block before the next one is built.
    const isFast = voteSyncMs === null || voteSyncMs <= LINGER_MS;
    return isFast || waiters.length > 0 ? Math.min(latest, writeTime()) : latest;
  }

  function sleep(ms: Millis): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(resolve, Math.ceil(ms));
      wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Waits for more blocks, and until the first one is durable in the log, as well as all that anybody waits for. */
  async function gather(): Promise<void> {
    for (;;) {
      const now = performance.now();
      const needed = waiters.reduce((count, each) => Math.max(count, each.written - written), 1);
      const isWritable = isDurable(queue[needed - 1]);
      if (isWritable && now >= writeTime()) return;
      const unsynced = queue.find(each => !isDurable(each));
      const syncAt = unsynced === undefined ? Number.POSITIVE_INFINITY : syncTime(unsynced);
      if (now >= syncAt) {
        voteSyncMs = null;
        await log.sync();
      } else {
        // The sync of a vote does not end the sleep: the vote has to be sent first.
        await sleep(Math.min(syncAt, writeTime() > now ? writeTime() : now + LINGER_MS) - now);
      }
    }
  }

  /** Returns the blocks of the next batch. */
  function take(): readonly UnwrittenBlock[] {
    let size = 0;
    let count = 0;
    while (isDurable(queue[count]) && size < BATCH_BYTES_MAX) size += sizeOf(queue[count++]!);
    return queue.slice(0, count);
  }

  function drop(blocks: readonly UnwrittenBlock[]): void {
    for (const each of blocks) {
      heights.delete(each.block.id);
      bytes -= sizeOf(each);
      changes -= each.changes.size;
    }
    queue.splice(0, blocks.length);
    written += blocks.length;
    for (const waiter of waiters) if (waiter.written <= written) waiter.resolve();
    waiters = waiters.filter(waiter => waiter.written > written);
  }

  async function writeAll(): Promise<void> {
    while (queue.length > 0) {
      await gather();
      const blocks = take();
      await write(blocks);
      drop(blocks);
    }
    hurried = false;
  }

  function startWriting(): void {
    if (running || fault) return;
    running = true;
    writeAll()
      .catch((error: Error) => {
        // Any failure is final, whether the disk fails or a block cannot be encoded: retrying would fail again, without
        // end.
        fault = error;
        for (const waiter of waiters) waiter.reject(error);
        waiters = [];
        failed(error);
      })
      .finally(() => {
        running = false;
        if (queue.length > 0) startWriting();
      });
  }

  function positionsOf(block: UnwrittenBlock): Map<TransactionId, TransactionPosition> {
    let found = positionsByBlock.get(block);
    if (!found) {
      const { header, transactions } = block.block;
      found = new Map(transactions.map(({ id }, index) => [id, { height: header.height, index }]));
      positionsByBlock.set(block, found);
    }
    return found;
  }

  function wait(until: number): Promise<void> {
    if (fault) return Promise.reject(fault);
    if (until <= written) return Promise.resolve();
    return new Promise((resolve, reject) => {
      waiters.push({ written: until, resolve, reject });
    });
  }

  return {
    add(block) {
      if (fault) return Promise.reject(fault);
      const { id, header } = block.block;
      queue.push({ ...block, logged: log.appended, addedAt: performance.now() });
      heights.set(id, header.height);
      bytes += sizeOf(block);
      changes += block.changes.size;
      added++;
      startWriting();
      wake?.();
      if (!isFull()) return Promise.resolve();
      assert(queue.length <= 4 * WAITING_BLOCKS_MAX, 'blocks are committed without waiting for room');
      return wait(written + 1);
    },
    voteSynced(durationMs) {
      voteSyncMs = durationMs;
    },
    flush(hurry = false) {
      hurried ||= hurry && queue.length > 0;
      wake?.();
      return wait(added);
    },
    at(height) {
      const first = queue[0]?.block.header.height;
      return first === undefined ? null : (queue[height - first] ?? null);
    },
    heightOf: id => heights.get(id) ?? null,
    transactionPosition(id) {
      for (const each of queue) {
        const found = positionsOf(each).get(id);
        if (found) return found;
      }
      return null;
    },
  };
}
