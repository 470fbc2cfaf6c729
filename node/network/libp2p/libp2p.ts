/**
 * Implements {@link Transport} with libp2p: TCP, Noise or TLS 1.3, yamux, identify and gossipsub. This is the only file
 * that imports libp2p. A peer id is an ed25519 node key. libp2p's own limits are in the thousands or missing, so this
 * file sets a limit for everything.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { privateKeyFromRaw } from '@libp2p/crypto/keys';
import { type GossipSub, gossipsub, StrictNoSign, type TopicValidatorResult } from '@libp2p/gossipsub';
import type { RPC } from '@libp2p/gossipsub/message';
import { identify } from '@libp2p/identify';
import type {
  Libp2p,
  Connection as Libp2pConnection,
  Stream as Libp2pStream,
  MultiaddrConnection,
  PeerId,
  StreamMuxer,
} from '@libp2p/interface';
import { noise, pureJsCrypto } from '@libp2p/noise';
import { tcp } from '@libp2p/tcp';
import { AbstractMessageStream, LengthPrefixedDecoder } from '@libp2p/utils';
import { yamux } from '@libp2p/yamux';
import { type Multiaddr, multiaddr } from '@multiformats/multiaddr';
import { createLibp2p, type Libp2pOptions } from 'libp2p';
import { publicKeyOf, sha256 } from '#crypto';
import { KEY_TYPE_BYTES, type SecretKey } from '../../../ledger/crypto/port.ts';
import { loadSodium } from '../../../ledger/crypto/sodium.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { concatBytes, fromHex, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { HASH_LENGTH, type Millis, type PublicKey } from '../../../ledger/types/ids.ts';
import { type Endpoint, endpointText } from '../../../server/endpoint.ts';
import { listenFault } from '../../home/listen-fault.ts';
import * as limits from '../../limits.ts';
import { PING_MS } from '../idle-timeout.ts';
import { peerIdText, tcpAddress, tcpEndpoint, withoutKey } from '../multiaddr.ts';
import type { MeasuredWindow } from '../send-window.ts';
import type { Connection, Direction, Stream, Transport, TransportHandlers } from '../transport.ts';
import { assertMethods } from './assert-methods.ts';
import { assertTlsIsReachable, budgetInput, keepDecrypting, type TcpSocket } from './budgeted-input.ts';
import { toBytes } from './byte-list.ts';
import { guardGossipStreams } from './gossip-streams.ts';
import { guardHandshakes } from './handshake-guard.ts';
import { guardMuxer } from './muxer-guard.ts';
import { sodiumNoiseCrypto } from './noise-crypto.ts';
import { joinReceivedRecords, joinSentRecords } from './noise-records.ts';

export interface Libp2pInit {
  readonly nodeKey: SecretKey;
  readonly listen: Endpoint;
  /** Whether to prefer TLS to Noise (docs/decisions/dependencies.md). */
  readonly tls?: boolean;
  /**
   * The protocols that peers may open streams for, each with the maximum number of concurrent streams on a connection.
   */
  readonly protocols: ReadonlyMap<string, number>;
  /**
   * The gossip topics, each with the delay before a message is relayed. A message is not sent to peers that announce
   * during the delay that they already have it (IDONTWANT).
   */
  readonly topics: ReadonlyMap<string, Millis>;
  /** Those of `topics` that a node subscribes to only on request. */
  readonly optionalTopics?: readonly string[];
  readonly handlers: TransportHandlers;
}

type Services = { identify: unknown; gossip: GossipSub };

/** SHA-256 and HKDF, which only handshakes need, are the library's in JavaScript. Without libsodium, everything is. */
const noiseEncrypter = noise({ crypto: { ...pureJsCrypto, ...(loadSodium().loaded && sodiumNoiseCrypto) } });

/** Loads TLS, only for nodes that use it: its libraries take time and memory. */
async function loadTls() {
  const { tls } = await import('@libp2p/tls');
  await import('./certificates.ts');
  assertTlsIsReachable();
  return tls();
}

