/** Works out what a home's `[network]` settings lack, so that its node reaches the others and they reach it. */
import { unwrap } from '../../ledger/types/errors.ts';
import { type Config, parseConfig } from '../../node/home/config.ts';
import { withoutKey } from '../../node/network/multiaddr.ts';
import { type Endpoint, endpointText } from '../../server/endpoint.ts';
import { endpointOf, isLocal } from './address.ts';
import type { CardContent } from './card.ts';

export type NetworkChanges = {
  listen?: string;
  announce?: string;
  /** To be added to those that are listed. */
  peers?: readonly string[];
};

/** The address on a card may be that of a router, so the node listens on all its own addresses of that family. */
function listenFor(card: CardContent): Endpoint {
  const endpoint = endpointOf(card);
  const isIPv6 = /^\/(ip6|dns6)\//.test(card.address);
  if (endpoint.host === 'localhost') return { host: isIPv6 ? '::1' : '127.0.0.1', port: endpoint.port };
  return isLocal(endpoint) ? endpoint : { host: isIPv6 ? '::' : '0.0.0.0', port: endpoint.port };
}

/** Changes only settings that have their defaults, and removes no peer: all else is the operator's choice. */
export function networkChanges(
  current: Config['network'],
  card: CardContent,
  peers: readonly string[],
): NetworkChanges {
  const changes: NetworkChanges = {};
  const listen = endpointText(listenFor(card));
  const initial = endpointText(unwrap(parseConfig('', {})).network.listen);
  if (endpointText(current.listen) === initial && listen !== initial) changes.listen = listen;
  const announced = endpointOf(card);
  if (current.announce === null && !isLocal(announced)) changes.announce = endpointText(announced);
  const isListed = (peer: string): boolean => current.peers.includes(peer) || current.peers.includes(withoutKey(peer));
  const missing = [...new Set(peers)].filter(peer => !isListed(peer));
  if (missing.length > 0) changes.peers = missing;
  return changes;
}

/** Whether a connection to the address on the card can arrive at `listen` without a proxy or a mapped port. */
export function isReachable(listen: Endpoint, card: CardContent): boolean {
  const endpoint = endpointOf(card);
  return listen.port === endpoint.port && (isLocal(endpoint) || !isLocal(listen));
}
