/** Timeouts and due times, computed from genesis parameters and the clock. */
import type { Millis } from '../ledger/types/ids.ts';
import type { Params } from './core.ts';

/**
 * Returns min(base · 2^view, cap). The timeout doubles so that it eventually exceeds any network delay. The cap keeps a
 * healed network from waiting long for its next leader.
 */
export function viewTimeout({ viewTimeoutMs, viewTimeoutMsMax }: Params, view: number): Millis {
  let timeout = viewTimeoutMs;
  for (let i = 0; i < view && timeout < viewTimeoutMsMax; i++) timeout *= 2;
  return Math.min(timeout, viewTimeoutMsMax);
}

/**
 * When the leader of view 0 may propose: as soon as a transaction waits, but not before the minimum block interval has
 * passed. Without waiting transactions, at the next heartbeat.
 */
export function proposalDue(params: Params, lastBlockAt: Millis, work: Millis | null): Millis {
  if (work === null) return lastBlockAt + params.heartbeatMs;
  return Math.max(work, lastBlockAt + params.blockIntervalMinMs);
}
