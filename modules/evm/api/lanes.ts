/** Gives the runs of clients their time: short ones at once, and long ones in slices, one after another. */

import type { Bytes } from '../../../ledger/types/bytes.ts';
import { err, type Fault, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type CallContext, resumeCall, runInTurn, runSteps, type StateVersion } from '../../../node/module.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import type { ModuleWork } from '../../../server/scheduling/work.ts';
import type { Execution } from '../rules/execution.ts';
import { StepTooHeavy } from '../rules/port.ts';
import { evmFault } from './schemas.ts';
import { TraceTooLarge } from './tracing/trace-size.ts';

/** A long run can hold much memory. */
const LONG_RUN: ModuleWork = { name: 'evm.run', total: 1, perCaller: 1 };
/** A run is short if it ends within this time, and none of its steps weighs more than that. */
const SHORT_MS = 3;
const SHORT_WEIGHT = 3_000;
/** After a step of this length, the lane rests for a multiple of it, which leaves consensus its time. */
const LONG_STEP_MS = 20;
const PAUSE_FACTOR = 3;
/** How long one step may wait for the disk. Only native contracts and version 6 read enough in a step to reach it. */
const READING_MS_MAX = 100;

type Ran = Result<Execution, Fault>;

/** Begins the same run each time. It throws {@link StepTooHeavy} instead of a step that may weigh more than given. */
type Start = (stepWeightMax: number) => Coroutine<Ran>;

class ReadTooLong extends Error {}

/** For a state on the disk. It ends a step that reads for too long, and remembers what it has read for the next try. */
export function pacedReader(version: StateVersion): StateVersion {
  const known = new Map<string, Bytes | null>();
  let usedMs = 0;
  return {
    get(key) {
      if (known.has(key)) return known.get(key)!;
      if (usedMs > READING_MS_MAX) throw new ReadTooLong();
      if (usedMs === 0)
        queueMicrotask(() => {
          usedMs = 0;
        });
      const began = performance.now();
      known.set(key, version.get(key));
      usedMs += performance.now() - began;
      return known.get(key)!;
    },
  };
}

/** Returns null if the run is not short. */
function runIfShort(steps: Coroutine<Ran>): Ran | null {
  try {
    for (const until = performance.now() + SHORT_MS; performance.now() < until;) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  } catch (error) {
    if (![StepTooHeavy, ReadTooLong, TraceTooLarge].some(kind => error instanceof kind)) throw error;
  }
  return null;
}

function faultOf(error: unknown): Fault {
  if (error instanceof TraceTooLarge) return evmFault(error.message);
  if (!(error instanceof StepTooHeavy)) throw error;
  return evmFault('one call of a precompile needs more work than a whole transaction may take', 'divide its input');
}

export class Lanes {
  #restsUntil = 0;

  /** A run that is not short is dropped, and started again in its turn, with steps of up to `weightMax`. */
  async run(start: Start, weightMax: number, context: CallContext): Promise<Ran> {
    const short = await resumeCall(context, () => (context.isCancelled ? null : runIfShort(start(SHORT_WEIGHT))));
    return short ?? runInTurn(LONG_RUN, context, () => this.#runLong(start, weightMax, context));
  }

  async #runLong(start: Start, weightMax: number, context: CallContext): Promise<Ran> {
    for (let steps = start(weightMax); ;) {
      try {
        if (this.#restsUntil > performance.now()) await sleep(this.#restsUntil - performance.now(), context.signal);
        const ran = await runSteps(LONG_RUN, context, this.#untilLongStep(steps));
        if (!ran.ok) return ran;
        if (ran.value !== null) return ran.value;
      } catch (error) {
        if (!(error instanceof ReadTooLong)) return err(faultOf(error));
        this.#restsUntil = performance.now() + PAUSE_FACTOR * READING_MS_MAX;
        steps = start(weightMax);
      }
    }
  }

  /** Returns null if the run has not ended. */
  *#untilLongStep(steps: Coroutine<Ran>): Coroutine<Ran | null> {
    for (; ; yield) {
      const began = performance.now();
      const step = steps.next();
      const usedMs = performance.now() - began;
      if (usedMs > LONG_STEP_MS) this.#restsUntil = performance.now() + PAUSE_FACTOR * usedMs;
      if (step.done) return step.value;
      if (usedMs > LONG_STEP_MS) return null;
    }
  }
}

const UNITS_MS: Readonly<Record<string, number>> = { ns: 1e-6, us: 1e-3, µs: 1e-3, ms: 1, s: 1e3, m: 6e4, h: 3.6e6 };
const PART = /(\d{1,20}(?:\.\d{1,20})?)([nuµm]?s|m|h)/g;

/** The option `timeout` of a trace, as Go writes it, such as `1m30s`. */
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
