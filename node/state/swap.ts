/**
 * Swap space: lists of strings, or bytes, that are written to the disk once, read any number of times and then freed.
 * Nothing in it has to survive the process, so it is an unnamed file that disappears with it.
 */
import { readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { FaultError } from '../../ledger/types/errors.ts';
import { diskFault } from '../home/disk-faults.ts';
import { openTemporaryFile } from '../storage/temporary-file.ts';
import { createExtentAllocator } from './extents.ts';

/** The position of a list or an array in the swap file, with a checksum of its bytes. */
export interface SwapPointer {
  readonly offset: number;
  readonly bytes: number;
  readonly checksum: number;
}

/** What the users of swap space report. */
export interface DiskEvents {
  /** The disk has failed. A read then throws too. */
  failed(error: unknown): void;
  /** Must be called for every read. Waits for the state count against a quota only if they are reported. */
  didRead(): void;
}

/** Runs `read`, and reports it. Bytes that cannot be decoded are as fatal as those that cannot be read. */
export function readAndReport<T>({ failed, didRead }: DiskEvents, read: () => T): T {
  didRead();
  try {
    return read();
  } catch (error) {
    failed(error);
    throw error;
  }
}

/**
 * Returns whether `write` has succeeded. An error is only reported: the block that is becoming final can still be
 * stored.
 */
export function writeOrReport({ failed }: DiskEvents, write: () => void): boolean {
  try {
    write();
    return true;
  } catch (error) {
    failed(error);
    return false;
  }
}

/** Strings must be binary strings, with one character for each byte. */
export interface Swap {
  /** Size of the file, including freed space. */
  readonly bytes: number;
  write(lists: readonly (readonly string[])[]): Promise<SwapPointer[]>;
  /** Like {@link write}. `parts` point to each string as a list of its own, and are freed with `pointer`. */
  writeDivisible(lists: readonly (readonly string[])[]): Promise<{ pointer: SwapPointer; parts: SwapPointer[] }[]>;
  /** Reads a list. Synchronous, because execution reads the state synchronously. */
  read(pointer: SwapPointer): string[];
  /** For a few kilobytes: copying them into the page cache takes less time than handing them to another thread. */
  writeBytes(bytes: Bytes): SwapPointer;
  /** Returns an array with its own memory. */
  readBytes(pointer: SwapPointer): Bytes;
  /** Frees the space of a list or an array, which may then be overwritten. */
  free(pointer: SwapPointer): void;
  close(): Promise<void>;
}

/** What a string of a list takes in addition to its characters. */
export const LENGTH_BYTES = 4;
/** A new buffer is longer than needed by this factor, so that slightly longer lists fit too. */
const BUFFER_GROWTH = 1.25;

/** Creates the swap file. It and all its methods fail with DISK_FULL, SWAP_READ_FAILED or SWAP_WRITE_FAILED. */
export async function openSwap(directory: string): Promise<Swap> {
  const path = join(directory, 'swap');
  const fault = (code: string, error: unknown): FaultError => diskFault(code, path, error as NodeJS.ErrnoException);
  const file = await openTemporaryFile(directory, 'swap').catch((error: unknown) => {
    throw fault('SWAP_WRITE_FAILED', error);
  });
  const extents = createExtentAllocator();
  const writeBuffer = reusableBuffer();
  const readBuffer = reusableBuffer();

  const allocate = (bytes: Bytes): SwapPointer => ({
    offset: extents.allocate(bytes.length),
    bytes: bytes.length,
    checksum: crc32(bytes),
  });

  async function put(bytes: Bytes): Promise<SwapPointer> {
    const pointer = allocate(bytes);
    try {
      for (let done = 0; done < bytes.length; )
        done += (await file.write(bytes, done, bytes.length - done, pointer.offset + done)).bytesWritten;
    } catch (error) {
      throw fault('SWAP_WRITE_FAILED', error);
    }
    return pointer;
  }

  async function writeLists<T>(
    lists: readonly (readonly string[])[],
    write: (list: Buffer) => Promise<T>,
  ): Promise<T[]> {
    const buffer = writeBuffer.take(lists.reduce((sum, strings) => sum + bytesOf(strings), 0));
    let end = 0;
    const results = await Promise.all(
      lists.map(strings => {
        const from = end;
        for (const each of strings) {
          end = buffer.writeUInt32LE(each.length, end);
          end += buffer.write(each, end, 'latin1');
        }
        return write(buffer.subarray(from, end));
      }),
    );
    writeBuffer.give(buffer);
    return results;
  }

  function readInto<T extends Bytes>(target: T, { offset, bytes, checksum }: SwapPointer): T {
    try {
      for (let done = 0; done < bytes; ) {
        const count = readSync(file.fd, target, done, bytes - done, offset + done);
        if (count === 0) throw new Error(`it ends at byte ${offset + done}`);
        done += count;
      }
    } catch (error) {
      throw fault('SWAP_READ_FAILED', error);
    }
    if (crc32(target) !== checksum)
      throw fault('SWAP_READ_FAILED', new Error(`byte ${offset} is not as it was written`));
    return target;
  }

  return {
    get bytes() {
      return extents.size;
    },
    write: lists => writeLists(lists, put),
    writeDivisible: lists =>
      writeLists(lists, async bytes => {
        const pointer = await put(bytes);
        return { pointer, parts: partsOf(bytes, pointer.offset) };
      }),
    read(pointer) {
      const { bytes } = pointer;
      const buffer = readBuffer.take(bytes);
      const bytesRead = readInto(buffer.subarray(0, bytes), pointer);
      const strings: string[] = [];
      for (let from = 0; from < bytes; ) {
        const start = from + LENGTH_BYTES;
        const to = start + bytesRead.readUInt32LE(from);
        strings.push(bytesRead.toString('latin1', start, to));
        from = to;
      }
      readBuffer.give(buffer);
      return strings;
    },
    writeBytes(bytes) {
      const pointer = allocate(bytes);
      try {
        for (let done = 0; done < bytes.length; )
          done += writeSync(file.fd, bytes, done, bytes.length - done, pointer.offset + done);
      } catch (error) {
        throw fault('SWAP_WRITE_FAILED', error);
      }
      return pointer;
    },
    readBytes: pointer => readInto(new Uint8Array(pointer.bytes), pointer),
    free: ({ offset, bytes }) => extents.free(offset, bytes),
    close: () => file.close(),
  };
}

/** Returns a pointer to each string of a list that was written at `offset`. */
function partsOf(list: Buffer, offset: number): SwapPointer[] {
  const parts: SwapPointer[] = [];
  for (let from = 0; from < list.length; ) {
    const bytes = LENGTH_BYTES + list.readUInt32LE(from);
    parts.push({ offset: offset + from, bytes, checksum: crc32(list.subarray(from, from + bytes)) });
    from += bytes;
  }
  return parts;
}

/** A buffer that is reused. Otherwise discarded buffers would make up most of the process' memory. */
function reusableBuffer(): { take(bytes: number): Buffer; give(buffer: Buffer): void } {
  let spare: Buffer | null = null;
  return {
    take(bytes) {
      const buffer =
        spare !== null && spare.length >= bytes ? spare : Buffer.allocUnsafeSlow(Math.ceil(BUFFER_GROWTH * bytes));
      spare = null;
      return buffer;
    },
    give(buffer) {
      spare = buffer;
    },
  };
}

const bytesOf = (strings: readonly string[]): number =>
  strings.reduce((sum, each) => sum + LENGTH_BYTES + each.length, 0);
