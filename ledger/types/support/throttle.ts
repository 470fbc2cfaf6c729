import type { Millis } from '../ids.ts';

export interface ThrottleOptions {
  readonly periodMs: Millis;
  readonly timesMax?: number;
  /** While this many keys are within their period, new ones are not allowed. */
  readonly keysMax?: number;
}

/** Returns a function that tells whether `key` is allowed now: at most `timesMax` times in `periodMs` from the first. */
export function createThrottle(
  clock: () => Millis,
  { periodMs, timesMax = 1, keysMax = Number.POSITIVE_INFINITY }: ThrottleOptions,
): (key: string) => boolean {
  const periods = new Map<string, { readonly since: Millis; times: number }>();
  return key => {
    const now = clock();
    const period = periods.get(key);
    if (period !== undefined && now - period.since < periodMs) return ++period.times <= timesMax;
    periods.delete(key);
    const [oldest] = periods;
    if (oldest !== undefined && periods.size >= keysMax) {
      if (now - oldest[1].since < periodMs) return false;
      periods.delete(oldest[0]);
    }
    periods.set(key, { since: now, times: 1 });
    return true;
  };
}