/** An ed25519 node key in the form of the library. */
export const libp2pKeyOf = (nodeKey: SecretKey) =>
  privateKeyFromRaw(concatBytes(nodeKey.secret, fromHex(publicKeyOf(nodeKey).slice(2))!));

/** The node key of a peer id; null if the key is not ed25519. */
function keyOf(peer: PeerId): PublicKey | null {
  return peer.type === 'Ed25519' ? (`${KEY_TYPE_BYTES.ed25519}${toHex(peer.publicKey.raw)}` as PublicKey) : null;
}

function adaptStream(stream: Libp2pStream, from: PublicKey, { readFailed }: TransportHandlers): Stream {
  const closed = new Promise<void>(resolve => {
    if (stream.status === 'open' || stream.status === 'closing') stream.addEventListener('close', () => resolve());
    else resolve();
  });
  return {
    closed,
    get writable() {
      return stream.writeStatus === 'writable' && !stream.writableNeedsDrain;
    },
    send(bytes) {
      if (stream.writeStatus !== 'writable') return false;
      try {
        return stream.send(bytes);
      } catch {
        return false;
      }
    },
    async drained() {
      if (stream.writeStatus !== 'writable') return closed;
      await stream.onDrain().catch(() => closed);
    },
    read({ bytes, end }) {
      let ended = false;
      // An exception in an event listener ends the process. Data from a peer must not be able to cause that.
      const guarded = (handler: () => void): void => {
        try {
          handler();
        } catch (error) {
          readFailed(error, from);
          stream.abort(error as Error);
        }
      };
      const once = (): void => {
        if (ended) return;
        ended = true;
        guarded(end);
      };
      stream.addEventListener('end', once);
      stream.addEventListener('close', once);
      stream.addEventListener('message', ({ data }) => guarded(() => bytes(toBytes(data))));
      if (stream.readableEnded) once();
    },
    // The library's own functions throw after the stream has ended.
    pause() {
      if (stream.readStatus === 'readable') stream.pause();
    },
    resume() {
      if (stream.readStatus === 'paused') stream.resume();
    },
    close: () => void stream.close().catch(() => {}),
    abort: reason => stream.abort(new Error(reason)),
  };
}

/**
 * Whether `stream` is an open gossip stream. If gossipsub cannot decode a frame, it closes its side of both gossip
 * streams and ignores the peer from then on.
 */
const isGossip = (stream: Libp2pStream, direction: Direction): boolean =>
  stream.direction === direction && stream.protocol.startsWith('/meshsub/') && stream.writeStatus === 'writable';

function adaptConnection(connection: Libp2pConnection, handlers: TransportHandlers): Connection {
  const key = keyOf(connection.remotePeer);
  assert(key !== null, 'a connection passed the gate without a node key');
  return {
    key,
    direction: connection.direction,
    address: withoutKey(connection.remoteAddr.toString()),
    closed: new Promise(resolve => connection.addEventListener('close', () => resolve())),
    async open(protocol, signal) {
      return adaptStream(await connection.newStream(protocol, signal && { signal }), key, handlers);
    },
    sendWindow: sendWindows.get((connection as unknown as { muxer: StreamMuxer }).muxer)!,
    isGossiping: () =>
      connection.streams.some(stream => isGossip(stream, 'inbound')) &&
      connection.streams.some(stream => isGossip(stream, 'outbound')),
    abort: reason => connection.abort(new Error(reason)),
  };
}

