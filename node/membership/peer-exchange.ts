/**
 * Peer exchange: nodes tell each other their final height and the addresses of their peers. A node that has joined or
 * moved needs only one working address to find all others. Addresses are hints: a node that is dialled still has to
 * prove its key, and only missing nodes of validators on the ledger are dialled. Their addresses are kept for the next
 * start.
 */

import { BlockList, isIP } from 'node:net';
import { KEY_TYPE_BYTES } from '../../ledger/crypto/port.ts';
import { encode, list, struct, text, uint } from '../../ledger/types/codec.ts';
import { type Height, height, type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import type { Endpoint } from '../../server/endpoint.ts';
import { CONNECTIONS_MAX, DIAL_ADDRESSES_MAX, DIAL_TIMEOUT_MS } from '../limits.ts';
import { addressKey, isSameEndpoint, peerAddress, tcpEndpoint } from '../network/multiaddr.ts';
import type { Network } from '../network/network.ts';
import type { AddressBook } from '../network/peers/address-book.ts';
import type { Peer } from '../network/ports.ts';
import { askOnce } from '../sync/client.ts';

const DISCOVERY_INTERVAL_MS = 30_000;
/** Leaves the configured peers time to connect before the first discovery, which would dial them again. */
const DISCOVERY_DELAY_MS = 3000;
/** The maximum length of a host name. */
const HOST_BYTES_MAX = 253;

const port = uint(65_535);
const peerLocation = struct({ node: publicKey, host: text(HOST_BYTES_MAX), port });
/**
 * The response to `peers`. `port`: the port that the node listens on. `peers`: the connected nodes whose address is
 * known, and the node itself if it announces an address.
 */
export const peersAnswer = struct({ height, port, peers: list(peerLocation, CONNECTIONS_MAX) });

/** Loopback and unspecified addresses, which mean the machine itself. Also matches IPv4-mapped IPv6 addresses. */
const LOOPBACK = new BlockList();
LOOPBACK.addSubnet('0.0.0.0', 8);
LOOPBACK.addSubnet('127.0.0.0', 8);
LOOPBACK.addSubnet('::', 127, 'ipv6');

function isLoopback(host: string): boolean {
  const version = isIP(host);
  return version === 0 ? /(^|\.)localhost\.?$/i.test(host) : LOOPBACK.check(host, version === 4 ? 'ipv4' : 'ipv6');
}

interface PeerLocation extends Endpoint {
  readonly node: PublicKey;
}

function parseLocation(address: string): PeerLocation[] {
  const node = addressKey(address);
  const endpoint = tcpEndpoint(address);
  return node && endpoint ? [{ node, ...endpoint }] : [];
}

const hostOf = (peer: Peer): string => tcpEndpoint(peer.address)?.host ?? '';
const addressOf = ({ node, host, port }: PeerLocation): string => peerAddress(node, host, port);

/**
 * Whether the location can be dialled. The ledger accepts node keys of any type, but the handshake only ed25519 keys
 * (`01`). A loopback address is valid only from a peer on the same machine.
 */
const isDialable = ({ node, host }: PeerLocation, source: Peer): boolean =>
  node.startsWith(KEY_TYPE_BYTES.ed25519) &&
  /^[\w.:-]+$/.test(host) &&
  (!isLoopback(host) || isLoopback(hostOf(source)));

/**
 * Chooses among the addresses that peers name for missing nodes in one discovery. Honest peers all name the same one.
 * Dishonest ones may answer first with others, so the order of arrival must not decide which are tried.
 */
class DialRound {
  readonly #targets = new Map<PublicKey, { readonly named: PeerLocation[]; readonly firstDial: Promise<void> }>();
  readonly #dial: (location: PeerLocation) => Promise<void>;

  /** `dial` must not reject, and must do nothing for a connected node. Different nodes are dialled in parallel. */
  constructor(dial: (location: PeerLocation) => Promise<void>) {
    this.#dial = dial;
  }

  /** Adds the locations from one source, of which one per node counts. The first that is known is dialled at once. */
  add(locations: readonly PeerLocation[]): void {
    for (const [node, location] of new Map(locations.map(entry => [entry.node, entry]))) {
      const target = this.#targets.getOrInsertComputed(node, () => ({ named: [], firstDial: this.#dial(location) }));
      target.named.push(location);
    }
  }

  /** Dials further locations, drawn in proportion to the sources that name them. Resolves when all dials have ended. */
  async finish(): Promise<void> {
    const targets = this.#targets.values();
    await Promise.all(targets.map(({ named, firstDial }) => firstDial.then(() => this.#dialOthers(named))));
  }

  async #dialOthers(named: readonly PeerLocation[]): Promise<void> {
    let untried = named;
    let last = named[0]!;
    for (let dials = 1; dials < DIAL_ADDRESSES_MAX; dials++) {
      untried = untried.filter(other => !isSameEndpoint(other, last));
      if (untried.length === 0) return;
      last = untried[Math.floor(Math.random() * untried.length)]!;
      await this.#dial(last);
    }
  }
}

export interface PeerExchangePorts {
  readonly network: Pick<Network, 'addresses' | 'peers' | 'request' | 'dial'>;
  readonly self: PublicKey;
  /** The setting `network.announce`. */
  readonly announce?: Endpoint | null;
  readonly addressBook: AddressBook;
  /** The final height of this node. */
  height(): Height;
  /** Whether the ledger lists the node as a validator's. */
  isValidatorNode(node: PublicKey): boolean;
  /** Records the final height that a peer claims. */
  noteClaim(peer: PublicKey, height: Height): void;
}

export interface PeerExchange {
  /** Encodes this node's response to `peers`. */
  answer(): Uint8Array;
  /** Asks a peer that has just connected for its height and port. */
  queryPeer(peer: Peer): Promise<void>;
  /**
   * Asks all peers for their peers, and dials the missing ones and those in the address book. Also runs soon after the
   * start, and every 30 seconds.
   */
  discoverPeers(): Promise<void>;
  /** Runs {@link discoverPeers} after {@link DISCOVERY_DELAY_MS}. */
  discoverSoon(): void;
  stop(): void;
}

export function createPeerExchange(ports: PeerExchangePorts): PeerExchange {
  const { network, self, addressBook, isValidatorNode } = ports;
  /** The port that each peer listens on. The address of an inbound connection has an ephemeral port instead. */
  const listenPorts = new Map<PublicKey, number>();
  const announced = new WeakMap<Peer, PeerLocation>();
  let isDiscovering = false;
  /** Whether a discovery was due during the current one, whose answers may be older than the reason for it. */
  let isOverdue = false;

  const isConnected = (node: PublicKey): boolean => network.peers().some(peer => peer.key === node);

  function observedLocationOf(peer: Peer): PeerLocation[] {
    const listenPort = peer.direction === 'outbound' ? tcpEndpoint(peer.address)?.port : listenPorts.get(peer.key);
    return listenPort ? [{ node: peer.key, host: hostOf(peer), port: listenPort }] : [];
  }

  const locationOf = (peer: Peer): PeerLocation | PeerLocation[] => announced.get(peer) ?? observedLocationOf(peer);

  /** Keeps the addresses of the connected validators, and the last known ones of the others. */
  function updateAddressBook(): void {
    const connected = network.peers().flatMap(locationOf).map(addressOf);
    const byNode = new Map([...addressBook.addresses, ...connected].map(address => [addressKey(address), address]));
    const ofValidators = [...byNode].flatMap(([node, address]) => (node && isValidatorNode(node) ? address : []));
    // Members can register more nodes than that. The first ones stay, so that new ones cannot displace them.
    addressBook.replace(ofValidators.slice(0, CONNECTIONS_MAX));
  }

  /** Returns the locations that the peer knows of validators' nodes that are not connected. */
  async function query(peer: Peer): Promise<readonly PeerLocation[]> {
    const answer = await askOnce(network.request, peer.key, { type: 'peers' }, peersAnswer, DIAL_TIMEOUT_MS);
    if (answer === null || !isConnected(peer.key)) return [];
    listenPorts.set(peer.key, answer.port);
    const own = answer.peers.find(({ node }) => node === peer.key);
    if (own && isDialable(own, peer)) announced.set(peer, own);
    ports.noteClaim(peer.key, answer.height);
    return missingOf(answer.peers);
  }

  /**
   * The nodes among these that are not connected. Each peer names nearly all others, so those that are connected must
   * cost next to nothing.
   */
  function missingOf(locations: readonly PeerLocation[]): PeerLocation[] {
    const known = new Set([self, ...network.peers().map(peer => peer.key)]);
    return locations.filter(({ node }) => !known.has(node) && isValidatorNode(node));
  }

  async function dial(location: PeerLocation): Promise<void> {
    // Where a node has moved to the address of a missing one, dialling it could close the connection with it.
    const taken = network.peers().flatMap(observedLocationOf);
    if (!taken.some(other => isSameEndpoint(other, location))) await network.dial(addressOf(location));
  }

  async function discoverPeers(): Promise<void> {
    isOverdue = isDiscovering;
    if (isDiscovering) return;
    isDiscovering = true;
    for (const key of listenPorts.keys()) if (!isConnected(key)) listenPorts.delete(key);
    const round = new DialRound(dial);
    // Apart from the round, in which an outdated address would make the current one wait for the slowest peer.
    const remembered = missingOf(addressBook.addresses.flatMap(parseLocation)).map(dial);
    const ask = async (peer: Peer) => round.add((await query(peer)).filter(location => isDialable(location, peer)));
    await Promise.all([...remembered, ...network.peers().map(ask)]);
    await round.finish();
    // Only now and then: writing blocks the event loop, and a peer can connect and name another port at any rate. When
    // the network has stopped, it has no peers, and the ledger may be closed.
    if (network.peers().length > 0) updateAddressBook();
    isDiscovering = false;
    if (isOverdue && network.peers().length > 0) await discoverPeers();
  }

  const soon = setTimeout(discoverPeers, DISCOVERY_DELAY_MS).unref();
  const timer = setInterval(discoverPeers, DISCOVERY_INTERVAL_MS).unref();
  return {
    answer() {
      const { announce } = ports;
      const own = announce ? [{ node: self, ...announce }] : [];
      return encode(peersAnswer, {
        height: ports.height(),
        port: (announce ?? network.addresses().map(tcpEndpoint)[0])?.port ?? 0,
        peers: [...own, ...network.peers().flatMap(locationOf)].slice(0, CONNECTIONS_MAX),
      });
    },
    queryPeer: async peer => void (await query(peer)),
    discoverPeers,
    discoverSoon: () => void soon.refresh(),
    stop() {
      clearTimeout(soon);
      clearInterval(timer);
    },
  };
}
