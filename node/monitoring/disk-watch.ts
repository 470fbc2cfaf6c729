/**
 * Watches the disk of a running node: measures free space for the metrics, and logs a warning while there is still time
 * to free some.
 */

import { type DiskSpace, diskSpace, spaceFault } from '../home/resources.ts';
import type { Log } from '../log/log.ts';
import { createLogThrottle } from '../log/log-throttle.ts';

const INTERVAL_MS = 10_000;

export interface DiskWatch {
  /** The last measurement; `NaN` until the first one is done. */
  readonly space: DiskSpace;
  stop(): void;
}

/** Measures the disk that holds `directory`: immediately, and every {@link INTERVAL_MS} until stopped. */
export function watchDisk(
  directory: string,
  log: Pick<Log, 'warn'>,
  measure: (directory: string) => Promise<DiskSpace> = diskSpace,
): DiskWatch {
  let space: DiskSpace = { freeBytes: Number.NaN, totalBytes: Number.NaN };
  const shouldLog = createLogThrottle();
  let timer: NodeJS.Timeout | null = null;
  let stopped = false;

  async function check(): Promise<void> {
    // A disk that cannot be measured needs no warning here: writing to it fails with an error of its own.
    space = await measure(directory).catch(() => space);
    if (stopped) return;
    const fault = spaceFault(directory, space);
    if (fault && shouldLog(fault.code)) log.warn({ code: fault.code, hint: fault.hint }, fault.message);
    timer = setTimeout(check, INTERVAL_MS);
  }

  void check();
  return {
    get space() {
      return space;
    },
    stop() {
      stopped = true;
      if (timer) clearTimeout(timer);
    },
  };
}
