/**
 * Sends a request so that it takes effect at most once, however often it is repeated. Two things see to that: the
 * ledger remembers the idempotency names of a request, and a store keeps its transaction until the outcome is known.
 */
import { err, type Fault, type Result } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { ChainStatus, FinalReceipt } from '../api.ts';
import { type CompletedOnce, findCompletedIn, mayBeTaken } from '../idempotency/idempotency.ts';
import { isNodeSpecific, isTransient } from '../rpc/node-faults.ts';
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
import { type SubmitOptions, submitUntilFinal, waitUntilFinal } from './submit.ts';

/** A request, before a node has said which ledger it is for. */
export type Wanted = Omit<Request, 'ledger'>;

export interface Sending {
  /** The answer of `chain_getStatus`. The names are looked up while it is under way. */
  readonly status: Result<ChainStatus, Fault> | Promise<Result<ChainStatus, Fault>>;
  /** By default none are kept. */
  readonly attempts?: AttemptStore;
  /** What attempts know the ledger by; its genesis id by default. */
  ledgerOf?(status: ChainStatus): string;
  /** The clients that look up the names, before sending and after a refusal. Without them, the caller has to. */
  readonly lookUps?: { readonly before: Rpc; readonly after: Rpc };
  /** Creates the transaction. It is not called if the request was done, or an earlier attempt can be finished. */
  sign(status: ChainStatus): Promise<IdentifiedTransaction> | IdentifiedTransaction;
  /**
   * Called before each transaction is sent. Returns how to send it. Never pass `signedAt` on for a transaction that
   * was signed before `sign` was called: it could be reported as expired although it has taken effect.
   */
  onSubmit(attempt: Attempt, isRepeated: boolean): SubmitOptions;
}

export interface Sent {
  readonly outcome: Result<FinalReceipt, Fault>;
  /** The transaction that has this outcome; null if none was sent, or if the outcome follows from the names. */
  readonly transaction: IdentifiedTransaction | null;
  /** The names under which the ledger had done the same already. Then the outcome is that of the first. */
  readonly completed: readonly CompletedOnce[];
  /** Whether the transaction is that of an earlier attempt. */
  readonly isRepeated: boolean;
  /** Call it once. `isReported`: whether the outcome has reached whoever decides to repeat the request. */
  close(isReported: boolean): void;
}

/** After this time, the same request may as well be the next of a series, such as a daily payment. */
const REPEAT_MS_MAX = 12 * 60 * 60 * 1000;

/**
 * Finds what was done under the names of a request, or else finishes an earlier attempt at it, or else makes a new one.
 * The outcome is that of `submitUntilFinal`, a fault of `findCompletedIn`, or one that `sendOperations` describes.
 */
export async function sendOnce(rpc: Rpc, wanted: Wanted, sending: Sending): Promise<Sent> {
  const { lookUps, attempts = NO_ATTEMPTS } = sending;
  // A refused transaction stays on the ledger, so do not send what was already done.
  const [status, earlier] = await Promise.all([sending.status, lookUps && findEarlier(lookUps.before, wanted)]);
  if (!status.ok) return earlier ?? unsent(status);
  const request = { ...wanted, ledger: sending.ledgerOf?.(status.value) ?? status.value.genesisId };
  if (earlier) return isNameUsed(earlier) ? { ...earlier, close: () => attempts.claim(request)?.forget() } : earlier;

  const sent = await submitAttempts(rpc, request, isRenewal(request) ? NO_ATTEMPTS : attempts, status.value, sending);
  if (lookUps === undefined || !sent.outcome.ok || !mayBeTaken(sent.outcome.value)) return sent;
  // Another sender may have been faster. This attempt has had no effect in any case.
  sent.close(true);
  return (await findEarlier(lookUps.after, wanted, sent.outcome.value)) ?? { ...sent, close() {} };
}

const unsent = (outcome: Sent['outcome'], completed: Sent['completed'] = []): Sent => ({
  outcome,
  transaction: null,
  completed,
  isRepeated: false,
  close() {},
});

/** Whether it was for the same or for something else, no attempt under that name can take effect any more. */
const isNameUsed = ({ outcome, completed }: Sent): boolean =>
  completed.length > 0 || (!outcome.ok && outcome.error.code === 'NAME_TAKEN');

/** Returns null if the names of a request are free. `refused` is the receipt of its own transaction, if it has one. */
async function findEarlier(rpc: Rpc, wanted: Wanted, refused?: FinalReceipt): Promise<Sent | null> {
  const done = await findCompletedIn(rpc, wanted);
  if (!done.ok) {
    const isUnknown = refused && (isTransient(done.error) || isNodeSpecific(done.error));
    return unsent(isUnknown ? err(cannotTell(refused, done.error)) : done);
  }
  const [first] = done.value;
  if (first === undefined) return null;
  const receipt = first.transaction === null ? null : await waitUntilFinal(rpc, first.transaction);
  return unsent(receipt?.ok ? receipt : err(alreadyDone(first)), done.value);
}

async function submitAttempts(
  rpc: Rpc,
  request: Request,
  attempts: AttemptStore,
  status: ChainStatus,
  { sign, onSubmit }: Sending,
): Promise<Sent> {
  const now: Millis = Date.parse(status.now);
  async function submit(attempt: ClaimedAttempt, isRepeated: boolean): Promise<Sent['outcome']> {
    try {
      const options = { ...onSubmit(attempt, isRepeated), wasSent: isRepeated };
      return await submitUntilFinal(rpc, attempt.transaction, options);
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
  const attempt = await attempts.add(request, { transaction: await sign(status), signedAt: now });
  return submitted(attempt, await submit(attempt, false), false);
}

function submitted(attempt: ClaimedAttempt, outcome: Sent['outcome'], isRepeated: boolean): Sent {
  const mayHaveEffect = outcome.ok
    ? outcome.value.succeeded
    : ['OUTCOME_UNKNOWN', 'DONE_EARLIER'].includes(outcome.error.code);
  return {
    transaction: attempt.transaction,
    outcome,
    completed: [],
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

const alreadyDone = ({ name, transaction }: CompletedOnce): Fault => ({
  code: 'ALREADY_DONE',
  message: `${name} was done before, but no node has returned the receipt`,
  hint: 'it does not have to be done again',
  data: { transaction },
});

const cannotTell = ({ transaction: id }: FinalReceipt, { code, message }: Fault): Fault => ({
  code: 'OUTCOME_UNKNOWN',
  message: `this may have been done before under the same name, but no node can tell (${message})`,
  hint: 'repeat it with the same name',
  data: { id, lastError: code },
});
