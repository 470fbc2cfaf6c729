/** Identifies the caller of a request, for rate limits and quotas. */
import { BlockList, isIP, isIPv6 } from 'node:net';
import { Address6 } from 'ip-address';
import { isLoopback, parseEndpoint } from '../endpoint.ts';

/** A household or a server usually gets a whole /64 of IPv6 addresses, so all of these count as one caller. */
const IPV6_SUBNET = 64;

/**
 * Who takes turns with others and has a share: an address, a member or a peer, or a symbol for one that has no name,
 * such as a connection from this machine. null is this node itself.
 */
export type CallerId = string | number | symbol | null;

export interface Caller {
  readonly address: string;
  readonly loopback: boolean;
}

function normalize(address: string): string {
  if (!isIPv6(address)) return address.toLowerCase();
  if (address === '::1') return address;
  const parsed = new Address6(address);
  return (parsed.isMapped4() ? parsed.to4() : new Address6(`${address}/${IPV6_SUBNET}`).startAddress()).correctForm();
}

export function callerOf(remoteAddress: string | undefined): Caller {
  if (remoteAddress === undefined) return { address: 'unknown', loopback: false };
  const address = normalize(remoteAddress);
  return { address, loopback: isLoopback(address) };
}

/** Proxies that a request may have passed. Without this bound, one header could need a thousand look-ups. */
const HOPS_MAX = 8;

const familyOf = (address: string) => (isIPv6(address) ? 'ipv6' : 'ipv4');

export interface Proxies {
  has(address: string): boolean;
  /**
   * Returns the client of a request that came from a proxy: the last address in `X-Forwarded-For` that is not a proxy,
   * as the client may have written those before it. null if there is none, or it is not valid.
   */
  clientOf(forwardedFor: string): string | null;
}

/** `subnets` are the value of `rpc.proxies`. */
export function trustProxies(subnets: readonly string[]): Proxies {
  const trusted = new BlockList();
  for (const [address = '', bits] of subnets.map(subnet => subnet.split('/')))
    if (bits === undefined) trusted.addAddress(address, familyOf(address));
    else trusted.addSubnet(address, Number(bits), familyOf(address));
  const has = (address: string): boolean => subnets.length > 0 && trusted.check(address, familyOf(address));
  return {
    has,
    clientOf(forwardedFor) {
      for (const hop of forwardedFor.split(',').slice(-HOPS_MAX).reverse()) {
        // Some proxies add the port.
        const address = parseEndpoint(hop.trim())?.host ?? hop.trim();
        if (isIP(address) === 0) return null;
        if (!has(address)) return address;
      }
      return null;
    },
  };
}
