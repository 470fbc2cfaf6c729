/**
 * Verification of clients' signatures. Under an engine that tolerates Byzantine validators, every node verifies every
 * signature. Under an engine that tolerates only crashes, members trust each other: the node that takes a transaction
 * from a client verifies it, the leader verifies what others have passed on before it builds a block, and nobody
 * verifies it again, unless it is an envelope.
 */

import { openEnvelope, type Rules } from '../../ledger/admission.ts';
import type { Chain } from '../../ledger/chain.ts';
import { scratchSigningBytes } from '../../ledger/crypto/ids.ts';
import type { Mempool } from '../../ledger/mempool/mempool.ts';
import { SIGNATURES_COFACTORED } from '../../ledger/rules-version.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { CertificateRule } from '../../ledger/types/certificate.ts';
import type { PublicKey, TransactionId } from '../../ledger/types/ids.ts';
import { retainHiddenClass } from '../../ledger/types/support/hidden-class.ts';
import { type IdentifiedTransaction, type KeySignature, summaryOf } from '../../ledger/types/transaction.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import { recoveryClaim } from './claims.ts';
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

export interface Judgement {
  /**
   * The version of the rules that decides. A verdict that is remembered needs that of the final state: every later
   * block accepts what that accepts.
   */
  readonly rulesVersion: number;
  readonly isStale?: StaleTest;
}

/**
 * One signature of a transaction. Thousands may be queued, so the signed bytes are encoded only when they are needed.
 * So is the signature decoded, if it is the only one.
 */
class TransactionClaim implements SignatureClaim {
  readonly #transaction: IdentifiedTransaction;
  /** Null for the only signature of a transaction. */
  readonly #signed: KeySignature | null;
  readonly #isStale: StaleTest;
  readonly isCofactored: boolean;

  constructor(
    transaction: IdentifiedTransaction,
    signed: KeySignature | null,
    { rulesVersion, isStale = neverStale }: Judgement,
  ) {
    this.isCofactored = rulesVersion >= SIGNATURES_COFACTORED;
    this.#transaction = transaction;
    this.#signed = signed;
    this.#isStale = isStale;
  }

  get key(): PublicKey {
    return this.#signed?.key ?? summaryOf(this.#transaction).soleKey!;
  }

  get signature(): Bytes {
    return (this.#signed ?? this.#transaction.signatures[0]!).signature;
  }

  get isStale(): boolean {
    return this.#isStale(this.#transaction);
  }

  /** Valid until the message of another claim is read. */
  get message(): Bytes {
    return scratchSigningBytes(summaryOf(this.#transaction).chainId, this.#transaction.id);
  }
}

retainHiddenClass(new TransactionClaim({} as never, null, { rulesVersion: 0 }));

/** Adds a claim for each signature of a transaction. That of an envelope is in its payload. */
export function addClaims(
  claims: SignatureClaim[],
  rules: Rules,
  transaction: IdentifiedTransaction,
  judgement: Judgement,
): void {
  const { soleKey } = summaryOf(transaction);
  if (soleKey !== null) claims.push(new TransactionClaim(transaction, null, judgement));
  else for (const signed of transaction.signatures) claims.push(new TransactionClaim(transaction, signed, judgement));
  // Admission refuses a transaction without signatures that is no envelope.
  const envelope = openEnvelope(rules, transaction);
  if (envelope === null) return;
  claims.push({
    ...recoveryClaim(envelope.signature(), envelope.signer),
    get isStale() {
      return judgement.isStale?.(transaction) ?? false;
    },
  });
}

export interface Verification extends Judgement {
  readonly priority: Priority;
  readonly caller?: CallerId;
}

/**
 * Returns a verdict for each transaction: true only if all its signatures are valid, null if not all of them were
 * checked. Returns null if too many signatures are waiting, or if the verifier has stopped.
 */
export async function verifyTransactions(
  verifier: Verifier,
  rules: Rules,
  transactions: readonly IdentifiedTransaction[],
  verification: Verification,
): Promise<readonly SignatureVerdict[] | null> {
  const claims: SignatureClaim[] = [];
  const ends = transactions.map(transaction => {
    addClaims(claims, rules, transaction, verification);
    return claims.length;
  });
  const verdicts = await verifier.verify(claims, verification.priority, verification.caller);
  if (verdicts === null) return null;
  let at = 0;
  return ends.map(end => {
    let combined: SignatureVerdict = true;
    while (at < end) {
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
  { rules, final: { rulesVersion } }: Pick<Chain, 'rules' | 'final'>,
  transactions: readonly IdentifiedTransaction[],
  priority: Priority,
): Promise<ReadonlySet<TransactionId> | null> {
  const unverified = transactions.filter(transaction => !pool.hasVerified(transaction));
  const verdicts = await verifyTransactions(verifier, rules, unverified, { priority, rulesVersion });
  if (verdicts === null) return null;
  const invalid = new Set<TransactionId>();
  for (const [i, transaction] of unverified.entries()) {
    pool.applySignatureVerdict(transaction, verdicts[i]!);
    if (!verdicts[i]) invalid.add(transaction.id);
  }
  return invalid;
}
