/**
 * A clock that only advances while this process runs. Time during which the machine is suspended or the process gets no
 * processor does not count.
 */

const TICK_MS = 10;
let ticks = 0;
setInterval(() => ticks++, TICK_MS).unref();

/**
 * Active time of this process in ms, at most the elapsed time. Use it for the timeouts of tests, so that they do not
 * fail because the machine was busy.
 */
export const activeTimeMs = (): number => ticks * TICK_MS;
