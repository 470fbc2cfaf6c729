/**
 * The adapter for LevelDB, and the only file that imports it. It reports damage (`integrity/`), and never repairs it.
 * After a failed write it refuses all further ones: LevelDB would append them to a torn log, and drop them when it is
 * opened again.
 */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { readdir, rm, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { crc32 } from 'node:zlib';
import { Level as Database } from 'level';
import { assert } from '../../../ledger/types/assert.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { retainHiddenClass } from '../../../ledger/types/support/hidden-class.ts';
import { createPermits } from '../../../server/scheduling/scheduler.ts';
import { LOCAL_WORK } from '../../../server/scheduling/work.ts';
import { makeDirectory, syncDirectory } from '../../home/directory.ts';
import { diskFault, storeDamaged } from '../../home/disk-faults.ts';
import { withJitter } from '../jitter.ts';
import { scratchAllocator } from '../scratch.ts';
import { type Blob, type BlobPointer, type BlobSeries, Blobs, blobPointer } from './blobs.ts';
import { withSnapshot } from './brief-snapshot.ts';
import { PageTooLarge, readCheckedPage } from './checked-page.ts';
import { BUCKET, type Bucket, heightOf, textKey } from './database-keys.ts';
import { type Guard, guardDatabase } from './integrity/guard.ts';
import { isLogFile, markSynced } from './integrity/synced-log.ts';

/**
 * Number of final blocks whose undo records are kept. As many versions of the state can be read, including the newest.
 */
export const UNDO_BLOCKS = 128;

/**
 * Bodies, receipts and the past state, which are kept until retention deletes them. In a busy network a file grows to
 * some gigabytes, in a quiet one to megabytes.
 */
const HISTORY: BlobSeries = { name: 'blocks', heights: 4_096, filesMax: Number.POSITIVE_INFINITY };
const UNDO: BlobSeries = { name: 'undo', heights: UNDO_BLOCKS, filesMax: 2 };

/** Buckets whose long values are stored in blob files. */
const SERIES: ReadonlyMap<number, BlobSeries> = new Map([
  [BUCKET.body, HISTORY],
  [BUCKET.receipts, HISTORY],
  [BUCKET.past, HISTORY],
  [BUCKET.undo, UNDO],
]);
/**
 * The long values that a batch has for a series go to its files if together they have this length. For less, syncing a
 * file would cost more than LevelDB's merges.
 */
export const BLOB_BYTES_MIN = 64 * 1024;
/** Shorter values stay in LevelDB, where a pointer and its key take some 40 bytes too. */
const LONG_BYTES_MIN = 256;

/** A file that exists until a new database is set up. It tells an interrupted creation from damage. */
const NEW_MARK = 'new';

/** Belongs to no bucket, as those are small numbers. It is only ever deleted. */
const UNUSED_KEY = Uint8Array.of(0xfe);
/** Greater than every key in a table. It must not even be deleted: each flush would merge the table that says so. */
const KEY_END = Uint8Array.of(0xff);
const CHECKSUM_BYTES = 4;
/**
 * Entries returned by one {@link Level.page}. Without it, a read could load an unbounded part of the database into
 * memory.
 */
export const PAGE_ENTRIES_MAX = 1_000;

/**
 * Scans read large pages. The library's default of 16 KB would take many more round trips to its thread, for data that
 * is read only once.
 */
const SCAN_OPTIONS = { highWaterMarkBytes: 256 * 1024 };

/**
 * Entries that are written together. No key may occur twice. Keys and values are copied at once, so the caller may
 * reuse the arrays. Only the entries of buckets with blob files must not be modified until the write is done.
 */
export interface LevelBatch {
  put(key: Bytes, value: Bytes): void;
  delete(key: Bytes): void;
}

type Entry<K = Bytes> = readonly [key: K, value: Bytes];

type Inspect<T> = (level: Pick<Level, 'path' | 'get'>) => T;

interface LevelView<T> {
  readonly inspected: T;
  readonly pages: AsyncGenerator<Entry<string>[]>;
  close(): Promise<void>;
}

type ReadOptions = Pick<NonNullable<Parameters<Database<Uint8Array, Uint8Array>['getSync']>[1]>, 'snapshot'>;

interface ChainedBatch {
  put(key: Bytes, value: Bytes): unknown;
  del(key: Bytes): unknown;
  write(options: { readonly sync: boolean }): Promise<void>;
  close(): Promise<void>;
}

interface PageIterator<K> {
  nextv(size: number): Promise<[K, Bytes][]>;
  close(): Promise<void>;
}

interface LongValue extends Blob {
  readonly key: Bytes;
}

class SealedBatch implements LevelBatch {
  readonly #batch: ChainedBatch;
  readonly #long: LongValue[] = [];

  constructor(batch: ChainedBatch) {
    this.#batch = batch;
  }

  put(key: Bytes, value: Bytes): void {
    const series = value.length < LONG_BYTES_MIN ? undefined : SERIES.get(key[0]!);
    if (series === undefined) this.#batch.put(key, seal(key, value));
    else this.#long.push({ key, series, height: heightOf(key), value });
  }

  /** Must be called once, after the last `put`. Returns the values that still need a file and a {@link putPointer}. */
  separateBlobs(): LongValue[] {
    return [...Map.groupBy(this.#long, each => each.series).values()].flatMap(values => {
      if (values.reduce((sum, { value }) => sum + value.length, 0) >= BLOB_BYTES_MIN) return values;
      for (const { key, value } of values) this.#batch.put(key, seal(key, value));
      return [];
    });
  }

  putPointer(key: Bytes, pointer: BlobPointer): void {
    this.#batch.put(key, seal(key, encode(blobPointer, pointer), true));
  }

  delete(key: Bytes): void {
    this.#batch.del(key);
  }
}

retainHiddenClass(new SealedBatch({} as never));

/**
 * Returns the lowest key that is greater than every key with this prefix. The prefix never consists of 0xff bytes
 * alone: buckets are small numbers, the rest is mostly ASCII.
 */
function prefixEnd(prefix: Bytes): Bytes {
  // `slice` of a Buffer would not copy.
  const end = Uint8Array.from(prefix);
  let last = end.length - 1;
  while (end[last] === 0xff) last--;
  end[last]!++;
  return end.subarray(0, last + 1);
}

const sameKey = (key: Bytes): Bytes => key;

const allocateSealed = scratchAllocator();

/**
 * Every value carries a checksum that lasts through compactions, unlike LevelDB's own. It covers the key too, which
 * detects a value that ended up under another key. The checksum of a pointer is inverted, which tells it from a value.
 */
function checksumOf(key: Bytes | string, value: Bytes, isPointer: boolean): number {
  const checksum = crc32(value, crc32(key));
  return isPointer ? ~checksum >>> 0 : checksum;
}

/** Prepends the checksum. The result is valid until the next call. */
function seal(key: Bytes, value: Bytes, isPointer = false): Bytes {
  const sealed = allocateSealed(CHECKSUM_BYTES + value.length);
  const checksum = checksumOf(key, value, isPointer);
  sealed[0] = checksum >>> 24;
  sealed[1] = checksum >>> 16;
  sealed[2] = checksum >>> 8;
  sealed[3] = checksum;
  sealed.set(value, CHECKSUM_BYTES);
  return sealed;
}

/** Removes the checksum; null if it does not match. */
function tryUnseal(key: Bytes | string, sealed: Bytes, isPointer = false): Bytes | null {
  if (sealed.length < CHECKSUM_BYTES) return null;
  // LevelDB returns Buffers, whose `slice()` does not copy. Code outside this file must only see plain Uint8Arrays.
  const value = new Uint8Array(sealed.buffer, sealed.byteOffset + CHECKSUM_BYTES, sealed.length - CHECKSUM_BYTES);
  const checksum = ((sealed[0]! << 24) | (sealed[1]! << 16) | (sealed[2]! << 8) | sealed[3]!) >>> 0;
  return checksum === checksumOf(key, value, isPointer) ? value : null;
}

function damaged(path: string, bucket: number): never {
  throw storeDamaged(path, `a value in bucket ${bucket} does not match its checksum`);
}

const unseal = (path: string, key: Bytes, sealed: Bytes): Bytes => tryUnseal(key, sealed) ?? damaged(path, key[0]!);

/**
 * The directories that this process has open. LevelDB locks its directory against other processes with a POSIX lock. A
 * second attempt from the same process would fail and release that lock, as the kernel drops it when any descriptor of
 * the file is closed.
 */
const openDirectories = new Set<string>();

/**
 * Creates the directory if there is none, with {@link NEW_MARK} in it. Returns whether the mark is there. Rejects with
 * STORE_DAMAGED if LevelDB would start an empty database among the tables of the old one.
 */
async function prepareDirectory(path: string): Promise<boolean> {
  const mark = join(path, NEW_MARK);
  if (!existsSync(path) || readdirSync(path).length === 0) {
    await makeDirectory(path);
    await writeFile(mark, '');
    await syncDirectory(path);
  }
  const isNew = existsSync(mark);
  if (!isNew && !existsSync(join(path, 'CURRENT'))) throw storeDamaged(path, 'its file CURRENT is missing');
  return isNew;
}

/** Whether there is a database in `path` that was set up completely. */
export const hasDatabase = (path: string): boolean =>
  existsSync(join(path, 'CURRENT')) && !existsSync(join(path, NEW_MARK));

/** The library has these methods under Node.js only, and therefore does not declare them. */
type OpenDatabase = Database<Uint8Array, Uint8Array> & {
  approximateSize(start: Bytes, end: Bytes): Promise<number>;
  compactRange(start: Bytes, end: Bytes): Promise<void>;
};

/**
 * Size of LevelDB's write buffer. Up to twice this is in use at once. With a quarter of it, LevelDB would spend two to
 * three times as long on merging tables under a load of new keys.
 */
const WRITE_BUFFER_BYTES = 32 * 1024 * 1024;
/**
 * LevelDB's cache of table blocks. Small, because data that is read often is cached above this layer: the state and the
 * latest blocks.
 */
const CACHE_BYTES = 2 * 1024 * 1024;
/**
 * Size of a block in a table. LevelDB makes a system call for each block that it writes, so the default of 4 KiB makes
 * merges slow. A look-up bisects the block in place if the table is mapped into memory, as a thousand can be.
 */
const TABLE_BLOCK_BYTES = 32 * 1024;

async function openDatabase(path: string, errorIfExists = false): Promise<OpenDatabase> {
  const database = new Database<Uint8Array, Uint8Array>(path, {
    keyEncoding: 'view',
    valueEncoding: 'view',
    errorIfExists,
    // LevelDB reads its files whatever options they were written with.
    blockSize: TABLE_BLOCK_BYTES,
    writeBufferSize: withJitter(WRITE_BUFFER_BYTES),
    cacheSize: CACHE_BYTES,
    // Most data is signatures, keys and hashes, which hardly compress: it would cost 5 µs for each transaction and save
    // a quarter.
    compression: false,
  }) as OpenDatabase;
  await database.open();
  return database;
}

/** Rejects if another process has an existing database open. LevelDB takes its lock before it refuses to open it. */
async function checkNotInUse(path: string): Promise<void> {
  const refusal: LevelError = await openDatabase(path, true).catch(error => error);
  if (causeOf(refusal).code === 'LEVEL_LOCKED') throw inUse(path);
}

async function openOrCreate(path: string, isNew: boolean): Promise<OpenDatabase> {
  try {
    return await openDatabase(path);
  } catch (error) {
    if (!isNew || levelFault(path, error).code !== 'STORE_DAMAGED') throw error;
    // LevelDB does not sync the first files that it creates. Without this one it creates them again.
    await rm(join(path, 'CURRENT'), { force: true });
    return openDatabase(path);
  }
}

/**
 * Opens the database, or creates it. Rejects with DATA_DIRECTORY_IN_USE, STORE_DAMAGED, DISK_FULL or STORE_FAILED.
 * `damaged` is called with damage that is found in the background.
 */
export async function openLevel(path: string, damaged: (fault: FaultError) => void = () => {}): Promise<Level> {
  const directory = resolve(path);
  if (openDirectories.has(directory)) throw inUse(path);
  openDirectories.add(directory);
  let guard: Guard | undefined;
  let database: OpenDatabase | undefined;
  try {
    const isNew = await prepareDirectory(path);
    if (!isNew) await checkNotInUse(path);
    guard = await guardDatabase(path, isNew, damaged);
    database = await openOrCreate(path, isNew);
    guard.start();
    return new Level(database, guard, path, isNew);
  } catch (error) {
    await database?.close();
    openDirectories.delete(directory);
    throw levelReadFault(path, error);
  }
}

const FLUSH_ATTEMPTS_MAX = 100;

/**
 * Makes LevelDB move what is in its log files to synced tables. A write with `sync` would sync only the current file,
 * not the previous one. Compacting an empty range does just that, unless LevelDB merges the request with a concurrent
 * write and thereby drops it (`DBImpl::BuildBatchGroup`). So it is repeated until LevelDB has removed the files.
 */
async function emptyLogFiles(path: string, compact: Level['compact']): Promise<void> {
  const files = (await readdir(path)).filter(isLogFile);
  for (let attempt = 0; attempt < FLUSH_ATTEMPTS_MAX; attempt++) {
    await compact(KEY_END, KEY_END);
    // `existsSync` would take a failing disk for a removed file.
    if (!files.some(name => statSync(join(path, name), { throwIfNoEntry: false }))) return;
  }
  throw new Error(`LevelDB does not remove ${files.join(', ')}`);
}

/** An open database. {@link openLevel} returns one. */
export class Level {
  /** The database directory, for fault messages. */
  readonly path: string;
  /** Whether the database is not set up yet, in this or an earlier run: {@link finishCreation} has not been called. */
  readonly isNew: boolean;
  /** Whether a write has failed. Only a database that is closed and opened again accepts further ones. */
  hasFailed = false;
  readonly #database: OpenDatabase;
  readonly #guard: Guard;
  readonly #blobs: Blobs;
  readonly #readers = createPermits(LOCAL_WORK.databasePage);
  readonly #mutex = createPermits(LOCAL_WORK.compaction);
  #lastWrite: Promise<void> = Promise.resolve();

  constructor(database: OpenDatabase, guard: Guard, path: string, isNew: boolean) {
    this.path = path;
    this.isNew = isNew;
    this.#database = database;
    this.#guard = guard;
    this.#blobs = new Blobs(path);
  }

  /** Ends the creation. What the database must contain from then on has to be durable. */
  async finishCreation(): Promise<void> {
    await syncDirectory(this.path);
    await rm(join(this.path, NEW_MARK), { force: true });
    await syncDirectory(this.path);
  }

  get(key: Bytes): Bytes | null {
    return this.#read(key, {});
  }

  /**
   * Writes the entries that `fill` adds to the batch, atomically. With `sync` they are durable when it resolves.
   * Entries written earlier may not be: only {@link flush} makes those durable.
   */
  async write(fill: (batch: LevelBatch) => void, sync = false): Promise<void> {
    // A chained batch, not an array of operations: the library copies each object of an array, which takes three
    // times as long.
    const batch = this.#createBatch();
    try {
      const sealed = new SealedBatch(batch);
      fill(sealed);
      const separate = sealed.separateBlobs();
      const long = separate.length > 0 ? await this.#blobs.append(separate) : [];
      for (const [{ key }, pointer] of long) sealed.putPointer(key, pointer);
      await this.#writeInTurn(async () => {
        await batch.write({ sync });
        if (sync && !existsSync(join(this.path, NEW_MARK))) markSynced(this.path);
      });
      if (long.length > 0) await this.#blobs.trim();
    } finally {
      await batch.close();
      retainHiddenClass(batch);
    }
  }

  /** Makes everything written so far durable. */
  flush(): Promise<void> {
    return this.#inTurn('flush', () => emptyLogFiles(this.path, (from, until) => this.#compactRange(from, until)));
  }

  /** Removes the blob files of blocks below `height`, whose bodies and receipts must have been deleted. */
  async removeBlobs(height: Height): Promise<void> {
    if (!(await this.#blobs.hasFilesBelow(HISTORY, height))) return;
    await this.flush();
    await this.#blobs.removeBelow(HISTORY, height);
  }

  /** Returns the bytes that a range of keys takes in LevelDB's tables, including deleted entries. */
  approximateSize(from: Bytes, until: Bytes): Promise<number> {
    return this.#database.approximateSize(from, until).catch(error => this.#fail(error));
  }

  /** Deletes a range of keys, in several batches. The library's own method would keep a snapshot open meanwhile. */
  async clear(from: Bytes, until: Bytes): Promise<void> {
    const range = { gte: from, lt: until, values: false, ...SCAN_OPTIONS };
    const iterator = withSnapshot(this.#database, snapshot => this.#database.iterator({ ...range, snapshot }));
    for await (const keys of this.#pages(iterator, from, until, sameKey, sameKey))
      await this.write(batch => {
        for (const key of keys) batch.delete(key);
      });
  }

  /** Frees the space of deleted entries in a range of keys. Other merges of tables wait meanwhile: keep it short. */
  compact(from: Bytes, until: Bytes): Promise<void> {
    return this.#inTurn('compact', () => this.#compactRange(from, until));
  }

  /**
   * Returns up to `limit` entries whose keys begin with `prefix` and come after the key `after`, in order of key.
   * Throws {@link PageTooLarge} as soon as their values exceed `bytesMax`. For `inspect` see {@link view}.
   */
  async page(
    prefix: Bytes,
    after: Bytes | null,
    limit: number,
    bytesMax?: number,
    inspect?: Inspect<void>,
  ): Promise<Entry[]> {
    const entries = await this.#sealedPage(prefix, after, limit, bytesMax, inspect);
    return entries.map(([key, sealed]) => [key, unseal(this.path, key, sealed)]);
  }

  /** Returns the lowest key that begins with `prefix`; null if there is none. */
  async firstKey(prefix: Bytes): Promise<Bytes | null> {
    return (await this.#sealedPage(prefix, null, 1))[0]?.[0] ?? null;
  }

  /**
   * Yields all entries whose keys begin with `prefix`, in order of key and in pages. Later writes do not change what an
   * iteration yields once it has begun. Rely on the pages only after the last: a failed read is reported then.
   */
  async *scan(prefix: Bytes): AsyncGenerator<Entry[]> {
    const convert = (key: Bytes, sealed: Bytes): Entry => [key, unseal(this.path, key, sealed)];
    yield* this.#pages(this.#iterate(prefix, null, SCAN_OPTIONS), prefix, prefixEnd(prefix), sameKey, convert);
  }

  /** Same as {@link scan} for a bucket whose keys are text, and faster. Yields the keys without their bucket. */
  async *scanTexts(bucket: Bucket): AsyncGenerator<Entry<string>[]> {
    yield* this.view(bucket, () => {}).pages;
  }

  /**
   * Returns a bucket whose keys are text as it is now, and what `inspect` reads from the database at the same moment.
   * `inspect` must be short and synchronous. Old data stays on the disk until the view is closed.
   */
  view<T>(bucket: Bucket, inspect: Inspect<T>): LevelView<T> {
    return withSnapshot(this.#database, (snapshot, isOpen) => {
      const inspected = inspect(this.#readerOf(snapshot, isOpen));
      const range = { gte: String.fromCharCode(bucket), lt: String.fromCharCode(bucket + 1), keyEncoding: 'utf8' };
      const iterator = this.#database.iterator<string, Bytes>({ ...range, ...SCAN_OPTIONS, snapshot });
      // A key that is not UTF-8 is decoded to another one, and does not match its checksum.
      const convert = (key: string, sealed: Bytes) =>
        [key.slice(1), tryUnseal(key, sealed) ?? damaged(this.path, bucket)] as const;
      const bytesOf = (key: string): Bytes => textKey(bucket, key.slice(1));
      return {
        inspected,
        pages: this.#pages(iterator, Uint8Array.of(bucket), Uint8Array.of(bucket + 1), bytesOf, convert),
        close: () => iterator.close(),
      };
    });
  }

  async close(): Promise<void> {
    await this.#lastWrite.catch(() => {});
    await this.#database.close();
    await this.#guard
      .close()
      .catch(error => this.#fail(error))
      .finally(() => openDirectories.delete(resolve(this.path)));
  }

  /** Writes wait for each other, so that none follows one that has failed: each rejects with the first fault. */
  #writeInTurn(write: () => Promise<void>): Promise<void> {
    this.#lastWrite = this.#lastWrite.then(write).catch(error => {
      this.hasFailed = true;
      return this.#fail(error);
    });
    return this.#lastWrite;
  }

  async #compactRange(from: Bytes, until: Bytes): Promise<void> {
    await this.#lastWrite;
    await this.#database.compactRange(from, until);
    // LevelDB does not say whether that failed, but then refuses all writes.
    await this.#writeInTurn(() => this.#database.del(UNUSED_KEY));
  }

  /** Runs a flush or a compaction. When it resolves, the tables that it has replaced are gone. */
  async #inTurn(caller: string, work: () => Promise<void>): Promise<void> {
    try {
      await this.#mutex({ caller }, work);
      await this.#guard.release();
    } catch (error) {
      this.#fail(error);
    }
  }

  #fail(error: unknown): never {
    throw levelFault(this.path, error);
  }

  #createBatch(): ChainedBatch {
    try {
      return this.#database.batch() as ChainedBatch;
    } catch (error) {
      return this.#fail(error);
    }
  }

  #read(key: Bytes, options: ReadOptions): Bytes | null {
    let sealed: Uint8Array | undefined;
    try {
      this.#guard.checkKey(key);
      sealed = this.#database.getSync(key, options);
    } catch (error) {
      throw levelReadFault(this.path, error);
    }
    if (sealed === undefined) return null;
    const value = tryUnseal(key, sealed);
    const series = SERIES.get(key[0]!);
    if (value !== null || series === undefined) return value ?? damaged(this.path, key[0]!);
    const pointer = tryUnseal(key, sealed, true) ?? damaged(this.path, key[0]!);
    return this.#blobs.read(series, heightOf(key), decodeTrusted(blobPointer, pointer));
  }

  /**
   * Yields the pages of an iterator over the keys from `from` to below `until`. LevelDB reads each page while the caller
   * processes the one before.
   */
  async *#pages<K, T>(
    iterator: PageIterator<K>,
    from: Bytes,
    until: Bytes,
    bytesOf: (key: K) => Bytes,
    convert: (key: K, sealed: Bytes) => T,
  ): AsyncGenerator<T[]> {
    try {
      let checkedUpTo = from;
      this.#guard.checkRange(from, from);
      for (let entries = await iterator.nextv(PAGE_ENTRIES_MAX); entries.length > 0;) {
        const next = iterator.nextv(PAGE_ENTRIES_MAX);
        // The caller may never ask for it.
        next.catch(() => {});
        const page = entries.map(([key, sealed]) => convert(key, sealed));
        const last = bytesOf(entries.at(-1)![0]);
        this.#guard.checkRange(checkedUpTo, last);
        checkedUpTo = last;
        yield page;
        entries = await next;
      }
      this.#guard.checkRange(checkedUpTo, until);
    } catch (error) {
      throw levelReadFault(this.path, error);
    } finally {
      await iterator.close();
    }
  }

  #readerOf(snapshot: ReadOptions['snapshot'], isOpen: () => boolean): Pick<Level, 'path' | 'get'> {
    const get = (key: Bytes): Bytes | null => {
      assert(isOpen(), 'a snapshot is read after its release');
      return this.#read(key, { snapshot });
    };
    return { path: this.path, get };
  }

  #iterate(
    prefix: Bytes,
    after: Bytes | null,
    options: { limit: number } | typeof SCAN_OPTIONS,
    inspect?: Inspect<void>,
  ) {
    const range = { ...(after ? { gt: after } : { gte: prefix }), lt: prefixEnd(prefix) };
    return withSnapshot(this.#database, (snapshot, isOpen) => {
      inspect?.(this.#readerOf(snapshot, isOpen));
      return this.#database.iterator({ ...range, ...options, snapshot });
    });
  }

  async #sealedPage(
    prefix: Bytes,
    after: Bytes | null,
    wanted: number,
    bytesMax?: number,
    inspect?: Inspect<void>,
  ): Promise<Entry[]> {
    const limit = Math.min(wanted, PAGE_ENTRIES_MAX);
    const from = after ?? prefix;
    try {
      // Where the page ends is known only afterwards. LevelDB can abort the process if it seeks in a damaged block.
      this.#guard.checkRange(from, from);
      const iterator = this.#iterate(prefix, after, { limit }, inspect);
      const entries = await readCheckedPage(iterator, this.#readers, prefix[0]!, bytesMax);
      this.#guard.checkRange(from, entries.length < limit ? prefixEnd(prefix) : (entries.at(-1)?.[0] ?? from));
      return entries;
    } catch (error) {
      throw error instanceof PageTooLarge ? error : levelReadFault(this.path, error);
    }
  }
}

