/**
 * The way into the pool, for the transactions of clients and of peers: decode, check, verify, pace, pool. A transaction
 * that cannot be recorded is refused before its signatures are verified, because anyone can create keys and sign any
 * number of useless ones.
 */

import {
  type AdmissionContext,
  checkAgainstState,
  checkForm,
  isDuplicate,
  type Rules,
  refreshContext,
} from '../../ledger/admission.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import { SIGNATURES_COFACTORED } from '../../ledger/rules-version.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { encodeTransaction, type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import { type Verification, verifyTransactions } from '../signatures/client-signatures.ts';
import type { SignatureVerdict, Verifier } from '../signatures/verifier.ts';
import { type Candidate, type Decision, type Entry, type Source, undecided } from './batch.ts';
import type { Capacity } from './capacity.ts';
import type { Outcomes } from './outcomes.ts';
import type { Pacer } from './pacer.ts';
import type { PeerSignatures } from './peer-signatures.ts';

/** Bytes of payloads that are decoded before other work gets its turn: 40 ms at worst, for which nobody needs a key. */
export const SLICE_BYTES = 512 * 1024;
/** A sender that is not in memory takes two reads from the disk, so a slice of a fixed size could take seconds. */
const SLICE_MS_MAX = 50;
const TRANSACTIONS_PER_CLOCK_READING = 16;

const ADMITTED: Decision = { type: 'admitted' };
const WAITING: Decision = { type: 'waiting' };
const FORGED: Decision = { type: 'forged' };
const UNCHECKED: Decision = { type: 'busy', bottleneck: 'signatures' };
const UNSENT: Decision = { type: 'busy', bottleneck: 'line' };

export interface PipelinePorts extends Pick<Outcomes, 'forgottenDependency'> {
  readonly rules: Rules;
  readonly pool: Mempool;
  readonly capacity: Capacity;
  readonly verifier: Verifier;
  readonly peerSignatures: PeerSignatures;
  readonly pacer: Pacer;
  readonly scheduler: Scheduler;
  now(): Millis;
  /** The state and time at which a transaction would be recorded now. */
  admissionContext(): AdmissionContext;
  /** Sends a client's transaction to the other nodes. */
  broadcast(bytes: Bytes): void;
  /** Called with transactions that may now be found in the pool, or among the unverified ones. */
  arrived(transactions: readonly IdentifiedTransaction[]): void;
}

const transactionsOf = (candidates: readonly Candidate[]): IdentifiedTransaction[] =>
  candidates.map(({ transaction }) => transaction);

/** Call the result once for each transaction. It returns true from the time at which a slice has taken too long. */
function watchOverrun(): () => boolean {
  const until = performance.now() + SLICE_MS_MAX;
  let count = 0;
  let isOverrun = false;
  return () => {
    count += 1;
    isOverrun ||= count % TRANSACTIONS_PER_CLOCK_READING === 0 && performance.now() > until;
    return isOverrun;
  };
}

export class Pipeline {
  readonly #ports: PipelinePorts;

  constructor(ports: PipelinePorts) {
    this.#ports = ports;
  }

  /**
   * Takes a client's entries through all stages, and returns them with their decisions. Unless it has to pause, their
   * signatures are in the verifier's queue when it returns its promise, where the next check of capacity finds them.
   */
  async admitFromClient(source: Source, entries: Iterable<Entry>): Promise<readonly Entry[]> {
    const checkedIn = this.#ports.admissionContext();
    const batch: Entry[] = [];
    const checks = this.#check(source, entries, checkedIn, batch);
    while (this.#runSlice(source, checks)) await this.#pause(source);
    const due = undecided(batch).filter(each => !each.isVerified);
    await this.#verifyForClient(source, due, checkedIn);
    await this.run(source, this.#checkDependencies(undecided(batch)));
    await this.#pace(source, undecided(batch), checkedIn);
    return batch;
  }

  /** The same for a peer. If it `isTrusted`, whoever builds a block with its transactions verifies them. */
  async admitFromPeer(source: Source, entries: Iterable<Entry>, isTrusted: boolean): Promise<readonly Entry[]> {
    const checkedIn = this.#ports.admissionContext();
    const batch: Entry[] = [];
    const checks = this.#check(source, entries, checkedIn, batch);
    while (this.#runSlice(source, checks)) await this.#pause(source);
    // No honest node sends a malformed transaction, so the rest of its batch gets no more time.
    if (batch.at(-1)?.transaction === null) return batch;
    // The rival of a transaction in the pool is always verified, so that only a valid one replaces it.
    const due = undecided(batch).filter(each => !isTrusted || this.#ports.pool.hasRival(each.transaction));
    await this.#verifyForPeer(source, due, checkedIn);
    this.#addToPool(undecided(batch), checkedIn);
    return batch;
  }

  /** Runs a stage, and lets other work run where it yields. */
  async run(source: Source, stage: Coroutine<void>): Promise<void> {
    while (this.#runSlice(source, stage)) await this.#pause(source);
  }

  /** Returns whether the stage has to pause before it ends. */
  #runSlice(source: Source, stage: Coroutine<void>): boolean {
    const slices = this.#ports.scheduler.slicesOf(source.work);
    while (!stage.next().done) if (slices.shouldYield()) return true;
    return false;
  }

  async #pause({ caller, work, backlog }: Source): Promise<void> {
    const slices = this.#ports.scheduler.slicesOf(work);
    do await this.#ports.capacity.whileChecking(caller, backlog, slices.nextSlice({ caller }));
    while (slices.shouldYield());
  }

  /** Moves the entries into `batch`, and decides all that can be decided without their signatures. */
  *#check(source: Source, entries: Iterable<Entry>, context: AdmissionContext, batch: Entry[]): Coroutine<void> {
    let isOverrun = watchOverrun();
    let extraCost = 0;
    let sliceBytes = 0;
    for (const entry of entries) {
      batch.push(entry);
      if (entry.transaction === null) {
        if (!source.wantsReasons) return;
        yield;
        continue;
      }
      const { transaction } = entry;
      // The check of capacity has assumed a cost of 1 for each.
      entry.decision = extraCost >= source.backlogMax ? UNCHECKED : this.#decide(source, transaction, context);
      if (entry.decision === null) extraCost += summaryOf(transaction).signatureCost - 1;
      sliceBytes += transaction.size;
      if (sliceBytes >= SLICE_BYTES || batch.length % source.sliceLength === 0) {
        yield;
        sliceBytes = 0;
        isOverrun = watchOverrun();
      } else if (isOverrun()) yield;
    }
  }

  /** Returns null if only the signatures are left to check. */
  #decide(source: Source, transaction: IdentifiedTransaction, context: AdmissionContext): Decision | null {
    const { rules, pool, capacity } = this.#ports;
    const pooled = pool.get(transaction.id);
    if (pooled !== null) {
      const isRepeated = !source.wantsReasons && pooled.signaturesHash === transaction.signaturesHash;
      if (isRepeated || pool.isSigned(context, transaction.id)) return WAITING;
    }
    const sender = checkAgainstState(rules, context, transaction);
    const decision: Decision | null = sender.ok
      ? capacity.decide(source, transaction, sender.value, context)
      : { type: 'refused', refusal: sender.error };
    // Checking the form decodes the payloads. It is worth that only to admit, or to tell a client the first reason.
    if (decision !== null && (!source.wantsReasons || (!sender.ok && sender.error.code === 'DUPLICATE')))
      return decision;
    const form = checkForm(rules, context, transaction);
    return form.ok ? decision : { type: 'refused', refusal: form.error };
  }

  async #verifyForClient({ caller }: Source, due: readonly Candidate[], checkedIn: AdmissionContext): Promise<void> {
    if (due.length === 0) return;
    const { rules, verifier } = this.#ports;
    const job: Verification = { priority: 'client', caller, rulesVersion: checkedIn.rulesVersion };
    this.#applyVerdicts(due, await verifyTransactions(verifier, rules, transactionsOf(due), job));
  }

  /** While a peer's transactions wait for the verifier, blocks can already be completed with them. */
  async #verifyForPeer({ caller }: Source, due: readonly Candidate[], checkedIn: AdmissionContext): Promise<void> {
    if (due.length === 0) return;
    const { rules, verifier, peerSignatures, admissionContext, arrived } = this.#ports;
    const transactions = transactionsOf(due);
    // Without this, a node that has fallen behind spends its time on what blocks have recorded, and stays behind.
    function isStale(transaction: IdentifiedTransaction): boolean {
      if (peerSignatures.isVerified(transaction)) return true;
      const context = refreshContext(checkedIn, admissionContext());
      return context !== checkedIn && isDuplicate(rules, context, transaction);
    }
    peerSignatures.add(transactions);
    arrived(transactions);
    const job: Verification = { priority: 'peer', caller, rulesVersion: checkedIn.rulesVersion, isStale };
    const found = await verifyTransactions(verifier, rules, transactions, job);
    const verdicts = found?.includes(false) ? await this.#excuse(transactions, found, job) : found;
    peerSignatures.delete(transactions);
    this.#applyVerdicts(due, verdicts);
  }

  #applyVerdicts(due: readonly Candidate[], verdicts: readonly SignatureVerdict[] | null): void {
    for (const [at, candidate] of due.entries()) {
      const verdict = verdicts?.[at] ?? null;
      candidate.isVerified = verdict ?? this.#ports.peerSignatures.isVerified(candidate.transaction);
      if (!candidate.isVerified) candidate.decision = verdict === null ? UNCHECKED : FORGED;
    }
  }

  /** A peer may already follow later rules than this node. What those accept gets no verdict, and is no forgery. */
  async #excuse(
    transactions: readonly IdentifiedTransaction[],
    verdicts: readonly SignatureVerdict[],
    job: Verification,
  ): Promise<readonly SignatureVerdict[]> {
    if (job.rulesVersion >= SIGNATURES_COFACTORED) return verdicts;
    const { rules, verifier } = this.#ports;
    const refused = transactions.filter((_, at) => verdicts[at] === false);
    const later = await verifyTransactions(verifier, rules, refused, { ...job, rulesVersion: SIGNATURES_COFACTORED });
    const maybeValidLater = new Set(refused.filter((_, at) => later?.[at] !== false));
    return transactions.map((transaction, at) => (maybeValidLater.has(transaction) ? null : verdicts[at]!));
  }

  *#checkDependencies(candidates: readonly Candidate[]): Coroutine<void> {
    const isOverrun = watchOverrun();
    let previous: IdentifiedTransaction | null = null;
    for (const candidate of candidates) {
      const { transaction } = candidate;
      // A chain names transactions that are not in the pool yet. Do not look those up: a miss reads every run.
      const isInChain: boolean = summaryOf(transaction).after === previous?.id;
      const fault = isInChain ? null : this.#ports.forgottenDependency(transaction);
      if (fault === null) previous = transaction;
      else candidate.decision = { type: 'orphaned', fault };
      if (fault !== null || isOverrun()) yield;
    }
  }

  /** Adds a client's transactions to the pool as fast as they can be sent on. */
  async #pace(source: Source, candidates: Candidate[], checkedIn: AdmissionContext): Promise<void> {
    const { pacer, broadcast } = this.#ports;
    const since = performance.now();
    while (candidates.length > 0) {
      const transactions = transactionsOf(candidates);
      const count = pacer.fitting(transactions) || (await pacer.waitForCapacity(source.caller, transactions, since));
      if (count === 0) break;
      this.#addToPool(candidates.splice(0, count), checkedIn, broadcast);
    }
    for (const candidate of candidates) candidate.decision = UNSENT;
  }

  #addToPool(candidates: readonly Candidate[], checkedIn: AdmissionContext, broadcast?: (bytes: Bytes) => void): void {
    if (candidates.length === 0) return;
    const { pool, arrived } = this.#ports;
    const now = this.#ports.now();
    // Blocks may have become final since the check.
    const context = refreshContext(checkedIn, this.#ports.admissionContext());
    for (const candidate of candidates) {
      const { transaction } = candidate;
      const add = candidate.isVerified ? pool.admit : pool.admitUnverified;
      const added = add(now, context, transaction, checkedIn);
      if (added.ok) broadcast?.(encodeTransaction(transaction));
      const isInPool = added.ok || added.error.code === 'ALREADY_WAITING';
      candidate.decision = isInPool ? ADMITTED : { type: 'refused', refusal: added.error };
    }
    arrived(transactionsOf(candidates));
  }
}
