/** Copies blocks in batches into a target that stores its cursor with each, and begins there again after an outage. */
import { RETRY_TIMEOUT_MS } from '../../client/rpc/rpc.ts';
import { backoffMs, pause } from '../../client/rpc/timer.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Cursor, FinalBlock, Follower } from './follower.ts';

export interface PartBatch<Part> {
  /** About the memory that it takes. */
  readonly bytes: number;
  add(part: Part): void;
}

export interface Batches<Part, B extends PartBatch<Part>> {
  /** A batch can end after each part. A block has at least one. */
  partsOf(block: FinalBlock): readonly Part[];
  readonly first: B;
  after(batch: B): B;
  commit(batch: B): Promise<void>;
  readonly pace: Pace;
}

/** Bounds the memory, but for one block. Larger batches are hardly faster. */
const BYTES_MAX = 4 * 1024 * 1024;
const FIRST_BYTES = 64 * 1024;
/** About one event, or one row. */
const BYTES_MIN = 256;
/** Twice this is still far from the 30 seconds after which Kafka aborts a transaction. */
const QUICK_MS = 4_000;
/** Beyond half the size that has failed, batches grow by this factor, as each further failure costs a timeout. */
const CAUTIOUS_GROWTH = 1.05;
const PAUSE_MS = 500;
const PAUSE_MS_MAX = 30_000;

/**
 * Finds out how much a target takes in time, as TCP does for a network: batches begin small, double while they are
 * quick, and shrink after a failure. Targets do not tell a timeout from an outage reliably, so both count.
 */
export class Pace {
  #bytes = FIRST_BYTES;
  #ceiling = BYTES_MAX;
  #pauses = 0;

  /** The size at which a batch is full. */
  get bytes(): number {
    return this.#bytes;
  }

  committed(bytes: number, ms: number): void {
    this.#pauses = 0;
    if (ms > QUICK_MS) return;
    this.#ceiling = Math.min(CAUTIOUS_GROWTH * this.#ceiling, BYTES_MAX);
    this.#bytes = Math.max(this.#bytes, Math.min(2 * bytes, this.#ceiling));
  }

  failed(bytes: number): void {
    this.#ceiling = Math.max(Math.min(bytes, this.#bytes) / 2, BYTES_MIN);
    this.#bytes = Math.max(this.#ceiling / 2, BYTES_MIN);
  }

  /** Doubles with each call until a batch is committed, because every attempt reads its blocks again. */
  nextPauseMs(): number {
    return backoffMs(this.#pauses++, PAUSE_MS, PAUSE_MS_MAX);
  }
}

/** How long a batch waits for more while the export catches up. */
const AGE_MS_MAX = 1_000;
const RECONNECT_MS = 500;
/** An attempt to connect costs the nodes nothing. */
const RECONNECT_MS_MAX = 4_000;

/** The next batch is read while one is written. */
export async function copyInBatches<Part, B extends PartBatch<Part>>(
  follower: Follower,
  from: Cursor,
  { partsOf, first, after, commit, pace }: Batches<Part, B>,
): Promise<void> {
  // A failed write ends the reading, which may be waiting for a block.
  const failed = new AbortController();
  let writing = Promise.resolve();
  let batch = first;
  let dueAt = performance.now() + AGE_MS_MAX;

  async function write(full: B): Promise<void> {
    const { bytes } = full;
    const began = performance.now();
    try {
      await commit(full);
      pace.committed(bytes, performance.now() - began);
    } catch (error) {
      pace.failed(bytes);
      failed.abort(error);
    }
  }

  async function beginNext(): Promise<void> {
    await writing;
    failed.signal.throwIfAborted();
    writing = write(batch);
    batch = after(batch);
    dueAt = performance.now() + AGE_MS_MAX;
  }

  try {
    for await (const block of follower.blocks(from, failed.signal)) {
      for (const [i, part] of partsOf(block).entries()) {
        if (i > 0 && batch.bytes >= pace.bytes) await beginNext();
        batch.add(part);
      }
      const isDue = batch.bytes >= pace.bytes || performance.now() >= dueAt;
      if (isDue || block.header.height >= follower.finalHeight) await beginNext();
    }
  } catch (error) {
    if (!failed.signal.aborted) throw error;
  } finally {
    await writing;
  }
  failed.signal.throwIfAborted();
}

/**
 * Runs `copy` on a connection, and on a new one after each error with the code `outage`. Unless the follower follows, it
 * gives up on a target that has never answered: its address may be wrong.
 */
export async function reconnecting<C extends { close(): Promise<void> }, T>(
  { follows, callOptions: { signal, onRetry } }: Follower,
  { connect, outage }: { connect(): Promise<C>; readonly outage: string },
  copy: (connection: C, pace: Pace) => Promise<T>,
): Promise<T> {
  const pace = new Pace();
  let givesUpAt = follows ? Number.POSITIVE_INFINITY : performance.now() + RETRY_TIMEOUT_MS;
  for (let refusals = 0; ;) {
    let connection: C | undefined;
    try {
      connection = await connect();
      givesUpAt = Number.POSITIVE_INFINITY;
      refusals = 0;
      return await copy(connection, pace);
    } catch (error) {
      if (!(error instanceof FaultError) || error.code !== outage || performance.now() >= givesUpAt) throw error;
      onRetry?.(error);
    } finally {
      await connection?.close();
    }
    const pauseMs = connection ? pace.nextPauseMs() : backoffMs(refusals++, RECONNECT_MS, RECONNECT_MS_MAX);
    await pause(Math.min(pauseMs, Math.max(0, givesUpAt - performance.now())), signal);
  }
}
