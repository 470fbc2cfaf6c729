/**
 * Measures the yamux frames that a peer sends, before the yamux library handles them. The library buffers a whole frame
 * before it checks the stream's window, so a header that announces four gigabytes would make it buffer everything that
 * follows. And it has no limit for frames that windows do not cover, such as pings and streams that are reset at once.
 */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { STREAM_OPENING_FRAMES } from '../../limits.ts';
import { DATA, FLAGS_AT, HEADER_BYTES, LENGTH_AT, SYN, TYPE_AT, WINDOW_UPDATE } from './yamux-frame.ts';

/**
 * Returns a function that takes the received chunks of a connection, in order. It returns the number of frames that
 * begin in the chunk; one that opens a stream counts as {@link STREAM_OPENING_FRAMES}. It returns null when a data
 * frame begins that is longer than `dataBytesMax`.
 */
export function frameCost(dataBytesMax: number): (chunk: Bytes) => number | null {
  const header = new DataView(new ArrayBuffer(HEADER_BYTES));
  let headerBytes = 0;
  let dataBytes = 0;
  return chunk => {
    let frames = 0;
    for (let at = 0; at < chunk.length;) {
      const skipped = Math.min(dataBytes, chunk.length - at);
      dataBytes -= skipped;
      at += skipped;
      while (at < chunk.length && headerBytes < HEADER_BYTES) header.setUint8(headerBytes++, chunk[at++]!);
      if (headerBytes < HEADER_BYTES) break;
      headerBytes = 0;
      const type = header.getUint8(TYPE_AT);
      const opensStream = (type === DATA || type === WINDOW_UPDATE) && (header.getUint16(FLAGS_AT) & SYN) !== 0;
      frames += opensStream ? STREAM_OPENING_FRAMES : 1;
      // All other frame types consist of the header alone.
      if (type === DATA) dataBytes = header.getUint32(LENGTH_AT);
      if (dataBytes > dataBytesMax) return null;
    }
    return frames;
  };
}
