import { setTimeout as sleep } from 'node:timers/promises';
import { vi } from 'vitest';
import { activeTimeMs } from './active-time.ts';
import { WAIT_TIMEOUT_MS } from './timeouts.ts';

const POLL_MS = 20;
/** Asking costs both sides time, so a long wait asks less often: after this share of the time waited so far. */
const BACK_OFF = 0.1;
const POLL_MS_MAX = 250;

/** Like `vi.waitUntil`, but with a longer timeout. Its default of one second is too short on a busy machine. */
export const waitUntil = (condition: () => boolean | Promise<boolean>): Promise<boolean> =>
  vi.waitUntil(condition, { timeout: WAIT_TIMEOUT_MS });

/** Waits until `condition` holds. If it never does, fails with `what`, which says what should have become true. */
export async function eventually(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const began = activeTimeMs();
  while (!(await condition())) {
    const waitedMs = activeTimeMs() - began;
    if (waitedMs > WAIT_TIMEOUT_MS) throw new Error(`not within ${WAIT_TIMEOUT_MS} ms: ${what}`);
    await sleep(Math.min(POLL_MS_MAX, POLL_MS + BACK_OFF * waitedMs));
  }
}
