/**
 * Gives each idempotency key one outcome, which is kept on the ledger alone: see README.md. The value of the key is
 * the hash of the request if that took effect, and the hash and the id of the transaction if it was refused.
 */

import type { FinalReceipt, KeyValue, KnownTransaction, TransactionJson } from '../../../client/api.ts';
import {
  claimKey,
  mayBeTaken,
  onceKey,
  recordIn,
  WRITE_AND_DELETION,
  writerIn,
} from '../../../client/idempotency/idempotency.ts';
import { valueIfAny } from '../../../client/rpc/node-faults.ts';
import { type Rpc, readingLocally } from '../../../client/rpc/rpc.ts';
import { submitUntilFinal } from '../../../client/transactions/submit.ts';
import { signOperations } from '../../../client/transactions/transaction.ts';
import { decodeResponseBase64 } from '../../../client/transactions/transaction-file.ts';
import { type Signatory, waitingAtMost } from '../../../client/wallet/signing-key.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { type Bytes, concatBytes, fromHex, toHex } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError, type Result, unwrap } from '../../../ledger/types/errors.ts';
import { HASH_LENGTH } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { fault } from '../../../server/errors.ts';
import type { Ledger } from '../ledger.ts';
import { Problem, refusal } from '../server/problem.ts';

/** What a caller wants done. */
export interface Intent {
  /** The same for every retry, on every gateway. */
  readonly hash: Bytes;
  readonly bytes: number;
  /** Is only called while the key has no outcome. */
  operations(): Promise<Operation[]>;
}

export interface Outcome {
  /** Of the request that has taken the key. */
  readonly hash: Bytes;
  readonly succeeded: boolean;
  /** null if the nodes no longer have the block. */
  readonly receipt: FinalReceipt | null;
  /** Is there for a refusal with a receipt. */
  readonly transaction?: TransactionJson;
}

export interface Attempt {
  /** The id of its transaction. It never settles if none is sent. */
  readonly sent: Promise<string>;
  /** If it rejects, the key may have no outcome yet. */
  readonly outcome: Promise<Outcome>;
}

interface OutcomePorts {
  readonly ledger: Ledger;
  readonly wallet: Signatory;
  readonly stopped: AbortSignal;
  onFault(error: unknown): void;
}

/** Attempts go on after a 202. Without these bounds, they would fill the memory while the network stands still. */
const ATTEMPTS_MAX = 10_000;
const ATTEMPT_BYTES_MAX = 32 * 1024 * 1024;
const VAULT_WAIT_MS = 5_000;

function finalOf(
  known: KnownTransaction | null,
): (Required<Pick<Outcome, 'transaction'>> & { readonly receipt: FinalReceipt }) | null {
  if (known?.status !== 'final' || known.receipt === null) return null;
  return { transaction: known.transaction, receipt: { ...known.receipt, height: known.height!, index: known.index! } };
}

const isOverBudget = (error: unknown): boolean =>
  error instanceof FaultError && (error.data.lastError ?? error.code) === 'OVER_BUDGET';

/**
 * Beyond its budget, a member has a reserve for emergencies. That covers a vote, but not the transaction that records
 * the vote's refusal. The status is not 429: clients repeat that by themselves, which would use up the reserve.
 */
function refusedForNow(receipt: FinalReceipt): Problem {
  const { code, concerns } = receipt;
  const message =
    `the ledger has refused the transaction with ${code}${concerns && ` (${concerns})`}, ` +
    "and the member's budget for the day leaves no room to record that";
  const hint = 'correct the cause, and send it with the same key; each attempt can draw on the reserve';
  return new Problem(424, { code: 'REFUSED_FOR_NOW', message, hint }, { receipt });
}

export class Outcomes {
  readonly #ports: OutcomePorts;
  /** A node that is cut off may answer: what it has recorded stays true, and the ledger checks the rest. */
  readonly #local: Rpc;
  /** Retries join these. That is not needed for safety: it only spares the ledger transactions that it would refuse. */
  readonly #attempts = new Map<string, Attempt>();
  #attemptBytes = 0;

  constructor(ports: OutcomePorts) {
    this.#ports = ports;
    this.#local = readingLocally(ports.ledger.rpc);
  }

  get pendingCount(): number {
    return this.#attempts.size;
  }

