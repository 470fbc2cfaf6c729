import { backoffMs, pause } from '../../../client/rpc/timer.ts';

/** With these pauses, some four seconds. */
const ATTEMPTS_MAX = 16;
const PAUSE_MS_MIN = 5;
const PAUSE_MS_MAX = 500;

/** Repeats a request while the cluster answers that it is not ready for it, which is no outage. */
export async function whenReady<T>(
  request: () => Promise<T>,
  isEarly: (error: unknown) => boolean,
  signal: AbortSignal,
): Promise<T> {
  for (let attempts = 1; ; attempts++)
    try {
      return await request();
    } catch (error) {
      if (attempts === ATTEMPTS_MAX || !isEarly(error)) throw error;
      await pause(backoffMs(attempts - 1, PAUSE_MS_MIN, PAUSE_MS_MAX), signal);
    }
}
