/**
 * The node's peer-to-peer network: connections, limits and message delivery. Messages are sent on direct streams as
 * long as this node is connected to all validators that are up, and by gossip otherwise.
 */

import type { Bytes } from '../../ledger/types/bytes.ts';
import { err, type Result } from '../../ledger/types/errors.ts';
import type { NodeId, PublicKey } from '../../ledger/types/ids.ts';
import { DIRECT_MESSAGE_BYTES_MAX, REQUESTS_PER_PEER_MAX } from '../limits.ts';
import { NetworkCounters } from './counters.ts';
import { createGossip, GOSSIP_TOPICS, type Topic, topicName } from './gossip.ts';
import { createInbound } from './inbound.ts';
import { createLibp2pTransport } from './libp2p/libp2p.ts';
import { createLinks, type Links } from './links.ts';
import { addressKey } from './multiaddr.ts';
import { createConnector } from './peers/connector.ts';
import type { NetworkOptions, Peer } from './ports.ts';
import { type OnBytes, REQUEST_PROTOCOL, type RequestFailure, sendRequest } from './requests.ts';
import { CHANNELS, type Channel, channelProtocol, type DisconnectReason, HELLO_PROTOCOL } from './session.ts';
import type { Transport } from './transport.ts';

export interface Network {
  /** Listens and dials the configured peers. Rejects with PORT_IN_USE or LISTEN_FAILED. */
  start(): Promise<void>;
  stop(): Promise<void>;
  /** The multiaddrs that this node listens on, with its peer id. */
  addresses(): string[];
  peers(): Peer[];
  /** The node that has connected last of those that act for a validator: it may have taken over. null if there is none. */
  peerOf(validator: NodeId): Peer | null;
  /** One connected node for each current validator that has one. */
  validatorPeers(): Peer[];
  /** Sends a direct message. Returns false if the node is not connected. Delivery is not guaranteed. */
  sendTo(node: PublicKey, channel: Channel, bytes: Bytes): boolean;
  /**
   * Sends to all connected nodes directly, or by gossip if the settings say so, a validator is neither connected nor
   * down, or the message is too large for a direct stream. Delivery is not guaranteed: if it is too large for gossip as
   * well, nodes that need it have to request it.
   */
  broadcast(topic: 'transactions' | 'blocks', bytes: Bytes): void;
  /** Sends transactions again: to all connected nodes directly, and by gossip too if a validator is not connected. */
  rebroadcast(bytes: Bytes): void;
  /**
   * Sends by gossip. Gossip drops a message that it has published before, even if no peer received it then. Returns
   * false if the message is too large. Delivery is not guaranteed.
   */
  publish(topic: Topic, bytes: Bytes): boolean;
  /** These two need a network that has started. */
  subscribe(topic: 'feed', isWanted: boolean): void;
  hasSubscribers(topic: 'feed'): boolean;
  /** Sends a request and yields the frames of the response. A failure is the last item. Never throws. */
  request(
    node: PublicKey,
    question: Bytes,
    signal: AbortSignal,
    onBytes?: OnBytes,
    bytesMax?: number,
  ): AsyncIterable<Result<Bytes, RequestFailure>>;
  disconnect(node: PublicKey, reason: DisconnectReason): void;
  /** Also closes the connections whose hello has not been accepted yet. */
  disconnectAll(reason: DisconnectReason): void;
  /** Dials a multiaddr with a peer id, unless that node is connected. Failures are ignored. */
  dial(address: string): Promise<void>;
  /** Closes connections with nodes that are not admitted any more. To be called when the ledger has changed. */
  disconnectUnadmitted(): void;
  readonly counters: Readonly<NetworkCounters>;
}

/** How often connections are checked, and idle limits forgotten. */
const MAINTENANCE_MS = 2_000;

/** The protocols that peers may open streams for, each with the most streams at a time. */
const PROTOCOLS: ReadonlyMap<string, number> = new Map([
  [HELLO_PROTOCOL, 1],
  ...CHANNELS.map(channel => [channelProtocol(channel), 1] as const),
  [REQUEST_PROTOCOL, REQUESTS_PER_PEER_MAX],
]);

