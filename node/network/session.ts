/**
 * Runs the protocol of one connection: the hello, then one stream for each direct channel in each direction. The node
 * that dialled sends its hello first. If the stream of a channel ends, the session closes the connection: a peer that
 * receives only some of the messages is worse than a disconnected one, and the dialer reconnects within a second.
 */

import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { TokenBucket } from '../../server/scheduling/limiter.ts';
import { CLOSE_TIMEOUT_MS, DIRECT_MESSAGE_BYTES_MAX, HELLO_BYTES_MAX } from '../limits.ts';
import type { NetworkCounters } from './counters.ts';
import { createFrameReader, encodeFrames, type FrameReader } from './framing.ts';
import { acceptHello, type Hello, type HelloRefusal, hello } from './hello.ts';
import { createMessageThrottle } from './message-throttle.ts';
import { Outbox } from './outbox.ts';
import type { Connection, Stream } from './transport.ts';

/** How long a new peer has to send its hello. Without it, a silent peer keeps a connection that is of no use. */
const HELLO_TIMEOUT_MS = 5_000;
/**
 * A consensus message takes one token of the rate limit for every so many bytes. A long one carries signatures of other
 * validators, a hundred bytes each, all of which have to be verified before the votes that follow.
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
  ended(reason: DisconnectReason): void;
}

export class Session {
  readonly connection: Connection;
  readonly #ownHello: () => Hello;
  readonly #counters: NetworkCounters;
  readonly #events: SessionEvents;
  readonly #peerHello = Promise.withResolvers<Hello | null>();
  /** Resolves to the peer's hello once it is accepted, or to null if the connection ends before. */
  readonly ready: Promise<Hello | null> = this.#peerHello.promise;
  readonly #outboxes = new Map<Channel, Outbox>();
  readonly #helloTimer = setTimeout(() => this.close('HELLO_TIMEOUT'), HELLO_TIMEOUT_MS);
  #helloReceived = false;
  closed = false;

  constructor(connection: Connection, ownHello: () => Hello, counters: NetworkCounters, events: SessionEvents) {
    this.connection = connection;
    this.#ownHello = ownHello;
    this.#counters = counters;
    this.#events = events;
    void connection.closed.then(() => this.close('CONNECTION_LOST'));
    if (connection.direction === 'outbound') void this.#greet();
  }

  /** Takes a stream that the peer has opened. `protocol`: {@link HELLO_PROTOCOL} or a {@link channelProtocol}. */
  acceptStream(protocol: string, stream: Stream): void {
    const channel = CHANNELS.find(candidate => channelProtocol(candidate) === protocol);
    if (this.closed) stream.abort('session is closed');
    else if (channel) this.#acceptChannel(channel, stream);
    else if (this.connection.direction === 'outbound') stream.abort('the node that dialled opens the hello stream');
    else this.#readHello(stream);
  }

  /** Queues a message. Returns false if the channel is not open. */
  send(channel: Channel, message: Bytes): boolean {
    const outbox = this.#outboxes.get(channel);
    if (this.closed || !outbox) return false;
    outbox.put(message);
    return true;
  }

  /** The bytes of transactions that would be sent at once. Negative if some are waiting. */
  capacity(): number {
    return this.connection.sendWindow.capacity - (this.#outboxes.get('transactions')?.queuedBytes ?? 0);
  }

  close(reason: DisconnectReason): void {
    if (this.closed) return;
    this.closed = true;
    clearTimeout(this.#helloTimer);
    for (const outbox of this.#outboxes.values()) outbox.close();
    // The peer learns from this node's hello why it is refused, so the hello must still be sent. In all other cases the
    // connection is closed at once.
    if (PERMANENT_REASONS.has(reason)) setTimeout(() => this.connection.abort(reason), CLOSE_TIMEOUT_MS).unref();
    else this.connection.abort(reason);
    this.#peerHello.resolve(null);
    this.#events.ended(reason);
  }

  async #greet(): Promise<void> {
    try {
      const stream = await this.connection.open(HELLO_PROTOCOL);
      this.#readHello(stream);
      this.#sendHello(stream);
    } catch {
      this.close('CONNECTION_LOST');
    }
  }

  #sendHello(stream: Stream): void {
    const message = encodeFrames([encode(hello, this.#ownHello())]);
    stream.send(message);
    stream.close();
    this.#counters.sent(message.length);
  }

  #readHello(stream: Stream): void {
    const reader = createFrameReader(HELLO_BYTES_MAX);
    this.#feed(reader, stream, () => {
      for (let message = this.#nextMessage(reader); message; message = this.#nextMessage(reader)) {
        if (this.#helloReceived) this.close('HELLO_MALFORMED');
        else this.#handleHello(message, stream);
      }
    });
  }

  #handleHello(bytes: Bytes, stream: Stream): void {
    if (this.connection.direction === 'inbound') this.#sendHello(stream);
    const accepted = acceptHello(bytes, this.connection.key, this.#ownHello());
    this.#helloReceived = true;
    if (accepted.ok) void this.#start(accepted.value);
    else this.close(accepted.error);
  }

  /** Opens the channels before it reports the peer as ready, so that messages can be sent to it from then on. */
  async #start(peerHello: Hello): Promise<void> {
    clearTimeout(this.#helloTimer);
    for (const channel of CHANNELS) if (!this.closed && !(await this.#openChannel(channel))) this.close('STREAM_LOST');
    if (this.closed) return;
    this.#events.ready(peerHello);
    this.#peerHello.resolve(peerHello);
  }

  async #openChannel(channel: Channel): Promise<boolean> {
    try {
      const stream = await this.connection.open(channelProtocol(channel));
      void stream.closed.then(() => this.close('STREAM_LOST'));
      // The library would keep whatever the peer writes to this stream.
      stream.read({ bytes: () => this.close('MESSAGE_INVALID'), end: () => {} });
      const window = channel === 'transactions' ? this.connection.sendWindow : undefined;
      this.#outboxes.set(channel, new Outbox(stream, this.#counters, window));
      return true;
    } catch {
      return false;
    }
  }

  #acceptChannel(channel: Channel, stream: Stream): void {
    const reader = createFrameReader(DIRECT_MESSAGE_BYTES_MAX);
    const throttle = createMessageThrottle(
      stream,
      () => this.#nextMessage(reader),
      message => (this.closed ? undefined : this.#events.direct(channel, message)),
      () => performance.now(),
      () => this.#bytesPerToken(channel),
      () => this.#events.sharedBucket(channel),
    );
    void stream.closed.then(() => {
      throttle.close();
      this.close('STREAM_LOST');
    });
    // The peer may send messages before this node has accepted its hello. They are read only afterwards.
    void this.ready.then(peerHello => {
      if (peerHello && !this.closed) this.#feed(reader, stream, throttle.pump);
    });
  }

  #bytesPerToken(channel: Channel): number {
    if (channel === 'vote' || channel === 'members') return DIRECT_VOTE_BYTES_PER_TOKEN;
    return this.#events.isTrusted() ? TRUSTED_BODY_BYTES_PER_TOKEN : DIRECT_BODY_BYTES_PER_TOKEN;
  }

  /** Pushes all received data into `reader` and calls `onData` after each chunk. */
  #feed(reader: FrameReader, stream: Stream, onData: () => void): void {
    stream.read({
      bytes: chunk => {
        if (this.closed) return;
        this.#counters.bytesReceived += chunk.length;
        reader.push(chunk);
        onData();
      },
      end: () => {},
    });
  }

  /** The next message of `reader`, or null. Closes the session if a message is too large. */
  #nextMessage(reader: FrameReader): Bytes | null {
    const message = this.closed ? null : reader.next();
    if (reader.isTooLarge) this.close('MESSAGE_TOO_LARGE');
    return message;
  }
}
