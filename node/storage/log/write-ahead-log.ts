/**
 * The write-ahead log: what a node has promised, in order. Appended records wait in memory. One write and one fdatasync
 * carry all that are waiting, and those that arrive meanwhile share the next (group commit).
 *
 * Its guarantees:
 * - Records for which {@link WriteAheadLog.sync} has resolved are read back after any crash, or opening the log fails.
 *   A damaged log is never repaired silently.
 * - A failed write or sync is final. The kernel may have dropped the dirty pages, so a second sync that succeeds would
 *   prove nothing. Every later append or sync fails with the first fault.
 * - Only the last segment can have a torn tail: a segment is synced before the next one is created, and opening the log
 *   creates a new one.
 */
import { randomInt } from 'node:crypto';
import { open, readdir, readFile, rename, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { assert } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import { makeDirectory, syncDirectory } from '../../home/directory.ts';
import { diskFault } from '../../home/disk-faults.ts';
import { withJitter } from '../jitter.ts';
import { createLogFile, type LogFile, type OpenLogFile, syncFile } from './file.ts';
import { createLogReader, type LogSegment, readSegmentHeader } from './reader.ts';
import { type LogRecord, SEGMENT_HEADER_BYTES } from './segment.ts';
import {
  createLogWriter,
  type LogEntry,
  type LogOperation,
  type LogWriter,
  type LogWriterOptions,
  SEGMENT_BYTES_MAX,
} from './writer.ts';

/** The log as found on disk. Reading it changes nothing, except that a torn tail is cut off. */
export interface LogContent {
  readonly directory: string;
  readonly genesisId: Hash;
  readonly segments: readonly LogSegment[];
  /** The sequence number of the next record. */
  readonly next: number;
}

export interface LogOptions extends Pick<LogWriterOptions, 'summary'> {
  /** Called once if a write or a sync fails. */
  readonly failed: (error: Error) => void;
  /** Called after each sync with the time that it took. */
  readonly synced?: ((durationMs: Millis) => void) | undefined;
  readonly segmentBytesMax?: number | undefined;
  readonly createFile?: OpenLogFile | undefined;
}

export interface WriteAheadLog extends Pick<LogWriter, 'newest' | 'appended' | 'durable'> {
  /** Sequence number of the first record that is still on disk. */
  readonly first: number;
  /** How long the oldest unfinished call of {@link sync} has waited; 0 if there is none. */
  syncWaitMs(): Millis;
  /** Adds a record, which the next sync writes. The caller must not modify the payload afterwards. */
  append(entry: LogEntry): void;
  /** Resolves when everything appended so far is durable. Rejects if anything has failed. */
  sync(): Promise<void>;
  /** Removes the segments that end before the record `sequence`. */
  trim(sequence: number): Promise<void>;
  close(): Promise<void>;
}

const SEGMENT_NAME = /^(\d{16})\.log$/;

const segmentPath = (directory: string, first: number): string =>
  join(directory, `${String(first).padStart(16, '0')}.log`);

/**
 * Reads the log, oldest record first, and cuts off a torn tail. Rejects with LOG_DAMAGED, WRONG_GENESIS, FORMAT_TOO_NEW
 * or LOG_READ_FAILED. The payload passed to `visit` is a view: copy what has to be kept.
 */
export async function readLog(
  directory: string,
  genesisId: Hash,
  visit: (record: LogRecord, path: string) => void,
): Promise<LogContent> {
  const reader = createLogReader(genesisId, visit);
  try {
    await makeDirectory(directory);
    const names = (await readdir(directory)).filter(name => SEGMENT_NAME.test(name)).sort();
    for (const [i, name] of names.entries()) {
      const path = join(directory, name);
      const isLast = i === names.length - 1;
      const file = await readFile(path);
      // Not the Buffer itself: its `slice()` returns a view that would keep the whole segment in memory.
      const bytes = new Uint8Array(file.buffer, file.byteOffset, file.byteLength);
      const end = reader.readNext({ path, first: Number(SEGMENT_NAME.exec(name)![1]) }, bytes, isLast);
      if (end < bytes.length) await truncate(path, end);
      // Records that were written but not synced are accepted, so they have to be durable before anyone acts on them.
      // Syncing them is not enough: if a sync has failed before, the kernel may have them only in memory and consider
      // them written.
      if (isLast) await syncFile(path, reader.endsWithMark ? null : bytes.subarray(0, end));
    }
    return { directory, genesisId, segments: reader.segments, next: reader.next };
  } catch (error) {
    throw error instanceof Error && 'code' in error && !(error instanceof FaultError)
      ? diskFault('LOG_READ_FAILED', directory, error as NodeJS.ErrnoException)
      : error;
  }
}

/**
 * Whether the directory has a log of this network. Checks only the newest segment's header, so a running node may write
 * to the log meanwhile. Rejects with the faults of {@link readLog}.
 */
export async function hasLog(directory: string, genesisId: Hash): Promise<boolean> {
  try {
    const name = (await readdir(directory))
      .filter(file => SEGMENT_NAME.test(file))
      .sort()
      .at(-1);
    if (name === undefined) return false;
    const path = join(directory, name);
    await using file = await open(path);
    const { buffer, bytesRead } = await file.read(new Uint8Array(SEGMENT_HEADER_BYTES));
    readSegmentHeader({ path, first: Number(SEGMENT_NAME.exec(name)![1]) }, buffer.subarray(0, bytesRead), genesisId);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return false;
    throw error instanceof FaultError ? error : diskFault('LOG_READ_FAILED', directory, error as NodeJS.ErrnoException);
  }
}

interface Waiter {
  readonly sequence: number;
  readonly since: Millis;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** Starts the log after {@link readLog}, with a new segment. */
export async function startLog(content: LogContent, options: LogOptions): Promise<WriteAheadLog> {
  const { directory, genesisId, next } = content;
  const { summary, failed, segmentBytesMax = withJitter(SEGMENT_BYTES_MAX), createFile = createLogFile } = options;
  const writer = createLogWriter({ genesisId, next, summary, nonce: () => randomInt(2 ** 32), segmentBytesMax });
  const segments = [...content.segments];
  let waiters: Waiter[] = [];
  let file: LogFile | null = null;
  let writing: Promise<void> | null = null;
  let fault: Error | null = null;
  let closed = false;

  /** Creates the next segment, as {@link LogOperation} demands. */
  async function create(first: number, header: Bytes): Promise<void> {
    if (file) await sync(file, segments.at(-1)!.path);
    const path = segmentPath(directory, first);
    try {
      const next = await createFile(`${path}.new`);
      await file?.close();
      file = next;
      await file.write([header]);
      await file.sync();
      await rename(`${path}.new`, path);
      await syncDirectory(directory);
    } catch (error) {
      throw diskFault('LOG_WRITE_FAILED', path, error as NodeJS.ErrnoException);
    }
    segments.push({ path, first });
  }

  function write(chunks: readonly Bytes[]): Promise<void> | null {
    const fail = (error: unknown): never => {
      throw diskFault('LOG_WRITE_FAILED', segments.at(-1)!.path, error as NodeJS.ErrnoException);
    };
    try {
      return file!.write(chunks)?.catch(fail) ?? null;
    } catch (error) {
      return fail(error);
    }
  }

  async function sync(target: LogFile, path: string): Promise<void> {
    const since = performance.now();
    await target.sync().catch((error: NodeJS.ErrnoException) => {
      throw diskFault('LOG_SYNC_FAILED', path, error);
    });
    options.synced?.(performance.now() - since);
  }

  /** Returns null if the operation is already done. */
  function execute(operation: LogOperation): Promise<void> | null {
    if (operation.type === 'create') return create(operation.first, operation.header);
    if (operation.type === 'write') return write(operation.chunks);
    return sync(file!, segments.at(-1)!.path);
  }

  function resolveWaiters(): void {
    for (const waiter of waiters) if (waiter.sequence <= writer.durable) waiter.resolve();
    waiters = waiters.filter(waiter => waiter.sequence > writer.durable);
  }

  async function flushAll(): Promise<void> {
    while (waiters.length > 0) {
      for (const operation of writer.flush()) {
        resolveWaiters();
        const pending = execute(operation);
        // After a short write the sync starts at once. Behind the other work of this turn of the event loop, it could
        // start a millisecond later.
        if (pending !== null) await pending;
      }
      resolveWaiters();
    }
  }

  function startFlushing(): void {
    if (writing) return;
    writing = Promise.resolve()
      .then(flushAll)
      .catch((error: Error) => {
        fault = error;
        for (const waiter of waiters) waiter.reject(error);
        waiters = [];
        failed(error);
      })
      .finally(() => {
        writing = null;
        if (waiters.length > 0) startFlushing();
      });
  }

  const log: WriteAheadLog = {
    get first() {
      return segments[0]!.first;
    },
    get newest() {
      return writer.newest;
    },
    get appended() {
      return writer.appended;
    },
    get durable() {
      return writer.durable;
    },
    syncWaitMs: () => (waiters[0] ? performance.now() - waiters[0].since : 0),
    append(entry) {
      if (fault) throw fault;
      assert(!closed, 'append to a closed log');
      writer.append(entry);
    },
    sync() {
      if (fault) return Promise.reject(fault);
      if (writer.appended <= writer.durable) return Promise.resolve();
      return new Promise((resolve, reject) => {
        waiters.push({ sequence: writer.appended, since: performance.now(), resolve, reject });
        startFlushing();
      });
    },
    async trim(sequence) {
      while (segments.length > 1 && segments[1]!.first <= sequence) {
        await rm(segments[0]!.path, { force: true });
        segments.shift();
      }
    },
    async close() {
      closed = true;
      try {
        await log.sync();
        await writing;
        await sync(file!, segments.at(-1)!.path);
      } finally {
        await file!.close();
      }
    },
  };
  for (const name of await readdir(directory)) if (name.endsWith('.new')) await rm(join(directory, name));
  await log.sync().catch(async error => {
    await file?.close();
    throw error;
  });
  return log;
}
