/** Gives the runs of clients their time: short ones at once, and long ones in slices, one after another. */
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type CallContext, type ModuleWork, resumeCall, runInTurn, runSteps, sleep } from '../../../node/module.ts';
import { RUN_WEIGHT_MAX } from '../rules/execute.ts';
import type { Execution } from '../rules/execution.ts';
import { StepTooHeavy } from '../rules/port.ts';
import { evmFault } from './schemas.ts';

/** A long run can hold much memory. */
const LONG_RUN: ModuleWork = { name: 'evm.run', total: 1, perCaller: 1 };
/** A run is short if it ends within this time, and none of its steps weighs more than that. */
const SHORT_MS = 3;
const SHORT_WEIGHT = 3_000;
/** After a step of this length the lane rests so many times as long, which leaves consensus its time. */
const LONG_STEP_MS = 20;
const PAUSE_FACTOR = 3;

/** Begins the same run each time. It throws {@link StepTooHeavy} instead of a step that may weigh more than given. */
type Start = (stepWeightMax: number) => Promise<Result<Coroutine<Execution>, Fault>>;

/** Returns null if the run is not short. */
function runIfShort(steps: Coroutine<Execution>): Execution | null {
  try {
    for (const until = performance.now() + SHORT_MS; performance.now() < until; ) {
      const step = steps.next();
      if (step.done) return step.value;
    }
  } catch (error) {
    if (!(error instanceof StepTooHeavy)) throw error;
  }
  return null;
}

async function tryAtOnce(start: Start, context: CallContext): Promise<Result<Execution, Fault> | null> {
  const steps = await start(SHORT_WEIGHT);
  if (!steps.ok) return steps;
  const execution = await resumeCall(context, () => (context.isCancelled ? null : runIfShort(steps.value)));
  return execution && ok(execution);
}

export class Lanes {
  #restsUntil = 0;

  /** A run that is not short is dropped, and started again in its turn. It holds no state while it waits. */
  async run(start: Start, context: CallContext): Promise<Result<Execution, Fault>> {
    return (await tryAtOnce(start, context)) ?? runInTurn(LONG_RUN, context, () => this.#runLong(start, context));
  }

  async #runLong(start: Start, context: CallContext): Promise<Result<Execution, Fault>> {
    const steps = await start(RUN_WEIGHT_MAX);
    if (!steps.ok) return steps;
    try {
      for (;;) {
        if (this.#restsUntil > performance.now()) await sleep(this.#restsUntil - performance.now(), context.signal);
        const ran = await runSteps(LONG_RUN, context, this.#untilLongStep(steps.value));
        if (!ran.ok) return ran;
        if (ran.value !== null) return ok(ran.value);
      }
    } catch (error) {
      if (!(error instanceof StepTooHeavy)) throw error;
      return err(
        evmFault('one call of a precompile needs more work than a whole transaction may take', 'divide its input'),
      );
    }
  }

  /** Returns null if the run has not ended. */
  *#untilLongStep(steps: Coroutine<Execution>): Coroutine<Execution | null> {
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
