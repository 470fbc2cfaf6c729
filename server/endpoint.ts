/** A host and a port, as settings write them. */
import { isIP, isIPv4 } from 'node:net';

/** A host and a port. An IPv6 address is written in brackets in the text form, without them here. */
export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

/** `127.0.0.1:7401`, `[::1]:7401` or `localhost:7401`; port 0 picks a free one. */
export function parseEndpoint(text: string): Endpoint | null {
  const match = /^(?:\[([0-9a-fA-F:.]+)\]|([A-Za-z0-9.-]{1,253})):(\d{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || port > 65_535) return null;
  return match?.[1] !== undefined && isIP(host) !== 6 ? null : { host, port };
}

export const endpointText = ({ host, port }: Endpoint): string =>
  isIP(host) === 6 ? `[${host}]:${port}` : `${host}:${port}`;

/**
 * Whether `host` is a loopback address. False for every host name, even localhost: what a name resolves to is decided
 * elsewhere and may change.
 */
export const isLoopback = (host: string): boolean => host === '::1' || (isIPv4(host) && host.startsWith('127.'));