function requesterOf(links: Links, counters: NetworkCounters): Network['request'] {
  return async function* (node, question, signal, onBytes = () => {}, bytesMax) {
    const link = links.byKey.get(node);
    if (!link?.peer || link.requestsSent >= REQUESTS_PER_PEER_MAX) {
      yield err(link?.peer ? 'REQUEST_BUSY' : 'REQUEST_REFUSED');
      return;
    }
    link.requestsSent += 1;
    try {
      const counted: OnBytes = (bytes, frameCount) => {
        counters.bytesReceived += bytes;
        onBytes(bytes, frameCount);
      };
      yield* sendRequest(link.session.connection, question, signal, counted, bytesMax);
    } finally {
      link.requestsSent -= 1;
    }
  };
}

export function createNetwork(options: NetworkOptions): Network {
  const counters = new NetworkCounters();
  const gossip = createGossip(() => performance.now());
  const connector = createConnector(
    options,
    address => transport.dial(address),
    key => byKey.has(key),
  );
  const links: Links = createLinks(options, connector, gossip, counters);
  const { byKey, peers, peerOf, validatorPeers } = links;
  const inbound = createInbound(options, connector, links, counters);
  const transport: Transport = createLibp2pTransport({
    nodeKey: options.nodeKey,
    listen: options.listen,
    tls: options.tls ?? false,
    protocols: PROTOCOLS,
    topics: GOSSIP_TOPICS,
    optionalTopics: [topicName('feed')],
    handlers: inbound,
  });
  let transportStart: Promise<void> | null = null;
  let timer: NodeJS.Timeout | undefined;

  function publish(topic: Topic, bytes: Bytes): boolean {
    const wrapped = gossip.wrap(topic, bytes);
    if (wrapped === null) return false;
    counters.bytesSent += wrapped.message.length;
    counters.gossipPublished++;
    transport.publish(wrapped.name, wrapped.message);
    return true;
  }

  function sendToAll(topic: 'transactions' | 'blocks', bytes: Bytes): void {
    for (const { session, peer } of byKey.values()) if (peer) session.send(topic, bytes);
  }

  function disconnectAll(reason: DisconnectReason): void {
    for (const { session } of [...byKey.values()]) session.close(reason);
  }

  const areValidatorsConnected = (): boolean => options.validators().every(key => peerOf(key) !== null);

  return {
    async start() {
      transportStart = transport.start();
      await transportStart;
      connector.start();
      timer = setInterval(() => {
        links.maintain();
        inbound.prune();
      }, MAINTENANCE_MS);
    },
    async stop() {
      connector.refuseAll();
      // The network library ignores a stop while it starts.
      await Promise.allSettled([transportStart]);
      clearInterval(timer);
      connector.stop();
      disconnectAll('STOPPED');
      await transport.stop();
    },
    addresses: () => transport.addresses(),
    peers,
    peerOf,
    validatorPeers,
    sendTo: (node, channel, bytes) => byKey.get(node)?.session.send(channel, bytes) ?? false,
    broadcast(topic, bytes) {
      const isDirectEnough =
        options.dissemination !== 'gossip' && (areValidatorsConnected() || options.areUnconnectedDown());
      if (isDirectEnough && bytes.length <= DIRECT_MESSAGE_BYTES_MAX) sendToAll(topic, bytes);
      else publish(topic, bytes);
    },
    rebroadcast(bytes) {
      sendToAll('transactions', bytes);
      if (!areValidatorsConnected()) publish('transactions', bytes);
    },
    publish,
    subscribe: (topic, isWanted) => transport.subscribe(topicName(topic), isWanted),
    hasSubscribers: topic => transport.hasSubscribers(topicName(topic)),
    request: requesterOf(links, counters),
    disconnect: (node, reason) => byKey.get(node)?.session.close(reason),
    disconnectAll,
    async dial(address) {
      const key = addressKey(address);
      // Also if its hello has not been accepted yet: a second connection would close the first.
      if (key !== null && byKey.has(key)) return;
      await transport.dial(address).catch(() => {});
    },
    disconnectUnadmitted() {
      for (const { session } of [...byKey.values()])
        if (!connector.isAllowed(session.connection)) session.close('NOT_ADMITTED');
    },
    counters,
  };
}
