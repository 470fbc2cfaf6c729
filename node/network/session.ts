/**
 * Runs the protocol of one connection: the hello, then one stream for each direct channel in each direction. The node
 * that dialled sends its hello first. If the stream of a channel ends, the session closes the connection: a peer that
 * receives only some of the messages is worse than a disconnected one, and the dialer reconnects within a second.
 */
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { err } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import type { TokenBucket } from '../../server/scheduling/limiter.ts';
import { CLOSE_TIMEOUT_MS, DIRECT_MESSAGE_BYTES_MAX, HELLO_BYTES_MAX } from '../limits.ts';
import { createFrameReader, encodeFrames, type FrameReader } from './framing.ts';
import { acceptHello, type Hello, type HelloRefusal, hello } from './hello.ts';
import { createMessageThrottle } from './message-throttle.ts';
import { createOutbox, type Outbox } from './outbox.ts';
import type { Connection, Stream } from './transport.ts';

/**
 * How long a new peer has to send its hello. Without it, a peer that never does keeps a connection that is of no use.
 */
const HELLO_TIMEOUT_MS = 5_000;
/**
 * The bytes of a consensus message that count as one. A consensus message takes one token of the rate limit for every
 * so many bytes of its length. A long message carries signatures of other validators, a hundred bytes each, all of
 * which have to be verified before the votes that follow.
 */
const DIRECT_VOTE_BYTES_PER_TOKEN = 512;
/**
 * The same for a transaction batch or a compact block. It allows four megabytes a second, twice what one node sends in
 * a busy network whose clients use all validators; decoding that much takes a fifth of a processor.
 */
export const DIRECT_BODY_BYTES_PER_TOKEN = 8 * 1024;

/**
 * The same for a trusted validator: a full batch takes one token, which allows up to 30 megabytes a second. All
 * transactions of a network may come from its leader.
 */
const TRUSTED_BODY_BYTES_PER_TOKEN = 64 * 1024;

export const HELLO_PROTOCOL = '/quorate/hello/1';

/**
 * The kinds of direct messages. Each has its own stream, and transactions are sent only within the connection's send
 * window, so that votes do not wait behind them.
 */
export type Channel = 'vote' | 'transactions' | 'blocks' | 'members';
export const CHANNELS: readonly Channel[] = ['vote', 'transactions', 'blocks', 'members'];
export const channelProtocol = (channel: Channel): string => `/quorate/${channel}/1`;

export type DisconnectReason =
  | HelloRefusal
  | 'HELLO_TIMEOUT'
  /** A message announced a length above its limit, or a request stream carried more than the request. */
  | 'MESSAGE_TOO_LARGE'
  /** The stream of a direct channel or of gossip ended. */
  | 'STREAM_LOST'
  /** The node is not listed any more, for example because its member was revoked. */
  | 'NOT_ADMITTED'
  | 'GOSSIP_FLOOD'
  | 'GOSSIP_INVALID'
  /** A direct message that no honest node sends: it does not decode, or a signature in it is invalid. */
  | 'MESSAGE_INVALID'
  | 'CONNECTION_LOST'
  | 'REPLACED'
  | 'STOPPED';

/** Reasons that only an operator can resolve, so that reconnecting soon is pointless. */
export const PERMANENT_REASONS: ReadonlySet<DisconnectReason> = new Set<DisconnectReason>([
  'HELLO_MALFORMED',
  'PROTOCOL_MISMATCH',
  'GENESIS_MISMATCH',
  'ENGINE_MISMATCH',
  'VALIDATOR_BINDING_INVALID',
]);

/** Violations that no honest node commits. The peer is banned for `BAN_MS`. */
export const BAN_REASONS: ReadonlySet<DisconnectReason> = new Set<DisconnectReason>([
  'HELLO_MALFORMED',
  'VALIDATOR_BINDING_INVALID',
  'MESSAGE_TOO_LARGE',
  'GOSSIP_FLOOD',
  'GOSSIP_INVALID',
  'MESSAGE_INVALID',
]);

export interface SessionEvents {
  /** The peer's hello was accepted and all channels are open. */
  ready(hello: Hello): void;
  /** Handles a direct message. Resolves when that is done. */
  direct(channel: Channel, message: Bytes): Promise<void> | void;
  /** Whether the peer acts for a current validator that the engine assumes to be honest. */
  isTrusted(): boolean;
  /** The rate limit of a channel that the peer shares with other nodes. */
  sharedBucket(channel: Channel): TokenBucket;
  sent(bytes: number): void;
  received(bytes: number): void;
  /** A direct message was dropped because the peer reads too slowly. */
  dropped(): void;
  ended(reason: DisconnectReason): void;
}

export interface Session {
  readonly key: PublicKey;
  readonly connection: Connection;
  /** Resolves to the peer's hello once it is accepted, or to null if the connection ends before. */
  readonly ready: Promise<Hello | null>;
  /** Takes a stream that the peer has opened. `protocol`: {@link HELLO_PROTOCOL} or a {@link channelProtocol}. */
  acceptStream(protocol: string, stream: Stream): void;
  /** Queues a message. Returns false if the channel is not open. */
  send(channel: Channel, message: Bytes): boolean;
  /** The bytes of transactions that would be sent at once. Negative if some are waiting. */
  capacity(): number;
  /** The time of a round trip while nothing is queued; infinite if it is not known yet. */
  roundTripMs(): number;
  close(reason: DisconnectReason): void;
  readonly closed: boolean;
}

