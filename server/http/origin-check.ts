/**
 * Protects a node on the user's own machine from web pages of other origins. A page could reach it in two ways: with a
 * request that needs no preflight, which is prevented by checking `Origin`, and through a host name that it makes point
 * to this machine (DNS rebinding), which is prevented by checking `Host`. Programs other than browsers send no
 * `Origin`, and an IP address cannot be made to point elsewhere.
 */
import { isIP } from 'node:net';
import type { Fault } from '../../ledger/types/errors.ts';
import { fault } from '../errors.ts';

export interface AllowedOrigins {
  /** Allowed host names, in addition to `localhost` and IP addresses. */
  readonly hosts: readonly string[];
  /** Allowed origins, such as `https://explorer.example`, in addition to the server's own. `*` allows all. */
  readonly origins: readonly string[];
}

/**
 * The host name in a `Host` header, without the port and the brackets of an IPv6 address; null if the header is
 * invalid.
 */
export function hostName(header: string): string | null {
  const match = /^(?:\[([0-9a-fA-F:.]{2,45})\]|([A-Za-z0-9._-]{1,253}))(?::\d{1,5})?$/.exec(header);
  return (match?.[1] ?? match?.[2])?.toLowerCase() ?? null;
}

function isHostAllowed(name: string, hosts: readonly string[]): boolean {
  return isIP(name) !== 0 || name === 'localhost' || name.endsWith('.localhost') || hosts.includes(name);
}

/** The refusal names an origin of this form: that of an extension is hard to find out in any other way. */
const ORIGIN_FORM = /^[a-z][a-z0-9+.-]{0,40}:\/\/[\w.:[\]-]{1,260}$/;

/** Returns a fault if the request must be refused; null if it is allowed. */
export function checkOrigin(
  headers: { readonly host?: string | undefined; readonly origin?: string | undefined },
  { hosts, origins }: AllowedOrigins,
): Fault | null {
  const { host, origin } = headers;
  const name = host === undefined ? null : hostName(host);
  if (name === null || !isHostAllowed(name, hosts))
    return fault('HOST_REFUSED', 'this node is not served under that host name');
  if (origin === undefined || origins.includes('*') || origins.includes(origin)) return null;
  const isOwn = origin === `http://${host}` || origin === `https://${host}`;
  return isOwn
    ? null
    : fault('ORIGIN_REFUSED', `${ORIGIN_FORM.test(origin) ? origin : 'that origin'} may not call this node`);
}
