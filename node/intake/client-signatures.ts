/**
 * Verification of clients' signatures. Under an engine that tolerates Byzantine validators, every node verifies every
 * signature. Under an engine that tolerates only crashes, members trust each other: the node that takes a transaction
 * from a client verifies it, the leader verifies what others have passed on before it builds a block, and nobody
 * verifies it again.
 */
import { scratchSigningBytes } from '../../ledger/crypto/ids.ts';
import type { Mempool } from '../../ledger/mempool.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import { retainHiddenClass } from '../../ledger/types/hidden-class.ts';
import type { PublicKey, TransactionId } from '../../ledger/types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import type { Priority, SignatureClaim, SignatureVerdict, Verifier } from './verifier.ts';

/**
 * Whether members trust each other's checks of clients' signatures. This follows from the engine, and no setting can
 * change it: where agreement holds only while no validator lies, trusting the leader for clients' signatures adds no
 * new assumption. A lying leader can then act for any client.
 */
export const canTrustMembers = (certificate: CertificateRule | null): boolean => certificate?.faultModel === 'crash';

/** Whether a verdict on a transaction is no longer needed. */
export type StaleTest = (transaction: IdentifiedTransaction) => boolean;

const neverStale: StaleTest = () => false;

/**
 * One signature of a transaction. Thousands may be queued, so the signature and the signed bytes are only read when they
 * are needed.
 */
class TransactionClaim implements SignatureClaim {
  readonly #transaction: IdentifiedTransaction;
  readonly #index: number;
  readonly #isStale: StaleTest;

  constructor(transaction: IdentifiedTransaction, index: number, isStale: StaleTest) {
    this.#transaction = transaction;
    this.#index = index;
    this.#isStale = isStale;
  }

  get key(): PublicKey {
    return summaryOf(this.#transaction).soleKey ?? this.#transaction.signatures[this.#index]!.key;
  }

  get signature(): Bytes {
    return this.#transaction.signatures[this.#index]!.signature;
  }

  get isStale(): boolean {
    return this.#isStale(this.#transaction);
  }

  /** Valid until the message of another claim is read. */
  get message(): Bytes {
    return scratchSigningBytes(summaryOf(this.#transaction).chainId, this.#transaction.id);
  }
}

retainHiddenClass(new TransactionClaim({} as never, 0, neverStale));

/** Returns a claim for each signature of the transactions, in order. */
export function signatureClaims(
  transactions: readonly IdentifiedTransaction[],
  isStale: StaleTest = neverStale,
): SignatureClaim[] {
  const claims: SignatureClaim[] = [];
  for (const transaction of transactions)
    for (let i = 0; i < summaryOf(transaction).signatureCount; i++)
      claims.push(new TransactionClaim(transaction, i, isStale));
  return claims;
}

/**
 * Returns a verdict for each transaction: true only if all its signatures are valid, null if it was stale when its turn
 * came. Returns null if too many signatures are waiting, or if the verifier has stopped.
 */
export async function verifyTransactions(
  verifier: Verifier,
  transactions: readonly IdentifiedTransaction[],
  priority: Priority,
  isStale?: StaleTest,
  caller?: unknown,
): Promise<readonly SignatureVerdict[] | null> {
  const verdicts = await verifier.verify(signatureClaims(transactions, isStale), priority, caller);
  if (verdicts === null) return null;
  let at = 0;
  return transactions.map(transaction => {
    const { signatureCount } = summaryOf(transaction);
    let combined: SignatureVerdict = true;
    for (let i = 0; i < signatureCount; i++) {
      const verdict = verdicts[at++]!;
      // One invalid signature makes the transaction invalid, whatever the other verdicts are.
      if (combined !== false && verdict !== true) combined = verdict;
    }
    return combined;
  });
}

/**
 * Verifies the transactions that are in the pool on trust, and drops the invalid ones from it. Returns the ids of the
 * invalid ones, or null if too many signatures are waiting.
 */
export async function verifyPooled(
  pool: Mempool,
  verifier: Verifier,
  transactions: readonly IdentifiedTransaction[],
  priority: Priority,
): Promise<ReadonlySet<TransactionId> | null> {
  const unverified = transactions.filter(each => !pool.hasVerified(each));
  const verdicts = await verifyTransactions(verifier, unverified, priority);
  if (verdicts === null) return null;
  const invalid = new Set<TransactionId>();
  for (const [i, each] of unverified.entries()) {
    pool.applySignatureVerdict(each, verdicts[i]!);
    if (!verdicts[i]) invalid.add(each.id);
  }
  return invalid;
}
