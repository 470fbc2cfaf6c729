import { setTimeout as sleep } from 'node:timers/promises';
import { WAIT_TIMEOUT_MS } from './timeouts.ts';

const DAY_MS = 86_400_000;

/** Waits for midnight if it is near, because it would give each member a new budget in the middle of a test. */
export async function avoidMidnight(): Promise<void> {
  const leftMs = DAY_MS - (Date.now() % DAY_MS);
  if (leftMs < WAIT_TIMEOUT_MS) await sleep(leftMs);
}
