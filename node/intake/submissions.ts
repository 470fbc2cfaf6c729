/**
 * Joins submissions of one transaction each that arrive in the same tick, so that they are hashed, verified and added
 * to the pool like a batch. None waits for others to come.
 *
 * Callers whose only waiting transaction is a cheap one share a place in the queues (docs/decisions/fairness.md). All
 * others keep their own, and the transactions of each caller stay in order.
 */

import type { Bytes } from '../../ledger/types/bytes.ts';
import { summaryOf } from '../../ledger/types/transaction.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Verifier } from '../signatures/verifier.ts';
import { decodeBatch, type Entry } from './batch.ts';
import type { Capacity } from './capacity.ts';
import type { Admission } from './outcomes.ts';
import type { Pacer } from './pacer.ts';

const SHARED: CallerId = Symbol('single submissions');
/** A larger transaction could hold up the others while it is checked or sent on. */
export const SHARED_BYTES_MAX = 2_048;

export interface SubmissionPorts {
  /** A single transaction counts in `checking` until it is answered. */
  readonly capacity: Pick<Capacity, 'checking' | 'whileChecking'>;
  readonly verifier: Pick<Verifier, 'shares'>;
  readonly pacer: Pick<Pacer, 'isFull'>;
  /** Returns an answer for each, in order. `areSingles`: each came in a request of its own. */
  admit(entries: Iterable<Entry>, count: number, caller: CallerId, areSingles: boolean): Promise<readonly Admission[]>;
}

/** Where the answer to a submission will be. */
interface Place {
  readonly answers: Promise<readonly Admission[]>;
  readonly index: number;
}

function isCheap({ transaction }: Entry): boolean {
  if (transaction === null || transaction.size > SHARED_BYTES_MAX) return false;
  const { signatureCount, signatureCost } = summaryOf(transaction);
  return signatureCount === 1 && signatureCost === 1;
}

export type Submit = (transactions: readonly Bytes[], caller: CallerId) => Promise<readonly Admission[]>;

export function joinSubmissions({ capacity, verifier, pacer, admit }: SubmissionPorts): Submit {
  const { checking } = capacity;
  const gathered: { readonly transaction: Bytes; readonly caller: CallerId }[] = [];
  let placed = Promise.withResolvers<readonly Place[]>();
  /** The answers that each caller in the shared queue waits for. */
  const sharing = new Map<CallerId, Promise<unknown>>();

  const hasNoOther = (caller: CallerId): boolean =>
    checking.usedBy(caller) === 1 && verifier.shares.client.usedBy(caller) === 0;

  /** A caller's transactions must not overtake the one that it has in the shared queue. */
  const admitInOrder: SubmissionPorts['admit'] = async (entries, count, caller, areSingles) => {
    if (sharing.has(caller)) await capacity.whileChecking(caller, count, Promise.allSettled([sharing.get(caller)]));
    return admit(entries, count, caller, areSingles);
  };

  function admitGathered(): Place[] {
    const submissions = gathered.splice(0);
    const entries = [...decodeBatch(submissions.map(({ transaction }) => transaction))];
    const mayShare = !pacer.isFull();
    const groups = Map.groupBy(submissions.keys(), at => {
      const { caller } = submissions[at]!;
      return mayShare && hasNoOther(caller) && isCheap(entries[at]!) ? SHARED : caller;
    });
    const places = new Array<Place>(submissions.length);
    for (const [caller, positions] of groups) {
      const group = positions.map(at => entries[at]!);
      const answers = admitInOrder(group, group.length, caller, true);
      for (const [index, at] of positions.entries()) {
        places[at] = { answers, index };
        if (caller === SHARED) sharing.set(submissions[at]!.caller, answers);
      }
    }
    return places;
  }

  function flush(): void {
    if (gathered.length === 0) return;
    try {
      placed.resolve(admitGathered());
    } catch (error) {
      placed.reject(error);
    }
    placed = Promise.withResolvers();
  }

  async function submitSingle(transaction: Bytes, caller: CallerId): Promise<readonly Admission[]> {
    const at = gathered.push({ transaction, caller }) - 1;
    if (at === 0) void Promise.resolve().then(flush);
    checking.add(caller, 1);
    try {
      const { answers, index } = (await placed.promise)[at]!;
      return [(await answers)[index]!];
    } finally {
      checking.add(caller, -1);
      sharing.delete(caller);
    }
  }

  return (transactions, caller) => {
    if (transactions.length === 1) return submitSingle(transactions[0]!, caller);
    // An earlier transaction of this caller may be among them.
    flush();
    return admitInOrder(decodeBatch(transactions), transactions.length, caller, false);
  };
}