function gossip(topics: Libp2pInit['topics']) {
  return gossipsub({
    // Payloads carry their own signatures. The message id is a hash of topic and content, so a peer cannot use the id
    // of another message to suppress it.
    globalSignaturePolicy: StrictNoSign,
    msgIdFn: message => sha256(utf8(message.topic), Uint8Array.of(0), message.data),
    // The library keeps the ids that peers name in IDONTWANT, however long they are.
    msgIdToStrFn: id => toHex(id.subarray(0, HASH_LENGTH)),
    allowedTopics: [...topics.keys()],
    fallbackToFloodsub: false,
    floodPublish: true,
    batchPublish: true,
    allowPublishToZeroTopicPeers: true,
    ignoreDuplicatePublishError: true,
    emitSelf: false,
    doPX: false,
    prunePeers: 0,
    tagMeshPeers: false,
    D: limits.GOSSIP_MESH,
    Dlo: limits.GOSSIP_MESH_MIN,
    Dhi: limits.GOSSIP_MESH_MAX,
    // IHAVE and IWANT are disabled. A lost block is fetched by id and a lost vote is sent again, while a dishonest peer
    // could request old messages over and over.
    Dlazy: 0,
    gossipFactor: 0,
    mcacheLength: 4,
    mcacheGossip: 1,
    idontwantMinDataSize: limits.GOSSIP_IDONTWANT_BYTES_MIN,
    // The library forgets a message up to a second late. It must forget it before the node does (GOSSIP_SEEN_MS), or it
    // would drop messages that the node has validated again.
    seenTTL: limits.GOSSIP_SEEN_MS - 2_000,
    pruneBackoff: 10_000,
    maxInboundStreams: 1,
    maxOutboundStreams: 1,
    maxOutboundBufferSize: limits.STREAM_WRITE_BYTES_MAX,
    maxInboundDataLength: limits.GOSSIP_FRAME_BYTES_MAX,
    maxTopicBytesPerPeer: limits.GOSSIP_SUBSCRIPTION_BYTES_MAX,
    decodeRpcLimits: {
      maxSubscriptions: limits.GOSSIP_FRAME_ENTRIES_MAX,
      maxMessages: limits.GOSSIP_FRAME_ENTRIES_MAX,
      maxControlMessages: limits.GOSSIP_FRAME_ENTRIES_MAX,
      maxIdontwantMessageIDs: limits.GOSSIP_FRAME_ENTRIES_MAX,
      maxIhaveMessageIDs: 0,
      maxIwantMessageIDs: 0,
      maxPeerInfos: 0,
    },
    // Peer scores are disabled. The node disconnects misbehaving peers itself and logs the reason. A low score would
    // ignore a peer silently.
    scoreParams: { topics: {}, IPColocationFactorWeight: 0, behaviourPenaltyWeight: 0, retainScore: 0 },
  });
}

/**
 * Validates messages before gossipsub sees them. Gossipsub marks a message as seen, and tells its peers not to send it,
 * before it calls the topic's validator. A copy that is ignored, for example because its sender is above its limits,
 * would then suppress the copies of other peers. Therefore gossipsub gets only the messages that must be relayed,
 * reduced to topic and data.
 */
function validateFirst(gossip: GossipSub, handlers: TransportHandlers): void {
  const library = gossip as GossipSub & { handleReceivedRpc(from: PeerId, rpc: RPC): Promise<void> };
  const receive = library.handleReceivedRpc.bind(library);
  library.handleReceivedRpc = async (from, rpc) => {
    await Promise.all([
      receive(from, { ...rpc, messages: [] }),
      ...rpc.messages.map(async ({ topic, data = new Uint8Array() }) => {
        if ((await handlers.gossip(topic, toBytes(data), keyOf(from)!)) === 'accept')
          await receive(from, { subscriptions: [], messages: [{ topic, data }] });
      }),
    ]);
  };
}

/**
 * Relays each message to nodes of validators as well as to the mesh. The mesh admits peers in order of arrival: a dozen
 * observers fill it, and validators that are connected only through this node would not get each other's votes. An
 * optional topic goes to all subscribers instead: this node may be the only peer of those that the full meshes leave out.
 */