/** Reads the messages that a peer sends on the streams of a session. */
function createInput(ready: Session['ready'], isClosed: () => boolean, close: Session['close'], events: SessionEvents) {
  /** Pushes all received data into `reader` and calls `onData` after each chunk. */
  function feed(reader: FrameReader, stream: Stream, onData: () => void): void {
    stream.read({
      bytes(chunk) {
        if (isClosed()) return;
        events.received(chunk.length);
        reader.push(chunk);
        onData();
      },
      end: () => {},
    });
  }

  /** The next message of `reader`, or null. Closes the session if a message is too large. */
  function nextMessage(reader: FrameReader): Bytes | null {
    const message = isClosed() ? null : reader.next();
    if (reader.isTooLarge) close('MESSAGE_TOO_LARGE');
    return message;
  }

  function readHello(stream: Stream, onHello: (bytes: Bytes) => void): void {
    const reader = createFrameReader(HELLO_BYTES_MAX);
    feed(reader, stream, () => {
      for (let message = nextMessage(reader); message; message = nextMessage(reader)) onHello(message);
    });
  }

  function bytesPerToken(channel: Channel): number {
    if (channel === 'vote' || channel === 'members') return DIRECT_VOTE_BYTES_PER_TOKEN;
    return events.isTrusted() ? TRUSTED_BODY_BYTES_PER_TOKEN : DIRECT_BODY_BYTES_PER_TOKEN;
  }

  function acceptChannel(channel: Channel, stream: Stream): void {
    const reader = createFrameReader(DIRECT_MESSAGE_BYTES_MAX);
    const throttle = createMessageThrottle(
      stream,
      () => nextMessage(reader),
      message => (isClosed() ? undefined : events.direct(channel, message)),
      () => performance.now(),
      () => bytesPerToken(channel),
      () => events.sharedBucket(channel),
    );
    void stream.closed.then(() => {
      throttle.close();
      close('STREAM_LOST');
    });
    // The peer may send messages before this node has accepted its hello. They are read only afterwards.
    void ready.then(peerHello => {
      if (peerHello && !isClosed()) feed(reader, stream, throttle.pump);
    });
  }

  return { readHello, acceptChannel };
}

export function createSession(connection: Connection, ownHello: () => Hello, events: SessionEvents): Session {
  const { key } = connection;
  const { promise: ready, resolve: resolveReady } = Promise.withResolvers<Hello | null>();
  const outboxes = new Map<Channel, Outbox>();
  let closed = false;
  let helloReceived = false;
  const timer = setTimeout(() => close('HELLO_TIMEOUT'), HELLO_TIMEOUT_MS);
  const { readHello, acceptChannel } = createInput(ready, () => closed, close, events);

  function close(reason: DisconnectReason): void {
    if (closed) return;
    closed = true;
    clearTimeout(timer);
    for (const outbox of outboxes.values()) outbox.close();
    // The peer learns from this node's hello why it is refused, so the hello must still be sent. In all other cases the
    // connection is closed at once.
    if (PERMANENT_REASONS.has(reason)) setTimeout(() => connection.abort(reason), CLOSE_TIMEOUT_MS).unref();
    else connection.abort(reason);
    resolveReady(null);
    events.ended(reason);
  }

  function sendHello(stream: Stream): void {
    const message = encodeFrames([encode(hello, ownHello())]);
    stream.send(message);
    stream.close();
    events.sent(message.length);
  }

  function handleHello(bytes: Bytes): void {
    const accepted = helloReceived ? err<HelloRefusal>('HELLO_MALFORMED') : acceptHello(bytes, key, ownHello());
    helloReceived = true;
    if (!accepted.ok) {
      close(accepted.error);
    } else {
      clearTimeout(timer);
      void start(accepted.value);
    }
  }

  async function openChannel(channel: Channel): Promise<boolean> {
    try {
      const stream = await connection.open(channelProtocol(channel));
      void stream.closed.then(() => close('STREAM_LOST'));
      // The library would keep whatever the peer writes to this stream.
      stream.read({ bytes: () => close('MESSAGE_INVALID'), end: () => {} });
      const window = channel === 'transactions' ? connection.sendWindow : undefined;
      outboxes.set(channel, createOutbox(stream, events, window));
      return true;
    } catch {
      return false;
    }
  }

  /** Opens the channels before it reports the peer as ready, so that messages can be sent to it from then on. */
  async function start(peerHello: Hello): Promise<void> {
    for (const channel of CHANNELS) if (!closed && !(await openChannel(channel))) close('STREAM_LOST');
    if (closed) return;
    events.ready(peerHello);
    resolveReady(peerHello);
  }

  function acceptStream(protocol: string, stream: Stream): void {
    const channel = CHANNELS.find(candidate => channelProtocol(candidate) === protocol);
    if (closed) {
      stream.abort('session is closed');
    } else if (channel) {
      acceptChannel(channel, stream);
    } else if (connection.direction === 'outbound') {
      stream.abort('the node that dialled opens the hello stream');
    } else {
      readHello(stream, bytes => {
        if (!helloReceived) sendHello(stream);
        handleHello(bytes);
      });
    }
  }

  async function connect(): Promise<void> {
    void connection.closed.then(() => close('CONNECTION_LOST'));
    if (connection.direction === 'inbound') return;
    try {
      const stream = await connection.open(HELLO_PROTOCOL);
      readHello(stream, handleHello);
      sendHello(stream);
    } catch {
      close('CONNECTION_LOST');
    }
  }

  void connect();
  return {
    key,
    connection,
    ready,
    acceptStream,
    send(channel, message) {
      const outbox = outboxes.get(channel);
      if (closed || !outbox) return false;
      outbox.put(message);
      return true;
    },
    capacity: () => connection.sendWindow.capacity - (outboxes.get('transactions')?.queuedBytes ?? 0),
    roundTripMs: () => connection.sendWindow.baseDelayMs,
    close,
    get closed() {
      return closed;
    },
  };
}
