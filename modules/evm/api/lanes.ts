/** Gives the runs of clients their time: short ones at once, and long ones in slices, one after another. */
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type CallContext, type ModuleWork, resumeCall, runInTurn, runSteps, sleep } from '../../../node/module.ts';
import type { Execution } from '../rules/execution.ts';

/** A long run can hold much memory. */
const LONG_RUN: ModuleWork = { name: 'evm.run', total: 1, perCaller: 1 };
const SLICE_MS = 3;
/** A precompile cannot be interrupted, nor can a run of version 6. After a long one, consensus gets its time. */
const LONG_STEP_MS = 20;
const PAUSE_FACTOR = 3;

export class Lanes {
  #pausedUntil = 0;

  /** A run that outlasts its first slice is dropped, and started again in its turn. */
  async run(start: () => Coroutine<Execution>, context: CallContext): Promise<Result<Execution, Fault>> {
    const quick = await resumeCall(context, () => (context.isCancelled ? null : this.#slice(start())));
    return quick === null ? runInTurn(LONG_RUN, context, () => this.#finish(start(), context)) : ok(quick);
  }

  async #finish(steps: Coroutine<Execution>, context: CallContext): Promise<Result<Execution, Fault>> {
    for (;;) {
      if (this.#pauseMs() > 0) await sleep(this.#pauseMs(), context.signal);
      const ran = await runSteps(LONG_RUN, context, this.#untilPause(steps));
      if (!ran.ok) return ran;
      if (ran.value !== null) return ok(ran.value);
    }
  }

  *#untilPause(steps: Coroutine<Execution>): Coroutine<Execution | null> {
    for (; this.#pauseMs() <= 0; yield) {
      const execution = this.#slice(steps);
      if (execution !== null) return execution;
    }
    return null;
  }

  /** Returns null if the run has not ended. */
  #slice(steps: Coroutine<Execution>): Execution | null {
    if (this.#pauseMs() > 0) return null;
    const began = performance.now();
    for (;;) {
      const step = steps.next();
      const usedMs = performance.now() - began;
      if (usedMs > LONG_STEP_MS) this.#pausedUntil = performance.now() + PAUSE_FACTOR * usedMs;
      if (step.done) return step.value;
      if (usedMs > SLICE_MS) return null;
    }
  }

  #pauseMs(): number {
    return this.#pausedUntil - performance.now();
  }
}