  /** Begins an attempt, or joins the one that this process makes for the same request. */
  attempt(name: string, intent: Intent): Attempt {
    const key = onceKey(this.#ports.wallet.address, name);
    return this.#join(`${name} ${toHex(intent.hash)}`, intent.bytes, onSent => this.#run(key, intent, onSent));
  }

  /**
   * Returns null while the key has no outcome. `sent` is a transaction of an earlier attempt: if it was refused, and
   * its gateway has not lived to seal the key, this one does.
   */
  async find(name: string, sent: string | undefined): Promise<Pick<Attempt, 'outcome'> | null> {
    const { ledger, wallet } = this.#ports;
    const key = onceKey(wallet.address, name);
    let entry = await this.#local.call('kv_get', { key });
    if (valueIfAny(entry) === null) {
      // The node may be behind that of the gateway which has answered. Without a quorum, nothing new becomes final.
      const newest = await ledger.read('kv_get', { key }, {});
      if (newest.ok) entry = newest;
    }
    const recorded = await this.#outcomeIn(key, entry);
    if (recorded !== null) return { outcome: Promise.resolve(recorded) };
    const refused = sent === undefined ? null : await this.#transaction(sent);
    if (refused?.receipt.succeeded !== false || refused.transaction.sender !== wallet.address) return null;
    const [first] = refused.transaction.operations;
    const claim = first?.kind === put.kind ? (first.payload as { key: string; value: string }) : null;
    const hash = claim?.key === key ? decodeResponseBase64(claim.value) : null;
    if (hash?.length !== HASH_LENGTH) return null;
    return this.#join(`${name} ${toHex(hash)}`, 0, onSent => {
      onSent(refused.receipt.transaction);
      return this.#seal(key, hash, refused.receipt);
    });
  }

  #join(id: string, bytes: number, run: (onSent: (id: string) => void) => Promise<Outcome>): Attempt {
    const running = this.#attempts.get(id);
    if (running !== undefined) return running;
    if (this.#attempts.size >= ATTEMPTS_MAX || this.#attemptBytes + bytes > ATTEMPT_BYTES_MAX)
      throw refusal(
        fault('BUSY', 'too many transactions wait for their outcome', { hint: 'send the same again later' }),
      );
    const sent = Promise.withResolvers<string>();
    const attempt = { sent: sent.promise, outcome: run(sent.resolve) };
    this.#attempts.set(id, attempt);
    this.#attemptBytes += bytes;
    const end = (): void => {
      this.#attempts.delete(id);
      this.#attemptBytes -= bytes;
    };
    attempt.outcome.then(end, error => {
      end();
      // Its callers may have left with a 202.
      if (!this.#ports.stopped.aborted) sent.promise.then(() => this.#ports.onFault(error));
    });
    return attempt;
  }

  async #run(key: string, intent: Intent, onSent: (id: string) => void): Promise<Outcome> {
    const earlier = await this.#outcomeIn(key, await this.#local.call('kv_get', { key }));
    if (earlier !== null) return earlier;
    const { hash } = intent;
    const receipt = await this.#send([claimKey(key, hash), ...(await intent.operations())], onSent);
    return receipt.succeeded ? { hash, succeeded: true, receipt } : this.#seal(key, hash, receipt);
  }

  /**
   * Records a refusal under the key. A refused transaction leaves the key free, and the attempt of a gateway that was
   * killed could still take it.
   */
  async #seal(key: string, hash: Bytes, refused: FinalReceipt): Promise<Outcome> {
    const isTaken = refused.operation === 0 && mayBeTaken(refused);
    const seal = claimKey(key, concatBytes(hash, fromHex(refused.transaction)!));
    const last = isTaken
      ? refused
      : await this.#send([seal]).catch(error => {
          throw isOverBudget(error) ? refusedForNow(refused) : error;
        });
    const recorded = await this.#outcomeIn(key, await this.#local.call('kv_get', { key }, { minHeight: last.height }));
    if (recorded !== null) return recorded;
    const message = `the ledger has refused the transaction with ${refused.code}, and its record with ${last.code}`;
    throw refusal(fault('BUSY', message, { hint: 'check that the account of the gateway may send transactions' }));
  }

  /** No attempt is kept here: other gateways could not find it. The key on the ledger keeps them all apart. */
  async #send(operations: readonly Operation[], onSent?: (id: string) => void): Promise<FinalReceipt> {
    const { ledger, wallet, stopped } = this.#ports;
    const key = waitingAtMost(wallet.key, { timeoutMs: VAULT_WAIT_MS });
    const transaction = await signOperations(await ledger.status(), { address: wallet.address, key }, operations);
    onSent?.(transaction.id);
    return unwrap(await submitUntilFinal(ledger.rpc, transaction, { signal: stopped }));
  }

  async #transaction(id: string): Promise<ReturnType<typeof finalOf>> {
    return finalOf(valueIfAny(await this.#local.call('tx_get', { id })));
  }

  async #outcomeIn(key: string, answer: Result<KeyValue, Fault>): Promise<Outcome | null> {
    const text = unwrap(recordIn(answer));
    if (text === null) return null;
    const value = decodeResponseBase64(text);
    const isSeal = value.length === 2 * HASH_LENGTH;
    const asked = { key, limit: WRITE_AND_DELETION };
    const history = isSeal ? null : valueIfAny(await this.#local.call('kv_getHistory', asked));
    const id = isSeal ? toHex(value.subarray(HASH_LENGTH)) : writerIn(history?.items ?? []);
    const found = id === null ? null : await this.#transaction(id);
    return {
      hash: value.subarray(0, HASH_LENGTH),
      succeeded: found?.receipt.succeeded ?? !isSeal,
      receipt: null,
      ...found,
    };
  }
}