function inUse(path: string): FaultError {
  return new FaultError({
    code: 'DATA_DIRECTORY_IN_USE',
    message: `another process uses ${path}`,
    hint: 'stop the other node, or give this one its own data directory: two nodes on one directory would vote twice',
    data: { path },
  });
}

type LevelError = NodeJS.ErrnoException & { cause?: NodeJS.ErrnoException };

/** The error itself, or its cause if the library only says that the database is not open. */
const causeOf = (error: LevelError): NodeJS.ErrnoException =>
  error.code === 'LEVEL_DATABASE_NOT_OPEN' && error.cause ? error.cause : error;

/** The fault of a failed read. An I/O error means that the disk has a bad sector, which is damage too. */
function levelReadFault(path: string, error: unknown): FaultError {
  const { message } = causeOf(error as LevelError);
  return !(error instanceof FaultError) && /(input\/output|i\/o) error/i.test(message)
    ? storeDamaged(path, message)
    : levelFault(path, error);
}

function levelFault(path: string, error: unknown): FaultError {
  if (error instanceof FaultError) return error;
  const failure = error as LevelError;
  const { code, message } = causeOf(failure);
  if (code === 'LEVEL_LOCKED') return inUse(path);
  if (/no space left|quota exceeded|file too large/i.test(message))
    return diskFault('STORE_FAILED', path, { ...failure, code: 'ENOSPC', message });
  // LevelDB reports a missing or truncated file as an I/O error, but it is damage too.
  if (code === 'LEVEL_CORRUPTION' || /no such file|missing files|truncated|invalid argument/i.test(message)) {
    return storeDamaged(path, message);
  }
  return diskFault('STORE_FAILED', path, { ...failure, message });
}
