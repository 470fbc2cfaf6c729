import { expect } from 'vitest';
import { createScheduler, type Scheduler, type Slices } from '../../server/scheduling/scheduler.ts';

const schedulers = new Map<string | undefined, Scheduler>();

/** The scheduler of the test file that is running. The fake clocks of one file cannot stop that of the next. */
export function testScheduler(): Scheduler {
  const { testPath } = expect.getState();
  if (!schedulers.has(testPath)) schedulers.set(testPath, createScheduler());
  return schedulers.get(testPath)!;
}

/** The slices of calls in {@link testScheduler}. */
export const callSlices = (): Slices => testScheduler().slicesOf('call');
