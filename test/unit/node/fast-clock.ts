import { setImmediate } from 'node:timers/promises';
import { onTestFinished, vi } from 'vitest';
import { clientScheduler } from '../../../node/scheduler.ts';

/** Replaces `performance.now` with a clock that may run ahead, until the test ends. */
export function useFastClock(now: () => number): void {
  const clock = vi.spyOn(performance, 'now').mockImplementation(now);
  onTestFinished(async () => {
    clock.mockRestore();
    // A slice that has begun in the future would not end for the next tests of this process. The next turn begins a new one.
    await setImmediate();
    await clientScheduler.nextSlice();
  });
}
