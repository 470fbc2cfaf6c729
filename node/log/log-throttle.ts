import { createThrottle } from '../../ledger/types/support/throttle.ts';

/** How long a repeated log line is suppressed. Without it, a fault that persists fills the log. */
export const LOG_THROTTLE_MS = 60 * 60 * 1_000;
/** Distinct log lines remembered as logged. Without it, a peer that varies them fills the memory and the log. */
export const LOG_THROTTLE_KEYS_MAX = 1_000;
/** Repetitions of a line whose details matter each time, but which a peer can cause at will. */
export const PEER_LINES_MAX = 60;

/**
 * Limits repeated log lines. The returned function tells whether to log `key` now: at most `timesMax` times in the
 * {@link LOG_THROTTLE_MS} from the first.
 */
export const createLogThrottle = (timesMax = 1): ((key: string) => boolean) =>
  createThrottle(() => performance.now(), { periodMs: LOG_THROTTLE_MS, timesMax, keysMax: LOG_THROTTLE_KEYS_MAX });