function relayToValidators(gossip: GossipSub, { handlers, optionalTopics = [] }: Libp2pInit): void {
  const library = gossip as unknown as { selectPeersToForward(topic: string, source: string): Set<string> };
  const select = library.selectPeersToForward.bind(library);
  library.selectPeersToForward = (topic, source) => {
    const peers = select(topic, source);
    const further = optionalTopics.includes(topic)
      ? gossip.getSubscribers(topic).map(String)
      : handlers.relayPeers().map(peerIdText);
    for (const peer of further) peers.add(peer);
    peers.delete(source);
    return peers;
  };
}

/**
 * Reduces what a peer says about itself to the protocols that this node has too, which gossip needs. The library would
 * store all of it, which takes seconds for long addresses or thousands of protocols.
 */
function reduceIdentify(node: Libp2p<Services>): void {
  const library = node.services.identify as {
    _identify(...args: unknown[]): Promise<{ publicKey: unknown; protocols: string[] }>;
  };
  const read = library._identify.bind(library);
  library._identify = async (...args) => {
    const { publicKey, protocols } = await read(...args);
    return {
      publicKey,
      listenAddrs: [],
      protocols: node.getProtocols().filter(protocol => protocols.includes(protocol)),
    };
  };
}

/** The send window of each connection, by its muxer. */
const sendWindows = new WeakMap<StreamMuxer, MeasuredWindow>();

/** Creates the yamux muxer with the changes of {@link guardMuxer}. */
function muxer(init: Parameters<typeof yamux>[0]): ReturnType<typeof yamux> {
  return (...components) => {
    const factory = yamux(init)(...components);
    const create = factory.createStreamMuxer.bind(factory);
    factory.createStreamMuxer = socket => {
      keepDecrypting(socket);
      joinReceivedRecords(socket);
      const { muxer, sendWindow } = guardMuxer(socket as Libp2pStream, () => create(socket));
      sendWindows.set(muxer, sendWindow);
      return muxer;
    };
    return factory;
  };
}

/**
 * How long an inbound connection waits before it is admitted. A node that reaches another one than it has dialled
 * notices that only after the handshake, and hangs up. Without this wait, its connection would first replace the one
 * that the two nodes have.
 */
const HANG_UP_MS = 50;

async function libp2pOptions({ nodeKey, listen, tls, topics, handlers }: Libp2pInit): Promise<Libp2pOptions<Services>> {
  assert(nodeKey.type === 'ed25519', 'a node key is ed25519');
  const admit = (peer: PeerId, socket: MultiaddrConnection, direction: Direction): boolean => {
    const key = keyOf(peer);
    if (key === null) return false;
    // With Noise, unsent data is buffered in this socket instead of the muxer's.
    socket.maxWriteBufferLength = limits.CONNECTION_WRITE_BYTES_MAX;
    const closed = new Promise<void>(resolve => socket.addEventListener('close', () => resolve()));
    if (!handlers.admit({ key, direction, closed, abort: () => socket.abort(new Error('replaced')) })) return false;
    joinSentRecords(socket);
    budgetInput(socket as unknown as TcpSocket, () => handlers.budgetOf(key));
    return true;
  };
  return {
    start: false,
    privateKey: libp2pKeyOf(nodeKey),
    nodeInfo: { name: 'quorate', version: '1', userAgent: 'quorate' },
    addresses: { listen: [tcpAddress(listen)] },
    transports: [tcp({ dialOpts: SOCKET, listenOpts: SOCKET, maxConnections: SOCKETS_MAX })],
    connectionEncrypters: tls ? [await loadTls(), noiseEncrypter] : [noiseEncrypter],
    streamMuxers: [
      muxer({
        // The send window needs the only ping that may be under way.
        enableKeepAlive: false,
        maxInboundStreams: limits.STREAMS_INBOUND_MAX,
        maxOutboundStreams: limits.STREAMS_OUTBOUND_MAX,
        streamOptions: {
          maxStreamWindowSize: limits.STREAM_WINDOW_BYTES_MAX,
          maxReadBufferLength: limits.STREAM_READ_BYTES_MAX,
          maxWriteBufferLength: limits.STREAM_WRITE_BYTES_MAX,
        },
      }),
    ],
    connectionGater: {
      async denyInboundEncryptedConnection(peer, socket) {
        await sleep(HANG_UP_MS);
        return socket.status !== 'open' || !admit(peer, socket, 'inbound');
      },
      denyOutboundEncryptedConnection: (peer, socket) => !admit(peer, socket, 'outbound'),
    },
    connectionManager: {
      maxConnections: SOCKETS_MAX,
      maxIncomingPendingConnections: limits.CONNECTIONS_PENDING_MAX,
      inboundConnectionThreshold: limits.CONNECTIONS_PER_HOST_PER_SECOND_MAX,
      inboundUpgradeTimeout: limits.HANDSHAKE_TIMEOUT_MS,
      inboundStreamProtocolNegotiationTimeout: limits.STREAM_TIMEOUT_MS,
      outboundStreamProtocolNegotiationTimeout: limits.STREAM_TIMEOUT_MS,
      // The library joins concurrent dials to one node, and tries their addresses in turn. The first may never answer.
      maxPeerAddrsToDial: limits.DIAL_ADDRESSES_MAX,
      addressDialTimeout: limits.DIAL_TIMEOUT_MS,
      dialTimeout: limits.DIAL_ADDRESSES_MAX * limits.DIAL_TIMEOUT_MS,
      reconnectRetries: 0,
      connectionCloseTimeout: limits.CLOSE_TIMEOUT_MS,
    },
    connectionMonitor: { pingInterval: PING_MS, abortConnectionOnPingFailure: false },
    services: { identify: identify(), gossip: gossip(topics) },
  };
}

