/**
 * Bounds what a peer can make the gossip library keep on its streams. The library never reads the stream that it has
 * opened, and limits only the bytes of an unfinished frame, not the number of its pieces. A stream that is aborted here
 * ends its connection.
 */
import { FRAME_PIECES_MAX } from '../limits.ts';

interface RawStream {
  onData(data: unknown): void;
  abort(error: Error): void;
  addEventListener(type: 'message', listener: () => void): void;
}

interface InboundStream {
  readonly rawStream: RawStream;
  source: AsyncIterable<unknown>;
}

/** Parts of the library that its types do not show. */
interface Library {
  readonly streamsOutbound: ReadonlyMap<string, { readonly rawStream: RawStream }>;
  createOutboundStream(peer: unknown, connection: unknown): Promise<void>;
  pipePeerReadStream(peer: unknown, stream: InboundStream): Promise<void>;
}

/** Passes on the `frames` of a stream, and aborts it if one arrives in too many pieces. */
async function* inFewPieces(stream: RawStream, frames: AsyncIterable<unknown>): AsyncIterable<unknown> {
  const receive = stream.onData.bind(stream);
  let pieces = 0;
  stream.onData = data => {
    if (++pieces <= FRAME_PIECES_MAX) receive(data);
    else stream.abort(new Error('received a gossip frame in too many pieces'));
  };
  for await (const frame of frames) {
    pieces = 0;
    yield frame;
  }
}

export function guardGossipStreams(gossip: object): void {
  const library = gossip as Library;
  const read = library.pipePeerReadStream.bind(library);
  library.pipePeerReadStream = (peer, stream) => {
    stream.source = inFewPieces(stream.rawStream, stream.source);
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
