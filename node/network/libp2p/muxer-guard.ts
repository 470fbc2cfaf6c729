/**
 * Sits between the yamux library and its socket, and fixes these problems of the library:
 * - It writes from detached microtasks. If the connection has closed in the meantime, the write throws an exception
 *   that no handler can catch (js-libp2p issues 3415, 3512), so any peer could end the process by disconnecting at the
 *   right moment. Here the exception is caught and the bytes are dropped.
 * - It sends a window update for every data frame, and each frame in a separate write.
 * - It sends frames as long as the stream's window, which take many seconds on a slow connection.
 * - It limits neither the length nor the number of the frames that it receives, nor the write buffer of a connection
 *   whose peer does not read.
 * - It keeps the data of a frame as a view of all that arrived with it, but counts only the data.
 */
import * as limits from '../../limits.ts';
import { startIdleTimeout } from '../idle-timeout.ts';
import { createSendWindow, type MeasuredWindow } from '../send-window.ts';
import { type ByteList, compact, type Data, joinPieces, toBytes } from './byte-list.ts';
import { createCork } from './cork.ts';
import { limitWrites, type MessageStream } from './handshake-guard.ts';
import { coalesceWindowUpdates, frameCost, sliceFrame } from './yamux-frame.ts';

/** The parts of the library's encrypted socket that are used here. */
interface Socket {
  maxWriteBufferLength?: number;
  send(data: Data): boolean;
  abort(error: Error): void;
  addEventListener(type: 'drain' | 'close', listener: () => void): void;
  addEventListener(type: 'message', listener: (event: Event & { readonly data: Data }) => void): void;
}

interface Muxer {
  ping(): Promise<number>;
}

interface MuxedStream extends MessageStream {
  /** Empty until it is negotiated. */
  readonly protocol: string;
  recvWindow: number;
  readonly readBuffer: ByteList;
  onData(data: Data): void;
}

/** Keeps what a stream has not delivered yet in few objects, and without what arrived around it. */
function compactUnread(stream: MuxedStream): void {
  const { readBuffer } = stream;
  const receive = stream.onData.bind(stream);
  let pieces = 0;
  stream.onData = data => {
    pieces = readBuffer.byteLength === 0 ? 1 : pieces + 1;
    if (pieces % limits.FRAME_PIECES_MAX === 0) joinPieces(readBuffer);
    receive(compact(data));
  };
}

function guardStreams(muxer: Muxer): void {
  const library = muxer as unknown as { _newStream(...init: unknown[]): MuxedStream };
  const create = library._newStream.bind(muxer);
  library._newStream = (...init) => {
    const stream = create(...init);
    // Grants the peer more than the 256 KiB of the yamux specification, with the first window update. The library's
    // option for this would also make this node send more than the peer has granted.
    stream.recvWindow = limits.STREAM_WINDOW_BYTES;
    compactUnread(stream);
    limitWrites(stream, limits.NEGOTIATION_WRITES_MAX, () => stream.protocol !== '');
    return stream;
  };
}

/** Must be called before the muxer is created, so that its listener runs before the muxer's own. */
function guardInput(socket: Socket): void {
  const costOf = frameCost(limits.STREAM_WINDOW_BYTES_MAX);
  const idleTimeout = startIdleTimeout(() => socket.abort(new Error('idle timeout: nothing received')));
  socket.addEventListener('close', idleTimeout.stop);
  let pieces = 0;
  socket.addEventListener('message', event => {
    idleTimeout.refresh();
    const frames = costOf(toBytes(event.data));
    pieces = frames === 0 ? pieces + 1 : 0;
    if (frames !== null && frames <= limits.RECORD_FRAMES_MAX && pieces < limits.FRAME_PIECES_MAX) return;
    event.stopImmediatePropagation();
    socket.abort(new Error('received too many frames at once, or one that is too long or in too many pieces'));
  });
}

function guardOutput(socket: Socket, sent: (bytes: number) => void): void {
  const send = socket.send.bind(socket);
  const coalesce = coalesceWindowUpdates();
  const cork = createCork(bytes => {
    try {
      return send(bytes);
    } catch (error) {
      socket.abort(error as Error);
      return true;
    }
  });
  socket.maxWriteBufferLength = limits.CONNECTION_WRITE_BYTES_MAX;
  let framesWhileFull = 0;
  socket.addEventListener('drain', () => {
    framesWhileFull = 0;
    cork.drained();
  });
  socket.send = data => {
    const frame = coalesce(toBytes(data));
    if (frame === null) return true;
    const isWritable = cork.send(sliceFrame(frame));
    sent(frame.length);
    if (!isWritable && ++framesWhileFull === limits.CONNECTION_WRITE_FRAMES_MAX)
      socket.abort(new Error('too many frames wait for a peer that does not read'));
    return isWritable;
  };
}

/** `create` creates the library's muxer for `socket`. */
export function guardMuxer<M extends Muxer>(socket: Socket, create: () => M): { muxer: M; sendWindow: MeasuredWindow } {
  // The library leaves a ping unanswered if its connection closes.
  let abandonPing = (_reason: Error): void => {};
  socket.addEventListener('close', () => abandonPing(new Error('connection closed')));
  const ping = (): Promise<unknown> =>
    new Promise((resolve, reject) => {
      abandonPing = reject;
      muxer.ping().then(resolve, reject);
    });
  const sendWindow = createSendWindow(ping, () => performance.now());
  guardInput(socket);
  guardOutput(socket, sendWindow.sent);
  const muxer = create();
  guardStreams(muxer);
  return { muxer, sendWindow };
}
