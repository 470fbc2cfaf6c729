/**
 * A simulated disk: the bytes of the log files, how many of them are synced, and the blocks in the database. It does
 * not interpret the bytes of the log.
 */
import type { FinalBlock } from '../../ledger/chain.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import type { LogSegment } from '../../node/storage/log/reader.ts';
import type { LogOperation } from '../../node/storage/log/writer.ts';
import { type DurabilityOracle, EMPTY_ORACLE } from './durability-oracle.ts';

export interface CertifiedBlock extends FinalBlock {
  readonly certificate: Certificate | null;
}

/** An append-only file. */
export interface LogFile extends LogSegment {
  chunks: Bytes[];
  length: number;
  /** Number of bytes that survive a power failure. */
  synced: number;
}

export interface Disk {
  /** The segments of the log, oldest first. Only the last one can have unsynced bytes. */
  files: LogFile[];
  /** All final blocks; index 0 has height 1. The blocks above `written` are not in the database yet. */
  blocks: CertifiedBlock[];
  /** The database contains the blocks up to this height. */
  written: Height;
  /** The database contains the blocks up to this height durably. */
  checkpoint: Height;
  /** The database was deleted but the log was not: the node restarts at genesis and still knows its votes. */
  isDatabaseLost: boolean;
  /** What the log must contain after a crash. */
  oracle: DurabilityOracle;
  /** The disk is full until this time. */
  fullUntil: Millis;
  /** A bit of synced data has flipped. */
  isDamaged: boolean;
  /** This is the disk that was created with the key. Only there does a missing record show that the key is new. */
  isFirst: boolean;
}

export const newDisk = (): Disk => ({
  files: [],
  blocks: [],
  written: 0,
  checkpoint: 0,
  isDatabaseLost: false,
  oracle: EMPTY_ORACLE,
  fullUntil: 0,
  isDamaged: false,
  isFirst: true,
});

export const wipeDisk = (disk: Disk): void =>
  void Object.assign(disk, newDisk(), { fullUntil: disk.fullUntil, isFirst: false });

export const dropDatabase = (disk: Disk): void =>
  void Object.assign(disk, { blocks: [], written: 0, checkpoint: 0, isDatabaseLost: true });

export function applyOperation({ files }: Disk, operation: LogOperation): void {
  const last = files.at(-1);
  if (operation.type === 'write') append(last!, operation.chunks);
  else if (last !== undefined) last.synced = last.length;
  if (operation.type !== 'create') return;
  const { first, header } = operation;
  files.push({ path: `${first}.log`, first, chunks: [header], length: header.length, synced: header.length });
}

function append(file: LogFile, chunks: readonly Bytes[]): void {
  for (const chunk of chunks) {
    file.chunks.push(chunk);
    file.length += chunk.length;
  }
}

/** Writes only the first `bytes` bytes of the chunks, because the disk is full then. */
export function writeShort({ files }: Disk, chunks: readonly Bytes[], bytes: number): void {
  append(files.at(-1)!, [concatBytes(...chunks).slice(0, bytes)]);
}

export function contentOf(file: LogFile): Bytes {
  const bytes = concatBytes(...file.chunks);
  file.chunks = [bytes];
  return bytes;
}

export function truncate(file: LogFile, length: number): void {
  if (length < file.length) file.chunks = [contentOf(file).slice(0, length)];
  file.length = length;
  file.synced = Math.min(file.synced, length);
}

/** Number of bytes that a power failure can destroy. */
export function unsynced({ files }: Disk): number {
  const last = files.at(-1);
  return last === undefined ? 0 : last.length - last.synced;
}

/** Simulates a torn write at a power failure: `kept` unsynced bytes remain, followed by `garbage`. */
export function tear({ files }: Disk, kept: number, garbage: Bytes): void {
  const last = files.at(-1)!;
  truncate(last, last.synced + kept);
  append(last, [garbage]);
}

export function flipBit(file: LogFile, bit: number): void {
  const bytes = contentOf(file).slice();
  bytes[bit >> 3]! ^= 1 << (bit & 7);
  file.chunks = [bytes];
}

/** Flips a random bit of the synced data. */
export function corruptLog(disk: Disk, draw: (bound: number) => number): void {
  const file = disk.files[draw(disk.files.length)]!;
  flipBit(file, draw(8 * file.synced));
  disk.isDamaged = true;
}
