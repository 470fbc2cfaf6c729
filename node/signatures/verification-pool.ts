/**
 * A pool of threads that verify signatures, so that the event loop only has to hand them over. Each thread has just
 * enough batches to stay busy: urgent signatures cannot overtake what a thread has already.
 */
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { SignatureClaim } from '../../ledger/crypto/port.ts';
import { assert } from '../../ledger/types/assert.ts';
import { concatBytes, pooledCopy } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Answer, Batch } from './verification-worker.ts';

/**
 * Slices handed to a thread at a time: one to check, and more for while the event loop executes a block. With fewer the
 * thread idles; with more an urgent signature waits longer, 1.7 ms for each slice before it.
 */
export const VERIFY_BATCHES_PER_WORKER = 4;

type VerdictCallback = (verdicts: Answer) => void;

export interface VerificationPool {
  /** Number of threads. */
  readonly workers: number;
  /** How many batches the threads can take now; 0 once a thread has failed. */
  freeSlots(): number;
  /**
   * Hands a batch to a thread; there must be a free slot. `done` receives a verdict for each claim, in order. It is
   * never called if the thread fails or the pool stops first.
   */
  verify(claims: readonly SignatureClaim[], done: VerdictCallback): void;
  /** Terminates the threads, even in the middle of a batch. */
  stop(): Promise<void>;
}

interface Thread {
  readonly worker: Worker;
  /** The batches that the thread has, in the order in which it answers. */
  readonly waiting: { readonly count: number; readonly done: VerdictCallback }[];
}

/** The worker's file, beside this one and with the same extension: source or compiled. */
const WORKER = new URL(`./verification-worker${extname(import.meta.filename)}`, import.meta.url);

/** Copies the messages at once: the message of a claim is valid only until that of another claim is read. */
function batchOf(claims: readonly SignatureClaim[]): Batch {
  const parts = claims.flatMap(({ message, signature }) => [pooledCopy(message), signature]);
  return {
    keys: claims.map(({ key }) => key),
    areCofactored: claims.map(({ isCofactored }) => isCofactored === true),
    bytes: concatBytes(...parts),
    lengths: parts.map(({ length }) => length),
  };
}

const threadFault = (reason: string): FaultError =>
  new FaultError({
    code: 'VERIFICATION_FAILED',
    message: `a thread that verifies signatures failed: ${reason}`,
    hint: 'start the node again; if it happens again, set verification.workers to 0 and report it',
    data: { reason },
  });

/**
 * Starts `count` threads, at least one, and waits until all are ready. Rejects with VERIFICATION_FAILED if one is not.
 * `failed` is called with the first later failure: the verdicts of that thread are lost, and the process has to stop.
 * `file` is the code of the threads.
 */
export async function startVerificationPool(
  count: number,
  failed: (fault: FaultError) => void,
  file: URL = WORKER,
): Promise<VerificationPool> {
  const allReady = Promise.withResolvers<void>();
  /** Number of threads that are not ready yet. */
  let notReady = count;
  let ended = false;

  function fail(reason: string): void {
    if (ended) return;
    ended = true;
    const fault = threadFault(reason);
    if (notReady > 0) allReady.reject(fault);
    else failed(fault);
  }

  function ready(): void {
    notReady -= 1;
    if (notReady === 0) allReady.resolve();
  }

  function start(): Thread {
    const worker = new Worker(file, { name: 'verification' });
    // The first message of a thread has no verdicts: it says that the thread is ready.
    const waiting: Thread['waiting'] = [{ count: 0, done: ready }];
    worker.on('message', (verdicts: Answer) => {
      if (ended) return;
      const batch = waiting.shift();
      if (batch?.count === verdicts.length) batch.done(verdicts);
      else fail(`${verdicts.length} verdicts on ${batch?.count ?? 'no'} signatures`);
    });
    worker.on('error', error => fail(String(error)));
    worker.on('exit', code => fail(`it ended with ${code}`));
    return { worker, waiting };
  }

  const threads = Array.from({ length: count }, start);
  const freeSlotsOf = ({ waiting }: Thread): number => VERIFY_BATCHES_PER_WORKER - waiting.length;

  async function stop(): Promise<void> {
    ended = true;
    await Promise.all(threads.map(({ worker }) => worker.terminate()));
  }

  try {
    await allReady.promise;
  } catch (error) {
    await stop();
    throw error;
  }
  return {
    workers: count,
    freeSlots: () => (ended ? 0 : threads.reduce((sum, thread) => sum + freeSlotsOf(thread), 0)),
    verify(claims, done) {
      const thread = threads.reduce((best, other) => (freeSlotsOf(other) > freeSlotsOf(best) ? other : best));
      assert(freeSlotsOf(thread) > 0, 'no thread has a free slot');
      thread.waiting.push({ count: claims.length, done });
      thread.worker.postMessage(batchOf(claims));
    },
    stop,
  };
}
