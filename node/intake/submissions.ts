/**
 * Decodes what clients submit. Submissions of one transaction each that arrive in the same tick are joined, so that
 * they are hashed, verified and added to the pool like a batch. None waits for others to come.
 *
 * Callers whose only waiting transaction is a cheap one share a place in the queues (docs/decisions/fairness.md). All
 * others keep their own, and the transactions of each caller stay in order.
 */

import { packTransactions } from '../../ledger/crypto/ids.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { DecodeError } from '../../ledger/types/codec.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import type { CallerId } from '../scheduling/caller.ts';
import type { Quota } from '../scheduling/quota.ts';
import type { Verifier } from '../signatures/verifier.ts';
import type { Admission } from './outcomes.ts';
import type { Pacer } from './pacer.ts';

const SHARED: CallerId = Symbol('single submissions');
/** A larger transaction could hold up the others while it is checked or sent on. */
export const SHARED_BYTES_MAX = 2_048;

/** A submitted transaction, or why it does not decode. */
export type Candidate = IdentifiedTransaction | DecodeError;

/** Decodes transactions. A malformed one must not keep out the others. */
function packEach(encodings: readonly Bytes[]): readonly Candidate[] {
  const packed = packTransactions(encodings);
  if (packed.ok) return packed.value;
  return encodings.length === 1 ? [packed.error] : encodings.flatMap(encoding => packEach([encoding]));
}

export interface SubmissionPorts {
  /** A single transaction counts here until it is answered. */
  readonly checking: Quota;
  readonly verifier: Pick<Verifier, 'shares'>;
  readonly pacer: Pick<Pacer, 'isFull'>;
  /** Returns an answer for each, in order. `areSingles`: each came in a request of its own. */
  admit(candidates: readonly Candidate[], caller: CallerId, areSingles: boolean): Promise<readonly Admission[]>;
}

/** Where the answer to a submission will be. */
interface Place {
  readonly answers: Promise<readonly Admission[]>;
  readonly index: number;
}

function isCheap(candidate: Candidate): boolean {
  if ('reason' in candidate || candidate.size > SHARED_BYTES_MAX) return false;
  const { signatureCount, signatureCost } = summaryOf(candidate);
  return signatureCount === 1 && signatureCost === 1;
}

export type Submit = (transactions: readonly Bytes[], caller: CallerId) => Promise<readonly Admission[]>;

export function joinSubmissions({ checking, verifier, pacer, admit }: SubmissionPorts): Submit {
  const gathered: { readonly transaction: Bytes; readonly caller: CallerId }[] = [];
  let placed = Promise.withResolvers<readonly Place[]>();
  /** The answers that each caller in the shared queue waits for. */
  const sharing = new Map<CallerId, Promise<unknown>>();

  const hasNoOther = (caller: CallerId): boolean =>
    checking.usedBy(caller) === 1 && verifier.shares.client.usedBy(caller) === 0;

  /** A caller's transactions must not overtake the one that it has in the shared queue. */
  async function admitInOrder(candidates: readonly Candidate[], caller: CallerId, areSingles: boolean) {
    if (sharing.has(caller)) {
      checking.add(caller, candidates.length);
      await Promise.allSettled([sharing.get(caller)]);
      checking.add(caller, -candidates.length);
    }
    return admit(candidates, caller, areSingles);
  }

  function admitGathered(): Place[] {
    const submissions = gathered.splice(0);
    const candidates = packEach(submissions.map(({ transaction }) => transaction));
    const mayShare = !pacer.isFull();
    const groups = Map.groupBy(submissions.keys(), at => {
      const { caller } = submissions[at]!;
      return mayShare && hasNoOther(caller) && isCheap(candidates[at]!) ? SHARED : caller;
    });
    const places = new Array<Place>(submissions.length);
    for (const [caller, positions] of groups) {
      const members = positions.map(at => candidates[at]!);
      const answers = admitInOrder(members, caller, true);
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
    return admitInOrder(packEach(transactions), caller, false);
  };
}
