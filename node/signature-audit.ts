/**
 * Verifies the client signatures of final blocks while the caller executes them. Threads get batches as long as they
 * keep up, and the caller's own thread verifies the rest. So nothing ever waits for a thread, or depends on one.
 */
import { setImmediate } from 'node:timers/promises';
import { verifyEach } from '#crypto';
import type { SignatureClaim } from '../ledger/crypto/port.ts';
import type { Height, TransactionId } from '../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../ledger/types/transaction.ts';
import { signatureClaims } from './intake/client-signatures.ts';
import type { VerificationPool } from './intake/verification-pool.ts';
import { MIB } from './limits.ts';

/** A batch ends at this many signatures. Those that a thread holds then last while a full block is executed. */
export const AUDIT_BATCH_SIGNATURES = 512;
/** It also ends at this size of its transactions, which stay in memory until they are verified. */
const AUDIT_BATCH_BYTES = MIB;

/** A transaction with an invalid signature. */
export interface Forgery {
  readonly height: Height;
  readonly id: TransactionId;
}

export interface SignatureAudit {
  /** Adds the transactions of a block. They may be verified later. */
  add(height: Height, transactions: readonly IdentifiedTransaction[]): Promise<void>;
  /** The number of forgeries that were found so far. */
  found(): number;
  /** Verifies what is left, and returns all forgeries in the order in which they were added. */
  finish(): Forgery[];
}

interface Batch {
  readonly claims: SignatureClaim[];
  /** For each claim, what to report if it is invalid. The claims of a transaction share one object. */
  readonly suspects: Forgery[];
  bytes: number;
}

/** `pool` is null if there are no threads. Its owner has to stop it. */
export function createSignatureAudit(pool: Pick<VerificationPool, 'freeSlots' | 'verify'> | null): SignatureAudit {
  /** The forgeries of each batch, in the order of batches; null until it is verified. Valid batches are removed. */
  const results = new Map<Batch, Forgery[] | null>();
  let found = 0;
  let open = beginBatch();

  function beginBatch(): Batch {
    const batch = { claims: [], suspects: [], bytes: 0 };
    results.set(batch, null);
    return batch;
  }

  function settle(batch: Batch, verdicts: readonly boolean[]): void {
    const forgeries = [...new Set(batch.suspects.filter((_, i) => !verdicts[i]))];
    found += forgeries.length;
    if (forgeries.length > 0) results.set(batch, forgeries);
    else results.delete(batch);
  }

  async function endBatch(): Promise<void> {
    const batch = open;
    open = beginBatch();
    // Lets the answers of the threads arrive.
    await setImmediate();
    if (pool && pool.freeSlots() > 0) pool.verify(batch.claims, verdicts => settle(batch, verdicts));
    else settle(batch, verifyEach(batch.claims));
  }

  return {
    async add(height, transactions) {
      for (const transaction of transactions) {
        const suspect = { height, id: transaction.id };
        for (const claim of signatureClaims([transaction])) {
          open.claims.push(claim);
          open.suspects.push(suspect);
        }
        open.bytes += transaction.size;
        if (open.claims.length >= AUDIT_BATCH_SIGNATURES || open.bytes >= AUDIT_BATCH_BYTES) await endBatch();
      }
    },
    found: () => found,
    finish() {
      for (const [batch, result] of results) if (result === null) settle(batch, verifyEach(batch.claims));
      return [...results.values()].flatMap(each => each!);
    },
  };
}
