/** Measures the yamux frames that a peer sends, and reshapes those that this node sends. */
import { type Bytes, dataViewOf } from '../../../ledger/types/bytes.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import { STREAM_OPENING_FRAMES } from '../../limits.ts';
import { RECORD_CONTENT_BYTES_MAX } from './noise-records.ts';

/** Version (1 byte), type (1), flags (2), stream id (4), length (4): hashicorp/yamux specification, "Framing". */
const HEADER_BYTES = 12;
const TYPE_AT = 1;
const FLAGS_AT = 2;
const STREAM_AT = 4;
/**
 * In a data frame the number of bytes that follow. Other frame types use the field for other values, such as the credit
 * of a window update.
 */
const LENGTH_AT = 8;

export const DATA = 0;
export const WINDOW_UPDATE = 1;

/** Flag of the first frame that each side sends on a stream: it opens the stream. */
export const SYN = 1;
/** Flag of the last frame that the sender sends on a stream. */
const FIN = 4;

/**
 * The library buffers a whole frame before it checks the stream's window, so a header that announces four gigabytes
 * would make it buffer everything that follows. And it has no limit for frames that windows do not cover, such as pings
 * and streams that are reset at once. So frames are measured before it gets them.
 *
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

/**
 * Maximum data bytes of one frame: they take about half a second at 1 Mbit/s. With more, it would wait for a second
 * record.
 */
export const SLICE_BYTES_MAX = RECORD_CONTENT_BYTES_MAX - HEADER_BYTES;

/**
 * Returns the frame itself, or its data as several consecutive frames if it is longer than {@link SLICE_BYTES_MAX}. The
 * library sends as much in one frame as the stream's window allows, and the receiver gets a frame only when it is
 * complete. On a slow connection the receiver of a block would see no data for many seconds and time out.
 */
export function sliceFrame(frame: Bytes): Bytes {
  const length = frame.length - HEADER_BYTES;
  if (length <= SLICE_BYTES_MAX || frame[TYPE_AT] !== DATA) return frame;
  const slices = Math.ceil(length / SLICE_BYTES_MAX);
  const slicedFrames = new Uint8Array(slices * HEADER_BYTES + length);
  const view = new DataView(slicedFrames.buffer);
  const flags = new DataView(frame.buffer, frame.byteOffset).getUint16(FLAGS_AT);
  for (let i = 0, at = 0; i < slices; i++) {
    const data = frame.subarray(HEADER_BYTES + i * SLICE_BYTES_MAX, HEADER_BYTES + (i + 1) * SLICE_BYTES_MAX);
    slicedFrames.set(frame.subarray(0, HEADER_BYTES), at);
    // The first slice keeps the flags that open the stream, the last one the flag that closes it.
    view.setUint16(at + FLAGS_AT, (i === 0 ? flags & ~FIN : 0) | (i === slices - 1 ? flags & FIN : 0));
    view.setUint32(at + LENGTH_AT, data.length);
    slicedFrames.set(data, at + HEADER_BYTES);
    at += HEADER_BYTES + data.length;
  }
  return slicedFrames;
}

/** The initial window of a stream according to the yamux specification. */
const INITIAL_WINDOW_BYTES = 256 * 1024;
export const CREDIT_BYTES_MIN = INITIAL_WINDOW_BYTES / 4;
/**
 * The number of streams whose credit may be withheld at the same time. Above it the credit of the least recently
 * updated stream is sent. Only a few streams last as long as their connection; the others may have ended, and a window
 * update for an ended stream is harmless.
 */
export const CREDITED_STREAMS_MAX = 64;

function windowUpdate(stream: number, credit: number): Bytes {
  const frame = new Uint8Array(HEADER_BYTES);
  const view = new DataView(frame.buffer);
  view.setUint8(TYPE_AT, WINDOW_UPDATE);
  view.setUint32(STREAM_AT, stream);
  view.setUint32(LENGTH_AT, credit);
  return frame;
}

/**
 * Returns a function that takes each outgoing frame and returns the frame to send instead, or null to send nothing. The
 * library answers every data frame with a window update, which would be half of all frames between validators. Here the
 * credit of a stream is withheld until it is a quarter of the initial window, which never blocks the sender.
 */
export function coalesceWindowUpdates(): (frame: Bytes) => Bytes | null {
  const withheld = new BoundedMap<number, number>(CREDITED_STREAMS_MAX);
  return frame => {
    const view = dataViewOf(frame);
    if (frame.length !== HEADER_BYTES || view.getUint8(TYPE_AT) !== WINDOW_UPDATE || view.getUint16(FLAGS_AT) !== 0)
      return frame;
    const stream = view.getUint32(STREAM_AT);
    const credit = (withheld.get(stream) ?? 0) + view.getUint32(LENGTH_AT);
    withheld.delete(stream);
    if (credit >= CREDIT_BYTES_MIN) return windowUpdate(stream, credit);
    const oldest = withheld.push(stream, credit);
    return oldest && windowUpdate(...oldest);
  };
}