/**
 * The most open sockets. It is above {@link limits.CONNECTIONS_MAX}: when all connections are in use, a new socket must
 * still complete its handshake, because it may displace another node.
 */
const SOCKETS_MAX = limits.CONNECTIONS_MAX + limits.CONNECTIONS_PENDING_MAX;
const SOCKET = { noDelay: true, keepAlive: true };

/** Parts of the library that its types do not show. */
interface Components {
  readonly transportManager: { getAddrs(): Multiaddr[] };
  readonly upgrader: object;
  readonly addressManager: { readonly _updatePeerStoreAddresses: { stop(): void } };
}

/** Checks the methods that are replaced in the node's services, and in each of its connections. */
function assertReplacedMethods({ services, logger }: Libp2p<Services>, { upgrader }: Components): void {
  assertMethods('the upgrader', upgrader, '_performUpgrade', '_multiplexInbound');
  assertMethods('identify', services.identify as object, '_identify');
  assertMethods('gossipsub', services.gossip, 'handleReceivedRpc', 'selectPeersToForward');
  assertMethods('gossipsub', services.gossip, 'pipePeerReadStream', 'createOutboundStream');
  assertMethods('a socket or stream', AbstractMessageStream.prototype, 'send', 'onData');
  assertMethods('the decoder of Noise', LengthPrefixedDecoder.prototype, 'decode');
  const factory = yamux({ enableKeepAlive: false })();
  assertMethods('yamux', factory, 'createStreamMuxer');
  // The library does not export the class of a muxer.
  const unconnected = Object.assign(new EventTarget(), { log: logger.forComponent('quorate') });
  assertMethods('yamux', factory.createStreamMuxer(unconnected as unknown as Libp2pStream), '_newStream');
}

/** The fault for an error of the library in listening on the address `listen`. */
function transportFault(listen: Endpoint, error: unknown): FaultError {
  const text = String((error as Error)?.message ?? error);
  // The library reports the system's error code only within its message.
  const code = /\b(EADDRINUSE|EACCES|EADDRNOTAVAIL|EAFNOSUPPORT|ENOTFOUND|EAI_AGAIN)\b/.exec(text)?.[0];
  const known = listenFault({ code }, 'network', listen);
  if (known !== null) return known;
  const endpoint = endpointText(listen);
  return new FaultError({
    code: 'LISTEN_FAILED',
    message: `cannot listen on ${endpoint}: ${text}`,
    hint: 'check network.listen in config.toml: an address of this machine and a port that may be opened',
    data: { listen: endpoint },
  });
}

