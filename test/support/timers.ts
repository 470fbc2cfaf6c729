import { AsyncLocalStorage } from 'node:async_hooks';
import { onTestFinished, vi } from 'vitest';

/**
 * Runs `work`, and returns the delays in ms of the timeouts that it has started, and of those that it has not cleared.
 * Other timeouts are left out: test files share a process, in which libraries may still be busy with an earlier one.
 */
export async function timeoutsOf(
  work: (started: () => number[]) => Promise<unknown>,
): Promise<{ started: number[]; uncleared: number[] }> {
  const isOwn = new AsyncLocalStorage<true>();
  const delays = new Map<unknown, number>();
  const start = setTimeout;
  const starts = vi.spyOn(globalThis, 'setTimeout').mockImplementation((run, ms = 0, ...args) => {
    const timer = start(run, ms, ...args);
    if (isOwn.getStore()) delays.set(timer, ms);
    return timer;
  });
  const clears = vi.spyOn(globalThis, 'clearTimeout');
  try {
    await isOwn.run(true, work, () => [...delays.values()]);
    const started = [...delays.values()];
    for (const [timer] of clears.mock.calls) delays.delete(timer);
    return { started, uncleared: [...delays.values()] };
  } finally {
    starts.mockRestore();
    clears.mockRestore();
  }
}

export interface HeldTimeouts {
  /** The delays in ms of the held timeouts that have neither been cleared nor fired. */
  delays(): number[];
  /** Fires these timeouts now, whether they are due or not. */
  fire(): void;
}

/** Until the test ends, the timeouts for which `isHeld` is true fire only when the test says so. */
export function holdTimeouts(isHeld: (ms: number) => boolean): HeldTimeouts {
  const held = new Map<NodeJS.Timeout, { readonly ms: number; readonly run: () => void }>();
  const { setTimeout: start, clearTimeout: clear } = globalThis;
  const starts = vi.spyOn(globalThis, 'setTimeout').mockImplementation((run, ms = 0, ...args) => {
    if (!isHeld(ms)) return start(run, ms, ...args);
    // A library may refresh its timeout after the test.
    const timer: NodeJS.Timeout = start(() => held.has(timer) || run(...args), ms);
    held.set(timer, { ms, run: () => run(...args) });
    return timer;
  });
  const clears = vi.spyOn(globalThis, 'clearTimeout').mockImplementation(timer => {
    held.delete(timer as NodeJS.Timeout);
    clear(timer);
  });
  onTestFinished(() => {
    starts.mockRestore();
    clears.mockRestore();
    for (const timer of held.keys()) timer.refresh();
    held.clear();
  });
  return {
    delays: () => [...held.values()].map(each => each.ms),
    fire() {
      for (const [timer, { run }] of [...held]) {
        clearTimeout(timer);
        run();
      }
    },
  };
}

export interface StoppedClock {
  advance(ms: number): void;
  /** Returns to the real clock before the test ends. */
  resume(): void;
}

/** Stops `performance.now` until the test ends, so that no rate limit is refilled. Timers go on. */
export function stopClock(): StoppedClock {
  let now = Math.floor(performance.now());
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now);
  const resume = (): void => clock.mockRestore();
  onTestFinished(resume);
  return {
    advance(ms) {
      now += ms;
    },
    resume,
  };
}
