/**
 * Writes final blocks to the database in the background, in order and in whole blocks. Only blocks that are durable in
 * the log are written, and without a sync: the database is never ahead of the log, and the log brings it up to date
 * after a crash.
 *
 * A node that votes syncs the log for the next block anyway, and blocks wait for that. A sync of their own would hold
 * up the vote for as long as it takes (docs/decisions/storage.md).
 *
 * Small blocks are gathered, so that together they are worth a sync of the blob files and stay out of LevelDB's merges
 * (docs/decisions/storage.md).
 */
import { assert } from '../../ledger/types/assert.ts';
import type { BlockId, Height, Millis, TransactionId } from '../../ledger/types/ids.ts';
import type { StoredBlock, TransactionPosition } from './block-store.ts';
import type { WriteAheadLog } from './log/write-ahead-log.ts';
import type { StateValues } from './state-values.ts';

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
/** The same two limits for the state that blocks change and replace: a block can delete a hundred times its size. */
const WAITING_STATE_BYTES_MAX = 16 * 1024 * 1024;
const BATCH_STATE_BYTES_MAX = 4 * 1024 * 1024;
/** How long a block waits for more blocks to be written with. */
const GATHER_MS = 1_000;
/** How long it waits if a reader needs it. If no vote is expected, it waits as long before the log is synced for it. */
const LINGER_MS = 20;
/**
 * From these sizes on blocks do not wait for more. They have to be written while the next block is executed, or it
 * would find the queue full.
 */
const GATHER_BYTES_MAX = WAITING_BYTES_MAX / 4;
const GATHER_BLOCKS_MAX = WAITING_BLOCKS_MAX / 2;
/** A short transaction can change much of the state, which blocks the event loop when it is written. */
const GATHER_STATE_BYTES_MAX = 256 * 1024;
/** What a state entry counts besides its key and value. */
const ENTRY_BYTES = 64;
/** Syncs that take no longer are over before the next block is built. */
const FAST_SYNC_MS = 20;
/** How often overdue blocks check whether a vote has synced the log. Waking them would delay sending that vote. */
const POLL_MS = 20;
/**
 * How long blocks wait for the sync of the next vote, if the last one took `voteSyncMs`: the pause between blocks,
 * their execution, the leader's sync and this node's, with a reserve.
 */
const patienceMs = (voteSyncMs: Millis): Millis => Math.min(2 * LINGER_MS + 4 * voteSyncMs, 2_000);

export interface UnwrittenBlock extends StoredBlock {
  readonly changes: StateValues;
  readonly undo: StateValues;
  readonly inputs?: StateValues | undefined;
}

interface QueuedBlock extends UnwrittenBlock {
  /** The block is durable with the record of the log that has this sequence number. */
  readonly logged: number;
  /** By `performance.now()`, like all times in this file. */
  readonly addedAt: Millis;
  readonly stateBytes: number;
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

const msSince = (since: Millis | null): Millis => (since === null ? 0 : performance.now() - since);

const sizeOf = ({ encoded }: UnwrittenBlock): number => encoded.header.length + encoded.body.length;

const positionsOf = ({ block: { header, transactions } }: UnwrittenBlock): Map<TransactionId, TransactionPosition> =>
  new Map(transactions.map(({ id }, index) => [id, { height: header.height, index }]));

function stateBytesOf({ changes, undo }: UnwrittenBlock): number {
  let bytes = 0;
  for (const values of [changes, undo])
    for (const [key, value] of values) bytes += ENTRY_BYTES + key.length + (value?.length ?? 0);
  return bytes;
}

/** The queue of final blocks between the log and the database. */
export class WriteBehind {
  readonly #log: Ports['log'];
  readonly #write: Ports['write'];
  readonly #failed: Ports['failed'];
  readonly #queue: QueuedBlock[] = [];
  readonly #heights = new Map<BlockId, Height>();
  /** Transaction positions by block. Computed on demand, as many nodes are never asked. */
  readonly #positions = new WeakMap<UnwrittenBlock, Map<TransactionId, TransactionPosition>>();
  #bytes = 0;
  #stateBytes = 0;
  /** Numbers of blocks since the start. The first `#hurried` ones do not wait for more blocks. */
  #added = 0;
  #written = 0;
  #hurried = 0;
  #waiters: Waiter[] = [];
  #isRunning = false;
  #wake: (() => void) | null = null;
  #fault: Error | null = null;
  /** How long the last sync for the engine took; null if the log was synced for blocks since. */
  #voteSyncMs: Millis | null = null;
  #writingSince: Millis | null = null;
  #stalledSince: Millis | null = null;
  #pastStallMs = 0;

