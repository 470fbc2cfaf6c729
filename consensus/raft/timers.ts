/** Timeouts, computed from the network's parameters and the random number generator. */
import type { Millis } from '../../ledger/types/ids.ts';
import type { Params } from '../core.ts';
import { below, type Rng } from '../rng.ts';
import { viewTimeout } from '../timers.ts';

/**
 * A server that has heard from a leader within this time refuses to vote (thesis 4.2.3). It equals the minimum election
 * timeout.
 */
export const leaseMs = ({ viewTimeoutMs }: Params): Millis => viewTimeoutMs;

/**
 * Returns a random election timeout between one and two base timeouts, so that few servers campaign at the same time
 * (section 5.2). The base doubles, up to a limit, with each failed election, so that the timeout eventually exceeds any
 * network delay.
 */
export function electionTimeoutMs(params: Params, attempts: number, generator: Rng): Millis {
  const base = viewTimeout(params, attempts);
  return base + below(generator, base);
}
