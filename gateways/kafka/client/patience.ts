import { retry } from '../../../client/rpc/timer.ts';

/** With these pauses, some four seconds. */
const ATTEMPTS_MAX = 16;
const BACKOFF = { firstMs: 5, msMax: 500 };

/** Repeats a request while the cluster answers that it is not ready for it, which is no outage. */
export function whenReady<T>(
  request: () => Promise<T>,
  isEarly: (error: unknown) => boolean,
  signal: AbortSignal,
): Promise<T> {
  return retry(request, BACKOFF, signal, ({ error, attempts }) => {
    if (attempts === ATTEMPTS_MAX || !isEarly(error)) throw error;
  });
}
