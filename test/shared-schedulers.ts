/**
 * Begins a new slice of the shared schedulers after each test file. One that has begun while a fake clock was ahead would
 * not end for the next files of this process.
 */
import { setImmediate } from 'node:timers/promises';
import { afterAll } from 'vitest';
import { clientScheduler, peerScheduler } from '../node/scheduler.ts';

afterAll(async () => {
  // Otherwise the wait could join the slice that is being served.
  await setImmediate();
  await Promise.all([clientScheduler.nextSlice(), peerScheduler.nextSlice()]);
});
