/** What the network needs from the rest of the node, and what it tells it about peers. */

import type { SecretKey } from '../../ledger/crypto/port.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import type { Endpoint } from '../../server/endpoint.ts';
import type { Log } from '../log/log.ts';
import type { Topic } from './gossip.ts';
import type { Hello } from './hello.ts';
import type { PeerGroup } from './peers/gate.ts';
import type { Channel, DisconnectReason } from './session.ts';
import type { Direction, Verdict } from './transport.ts';

export interface Peer {
  readonly key: PublicKey;
  /** A multiaddr without the peer id. For an inbound connection its port is an ephemeral one. */
  readonly address: string;
  readonly direction: Direction;
  readonly hello: Hello;
  /** When the hello was accepted, by the monotonic clock. */
  readonly since: Millis;
  /** See {@link Session.capacity}. */
  capacity(): number;
  /** The time of a round trip while nothing is queued; infinite if it is not known yet. */
  roundTripMs(): Millis;
}

export interface NetworkHandlers {
  /** Validates a gossiped message that was not relayed before. The verdict decides whether it is relayed. */
  gossip(topic: Topic, bytes: Bytes, from: Peer): Promise<Verdict>;
  /** Handles a direct message. Resolves when that is done: the number of concurrent messages of a peer is limited. */
  direct(channel: Channel, bytes: Bytes, from: Peer): Promise<void> | void;
  /**
   * Yields the frames of the response to a request; none if the request is malformed. `signal` aborts when the peer has
   * disconnected.
   */
  request(question: Bytes, from: Peer, signal: AbortSignal): AsyncIterable<Bytes>;
  /** Whether the response is large and can wait. It is then sent no faster than the link carries it. */
  isBulk?(question: Bytes): boolean;
  /** {@link request} has thrown, because this node's own storage cannot be read. */
  requestFailed(error: unknown): void;
  peerUp(peer: Peer): void;
  peerDown(peer: Peer, reason: DisconnectReason): void;
}

export interface NetworkOptions {
  readonly nodeKey: SecretKey;
  readonly listen: Endpoint;
  /** The settings of these names. */
  readonly tls?: boolean;
  readonly dissemination?: 'direct' | 'gossip';
  /**
   * Multiaddrs of the configured peers. This node keeps dialling them. While its ledger is out of date, it admits them
   * even if that does not list them.
   */
  readonly peers: readonly string[];
  /** This node's current hello. */
  hello(): Hello;
  /** The current validators, without the one that this node acts for. */
  validators(): readonly NodeId[];
  /** Whether the engine tolerates only crashes, so that validators may send more. */
  readonly trustsValidators: boolean;
  /** Whether the validators that are not connected are down, so that gossip would reach none of them. */
  areUnconnectedDown(): boolean;
  /** Whether the ledger currently lists this node key. */
  isListed(key: PublicKey): boolean;
  /** The group that a node shares its connection quota with, according to the ledger. */
  peerGroupOf(key: PublicKey): PeerGroup;
  /** Whether this node's ledger is out of date, so that it may not list nodes that were admitted recently. */
  isLedgerStale(): boolean;
  readonly handlers: NetworkHandlers;
  readonly log: Pick<Log, 'info' | 'warn'>;
}
