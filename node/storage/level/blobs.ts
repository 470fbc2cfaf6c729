/**
 * Stores long values in append-only files beside LevelDB, which would rewrite them each time it merges its tables
 * (WiscKey, Lu et al., FAST 2016). LevelDB holds a pointer to each value.
 */
import { closeSync, existsSync, fstatSync, openSync, readdirSync, readSync } from 'node:fs';
import { rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Codec, struct, uint } from '../../../ledger/types/codec.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { makeDirectory, syncDirectory } from '../../home/directory.ts';
import { diskFault, storeDamaged } from '../../home/disk-faults.ts';
import { syncData, writeInBackground } from '../log/file.ts';

/** A series of files whose values have the same lifetime. */
export interface BlobSeries {
  readonly name: string;
  /** Number of heights whose values share a file. */
  readonly heights: number;
  /** Number of files that are kept; older ones are removed. */
  readonly filesMax: number;
}

export interface Blob {
  readonly series: BlobSeries;
  readonly height: Height;
  readonly value: Bytes;
}

/** The position of a value in the file of its height. */
export interface BlobPointer {
  readonly offset: number;
  readonly length: number;
  readonly checksum: number;
}

export const blobPointer: Codec<BlobPointer> = struct({ offset: uint(), length: uint(), checksum: uint(0xffff_ffff) });

const numberOf = ({ heights }: BlobSeries, height: Height): number => Math.floor(height / heights);

const nameOf = ({ name }: BlobSeries, number: number): string => `${name}-${String(number).padStart(10, '0')}`;

function readAt(file: string, at: number, length: number): Bytes {
  const bytes = new Uint8Array(length);
  const fd = openSync(file, 'r');
  try {
    for (let done = 0, count = 1; done < length && count > 0; done += count)
      count = readSync(fd, bytes, done, length - done, at + done);
  } finally {
    closeSync(fd);
  }
  return bytes;
}

/**
 * The blob files of a database. Calls fail with STORE_DAMAGED if a value is not as it was written, with DISK_FULL, or
 * with STORE_FAILED.
 */
export class Blobs {
  readonly #databasePath: string;
  readonly #directory: string;
  /** The names of the files of each series. They are listed only once, as there can be hundreds of thousands. */
  readonly #listed = new Map<BlobSeries, Set<string>>();
  #hasDirectory = false;
  /** The last append, after which the next one starts. */
  #lastAppend: Promise<unknown> = Promise.resolve();
  /** The first value of each file created since the last trim. */
  #newFiles: Blob[] = [];

  constructor(databasePath: string) {
    this.#databasePath = databasePath;
    this.#directory = join(databasePath, 'blobs');
  }

  /** Appends the values and returns a pointer to each, in any order. They are durable when it resolves. */
  append<T extends Blob>(blobs: readonly T[]): Promise<(readonly [T, BlobPointer])[]> {
    const done = this.#lastAppend.then(() => this.#guarded(() => this.#appendAll(blobs)));
    // Keeps only the fact that it has ended: its result would keep the values in memory.
    this.#lastAppend = done.then(
      () => {},
      () => {},
    );
    return done;
  }

  /**
   * Removes files beyond the series' `filesMax`. Must be called after LevelDB has deleted its pointers to them. After a
   * power failure such pointers may reappear, until the log has been replayed.
   */
  trim(): Promise<void> {
    return this.#guarded(async () => {
      for (const { series, height } of this.#newFiles)
        await this.#removeBefore(series, numberOf(series, height) + 1 - series.filesMax);
      this.#newFiles = [];
    });
  }

  /**
   * Removes the files of `series` with values below `height` only. Must be called after LevelDB has durably deleted its
   * pointers to them.
   */
  removeBelow(series: BlobSeries, height: Height): Promise<void> {
    return this.#guarded(() => this.#removeBefore(series, numberOf(series, height)));
  }

  /** Whether {@link removeBelow} would remove a file. */
  hasFilesBelow(series: BlobSeries, height: Height): Promise<boolean> {
    return this.#guarded(async () => this.#filesBefore(series, numberOf(series, height)).length > 0);
  }

  read(series: BlobSeries, height: Height, { offset: at, length, checksum }: BlobPointer): Bytes {
    const file = join(this.#directory, nameOf(series, numberOf(series, height)));
    try {
      const value = readAt(file, at, length);
      if (crc32(value) === checksum) return value;
    } catch (error) {
      const failure = error as NodeJS.ErrnoException;
      // EIO: the disk has a bad sector.
      if (failure.code !== 'ENOENT' && failure.code !== 'EIO') throw diskFault('STORE_FAILED', file, failure);
    }
    throw storeDamaged(this.#databasePath, `the value at byte ${at} of ${file} is not as it was written`);
  }

  async #guarded<T>(step: () => Promise<T>): Promise<T> {
    try {
      return await step();
    } catch (error) {
      throw diskFault('STORE_FAILED', this.#directory, error as NodeJS.ErrnoException);
    }
  }

  /**
   * Appends the values to one file and returns the offset of the first. Opens and closes the file synchronously: each
   * asynchronous call needs a turn of the event loop, of which there are only a few while a block is executed.
   */
  async #appendTo(name: string, blobs: readonly Blob[]): Promise<number> {
    const file = join(this.#directory, name);
    const values = blobs.map(blob => blob.value);
    const fd = openSync(file, 'a', 0o600);
    this.#listed.get(blobs[0]!.series)?.add(name);
    try {
      const { size } = fstatSync(fd);
      try {
        await writeInBackground(fd, values);
        await syncData(fd);
      } catch (error) {
        // Otherwise each start on a full disk would leave part of a value behind.
        await truncate(file, size).catch(() => {});
        throw error;
      }
      if (size === 0) {
        await syncDirectory(this.#directory);
        this.#newFiles.push(blobs[0]!);
      }
      return size;
    } finally {
      closeSync(fd);
    }
  }

  async #appendAll<T extends Blob>(blobs: readonly T[]): Promise<(readonly [T, BlobPointer])[]> {
    if (!this.#hasDirectory) {
      await makeDirectory(this.#directory);
      await syncDirectory(this.#directory);
    }
    this.#hasDirectory = true;
    const pointers: (readonly [T, BlobPointer])[] = [];
    const files = Map.groupBy(blobs, ({ series, height }) => nameOf(series, numberOf(series, height)));
    for (const [name, group] of files) {
      let offset = await this.#appendTo(name, group);
      for (const blob of group) {
        const { length } = blob.value;
        pointers.push([blob, { offset, length, checksum: crc32(blob.value) }]);
        offset += length;
      }
    }
    return pointers;
  }

  /** Returns the files of a series whose numbers are lower than `number`. */
  #filesBefore(series: BlobSeries, number: number): string[] {
    if (number <= 0 || !existsSync(this.#directory)) return [];
    // Synchronously, so that no file is created in between.
    const list = () => new Set(readdirSync(this.#directory).filter(name => name.startsWith(`${series.name}-`)));
    const listed = this.#listed.getOrInsertComputed(series, list);
    const first = nameOf(series, number);
    return [...listed].filter(name => name < first);
  }

  async #removeBefore(series: BlobSeries, number: number): Promise<void> {
    for (const name of this.#filesBefore(series, number)) {
      this.#listed.get(series)!.delete(name);
      await rm(join(this.#directory, name), { force: true });
    }
  }
}
