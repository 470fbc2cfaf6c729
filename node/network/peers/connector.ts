/** Decides whom this node is connected to: admits and dials peers, and bans those that misbehave. */
import { publicKeyOf } from '#crypto';
import type { Millis, PublicKey } from '../../../ledger/types/ids.ts';
import { createLogThrottle, PEER_LINES_MAX } from '../../log/log-throttle.ts';
import { addressKey, withoutKey } from '../multiaddr.ts';
import type { NetworkOptions, Peer } from '../ports.ts';
import { BAN_REASONS, type DisconnectReason, PERMANENT_REASONS } from '../session.ts';
import type { Connection, PendingConnection, Transport } from '../transport.ts';
import { createDialer } from './dialer.ts';
import { createAdmission, type PeerGroup } from './gate.ts';

/** The reasons that this node sees when the other side closes the connection. */
const CLOSED_BY_PEER: ReadonlySet<DisconnectReason> = new Set<DisconnectReason>(['CONNECTION_LOST', 'STREAM_LOST']);

export interface Connector {
  start(): void;
  /** Admits nobody from now on. */
  refuseAll(): void;
  /** Stops dialling. */
  stop(): void;
  admit(candidate: PendingConnection): boolean;
  /**
   * Whether a node may be connected, which it may if the ledger lists it. If this node's ledger is out of date, so may
   * configured peers and the nodes that it has dialled itself: the current ledger may list them. A configured peer must
   * not stay connected for longer, or a removed member could go on reading the ledger.
   */
  isAllowed(connection: Pick<PendingConnection, 'key' | 'direction'>): boolean;
  peerGroupOf(key: PublicKey): PeerGroup;
  /** The hello of a peer was accepted. */
  peerUp(peer: Peer): void;
  /** A connection has ended. `peer` is null if it had no hello. */
  ended(connection: Connection, peer: Peer | null, reason: DisconnectReason): void;
}

export function createConnector(
  options: NetworkOptions,
  dial: Transport['dial'],
  isConnected: (node: PublicKey) => boolean,
): Connector {
  const { handlers, log } = options;
  const self = publicKeyOf(options.nodeKey);
  const now = (): Millis => performance.now();
  const configured = new Set(options.peers.map(addressKey));
  let stopping = false;
  const isAllowed = ({ key, direction }: Pick<PendingConnection, 'key' | 'direction'>): boolean =>
    options.isListed(key) || ((direction === 'outbound' || configured.has(key)) && options.isLedgerStale());
  const shouldLog = createLogThrottle();
  /**
   * A throttle of its own, because unknown nodes can generate any number of keys and would use up the other's memory.
   */
  const shouldLogRefusal = createLogThrottle();
  const shouldLogPeer = createLogThrottle(PEER_LINES_MAX);
  const peerGroupOf = (key: PublicKey): PeerGroup =>
    configured.has(key) ? { name: key, reserved: 1 } : options.peerGroupOf(key);
  const admission = createAdmission({
    self,
    isAllowed,
    peerGroupOf,
    now,
    runsTwice(node) {
      if (shouldLog(`twice ${node}`))
        log.warn({ node }, 'two processes use the key of this peer: their connections replace each other');
    },
  });
  const dialer = createDialer({
    self,
    addresses: options.peers,
    // While the ledger is current, it says who may answer. The key in the address may have been replaced.
    dial: address => dial(options.isLedgerStale() ? address : withoutKey(address)),
    isConnected,
    noHello(node, address) {
      if (shouldLog(`no hello from ${node}`))
        log.warn(
          { node, address, self },
          'a peer closes every connection at once: another process uses this keys/node.key, ' +
            'or the ledger does not list the key: it is not admitted yet, or was removed',
        );
    },
    random: Math.random,
  });

  function admit(candidate: PendingConnection): boolean {
    const refusal = stopping ? 'NOT_ADMITTED' : admission.admit(candidate);
    if (refusal === null) return true;
    if ((refusal === 'NOT_ADMITTED' || refusal === 'NO_PLACE') && !stopping && shouldLogRefusal(candidate.key))
      log.warn({ code: refusal, node: candidate.key }, 'refused a connection');
    return false;
  }

  function ended({ key, address, direction }: Connection, peer: Peer | null, reason: DisconnectReason): void {
    if (BAN_REASONS.has(reason)) admission.ban(key);
    const fields = { code: reason, node: key, address };
    const isWithoutHello = peer === null && direction === 'outbound' && CLOSED_BY_PEER.has(reason);
    if (BAN_REASONS.has(reason) || PERMANENT_REASONS.has(reason)) {
      if (shouldLog(`${reason} ${key}`)) log.warn(fields, 'peer cut');
    } else if (peer && shouldLogPeer(key)) log.info(fields, 'peer disconnected');
    if (peer) handlers.peerDown(peer, reason);
    if (!isConnected(key))
      dialer.peerDown(key, PERMANENT_REASONS.has(reason) ? 'refused' : isWithoutHello ? 'no-hello' : 'lost');
  }

  return {
    start: dialer.start,
    refuseAll() {
      stopping = true;
    },
    stop: dialer.stop,
    admit,
    isAllowed,
    peerGroupOf,
    peerUp(peer) {
      dialer.peerUp(peer.key);
      if (shouldLogPeer(peer.key))
        log.info({ node: peer.key, address: peer.address, height: peer.hello.height }, 'peer connected');
      handlers.peerUp(peer);
    },
    ended,
  };
}
