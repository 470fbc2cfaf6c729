import { pause } from '../../client/rpc/timer.ts';

/** Resolves after `ms`, or as soon as `signal` is aborted. */
export const sleep = (ms: number, signal: AbortSignal): Promise<void> => pause(ms, signal).catch(() => {});
