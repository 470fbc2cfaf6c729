/**
 * Swap space: bytes that are written to the disk once, read any number of times and then freed.
 * Nothing in it has to survive the process, so it is an unnamed file that disappears with it.
 */

import { readSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import type { SwapPointer } from '../../ledger/state/pager.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { FaultError } from '../../ledger/types/errors.ts';
import { diskFault } from '../home/disk-faults.ts';
import { openTemporaryFile } from '../storage/temporary-file.ts';
import { createExtentAllocator } from './extents.ts';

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

/** Returns null if `write` fails. The error is only reported: the block that is becoming final can still be stored. */
export function writeOrReport({ failed }: DiskEvents, write: () => SwapPointer): SwapPointer | null {
  try {
    return write();
  } catch (error) {
    failed(error);
    return null;
  }
}

export interface Swap {
  /** Size of the file, including freed space. */
  readonly bytes: number;
  /** Copying some kilobytes into the page cache takes less time than handing them to another thread. */
  write(bytes: Bytes): SwapPointer;
  /** Returns an array with its own memory. Synchronous, because execution reads the state synchronously. */
  read(pointer: SwapPointer): Bytes;
  /** Frees the space, which may then be overwritten. */
  free(pointer: SwapPointer): void;
  close(): Promise<void>;
}

/** Creates the swap file. It and all its methods fail with DISK_FULL, SWAP_READ_FAILED or SWAP_WRITE_FAILED. */
export async function openSwap(directory: string): Promise<Swap> {
  const path = join(directory, 'swap');
  const fault = (code: string, error: unknown): FaultError => diskFault(code, path, error as NodeJS.ErrnoException);
  const file = await openTemporaryFile(directory, 'swap').catch((error: unknown) => {
    throw fault('SWAP_WRITE_FAILED', error);
  });
  const extents = createExtentAllocator();

  return {
    get bytes() {
      return extents.size;
    },
    write(bytes) {
      const offset = extents.allocate(bytes.length);
      try {
        for (let done = 0; done < bytes.length;)
          done += writeSync(file.fd, bytes, done, bytes.length - done, offset + done);
      } catch (error) {
        throw fault('SWAP_WRITE_FAILED', error);
      }
      return { offset, bytes: bytes.length, checksum: crc32(bytes) };
    },
    read({ offset, bytes, checksum }) {
      const target = new Uint8Array(bytes);
      try {
        for (let done = 0; done < bytes;) {
          const count = readSync(file.fd, target, done, bytes - done, offset + done);
          if (count === 0) throw new Error(`it ends at byte ${offset + done}`);
          done += count;
        }
        if (crc32(target) !== checksum) throw new Error(`byte ${offset} is not as it was written`);
      } catch (error) {
        throw fault('SWAP_READ_FAILED', error);
      }
      return target;
    },
    free: ({ offset, bytes }) => extents.free(offset, bytes),
    close: () => file.close(),
  };
}
