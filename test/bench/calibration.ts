import { availableParallelism } from 'node:os';
import { sum } from './statistics.ts';
import { runWorker } from './workers.ts';

export interface VerifyLimit {
  readonly cores: number;
  /** Time in which one core verifies a signature while all cores do the same. */
  readonly secondsPerVerify: number;
}

/** Verifies signatures for about a second, in one process per core. */
export async function verifyLimit(): Promise<VerifyLimit> {
  const cores = availableParallelism();
  const rates = await Promise.all(Array.from({ length: cores }, () => runWorker<number>('verify-loop')));
  return { cores, secondsPerVerify: cores / sum(rates) };
}
