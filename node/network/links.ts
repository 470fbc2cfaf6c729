/** The table of connected nodes, each with its session and its share of the rate limits. */

import type { Bytes } from '../../ledger/types/bytes.ts';
import type { NodeId, PublicKey } from '../../ledger/types/ids.ts';
import { Limiter } from '../../server/scheduling/limiter.ts';
import type { NetworkCounters } from './counters.ts';
import type { Gossip, GossipHandler, Topic } from './gossip.ts';
import { DIRECT_RATE } from './message-throttle.ts';
import type { Connector } from './peers/connector.ts';
import type { NetworkOptions, Peer } from './ports.ts';
import { type DisconnectReason, Session } from './session.ts';
import type { Connection, Verdict } from './transport.ts';

/**
 * How long the gossip streams may take to open. That needs several round trips, and a busy machine that is disconnected
 * too early only gets busier with new handshakes.
 */
const GOSSIP_OPEN_MS = 10_000;

/** A connected node. */
export interface Link {
  readonly session: Session;
  /** The name of the node's {@link PeerGroup}. */
  readonly group: string;
  readonly handleGossip: GossipHandler;
  /** null until the node's hello was accepted. */
  peer: Peer | null;
  /** Whether both gossip streams were seen open. */
  hasGossiped: boolean;
  /** Requests of this node that the peer is answering. */
  requestsSent: number;
  /** Requests of the peer that this node is answering. */
  requestsServed: number;
}

export interface Links {
  readonly byKey: ReadonlyMap<PublicKey, Link>;
  /** Begins the session of a new connection, which replaces any other with that node. */
  add(connection: Connection): void;
  peers(): Peer[];
  peerOf(validator: NodeId): Peer | null;
  validatorPeers(): Peer[];
  /** The current validator that a node acts for. */
  validatorOf(link: Link, validators?: readonly NodeId[]): NodeId | undefined;
  /**
   * Call it regularly. It forgets idle rate limits, and closes connections whose gossip stream has ended: the library
   * does not reopen the stream, but the dialer reconnects.
   */
  maintain(): void;
}

export function createLinks(
  options: NetworkOptions,
  connector: Connector,
  gossip: Gossip,
  counters: NetworkCounters,
): Links {
  const { handlers } = options;
  const links = new Map<PublicKey, Link>();
  /** The connected nodes of each validator; null after a change. */
  let byValidator: Map<NodeId | undefined, Peer[]> | null = null;
  const rates = new Limiter(DIRECT_RATE);

  function add(connection: Connection): void {
    const { key } = connection;
    links.get(key)?.session.close('REPLACED');
    const session = new Session(connection, options.hello, counters, {
      ready(received) {
        link.peer = {
          key,
          address: connection.address,
          direction: connection.direction,
          hello: received,
          since: performance.now(),
          capacity: () => session.capacity(),
          roundTripMs: () => connection.sendWindow.baseDelayMs,
        };
        byValidator = null;
        connector.peerUp(link.peer);
      },
      direct: (channel, message) => (link.peer ? handlers.direct(channel, message, link.peer) : undefined),
      isTrusted: () => options.trustsValidators && validatorOf(link) !== undefined,
      // The other nodes of its member must not be able to delay a validator.
      sharedBucket: channel => rates.of(`${channel} ${validatorOf(link) ?? link.group}`),
      ended: reason => ended(link, reason),
    });
    const validate = async (topic: Topic, bytes: Bytes): Promise<Verdict> =>
      link.peer && !session.closed ? handlers.gossip(topic, bytes, link.peer) : 'ignore';
    const group = connector.peerGroupOf(key).name;
    const handleGossip = gossip.peerHandler(group, session.ready, validate, offence => session.close(offence));
    const link: Link = {
      session,
      group,
      handleGossip,
      peer: null,
      hasGossiped: false,
      requestsSent: 0,
      requestsServed: 0,
    };
    links.set(key, link);
  }

  const validatorOf = ({ peer }: Link, validators = options.validators()): NodeId | undefined =>
    validators.find(key => key === peer?.hello.validator?.key);

  function ended(link: Link, reason: DisconnectReason): void {
    const { key } = link.session.connection;
    if (links.get(key) === link) links.delete(key);
    byValidator = null;
    connector.ended(link.session.connection, link.peer, reason);
  }

  function maintain(): void {
    rates.prune();
    for (const link of links.values()) {
      const { session, peer } = link;
      if (session.connection.isGossiping()) link.hasGossiped = true;
      else if (link.hasGossiped || (peer && performance.now() - peer.since > GOSSIP_OPEN_MS))
        session.close('STREAM_LOST');
    }
  }

  const peers = (): Peer[] => [...links.values()].map(link => link.peer).filter(peer => peer !== null);

  function peerOf(validator: NodeId): Peer | null {
    byValidator ??= Map.groupBy(peers(), peer => peer.hello.validator?.key);
    return byValidator.get(validator)?.at(-1) ?? null;
  }

  const validatorPeers = (): Peer[] => options.validators().flatMap(key => peerOf(key) ?? []);

  return { byKey: links, add, peers, peerOf, validatorPeers, validatorOf, maintain };
}