  constructor({ log, write, failed }: Ports) {
    this.#log = log;
    this.#write = write;
    this.#failed = failed;
  }

  /** The blocks that may not be in the database yet, oldest first. Changes as blocks are added and written. */
  get queue(): readonly UnwrittenBlock[] {
    return this.#queue;
  }

  /**
   * Queues the block that follows the last one. Its decision must have been appended to the log. Resolves when the
   * queue has capacity for the next.
   */
  add(block: UnwrittenBlock): Promise<void> {
    if (this.#fault) return Promise.reject(this.#fault);
    const { id, header } = block.block;
    const stateBytes = stateBytesOf(block);
    this.#queue.push({ ...block, logged: this.#log.appended, addedAt: performance.now(), stateBytes });
    this.#heights.set(id, header.height);
    this.#bytes += sizeOf(block);
    this.#stateBytes += stateBytes;
    this.#added++;
    this.#startWriting();
    this.#wake?.();
    if (!this.#isFull()) return Promise.resolve();
    assert(this.#queue.length <= 4 * WAITING_BLOCKS_MAX, 'blocks are committed without waiting for capacity');
    this.#stalledSince ??= performance.now();
    return this.#wait(this.#written + 1);
  }

  /** How long the present write has taken so far; 0 if there is none. */
  writingMs(): Millis {
    return msSince(this.#writingSince);
  }

  /** How long all blocks together have waited for a full queue, including one that still does. */
  totalStallMs(): Millis {
    return this.#pastStallMs + msSince(this.#stalledSince);
  }

  /** Notes that the log was synced for the engine, which took `durationMs`. */
  voteSynced(durationMs: Millis): void {
    this.#voteSyncMs = durationMs;
  }

  /** Resolves when everything added so far is in the database. `hurry` skips even a short wait for more blocks. */
  flush(hurry = false): Promise<void> {
    if (hurry) this.#hurried = this.#added;
    return this.#wait(this.#added);
  }

  /**
   * Resolves with the queued blocks up to `height`, for a reader to search in one step. If they are too large for that,
   * they are about to be written: it waits for the write, and resolves with none.
   */
  async searchable(height: Height): Promise<readonly UnwrittenBlock[]> {
    const blocks = this.#queue.filter(({ block }) => block.header.height <= height);
    if (blocks.reduce((sum, each) => sum + sizeOf(each), 0) < GATHER_BYTES_MAX) return blocks;
    await this.flush();
    return [];
  }

  at(height: Height): UnwrittenBlock | null {
    const first = this.#queue[0]?.block.header.height;
    return first === undefined ? null : (this.#queue[height - first] ?? null);
  }

  heightOf(id: BlockId): Height | null {
    return this.#heights.get(id) ?? null;
  }

  transactionPosition(id: TransactionId): TransactionPosition | null {
    for (const each of this.#queue) {
      const found = this.#positions.getOrInsertComputed(each, positionsOf).get(id);
      if (found) return found;
    }
    return null;
  }

  #isFull(): boolean {
    return (
      this.#queue.length > WAITING_BLOCKS_MAX ||
      this.#bytes > WAITING_BYTES_MAX ||
      this.#stateBytes > WAITING_STATE_BYTES_MAX
    );
  }

  #isDurable(block: QueuedBlock | undefined): boolean {
    return block !== undefined && block.logged <= this.#log.durable;
  }

  /** When the next batch should be written. */
  #writeTime(): Millis {
    const isDue =
      this.#written < this.#hurried ||
      this.#queue.length >= GATHER_BLOCKS_MAX ||
      this.#bytes >= GATHER_BYTES_MAX ||
      this.#stateBytes >= GATHER_STATE_BYTES_MAX;
    return isDue ? 0 : this.#queue[0]!.addedAt + (this.#waiters.length > 0 ? LINGER_MS : GATHER_MS);
  }

  /** When to sync the log for the oldest block that is not durable, unless a vote does it before. */
  #syncTime({ addedAt }: QueuedBlock): Millis {
    const latest = addedAt + (this.#voteSyncMs === null ? LINGER_MS : patienceMs(this.#voteSyncMs));
    const isFast = this.#voteSyncMs === null || this.#voteSyncMs <= FAST_SYNC_MS;
    return isFast || this.#waiters.length > 0 ? Math.min(latest, this.#writeTime()) : latest;
  }

  #sleep(ms: Millis): Promise<void> {
    return new Promise(resolve => {
      const timer = setTimeout(resolve, Math.ceil(ms));
      this.#wake = () => {
        clearTimeout(timer);
        resolve();
      };
    });
  }

