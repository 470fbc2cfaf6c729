/**
 * Bounds what a peer can make the gossip library keep and do on its streams. The library never reads the stream that it
 * has opened, and limits only the bytes of a frame: neither the number of its pieces nor that of frames. A stream that
 * is aborted here ends its connection.
 */

import type { Bytes } from '../../../ledger/types/bytes.ts';
import { Limiter, type TokenBucket } from '../../../server/scheduling/limiter.ts';
import {
  FRAME_PIECES_MAX,
  GOSSIP_ENVELOPE_BYTES_MAX,
  GOSSIP_ITEMS_BURST_MAX,
  GOSSIP_ITEMS_PER_SECOND_MAX,
} from '../../limits.ts';

interface RawStream {
  onData(data: unknown): void;
  abort(error: Error): void;
  addEventListener(type: 'message', listener: () => void): void;
}

interface InboundStream {
  readonly rawStream: RawStream;
  source: AsyncIterable<{ subarray(): Uint8Array }>;
}

/** Parts of the library that its types do not show. */
interface Library {
  readonly streamsOutbound: ReadonlyMap<string, { readonly rawStream: RawStream }>;
  createOutboundStream(peer: unknown, connection: unknown): Promise<void>;
  handleReceivedRpc(peer: unknown, frame: { readonly messages: readonly unknown[] }): Promise<void>;
  pipePeerReadStream(peer: unknown, stream: InboundStream): Promise<void>;
}

/** Protobuf's field 2, with a length: a message in a frame, and the data in a message. */
const TAG = 0x12;
const LENGTH_BYTES_MAX = 4;

/** Reads the head of the field at `at`. Returns null if it is another field, or ends behind `end`. */
function contentOf(frame: Bytes, at: number, end: number): { readonly from: number; readonly to: number } | null {
  if (frame[at] !== TAG) return null;
  for (let i = 0, from = at + 1, length = 0; i < LENGTH_BYTES_MAX && from < end; i++) {
    const byte = frame[from++]!;
    length |= (byte & 0x7f) << (7 * i);
    if (byte < 0x80) return from + length <= end ? { from, to: from + length } : null;
  }
  return null;
}

/**
 * The length of a frame, without the data of a message with which it begins (libp2p pubsub specification, "The RPC").
 * The decoder steps over that data, but takes time for every other byte. Its own limits miss long topics and ids, and
 * fields that recur.
 */
export function envelopeBytes(frame: Bytes): number {
  const message = contentOf(frame, 0, frame.length);
  const data = message && contentOf(frame, message.from, message.to);
  return frame.length - (data === null ? 0 : data.to - data.from);
}

/**
 * Passes on the frames of a stream, and aborts it if they are too many, or one has too many pieces or too long an
 * envelope.
 */
async function* withinLimits({ rawStream: stream, source }: InboundStream, bucketNow: () => TokenBucket) {
  const receive = stream.onData.bind(stream);
  let pieces = 0;
  stream.onData = data => {
    if (++pieces <= FRAME_PIECES_MAX) receive(data);
    else stream.abort(new Error('received a gossip frame in too many pieces'));
  };
  for await (const frame of source) {
    // Also leave the loop, which would go on with all that has arrived.
    if (!bucketNow().tryTake()) return stream.abort(new Error('received too many gossip frames'));
    pieces = 0;
    const bytes = frame.subarray();
    if (envelopeBytes(bytes) > GOSSIP_ENVELOPE_BYTES_MAX)
      return stream.abort(new Error('received a gossip frame with too long an envelope'));
    yield bytes;
  }
}

/** Call it after all other changes to the library, so that it sees frames as they were received. */
export function guardGossipStreams(gossip: object): void {
  const library = gossip as Library;
  const limiter = new Limiter({ perSecond: GOSSIP_ITEMS_PER_SECOND_MAX, burst: GOSSIP_ITEMS_BURST_MAX });
  const bucketOf = (peer: unknown): TokenBucket => limiter.of(String(peer));
  const handle = library.handleReceivedRpc.bind(library);
  library.handleReceivedRpc = (peer, frame) => {
    bucketOf(peer).take(frame.messages.length);
    return handle(peer, frame);
  };

  const read = library.pipePeerReadStream.bind(library);
  library.pipePeerReadStream = (peer, stream) => {
    limiter.prune();
    stream.source = withinLimits(stream, () => bucketOf(peer));
    return read(peer, stream);
  };

  const open = library.createOutboundStream.bind(library);
  library.createOutboundStream = async (peer, connection) => {
    const before = library.streamsOutbound.get(String(peer));
    await open(peer, connection);
    const opened = library.streamsOutbound.get(String(peer));
    if (opened === undefined || opened === before) return;
    const { rawStream } = opened;
    rawStream.addEventListener('message', () =>
      rawStream.abort(new Error('received data on an outbound gossip stream')),
    );
  };
}
