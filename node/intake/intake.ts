/**
 * Takes transactions from clients. Transactions that cannot be recorded are refused before their signatures are
 * verified. When too much is waiting, nothing is even decoded. Transactions from other nodes are handled by
 * `peer-intake.ts`.
 */

import { type AdmissionContext, checkAgainstState, checkForm, refreshContext } from '../../ledger/admission.ts';
import { identify, transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { Sender } from '../../ledger/module/operation.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type DecodeError, decode } from '../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import {
  encodeTransaction,
  type IdentifiedTransaction,
  summaryOf,
  transaction,
} from '../../ledger/types/transaction.ts';
import { fault, type LedgerRefusal, refusalFault } from '../errors.ts';
import { toBase64 } from '../json.ts';
import type { CallerId } from '../scheduling/caller.ts';
import { Quota } from '../scheduling/quota.ts';
import type { Scheduler } from '../scheduling/scheduler.ts';
import { verifyTransactions } from '../signatures/client-signatures.ts';
import type { SignatureVerdict, Verifier } from '../signatures/verifier.ts';
import { busy } from './bottleneck.ts';
import { createCapacityCheck, mayExceedShare } from './capacity.ts';
import type { FinalReceipt } from './finality-waiters.ts';
import {
  type Admission,
  createOutcomes,
  mayMeanFinal,
  type OutcomePorts,
  type Outcomes,
  type ReceiptLookup,
} from './outcomes.ts';
import { watchOverrun } from './overrun.ts';
import type { Pacer } from './pacer.ts';
import { type Candidate, joinSubmissions } from './submissions.ts';

/**
 * Bytes of a request whose payloads are decoded before other work gets its turn: 40 ms at worst, for which a client
 * needs no key.
 */
export const SLICE_BYTES = 512 * 1024;

export interface IntakePorts extends OutcomePorts {
  readonly pool: Mempool;
  readonly verifier: Verifier;
  now(): Millis;
  /** How much may wait for a block before clients are refused with BUSY, by the cost of its signatures. */
  backlogMax(): number;
  /** Sends a transaction to the other nodes. */
  broadcast(bytes: Bytes): void;
  readonly pacer: Pacer;
  readonly scheduler: Scheduler;
  /** Called with transactions that may now be in the pool. */
  arrived(transactions: readonly IdentifiedTransaction[]): void;
  rejected(reason: Fault, transactions: number): void;
}

export interface Intake extends Pick<Outcomes, 'explain' | 'outcomeOf'> {
  /** Submits a client's transactions, and returns one answer for each, in order. Callers share the node's capacity. */
  submit(transactions: readonly Bytes[], caller?: CallerId): Promise<readonly Admission[]>;
  /** Checks the form and the signatures of a transaction without admitting it. */
  check(bytes: Bytes, caller?: CallerId): Promise<Result<IdentifiedTransaction, Fault>>;
}

const badSignature = ({ id, body }: IdentifiedTransaction): Fault =>
  fault('BAD_SIGNATURE', `a signature of transaction ${id} is not valid`, {
    data: { id, signedBytes: toBase64(transactionSigningBytes(body.chainId, id)) },
  });

/**
 * The fault for a transaction that was not found valid. Without a verdict, the signatures may well be valid: the client
 * has to try again.
 */
const notVerified = (candidate: IdentifiedTransaction, verdict: SignatureVerdict = null): Fault =>
  verdict === null ? busy('signatures') : badSignature(candidate);

const receiptsExceeded = (): Fault =>
  fault('BUSY', 'the transaction may be final already, but the response has no room for more receipts', {
    hint: 'submit it again, without the transactions whose receipts you have',
  });

const malformed = ({ reason, offset }: DecodeError): Fault =>
  fault('MALFORMED_TRANSACTION', `not the canonical encoding of a transaction: ${reason}, after ${offset} bytes`);

/** Builds answers, and reports those that are refusals. */
function createAnswers(ports: IntakePorts) {
  const refused = (reason: Fault, transactions = 1): Admission => {
    ports.rejected(reason, transactions);
    return { type: 'refused', fault: reason };
  };

  const answerWith = (final: FinalReceipt | 'full'): Admission =>
    final === 'full' ? refused(receiptsExceeded()) : { type: 'final', final };

  return { refused, answerWith };
}

/** The step before verification. */
function createPrecheck(ports: IntakePorts, { refusalOf, outcomeOf }: Outcomes) {
  const { rules, pool } = ports;
  const { refused, answerWith } = createAnswers(ports);

  /** Decides what can be decided before the signatures are verified. Returns null if only they are left to check. */
  function checkBeforeSignatures(
    candidate: IdentifiedTransaction,
    context: AdmissionContext,
    backlogMax: number,
    isAlone: boolean,
    lookUpReceipt: ReceiptLookup,
  ): Admission | null {
    const { id } = candidate;
    const sender = checkAgainstState(rules, context, candidate);
    const final = sender.ok ? null : lookUpReceipt(id, sender.error);
    if (final !== null) return answerWith(final);
    if (pool.isSigned(context, id)) return outcomeOf(id, candidate);
    const form = checkForm(rules, candidate);
    if (!form.ok) return refused(refusalFault(form.error));
    if (!sender.ok) return refused(refusalOf(candidate, sender.error));
    if (isCrowding(sender.value, backlogMax) && !(isAlone && mayExceedShare(pool, sender.value, summaryOf(candidate))))
      return refused(busy('blocks'));
    const full = pool.capacityRefusal(context, candidate);
    return full && refused(refusalFault(full));
  }

  /**
   * Whether a sender is refused because too much is waiting. If few senders fill the pool, only those with more than
   * their share are refused: the others' transactions come first in blocks. If many senders fill it, all are. A member
   * with less than its share of the pool has none of its senders refused.
   */
  function isCrowding({ address, member }: Sender, backlogMax: number): boolean {
    if (pool.readyCost <= backlogMax || pool.remainingShare(member, backlogMax) > 0) return false;
    return pool.backlog > backlogMax || pool.costBySender(address) > backlogMax / pool.senders;
  }

  return checkBeforeSignatures;
}

/** The step after verification. */
function createPoolEntry(ports: IntakePorts, { refusalOf }: Outcomes) {
  const { pool, pacer } = ports;
  const slices = ports.scheduler.slicesOf('call');
  const { refused, answerWith } = createAnswers(ports);

  /** Adds a transaction to the pool. Returns null if it is in there afterwards. */
  function admit(
    candidate: IdentifiedTransaction,
    now: Millis,
    context: AdmissionContext,
    checkedIn: AdmissionContext,
  ): LedgerRefusal | null {
    const outcome = pool.admit(now, context, candidate, checkedIn);
    if (outcome.ok) ports.broadcast(encodeTransaction(candidate));
    return outcome.ok || outcome.error.code === 'ALREADY_WAITING' ? null : outcome.error;
  }

  /**
   * Admits `valid` as fast as they can be sent on, and completes `answers`: they belong to the missing ones, in order.
   */
  async function addToPool(
    valid: readonly IdentifiedTransaction[],
    answers: (Admission | undefined)[],
    checkedIn: AdmissionContext,
    lookUpReceipt: ReceiptLookup,
    caller: CallerId,
  ): Promise<readonly Admission[]> {
    /** Those that may have become final while their signatures were being verified. */
    const maybeFinal: (readonly [at: number, IdentifiedTransaction, LedgerRefusal])[] = [];
    for (let at = 0, since = performance.now(); valid.length > 0; ) {
      const count = pacer.fitting(valid) || (await pacer.waitForCapacity(caller, valid, since));
      if (count === 0) break;
      const context = refreshContext(checkedIn, ports.admissionContext());
      const now = ports.now();
      const sent = valid.slice(0, count);
      valid = valid.slice(count);
      for (const candidate of sent) {
        while (answers[at] !== undefined) at++;
        const refusal = admit(candidate, now, context, checkedIn);
        if (refusal === null) answers[at] = { type: 'admitted', id: candidate.id };
        else if (mayMeanFinal(refusal)) maybeFinal.push([at, candidate, refusal]);
        else answers[at] = refused(refusalOf(candidate, refusal));
        at++;
      }
      ports.arrived(sent);
    }
    for (const [at, candidate, refusal] of maybeFinal) {
      while (slices.shouldYield()) await slices.nextSlice({ caller });
      const final = lookUpReceipt(candidate.id, refusal);
      answers[at] = final === null ? refused(refusalOf(candidate, refusal)) : answerWith(final);
    }
    if (valid.length === 0) return answers as Admission[];
    const late = refused(busy('line'), valid.length);
    return Array.from(answers, answer => answer ?? late);
  }

  return addToPool;
}

export function createIntake(ports: IntakePorts): Intake {
  const { rules, verifier } = ports;
  const slices = ports.scheduler.slicesOf('call');
  /** Transactions of requests that pause before or after verification, and single ones until they are answered. */
  const checking = new Quota();
  const shortageOf = createCapacityCheck(ports, checking);
  const outcomes = createOutcomes(ports);
  const { createReceiptLookup, forgottenDependency, explain, outcomeOf } = outcomes;
  const { refused } = createAnswers(ports);
  const checkBeforeSignatures = createPrecheck(ports, outcomes);
  const addToPool = createPoolEntry(ports, outcomes);
  const lookUpAlone: ReceiptLookup = (id, refusal) => createReceiptLookup()(id, refusal);

  /**
   * The fault if a transaction depends on one that is forgotten. Each transaction of a chain names the `previous` one
   * of its request, which is not in the pool yet. It must not be looked up: ids that the store does not have make it
   * rewrite its index.
   */
  const dependencyFault = (candidate: IdentifiedTransaction, previous?: IdentifiedTransaction): Fault | null =>
    summaryOf(candidate).after === previous?.id ? null : forgottenDependency(candidate);

  /** Waits for the next slice. Meanwhile the transactions of the request count against the backlog. */
  async function pause(caller: CallerId, transactions: number): Promise<void> {
    checking.add(caller, transactions);
    await slices.nextSlice({ caller });
    checking.add(caller, -transactions);
  }

  const submitAccepted = joinSubmissions({ checking, verifier, pacer: ports.pacer, admit: admitAll });

  async function submit(transactions: readonly Bytes[], caller: CallerId = null): Promise<readonly Admission[]> {
    const shortage = shortageOf({ transactions, caller, backlogMax: ports.backlogMax() });
    if (shortage === null) return submitAccepted(transactions, caller);
    const { accepted, bottleneck } = shortage;
    const refusedCount = transactions.length - accepted;
    // One shared answer for all refused transactions: an overloaded node must not spend time on building each.
    const refusals = new Array<Admission>(refusedCount).fill(refused(busy(bottleneck), refusedCount));
    return accepted === 0
      ? refusals
      : [...(await submitAccepted(transactions.slice(0, accepted), caller)), ...refusals];
  }

  /**
   * Checks and admits transactions for which there is capacity. Returns one answer for each, in order. Until they are
   * decoded, each is assumed to cost 1. The rest are refused once the extra cost reaches the limit of the backlog.
   */
  async function admitAll(
    candidates: readonly Candidate[],
    caller: CallerId,
    areSingles: boolean,
  ): Promise<readonly Admission[]> {
    const backlogMax = ports.backlogMax();
    const before = ports.admissionContext();
    const answers = new Array<Admission | undefined>(candidates.length);
    const pending: IdentifiedTransaction[] = [];
    const lookUpReceipt = areSingles ? lookUpAlone : createReceiptLookup();
    const isOverrun = watchOverrun();
    let extraCost = 0;
    let sliceBytes = 0;
    for (let at = 0; at < candidates.length; at++) {
      if (extraCost >= backlogMax) {
        answers.fill(refused(busy('signatures'), candidates.length - at), at);
        break;
      }
      const candidate = candidates[at]!;
      if ('reason' in candidate) {
        answers[at] = refused(malformed(candidate));
        continue;
      }
      const decided = checkBeforeSignatures(candidate, before, backlogMax, areSingles, lookUpReceipt);
      if (decided === null) {
        pending.push(candidate);
        extraCost += summaryOf(candidate).signatureCost - 1;
        sliceBytes += candidate.size;
        if (sliceBytes < SLICE_BYTES && !isOverrun()) continue;
        sliceBytes = 0;
      } else answers[at] = decided;
      // Also after each answer: looking up a receipt may take as long as checking a thousand transactions.
      while (slices.shouldYield()) await pause(caller, candidates.length);
    }
    const verdicts = await verifyTransactions(verifier, pending, 'client', undefined, caller);
    const valid: IdentifiedTransaction[] = [];
    const areLookupsSlow = watchOverrun();
    for (let at = 0, next = 0; at < answers.length; at++) {
      if (answers[at] !== undefined) continue;
      const candidate = pending[next]!;
      const verdict = verdicts?.[next++];
      const reason = verdict ? dependencyFault(candidate, valid.at(-1)) : notVerified(candidate, verdict);
      if (reason === null) valid.push(candidate);
      else answers[at] = refused(reason);
      // A receipt was found, or unknown predecessors were looked for on the disk.
      if (verdict && (reason !== null || areLookupsSlow()))
        while (slices.shouldYield()) await pause(caller, pending.length);
    }
    return addToPool(valid, answers, before, lookUpReceipt, caller);
  }

  async function check(bytes: Bytes, caller: CallerId = null): Promise<Result<IdentifiedTransaction, Fault>> {
    const decoded = decode(transaction, bytes);
    if (!decoded.ok) return err(malformed(decoded.error));
    const candidate = identify(decoded.value);
    const form = checkForm(rules, candidate);
    if (!form.ok) return err(refusalFault(form.error));
    const verdicts = await verifyTransactions(verifier, [candidate], 'client', undefined, caller);
    return verdicts?.[0] ? ok(candidate) : err(notVerified(candidate, verdicts?.[0]));
  }

  return { submit, check, explain, outcomeOf };
}
