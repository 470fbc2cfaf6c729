/**
 * Bounds the work that a peer can cause before a connection or a stream is established. The library answers any number
 * of proposed protocols (multistream-select) without a pause, and 64 KB hold 32,000 proposals: a second of work.
 */

import type { Millis } from '../../../ledger/types/ids.ts';
import { callerOf } from '../../../server/scheduling/caller.ts';
import { TokenBucket } from '../../../server/scheduling/limiter.ts';
import {
  HANDSHAKE_BYTES_MAX,
  HANDSHAKE_PIECE_BYTES_MIN,
  HANDSHAKE_WRITES_MAX,
  HANDSHAKES_PER_SECOND_MAX,
  HANDSHAKES_WAITING_MAX,
  NEGOTIATION_WRITES_MAX,
} from '../../limits.ts';
import { tcpEndpoint } from '../multiaddr.ts';

/** The parts of the library's sockets and streams that are used here. */
export interface MessageStream {
  send(data: unknown): boolean;
  onData(data: unknown): void;
  abort(error: Error): void;
}

/** Aborts `stream` if this node writes to it more than `max` times before `isOver`. */
export function limitWrites(stream: MessageStream, max: number, isOver: () => boolean): void {
  const send = stream.send.bind(stream);
  let writes = 0;
  stream.send = data => {
    if (isOver()) return send(data);
    writes += 1;
    // Only the first excess write aborts. Later ones throw, as on any closed stream, which ends the negotiation.
    if (writes !== max + 1) return send(data);
    stream.abort(new Error('received too many proposals of a protocol'));
    return true;
  };
}

function limitReceivedBytes(stream: MessageStream, max: number, isOver: () => boolean): void {
  const receive = stream.onData.bind(stream);
  let bytes = 0;
  stream.onData = (data: { readonly byteLength: number }) => {
    bytes += Math.max(data.byteLength, HANDSHAKE_PIECE_BYTES_MIN);
    if (isOver() || bytes <= max) receive(data);
    else stream.abort(new Error('received too long a handshake'));
  };
}

interface Socket extends MessageStream {
  readonly direction: string;
  readonly remoteAddr?: unknown;
}

type Step = (socket: Socket, ...rest: unknown[]) => Promise<unknown>;

/** Returns a step that applies `limit` to its socket for as long as it runs. */
const limited = (step: Step, limit: (socket: MessageStream, isOver: () => boolean) => void): Step =>
  async function (this: unknown, socket, ...rest) {
    let isOver = false;
    limit(socket, () => isOver);
    const result = await step.call(this, socket, ...rest);
    isOver = true;
    return result;
  };

/** Resolves with true when a handshake with `address` may begin, or with false if its socket must be closed. */
type HandshakeQueue = (address: string) => Promise<boolean>;

/** Paces the handshakes of inbound connections, which cost milliseconds before this node knows who it talks to. */
export function createHandshakeQueue(now: () => Millis): HandshakeQueue {
  const perSecond = HANDSHAKES_PER_SECOND_MAX;
  const bucket = new TokenBucket({ perSecond, burst: perSecond, waitingMax: HANDSHAKES_WAITING_MAX }, now);
  return async address =>
    bucket.tryTake() || new Promise(resolve => bucket.wait(hasTurn => resolve(hasTurn && bucket.tryTake()), address));
}

/** Returns a step for which inbound sockets wait their turn. */
function paced(step: Step): Step {
  const turnOf = createHandshakeQueue(() => performance.now());
  return async function (this: unknown, socket, ...rest) {
    const { address } = callerOf(tcpEndpoint(String(socket.remoteAddr))?.host);
    if (socket.direction === 'inbound' && !(await turnOf(address))) throw new Error('too many handshakes wait');
    return step.call(this, socket, ...rest);
  };
}

/** `upgrader` is the part of the library that turns sockets of both directions into connections. */
export function guardHandshakes(upgrader: object): void {
  const library = upgrader as Record<'_performUpgrade' | '_multiplexInbound', Step>;
  library._performUpgrade = limited(paced(library._performUpgrade), (socket, isOver) => {
    limitReceivedBytes(socket, HANDSHAKE_BYTES_MAX, isOver);
    limitWrites(socket, HANDSHAKE_WRITES_MAX, isOver);
  });
  // TLS buffers these writes, so the socket below would count them too late.
  library._multiplexInbound = limited(library._multiplexInbound, (encrypted, isOver) =>
    limitWrites(encrypted, NEGOTIATION_WRITES_MAX, isOver),
  );
}