  /** Waits for more blocks, and until the log durably has the first one and all that the next waiter needs. */
  async #gather(): Promise<void> {
    for (;;) {
      const now = performance.now();
      const writeAt = this.#writeTime();
      // Only the first waiter counts, because another may come during each sync.
      const needed = this.#waiters[0] ? this.#waiters[0].written - this.#written : 1;
      if (now >= writeAt && this.#isDurable(this.#queue[needed - 1])) return;
      const unsynced = this.#queue.find(queued => !this.#isDurable(queued));
      const syncAt = unsynced === undefined ? Number.POSITIVE_INFINITY : this.#syncTime(unsynced);
      if (now >= syncAt) {
        this.#voteSyncMs = null;
        await this.#log.sync();
      } else await this.#sleep(Math.min(syncAt - now, now < writeAt ? writeAt - now : POLL_MS));
    }
  }

  /** Returns the blocks of the next batch. */
  #take(): readonly QueuedBlock[] {
    let size = 0;
    let stateSize = 0;
    let count = 0;
    for (const block of this.#queue) {
      if (!this.#isDurable(block) || size >= BATCH_BYTES_MAX || stateSize >= BATCH_STATE_BYTES_MAX) break;
      size += sizeOf(block);
      stateSize += block.stateBytes;
      count++;
    }
    return this.#queue.slice(0, count);
  }

  #drop(blocks: readonly QueuedBlock[]): void {
    for (const each of blocks) {
      this.#heights.delete(each.block.id);
      this.#bytes -= sizeOf(each);
      this.#stateBytes -= each.stateBytes;
    }
    this.#queue.splice(0, blocks.length);
    this.#written += blocks.length;
    this.#pastStallMs += msSince(this.#stalledSince);
    this.#stalledSince = null;
    for (const waiter of this.#waiters) if (waiter.written <= this.#written) waiter.resolve();
    this.#waiters = this.#waiters.filter(waiter => waiter.written > this.#written);
  }

  async #writeAll(): Promise<void> {
    while (this.#queue.length > 0) {
      await this.#gather();
      const blocks = this.#take();
      this.#writingSince = performance.now();
      await this.#write(blocks);
      this.#writingSince = null;
      this.#drop(blocks);
    }
  }

  #startWriting(): void {
    if (this.#isRunning || this.#fault) return;
    this.#isRunning = true;
    this.#writeAll()
      .catch((error: Error) => {
        // Any failure is final, whether the disk fails or a block cannot be encoded: a retry would fail again.
        this.#fault = error;
        for (const waiter of this.#waiters) waiter.reject(error);
        this.#waiters = [];
        this.#failed(error);
      })
      .finally(() => {
        this.#isRunning = false;
        if (this.#queue.length > 0) this.#startWriting();
      });
  }

  /** Resolves when `until` blocks in total have been written. */
  #wait(until: number): Promise<void> {
    if (this.#fault) return Promise.reject(this.#fault);
    if (until <= this.#written) return Promise.resolve();
    return new Promise((resolve, reject) => {
      this.#waiters.push({ written: until, resolve, reject });
      this.#wake?.();
    });
  }
}
