/**
 * The entries of a state in a file, by chunk. The database has them in another order, so they are sorted in runs that
 * fit into memory, as in an external sort. A chunk has a piece in each run, and the runs are merged when they are read.
 */

import type { FileHandle } from 'node:fs/promises';
import { type Chunk, chunkFinder } from '../../../ledger/state/outline.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { Scheduler } from '../../../server/scheduling/scheduler.ts';
import { MIB, SNAPSHOT_FRAME_BYTES } from '../../limits.ts';
import type { StateEntry } from '../../storage/state-values.ts';
import { chunkEntries } from '../messages.ts';

/** The size of the buffer. Must hold the largest entry. Sorting takes twice as much memory. */
const RUN_BYTES = 32 * MIB;

/** Consecutive bytes of the file. Those of a chunk contain complete entries, and fit into a message. */
export interface Piece {
  readonly at: number;
  readonly length: number;
}

export const lengthOf = (pieces: readonly Piece[]): number => pieces.reduce((sum, { length }) => sum + length, 0);

/**
 * Sorts the entries and passes each run to `append`, which must not keep its bytes. Returns the pieces of each chunk.
 * Entries wait in encoded form: as objects they take several times the memory. A message has no count, so they can be
 * joined in any way.
 */
export async function writeChunks(
  chunks: readonly Chunk[],
  pages: AsyncIterable<readonly StateEntry[]>,
  append: (run: Bytes) => Promise<void>,
  scheduler: Scheduler,
): Promise<Piece[][]> {
  const slices = scheduler.slicesOf('peerDownload');
  const chunksOf = chunkFinder(chunks);
  const pieces = chunks.map((): Piece[] => []);
  const unsorted = new Uint8Array(RUN_BYTES);
  const sorted = new Uint8Array(RUN_BYTES);
  /** For each chunk, the start and the end of each of its entries in `unsorted`. */
  const spans = chunks.map((): number[] => []);
  let runBytes = 0;
  let fileBytes = 0;

  async function flush(): Promise<void> {
    let end = 0;
    for (const [index, ofChunk] of spans.entries()) {
      while (slices.shouldYield()) await slices.nextSlice();
      let piece: { at: number; length: number } | null = null;
      for (let i = 0; i < ofChunk.length; i += 2) {
        const entry = unsorted.subarray(ofChunk[i], ofChunk[i + 1]);
        if (piece === null || piece.length + entry.length > SNAPSHOT_FRAME_BYTES) {
          piece = { at: fileBytes + end, length: 0 };
          pieces[index]!.push(piece);
        }
        sorted.set(entry, end);
        piece.length += entry.length;
        end += entry.length;
      }
      ofChunk.length = 0;
    }
    await append(sorted.subarray(0, runBytes));
    fileBytes += runBytes;
    runBytes = 0;
  }

  for await (const page of pages)
    for (const [i, chunk] of chunksOf(page).entries()) {
      const encoded = encode(chunkEntries, [page[i]!]);
      if (runBytes + encoded.length > RUN_BYTES) await flush();
      unsorted.set(encoded, runBytes);
      spans[chunk]!.push(runBytes, runBytes + encoded.length);
      runBytes += encoded.length;
    }
  await flush();
  return pieces;
}

/** Yields the messages of consecutive chunks, given the pieces of each. */
export async function* readChunks(file: FileHandle, chunks: readonly (readonly Piece[])[]): AsyncGenerator<Bytes> {
  const messages = chunks.flatMap(pieces => inGroups(pieces, piece => piece.length));
  for (const group of inGroups(messages, lengthOf)) {
    const bytesOf = await readPieces(file, group.flat());
    for (const message of group) yield concatBytes(...message.map(bytesOf));
  }
}

/** Splits `items` into groups that have the size of a message at most, or a single item. */
function inGroups<T>(items: readonly T[], sizeOf: (item: T) => number): T[][] {
  const groups: T[][] = [];
  let bytesLeft = 0;
  for (const item of items) {
    if (sizeOf(item) > bytesLeft) {
      groups.push([]);
      bytesLeft = SNAPSHOT_FRAME_BYTES;
    }
    groups.at(-1)!.push(item);
    bytesLeft -= sizeOf(item);
  }
  return groups;
}

/**
 * Reads adjacent pieces together: those of a large state have a few kilobytes, and each read waits for a turn of the
 * event loop. Makes one read at a time, because the log shares the threads that do it.
 */
async function readPieces(file: FileHandle, pieces: readonly Piece[]): Promise<(piece: Piece) => Bytes> {
  const inOrder = pieces.toSorted((a, b) => a.at - b.at);
  const bytes = new Uint8Array(lengthOf(pieces));
  const parts = new Map<Piece, Bytes>();
  let offset = 0;
  let unread = 0;
  for (const [i, piece] of inOrder.entries()) {
    parts.set(piece, bytes.subarray(offset, offset + piece.length));
    offset += piece.length;
    unread += piece.length;
    const end = piece.at + piece.length;
    if (inOrder[i + 1]?.at === end) continue;
    while (unread > 0) {
      const { bytesRead } = await file.read(bytes, offset - unread, unread, end - unread);
      assert(bytesRead > 0, 'the file of a snapshot is shorter than what was written to it');
      unread -= bytesRead;
    }
  }
  return piece => parts.get(piece)!;
}