export function createLibp2pTransport(init: Libp2pInit): Transport {
  const { handlers, topics, protocols, listen } = init;
  const connections = new WeakMap<Libp2pConnection, Connection>();
  let node: Libp2p<Services> | null = null;

  const adapt = (connection: Libp2pConnection): Connection =>
    connections.getOrInsertComputed(connection, () => adaptConnection(connection, handlers));

  const components = (): Components => (node as unknown as { components: Components }).components;

  /**
   * Other servers also accept IPv4 connections on the address `::`. If the library got both addresses at once, it would
   * pick two ports for port 0, and start without IPv6 if the port is in use there.
   */
  async function listenForIpv4(): Promise<void> {
    const { port } = tcpEndpoint(String(components().transportManager.getAddrs()[0])) ?? listen;
    await node!.listen(multiaddr(`/ip4/0.0.0.0/tcp/${port}`));
  }

  async function start(): Promise<void> {
    node = await createLibp2p(await libp2pOptions(init));
    node.addEventListener('connection:open', ({ detail }) => handlers.connected(adapt(detail)));
    for (const [protocol, maxInboundStreams] of protocols) {
      await node.handle(
        protocol,
        (stream, connection) => {
          const from = adapt(connection);
          handlers.stream(protocol, adaptStream(stream, from.key, handlers), from);
        },
        { maxInboundStreams, maxOutboundStreams: limits.STREAMS_OUTBOUND_MAX },
      );
    }
    assertReplacedMethods(node, components());
    guardHandshakes(components().upgrader);
    reduceIdentify(node);
    validateFirst(node.services.gossip, handlers);
    relayToValidators(node.services.gossip, init);
    guardGossipStreams(node.services.gossip);
    for (const [topic, delayMs] of topics) {
      node.services.gossip.topicValidators.set(topic, async () => {
        if (delayMs > 0) await sleep(delayMs);
        return 'accept' as TopicValidatorResult;
      });
    }
    try {
      await node.start();
      if (listen.host === '::') await listenForIpv4();
    } catch (error) {
      await node.stop();
      throw transportFault(listen, error);
    }
    for (const topic of topics.keys()) if (!init.optionalTopics?.includes(topic)) node.services.gossip.subscribe(topic);
  }

  return {
    start,
    async stop() {
      if (node === null) return;
      await node.stop();
      // The library updates its addresses a second after a port was closed. That would keep the process running.
      components().addressManager._updatePeerStoreAddresses.stop();
    },
    addresses() {
      if (node === null) return [];
      // `getMultiaddrs` leaves out public addresses until they are verified, which needs a protocol that is not used.
      return Array.from(components().transportManager.getAddrs(), address => `${address}/p2p/${node!.peerId}`);
    },
    async dial(target) {
      assert(node, 'dialled before the start');
      try {
        return adapt(await node.dial(multiaddr(target))).key;
      } catch (error) {
        // Thrown if `admit` returned false, and if this node has reached itself.
        if (['ConnectionInterceptedError', 'InvalidPeerIdError'].includes((error as Error).name)) return null;
        throw error;
      }
    },
    publish(topic, bytes) {
      // Fails if no peer has subscribed to the topic yet or a stream has just closed. Gossip does not guarantee
      // delivery.
      node?.services.gossip.publish(topic, bytes).catch(() => {});
    },
    subscribe: (topic, isWanted) => node!.services.gossip[isWanted ? 'subscribe' : 'unsubscribe'](topic),
    hasSubscribers: topic => node!.services.gossip.getSubscribers(topic).length > 0,
  };
}
