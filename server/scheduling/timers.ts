import type { Millis } from '../../ledger/types/ids.ts';

/** Replaceable, so that a simulation can use virtual time. */
export interface Timers {
  /** Calls `fire` after `after` ms. Returns a function that cancels the timer. */
  set(after: Millis, fire: () => void): () => void;
}

/**
 * Node.js fires a timer with a greater delay at once. An engine that waits for the time of a block, which its proposer
 * chooses, sets the timer again if it fires too early, and would then do so without end.
 */
const TIMER_MS_MAX = 2 ** 31 - 1;

export const PROCESS_TIMERS: Timers = {
  set(after, fire) {
    const timer = setTimeout(fire, Math.min(after, TIMER_MS_MAX));
    return () => clearTimeout(timer);
  },
};
