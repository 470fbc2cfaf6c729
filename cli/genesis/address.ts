/** The address of a node on its card. */
import { isIPv4, isIPv6 } from 'node:net';
import { addressKey, peerIdText, tcpAddress, tcpEndpoint, withoutKey } from '../../node/network/multiaddr.ts';
import { type Endpoint, isLoopback, parseEndpoint } from '../../server/endpoint.ts';
import { usageError } from '../fault.ts';
import type { CardContent } from './card.ts';

export const ADDRESS_FORM = 'an address such as /dns4/north.example/tcp/7400 or /ip4/192.0.2.1/tcp/7400';

const HOST_NAME = /^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;

/** Whether others could dial this multiaddr. It must have no peer id. */
export function isNodeAddress(address: string): boolean {
  const endpoint = tcpEndpoint(address);
  if (endpoint === null || address !== withoutKey(address)) return false;
  const { host, port } = endpoint;
  if (port < 1 || port > 65_535 || host === '0.0.0.0' || host === '::') return false;
  if (address.startsWith('/ip4/')) return isIPv4(host);
  if (address.startsWith('/ip6/')) return isIPv6(host) && !host.includes('%');
  // A name of digits alone is a mistyped IPv4 address.
  return HOST_NAME.test(host) && /[A-Za-z]/.test(host);
}

/** Parses a multiaddr, or a host and a port. */
export function parseNodeAddress(text: string): string {
  const endpoint = parseEndpoint(text);
  const address = endpoint === null ? text : tcpAddress(endpoint);
  if (isNodeAddress(address)) return address;
  throw usageError(
    `${JSON.stringify(text)} is not an address at which other nodes can reach a node`,
    `give ${ADDRESS_FORM}, or a host and a port such as north.example:7400`,
  );
}

/** Like {@link parseNodeAddress}, but a multiaddr may end with a peer id. */
export const parsePeerAddress = (text: string): string =>
  addressKey(text) !== null && isNodeAddress(withoutKey(text)) ? text : parseNodeAddress(text);

export const endpointOf = ({ address }: CardContent): Endpoint => tcpEndpoint(address)!;

export const isLocal = ({ host }: Endpoint): boolean => host === 'localhost' || isLoopback(host);

/** The entry for `network.peers`. With its peer id, nobody else who answers at the address is trusted. */
export const peerOf = ({ address, nodeKey }: CardContent): string => `${address}/p2p/${peerIdText(nodeKey)}`;
