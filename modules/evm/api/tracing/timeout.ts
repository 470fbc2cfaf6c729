/** The option `timeout` of a trace. */
import { err, type Fault, type Result } from '../../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { evmFault } from '../schemas.ts';

const UNITS_MS: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 3.6e6 };
const PART = /(\d{1,20}(?:\.\d{1,20})?)([nuµm]?s|m|h)/g;

/** As Go writes it, such as `1m30s`. */
export const GO_DURATION = new RegExp(`^(${PART.source}){1,6}$`);

export const durationMs = (text: string): number =>
  text.matchAll(PART).reduce((sum, [, count, unit]) => sum + Number(count) * UNITS_MS[unit!]!, 0);

/** Only the time of the steps counts, and not that in which they wait for their turn. */
export function* within<T>(timeoutMs: number, steps: Coroutine<Result<T, Fault>>): Coroutine<Result<T, Fault>> {
  for (let usedMs = 0; usedMs < timeoutMs; yield) {
    const began = performance.now();
    const step = steps.next();
    if (step.done) return step.value;
    usedMs += performance.now() - began;
  }
  return err(evmFault('execution timeout', 'give a longer timeout, or none'));
}
