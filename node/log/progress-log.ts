import type { Millis } from '../../ledger/types/ids.ts';
import type { Log } from './log.ts';

export const PROGRESS_INTERVAL_MS = 10_000;
/**
 * Work that has not advanced for this long has ended. A node fetches a missed block now and then, which is not news.
 */
const IDLE_MS = 60_000;

/**
 * Returns a function to call at each step of work that may take long. While the work lasts, a step is logged every ten
 * seconds with the rate at which `done` has grown. The others are only in the debug log.
 */
export function createProgressLog(log: Log, message: string): (done: number, total: number) => void {
  let start: { readonly at: Millis; readonly done: number } | null = null;
  return (done, total) => {
    const at = performance.now();
    if (start === null || done < start.done || at - start.at > IDLE_MS) start = { at, done };
    if (at - start.at < PROGRESS_INTERVAL_MS) log.debug({ done, total }, message);
    else {
      const perSecond = (1_000 * (done - start.done)) / (at - start.at);
      log.info({ done, total, perSecond: Number(perSecond.toPrecision(3)) }, message);
      start = { at, done };
    }
    if (done >= total) start = null;
  };
}
