/**
 * Coalesces yamux window updates. The yamux library answers every data frame with a window update, which would be half
 * of all frames between validators. Here the credit of a stream is collected and sent once it is large enough. The
 * withheld credit stays below a quarter of the initial window, so that it never blocks the sender.
 */
import { type Bytes, dataViewOf } from '../../../ledger/types/bytes.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import { FLAGS_AT, HEADER_BYTES, LENGTH_AT, STREAM_AT, TYPE_AT, WINDOW_UPDATE } from './yamux-frame.ts';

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
 * Returns a function that takes each outgoing frame and returns the frame to send instead, or null to send nothing.
 * Only window updates are changed.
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
