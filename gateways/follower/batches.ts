/** Copies blocks in batches into a target that stores its cursor with each, and begins there again after an outage. */
import { RETRY_TIMEOUT_MS } from '../../client/rpc/rpc.ts';
import { pause } from '../../client/rpc/timer.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Cursor, FinalBlock, Follower } from './follower.ts';

export interface BlockBatch {
  /** About the memory that it takes. */
  readonly bytes: number;
  add(block: FinalBlock): void;
}

export interface Batches<B extends BlockBatch> {
  readonly first: B;
  after(batch: B): B;
  commit(batch: B): Promise<void>;
}

/** Bounds the memory, but for one block. Larger batches are hardly faster. */
const BYTES_MAX = 4 * 1024 * 1024;
/** How long a batch waits for more while the export catches up. */
const AGE_MS_MAX = 1_000;
const RECONNECT_MS = 500;

/** The next batch is read while one is written. */
export async function copyInBatches<B extends BlockBatch>(
  follower: Follower,
  from: Cursor,
  { first, after, commit }: Batches<B>,
): Promise<void> {
  // A failed write ends the reading, which may be waiting for a block.
  const failed = new AbortController();
  let writing = Promise.resolve();
  let batch = first;
  let dueAt = performance.now() + AGE_MS_MAX;
  try {
    for await (const block of follower.blocks(from, failed.signal)) {
      batch.add(block);
      const isDue = batch.bytes >= BYTES_MAX || performance.now() >= dueAt;
      if (block.header.height < follower.finalHeight && !isDue) continue;
      await writing;
      failed.signal.throwIfAborted();
      writing = commit(batch).catch(error => failed.abort(error));
      batch = after(batch);
      dueAt = performance.now() + AGE_MS_MAX;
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
  copy: (connection: C) => Promise<T>,
): Promise<T> {
  let givesUpAt = follows ? Number.POSITIVE_INFINITY : performance.now() + RETRY_TIMEOUT_MS;
  for (; ; await pause(RECONNECT_MS, signal)) {
    let connection: C | undefined;
    try {
      connection = await connect();
      givesUpAt = Number.POSITIVE_INFINITY;
      return await copy(connection);
    } catch (error) {
      if (!(error instanceof FaultError) || error.code !== outage || performance.now() > givesUpAt) throw error;
      onRetry?.(error);
    } finally {
      await connection?.close();
    }
  }
}
