/**
 * Warns while the time of the ledger is ahead of the clocks. Nothing else shows that: blocks become final as usual,
 * each dated 1 ms after the last, so nothing on the ledger expires.
 */
import type { Params } from '../../consensus/core.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';

/** Returns a function to call with the time of each final block. `now` is the network clock. */
export function watchLedgerTime(
  params: Pick<Params, 'driftMs'>,
  now: () => Millis,
  log: Pick<Log, 'info' | 'warn'>,
): (time: Millis) => void {
  const shouldLog = createLogThrottle();
  let hasWarned = false;
  return time => {
    const aheadMs = time - now();
    // The clocks of two validators may differ by twice the drift.
    if (aheadMs > 2 * params.driftMs && shouldLog('ahead')) {
      hasWarned = true;
      log.warn(
        { code: 'LEDGER_TIME_AHEAD', aheadMs },
        'the time of the ledger is ahead of the clocks, and nothing on it expires until they reach it: ' +
          'check the clocks, and see "A ledger whose time is ahead" in docs/recovery.md',
      );
    } else if (hasWarned && aheadMs <= 0) {
      hasWarned = false;
      log.info({}, 'the time of the ledger agrees with the clocks again');
    }
  };
}
