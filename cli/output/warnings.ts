import { createThrottle } from '../../ledger/types/support/throttle.ts';

const REPEAT_MS = 10_000;

/** For commands that run until they are stopped. Returns whether to report a code now, which is not again soon. */
export const createWarningLimit = (): ((code: string) => boolean) =>
  createThrottle(() => performance.now(), { periodMs: REPEAT_MS });
