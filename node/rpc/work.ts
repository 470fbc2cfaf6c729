/**
 * Runs a part of a call as work of a class (`server/scheduling/work.ts`). For handlers that cannot declare `work`,
 * because they refuse or answer some requests without waiting for a permit.
 */
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { cancelled } from '../../server/errors.ts';
import type { WorkClass } from '../../server/scheduling/work.ts';
import type { CallContext } from './call-context.ts';

export type { WorkClass };

type Answer<T> = Result<T, Fault>;

/** Runs `task` with a permit of its class, unless the call is cancelled before. */
export const runInTurn = async <T>(
  work: WorkClass,
  context: CallContext,
  task: () => Promise<Answer<T>>,
): Promise<Answer<T>> => (await context.scheduler.withPermit(work, context, task)) ?? err(cancelled());

/** Runs `steps` in slices, until they end or the call is cancelled. Takes no permit: see {@link runInTurn}. */
export function runSteps<T>(work: WorkClass, context: CallContext, steps: Coroutine<T>): Promise<Answer<T>> {
  // Others wait for a permit, so its holder must not queue behind the other calls of its caller.
  const waiter = work === 'call' ? context : { signal: context.signal };
  return context.scheduler.run(work, untilCancelled(steps, context), waiter);
}

/** Runs `steps` with a permit of their class, and in slices. */
export const runWork = <T>(work: WorkClass, context: CallContext, steps: Coroutine<Answer<T>>): Promise<Answer<T>> =>
  runInTurn(work, context, async () => {
    const ran = await runSteps(work, context, steps);
    return ran.ok ? ran.value : ran;
  });

/** Continues a call after a wait that can end for many calls at once. */
export const resumeCall = <T>({ scheduler, caller }: CallContext, step: () => T | Promise<T>): Promise<T> =>
  scheduler.runStep('call', step, { caller });

function* untilCancelled<T>(steps: Coroutine<T>, context: CallContext): Coroutine<Answer<T>> {
  while (!context.isCancelled) {
    const step = steps.next();
    if (step.done) return ok(step.value);
    yield;
  }
  return err(cancelled());
}
