import { expect, it, onTestFinished, vi } from 'vitest';
import { createLogThrottle, LOG_THROTTLE_KEYS_MAX, LOG_THROTTLE_MS } from '../../../../node/log/log-throttle.ts';

it('allows each key once an hour, and a limited number of distinct keys in an hour', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const shouldLog = createLogThrottle();
  const countLogged = (count: number) =>
    Array.from({ length: count }, (_, i) => i).filter(i => shouldLog(`key ${i}`)).length;
  expect([shouldLog('key 0'), shouldLog('key 0'), shouldLog('key 1')]).toEqual([true, false, true]);
  expect(countLogged(3 * LOG_THROTTLE_KEYS_MAX)).toBe(LOG_THROTTLE_KEYS_MAX - 2);
  vi.advanceTimersByTime(LOG_THROTTLE_MS);
  expect(shouldLog('key 0')).toBe(true);
  expect(countLogged(3 * LOG_THROTTLE_KEYS_MAX)).toBe(LOG_THROTTLE_KEYS_MAX - 1);
});

it('can allow a key several times an hour', () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const shouldLog = createLogThrottle(2);
  const everyQuarter = Array.from({ length: 8 }, () => {
    vi.advanceTimersByTime(LOG_THROTTLE_MS / 4);
    return shouldLog('key');
  });
  expect(everyQuarter).toEqual([true, true, false, false, true, true, false, false]);
});
