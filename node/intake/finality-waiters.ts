/**
 * Calls that wait for a transaction or a block to become final. The answer "final" acknowledges a client's transaction.
 * After any other answer the client can ask again or submit the same bytes again, which is always safe.
 */

import type { Height, TransactionId } from '../../ledger/types/ids.ts';
import type { FinalReceipt, Receipt } from '../../ledger/types/receipt.ts';
import { onAbort } from '../../ledger/types/support/on-abort.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import { Quota } from '../../server/scheduling/quota.ts';

/** `timeout`: not final yet. `busy`: too many calls wait already. */
type AnswerOf<A> = A | 'timeout' | 'busy';

export interface FinalityWaiters {
  /**
   * Resolves with `timeout` after `timeoutMs`, and when `signal` is aborted because the client is gone. Callers share
   * the places for waiting calls.
   */
  waitForTransaction(
    id: TransactionId,
    timeoutMs: number,
    signal: AbortSignal,
    caller?: CallerId,
  ): Promise<AnswerOf<FinalReceipt>>;
  /** The same for the block at `height`, which must not be final yet. */
  waitForBlock(height: Height, timeoutMs: number, signal: AbortSignal, caller?: CallerId): Promise<AnswerOf<'final'>>;
  /**
   * Must be called once for each final block, after it is in the store. Waiters for `dropped`, transactions that have
   * left the pool without being recorded, are answered with `timeout` at once.
   */
  notifyFinal(height: Height, receipts: readonly Receipt[], dropped?: readonly TransactionId[]): void;
  /** Answers all waiters with `timeout`, because the node stops. */
  close(): void;
  readonly waiting: number;
}

type Waiters<K, A> = Map<K, Set<(answer: AnswerOf<A>) => void>>;

/** Iterates over a copy, because each waiter removes itself from the set when it is answered. */
function answerAll<A>(answers: ReadonlySet<(answer: A) => void> | undefined, value: A): void {
  if (answers) for (const answer of [...answers]) answer(value);
}

export function createFinalityWaiters(waitersMax: number): FinalityWaiters {
  const transactions: Waiters<TransactionId, FinalReceipt> = new Map();
  const blocks: Waiters<Height, 'final'> = new Map();
  const shares = new Quota();

  function waitIn<K, A>(
    waiters: Waiters<K, A>,
    key: K,
    timeoutMs: number,
    signal: AbortSignal,
    caller: CallerId,
  ): Promise<AnswerOf<A>> {
    if (shares.availableTo(caller, waitersMax) === 0) return Promise.resolve('busy');
    if (signal.aborted) return Promise.resolve('timeout');
    const { promise, resolve } = Promise.withResolvers<AnswerOf<A>>();
    const answers = waiters.get(key) ?? new Set();
    waiters.set(key, answers);
    const answer = (value: AnswerOf<A>) => {
      clearTimeout(timer);
      stopListening();
      shares.add(caller, -1);
      answers.delete(answer);
      if (answers.size === 0 && waiters.get(key) === answers) waiters.delete(key);
      resolve(value);
    };
    const onTimeout = () => answer('timeout');
    const timer = setTimeout(onTimeout, timeoutMs);
    const stopListening = onAbort(signal, onTimeout);
    answers.add(answer);
    shares.add(caller, 1);
    return promise;
  }

  return {
    waitForTransaction: (id, timeoutMs, signal, caller = null) => waitIn(transactions, id, timeoutMs, signal, caller),
    waitForBlock: (height, timeoutMs, signal, caller = null) => waitIn(blocks, height, timeoutMs, signal, caller),
    notifyFinal(height, receipts, dropped = []) {
      for (let index = 0; index < receipts.length && transactions.size > 0; index++) {
        const receipt = receipts[index]!;
        answerAll(transactions.get(receipt.transaction), { receipt, height, index });
      }
      for (const id of dropped) answerAll(transactions.get(id), 'timeout');
      answerAll(blocks.get(height), 'final');
    },
    close() {
      for (const answers of [...transactions.values()]) answerAll(answers, 'timeout');
      for (const answers of [...blocks.values()]) answerAll(answers, 'timeout');
    },
    get waiting() {
      return shares.total;
    },
  };
}
