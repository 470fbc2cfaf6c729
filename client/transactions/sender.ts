/** Submits a request so that repeating it after an unknown outcome finishes the first attempt. */
import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { FinalReceipt } from '../api.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { formatTimestamp } from '../text/timestamp.ts';
import {
  type Attempt,
  type AttemptStore,
  type ClaimedAttempt,
  isRenewal,
  NO_ATTEMPTS,
  type Request,
} from './attempts.ts';
import { type SubmitOptions, submitUntilFinal } from './submit.ts';

interface RequestOptions {
  readonly attempts: AttemptStore;
  /** The time of a node. */
  readonly now: Millis;
  /** Creates the transaction. It is not called if an earlier attempt can be finished. */
  sign(): Promise<IdentifiedTransaction> | IdentifiedTransaction;
  /** Called before each transaction is sent. Returns how to send it. */
  onSubmit(attempt: Attempt, isRepeated: boolean): SubmitOptions;
}

export interface Submitted {
  readonly transaction: IdentifiedTransaction;
  readonly outcome: Result<FinalReceipt, Fault>;
  /** Whether the transaction is that of an earlier attempt. */
  readonly isRepeated: boolean;
  /** Call it once. `isReported`: whether the outcome has reached whoever decides to repeat the request. */
  close(isReported: boolean): void;
}

/** After this time, the same request may as well be the next of a series, such as a daily payment. */
const REPEAT_MS_MAX = 12 * 60 * 60 * 1000;

/**
 * Finishes an earlier attempt at `request`, or makes a new one if there is none or it has expired. The outcome is that
 * of `submitUntilFinal`, or DONE_EARLIER if an attempt took effect too long ago to tell whether this repeats it.
 */
export async function submitRequest(rpc: Rpc, request: Request, options: RequestOptions): Promise<Submitted> {
  const { now, sign, onSubmit } = options;
  const attempts = isRenewal(request) ? NO_ATTEMPTS : options.attempts;
  async function submit(attempt: ClaimedAttempt, isRepeated: boolean): Promise<Result<FinalReceipt, Fault>> {
    try {
      const { transaction, signedAt } = attempt;
      return await submitUntilFinal(rpc, transaction, {
        ...onSubmit(attempt, isRepeated),
        wasSent: isRepeated,
        signedAt,
      });
    } catch (error) {
      attempt.release();
      throw error;
    }
  }
  for (let earlier = attempts.claim(request); earlier !== null; earlier = attempts.claim(request)) {
    const outcome = await submit(earlier, true);
    const isOld = now - earlier.signedAt > REPEAT_MS_MAX;
    const hadNoEffect = outcome.ok ? !outcome.value.succeeded : outcome.error.code === 'EXPIRED';
    // A refusal of just now is the answer to this request, too. An old one says nothing about the present state.
    if (!hadNoEffect || (outcome.ok && !isOld))
      return submitted(earlier, outcome.ok && isOld ? err(doneEarlier(earlier)) : outcome, true);
    earlier.forget();
  }
  const attempt = await attempts.add(request, { transaction: await sign(), signedAt: now });
  return submitted(attempt, await submit(attempt, false), false);
}

function submitted(attempt: ClaimedAttempt, outcome: Submitted['outcome'], isRepeated: boolean): Submitted {
  const mayHaveEffect = outcome.ok
    ? outcome.value.succeeded
    : ['OUTCOME_UNKNOWN', 'DONE_EARLIER'].includes(outcome.error.code);
  return {
    transaction: attempt.transaction,
    outcome,
    isRepeated,
    close(isReported) {
      if (!mayHaveEffect || (outcome.ok && isReported)) attempt.forget();
      else attempt.release();
    },
  };
}

const doneEarlier = ({ transaction: { id }, signedAt }: Attempt): Fault => ({
  code: 'DONE_EARLIER',
  message:
    `nothing was done: the same was done by transaction ${id} of ${formatTimestamp(signedAt)}, ` +
    'whose outcome was unknown at the time',
  hint: 'to do it a second time, fetch that receipt with waitUntilFinal, and call this again',
  data: { id },
});
