/**
 * Verifies the client signatures of final blocks while the caller executes them. Threads get batches as long as they
 * keep up, and the caller's own thread verifies the rest. So nothing ever waits for a thread, or depends on one.
 */
import { setImmediate } from 'node:timers/promises';
import type { Rules } from '../../ledger/admission.ts';
import type { SignatureClaim } from '../../ledger/crypto/port.ts';
import type { Height, TransactionId } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { MIB } from '../limits.ts';
import { type CheckResult, checkClaims } from '../signatures/claims.ts';
import { addClaims } from '../signatures/client-signatures.ts';
import type { VerificationPool } from '../signatures/verification-pool.ts';
import type { Finding } from './finding.ts';

/** A batch ends at this many signatures. Those that a thread holds then last while a full block is executed. */
export const AUDIT_BATCH_SIGNATURES = 512;
/** It also ends at this size of its transactions, which stay in memory until they are verified. */
const AUDIT_BATCH_BYTES = MIB;

export interface SignatureAudit {
  /** Adds the transactions of a block that follows this version of the rules. They may be verified later. */
  add(height: Height, transactions: readonly IdentifiedTransaction[], rulesVersion: number): Promise<void>;
  /** The number of transactions with an invalid signature that were found so far. */
  found(): number;
  /** Verifies what is left, and returns a finding for each such transaction, in the order of the chain. */
  finish(): Finding[];
}

interface Signed {
  readonly height: Height;
  readonly index: number;
  readonly id: TransactionId;
}

interface Batch {
  readonly claims: SignatureClaim[];
  /** The transaction of each claim. Its claims share one object. */
  readonly signed: Signed[];
  bytes: number;
}

const emptyBatch = (): Batch => ({ claims: [], signed: [], bytes: 0 });

/** `pool` is null if there are no threads. Its owner has to stop it. */
export function createSignatureAudit(
  rules: Rules,
  pool: Pick<VerificationPool, 'freeSlots' | 'verify'> | null,
): SignatureAudit {
  const forged = new Set<Signed>();
  const pending = new Set<Batch>();
  let open = emptyBatch();

  function settle(batch: Batch, verdicts: readonly CheckResult[]): void {
    pending.delete(batch);
    for (const [i, each] of batch.signed.entries()) if (!verdicts[i]) forged.add(each);
  }

  async function endBatch(): Promise<void> {
    const batch = open;
    open = emptyBatch();
    pending.add(batch);
    // Lets the answers of the threads arrive.
    await setImmediate();
    if (pool && pool.freeSlots() > 0) pool.verify(batch.claims, verdicts => settle(batch, verdicts));
    else settle(batch, checkClaims(batch.claims));
  }

  return {
    async add(height, transactions, rulesVersion) {
      for (const [index, transaction] of transactions.entries()) {
        const signed = { height, index, id: transaction.id };
        addClaims(open.claims, rules, transaction, { rulesVersion });
        while (open.signed.length < open.claims.length) open.signed.push(signed);
        open.bytes += transaction.size;
        if (open.claims.length >= AUDIT_BATCH_SIGNATURES || open.bytes >= AUDIT_BATCH_BYTES) await endBatch();
      }
    },
    found: () => forged.size,
    finish() {
      for (const batch of [...pending, open]) settle(batch, checkClaims(batch.claims));
      return [...forged]
        .sort((a, b) => a.height - b.height || a.index - b.index)
        .map(({ height, id }) => ({ code: 'SIGNATURE_INVALID', height, message: id }));
    },
  };
}
