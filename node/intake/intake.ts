/** Takes transactions from clients and peers, and answers each with what the pipeline has decided. */

import { toBase64 } from '../../client/transactions/transaction-file.ts';
import { checkForm, openEnvelope } from '../../ledger/admission.ts';
import { transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import type { RecoverableSignature } from '../../ledger/crypto/port.ts';
import type { Envelope } from '../../ledger/module/operation.ts';
import { memberOfNode } from '../../ledger/sender-cache.ts';
import { type Bytes, equalBytes } from '../../ledger/types/bytes.ts';
import { type DecodeError, decode } from '../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { PublicKey, TransactionId } from '../../ledger/types/ids.ts';
import type { Coroutine } from '../../ledger/types/support/coroutine.ts';
import { encodeTransaction, type IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { fault, refusalFault } from '../../server/errors.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Verdict } from '../network/transport.ts';
import { type Verification, verifyTransactions } from '../signatures/client-signatures.ts';
import { clientSource, decodeBatch, type Entry, peerSource } from './batch.ts';
import { type Bottleneck, busy } from './bottleneck.ts';
import { Capacity, type CapacityPorts } from './capacity.ts';
import {
  type Admission,
  createOutcomes,
  mayMeanFinal,
  type OutcomePorts,
  type Outcomes,
  type ReceiptLookup,
} from './outcomes.ts';
import { PeerSignatures } from './peer-signatures.ts';
import { Pipeline, type PipelinePorts } from './pipeline.ts';
import { joinSubmissions, type Submit } from './submissions.ts';
import { transactionBatch } from './transaction-batches.ts';

export interface IntakePorts
  extends Omit<PipelinePorts, 'capacity' | 'peerSignatures' | 'forgottenDependency'>,
    Omit<OutcomePorts, 'pool'>,
    Pick<CapacityPorts, 'backlogMax'> {
  /** Whether members trust each other's checks of signatures under the engine. */
  readonly trustsMembers: boolean;
  /** Whether this node builds the next block, as far as it knows. */
  isLeader(): boolean;
  /** Called with a peer's transaction that the pool has already, with the same signatures. */
  repeated(id: TransactionId): void;
  rejected(reason: Fault, transactions: number): void;
}

const badSignature = ({ id, body }: IdentifiedTransaction): Fault =>
  fault('BAD_SIGNATURE', `a signature of transaction ${id} is not valid`, {
    data: { id, signedBytes: toBase64(transactionSigningBytes(body.chainId, id)) },
  });

const receiptsExceeded = (): Fault =>
  fault('BUSY', 'the transaction may be final already, but the response is too long for more receipts', {
    hint: 'submit it again, without the transactions whose receipts you have',
  });

const malformed = ({ reason, offset }: DecodeError): Fault =>
  fault('MALFORMED_TRANSACTION', `not the canonical encoding of a transaction: ${reason}, after ${offset} bytes`);

function hasSignature(envelope: Envelope | null, signer: Bytes, { message, signature }: RecoverableSignature): boolean {
  if (envelope === null || !equalBytes(envelope.signer, signer)) return false;
  const own = envelope.signature();
  return equalBytes(own.signature, signature) && equalBytes(own.message, message);
}

/** Whether the answer to a client may need a read from the disk, which takes as long as checking a thousand. */
function needsLookup(entry: Entry): boolean {
  const decision = entry.transaction && entry.decision;
  return decision?.type === 'waiting' || (decision?.type === 'refused' && mayMeanFinal(decision.refusal));
}

export class Intake {
  readonly outcomes: Outcomes;
  readonly peerSignatures: PeerSignatures;
  readonly #ports: IntakePorts;
  readonly #capacity: Capacity;
  readonly #pipeline: Pipeline;
  readonly #submitAccepted: Submit;

  constructor(ports: IntakePorts) {
    this.#ports = ports;
    this.outcomes = createOutcomes(ports);
    this.peerSignatures = new PeerSignatures(ports.pool);
    this.#capacity = new Capacity(ports);
    const { forgottenDependency } = this.outcomes;
    this.#pipeline = new Pipeline({
      ...ports,
      capacity: this.#capacity,
      peerSignatures: this.peerSignatures,
      forgottenDependency,
    });
    this.#submitAccepted = joinSubmissions({
      ...ports,
      capacity: this.#capacity,
      admit: (...args) => this.#admit(...args),
    });
  }

  /** Submits a client's transactions, and returns one answer for each, in order. Callers share the node's capacity. */
  async submit(transactions: readonly Bytes[], caller: CallerId = null): Promise<readonly Admission[]> {
    const shortage = this.#capacity.shortageOf(transactions, caller);
    if (shortage === null) return this.#submitAccepted(transactions, caller);
    const { accepted, bottleneck } = shortage;
    const refusedCount = transactions.length - accepted;
    // One answer serves all refused transactions: an overloaded node must not spend time on building each.
    const refusals = new Array<Admission>(refusedCount).fill(this.#refused(busy(bottleneck), refusedCount));
    if (accepted === 0) return refusals;
    return [...(await this.#submitAccepted(transactions.slice(0, accepted), caller)), ...refusals];
  }

  /**
   * Submits a transaction of another protocol, which does not name its sender. The verifier recovers the signer, or null
   * if the signature is invalid. `wrap` returns the envelope with that signature and signer, or refuses.
   */
  async submitEnvelope(
    signature: RecoverableSignature,
    wrap: (signer: Bytes | null) => Result<IdentifiedTransaction, Fault>,
    caller: CallerId,
  ): Promise<Admission> {
    const signer = await this.#ports.verifier.recover(signature, caller);
    if (signer === null) return this.#refused(busy('signatures'));
    const wrapped = wrap(signer || null);
    if (!wrapped.ok) return { type: 'refused', fault: wrapped.error };
    const transaction = wrapped.value;
    const isVerified =
      signer !== false && hasSignature(openEnvelope(this.#ports.rules, transaction), signer, signature);
    // Only now is the sender known, whose member has a share of its own.
    const shortage = this.#capacity.shortageOf([encodeTransaction(transaction)], caller);
    if (shortage !== null) return this.#refused(busy(shortage.bottleneck));
    const [admission] = await this.#admit([{ transaction, isVerified, decision: null }], 1, caller, true);
    return admission!;
  }

  /**
   * Adds what this node's validator has signed, and returns whether it is in the pool. It does not wait for a share of
   * the capacity: a flood would keep the validators from removing whoever sends it.
   */
  submitOwn(transaction: IdentifiedTransaction): boolean {
    const { pool, now, admissionContext, broadcast, arrived } = this.#ports;
    if (!pool.admit(now(), admissionContext(), transaction).ok) return false;
    broadcast(encodeTransaction(transaction));
    arrived([transaction]);
    return true;
  }

  /** Checks the form and the signatures of a transaction without admitting it. */
  async check(bytes: Bytes, caller: CallerId = null): Promise<Result<IdentifiedTransaction, Fault>> {
    const { rules, verifier } = this.#ports;
    const [entry] = decodeBatch([bytes]);
    if (entry!.transaction === null) return err(malformed(entry!.error));
    const { transaction } = entry!;
    const context = this.#ports.admissionContext();
    const form = checkForm(rules, context, transaction);
    if (!form.ok) return err(refusalFault(form.error));
    const job: Verification = { priority: 'client', caller, rulesVersion: context.rulesVersion };
    const verdicts = await verifyTransactions(verifier, rules, [transaction], job);
    const verdict = verdicts?.[0] ?? null;
    if (verdict === null) return err(busy('signatures'));
    return verdict ? ok(transaction) : err(badSignature(transaction));
  }

  /** Takes a peer's batch. `reject`: no honest node would have sent it. `ignore`: it must not be relayed. */
  async takeBatch(bytes: Bytes, from: PublicKey): Promise<Verdict> {
    const { pool, scheduler, trustsMembers, isLeader, admissionContext, repeated } = this.#ports;
    const { senders, state } = admissionContext();
    const member = memberOfNode(senders, state, from);
    if (!this.#capacity.takesBatch(bytes, member)) return 'ignore';
    const encodings = decode(transactionBatch, bytes);
    if (!encodings.ok) return 'reject';
    const slices = scheduler.slicesOf('peerBatch');
    while (slices.shouldYield()) await slices.nextSlice();
    // A leader verifies at once, because it has to do so for its block anyway.
    const isTrusted = trustsMembers && !isLeader();
    const batch = await this.#pipeline.admitFromPeer(peerSource(member), decodeBatch(encodings.value), isTrusted);
    if (!batch.every(entry => entry.transaction !== null)) return 'reject';
    let verdict: Verdict = 'accept';
    for (const { transaction, decision, isVerified } of batch) {
      // A peer that trusts other members may have relayed a forgery in good faith.
      if (decision!.type === 'forged' && !trustsMembers) return 'reject';
      if (decision!.type === 'waiting' && pool.get(transaction.id)?.signaturesHash === transaction.signaturesHash)
        repeated(transaction.id);
      // Relay only what was checked. A node that knows less could find the rest invalid, and hold it against this one.
      else if (decision!.type !== 'admitted' && !isVerified) verdict = 'ignore';
    }
    return verdict;
  }

  async #admit(
    entries: Iterable<Entry>,
    count: number,
    caller: CallerId,
    areSingles: boolean,
  ): Promise<readonly Admission[]> {
    const source = clientSource(caller, count, this.#ports.backlogMax(), areSingles);
    const batch = await this.#pipeline.admitFromClient(source, entries);
    const answers: Admission[] = [];
    await this.#pipeline.run(source, this.#answerAll(batch, areSingles, answers));
    return answers;
  }

  *#answerAll(batch: readonly Entry[], areSingles: boolean, answers: Admission[]): Coroutine<void> {
    const { createReceiptLookup } = this.outcomes;
    const ofRequest = createReceiptLookup();
    const busyFaults = new Map<Bottleneck, Fault>();
    for (const entry of batch) {
      if (needsLookup(entry)) yield;
      answers.push(
        this.#answer(entry, areSingles && needsLookup(entry) ? createReceiptLookup() : ofRequest, busyFaults),
      );
    }
  }

  #answer(entry: Entry, lookUpReceipt: ReceiptLookup, busyFaults: Map<Bottleneck, Fault>): Admission {
    if (entry.transaction === null) return this.#refused(malformed(entry.error));
    const { transaction } = entry;
    const decision = entry.decision!;
    switch (decision.type) {
      case 'admitted':
        return { type: 'admitted', id: transaction.id };
      case 'waiting': {
        const fault = this.#ports.pool.has(transaction.id) ? this.outcomes.forgottenDependency(transaction) : null;
        return fault ? { type: 'refused', fault } : { type: 'admitted', id: transaction.id };
      }
      case 'forged':
        return this.#refused(badSignature(transaction));
      case 'orphaned':
        return this.#refused(decision.fault);
      case 'busy':
        return this.#refused(busyFaults.getOrInsertComputed(decision.bottleneck, busy));
      case 'refused': {
        const final = lookUpReceipt(transaction.id, decision.refusal);
        if (final === null) return this.#refused(this.outcomes.refusalOf(transaction, decision.refusal));
        return final === 'full' ? this.#refused(receiptsExceeded()) : { type: 'final', final };
      }
    }
  }

  #refused(reason: Fault, transactions = 1): Admission {
    this.#ports.rejected(reason, transactions);
    return { type: 'refused', fault: reason };
  }
}
