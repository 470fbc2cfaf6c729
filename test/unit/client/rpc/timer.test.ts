import { expect, it, onTestFinished, vi } from 'vitest';
import { createDeadline } from '../../../../client/rpc/timer.ts';

it.each([
  [1_000, true],
  [9_000, false],
])('a deadline of a second that is noticed after %i ms passes at once: %s', (noticedAt, hasPassed) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const deadline = createDeadline(1_000);
  vi.spyOn(performance, 'now').mockReturnValue(noticedAt);
  vi.advanceTimersByTime(1_000);
  expect(deadline.signal.aborted).toBe(hasPassed);
  vi.advanceTimersByTime(100);
  expect(deadline.hasPassed()).toBe(true);
});
