/**
 * Quotas for resources that all callers of the API share: calls per second, and memory for their requests and
 * responses.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Fault } from '../../ledger/types/errors.ts';
import { fault } from '../errors.ts';
import { type Caller, type CallerId, callerOf, trustProxies } from '../scheduling/caller.ts';
import { Limiter } from '../scheduling/limiter.ts';
import { Quota as SharedQuota } from '../scheduling/quota.ts';

/** What a caller has used up: its calls per second, or its memory for requests and responses. */
export const QUOTA_LIMITS = ['rate', 'memory'] as const;
export type QuotaLimit = (typeof QUOTA_LIMITS)[number];

/**
 * The addresses whose rate is tracked. Without this bound, requests from many addresses could grow the table of the
 * rate limiter indefinitely.
 */
const ADDRESSES_MAX = 10_000;

/**
 * The memory that all callers share. Without this bound, clients that never finish a request, or never read a response,
 * could fill the node's memory.
 */
const RESERVED_BYTES_MAX = 256 * 1024 * 1024;

export interface Quota {
  /** Identifies the caller. */
  readonly caller: CallerId;
  /** The caller's address, for the log. */
  readonly address: string;
  /** Counts calls against the rate limit. Returns a fault if it is exceeded. */
  charge(calls: number): Fault | null;
  /**
   * Counts the work that a subscription has done, in calls, and returns the caller's debt in ms. Subscriptions have a
   * rate limit of their own, so that one that catches up does not have the caller's calls refused.
   */
  chargeSubscription(calls: number): number;
  /** Reserves memory until it is released. Returns false if the caller has used up its share. */
  tryReserve(bytes: number): boolean;
  release(bytes: number): void;
}

export interface QuotaOptions {
  readonly callsPerSecond: number;
  /**
   * Whether the rate limit applies to callers on this machine. They share one address.
   */
  readonly limitLoopback: boolean;
  /** Addresses and subnets whose requests count for the client that they name. */
  readonly proxies: readonly string[];
}

/** Returns a function that returns the quota of the caller of a request. */
export function createQuotas(
  options: QuotaOptions,
  throttled: (limit: QuotaLimit) => void,
): (request: IncomingMessage) => Quota {
  const { callsPerSecond, limitLoopback } = options;
  const proxies = trustProxies(options.proxies);
  const rate = { perSecond: callsPerSecond, burst: callsPerSecond };
  const limiter = new Limiter(rate, { keysMax: ADDRESSES_MAX });
  const subscriptionLimiter = new Limiter(rate, { keysMax: ADDRESSES_MAX });
  const reserved = new SharedQuota();
  const connections = new WeakMap<Socket, { readonly quota: Quota; readonly isProxy: boolean }>();

  function create(from: Caller): Quota {
    const isLimited = !from.loopback || limitLoopback;
    // Callers on this machine share one address, so each of their connections counts as a caller.
    const caller = isLimited ? from.address : Symbol('local connection');
    return {
      caller,
      address: from.address,
      charge(calls) {
        // A method can charge for zero further calls. Its call has already been admitted, so this must not fail.
        if (!isLimited || calls === 0) return null;
        const retryAfterMs = limiter.of(caller).admit(calls);
        if (retryAfterMs === 0) return null;
        throttled('rate');
        return fault('RATE_LIMITED', `more than ${callsPerSecond} calls per second from one address`, {
          data: { retryAfterMs },
        });
      },
      chargeSubscription(calls) {
        const debtMs = isLimited ? subscriptionLimiter.of(caller).borrow(calls) : 0;
        if (debtMs > 0) throttled('rate');
        return debtMs;
      },
      tryReserve(bytes) {
        const fits = bytes <= reserved.availableTo(caller, RESERVED_BYTES_MAX);
        if (fits) reserved.add(caller, bytes);
        else throttled('memory');
        return fits;
      },
      release: bytes => reserved.add(caller, -bytes),
    };
  }

  return ({ socket, headers }) => {
    let connection = connections.get(socket);
    if (connection === undefined) {
      const { remoteAddress } = socket;
      connection = { quota: create(callerOf(remoteAddress)), isProxy: proxies.has(remoteAddress ?? '') };
      connections.set(socket, connection);
    }
    const client = connection.isProxy ? proxies.clientOf(String(headers['x-forwarded-for'] ?? '')) : null;
    // Never exempt a client of a proxy: a loopback address means the proxy's machine.
    return client === null ? connection.quota : create({ ...callerOf(client), loopback: false });
  };
}
