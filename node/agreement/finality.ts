/**
 * Makes blocks final, whether the engine has decided them or block sync has delivered them. Updates the ledger, then
 * the store and the pool, notifies waiting clients, and finally informs the engine.
 */
import { createAdmissionContext } from '../../ledger/admission.ts';
import type { Chain, FinalBlock } from '../../ledger/chain.ts';
import { type Mempool, recordedNames } from '../../ledger/mempool/mempool.ts';
import { reinjectTransactions } from '../../ledger/mempool/reorg.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import type { BlockId, Height, Millis } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import type { FinalityWaiters } from '../intake/finality-waiters.ts';
import type { Store } from '../storage/store.ts';

export interface FinalityPorts {
  readonly chain: Chain;
  readonly store: Pick<Store, 'commit'>;
  readonly pool: Mempool;
  readonly finalityWaiters: FinalityWaiters;
  now(): Millis;
  /** See `Mempool.onBlockFinal`. */
  isWithheld(transaction: IdentifiedTransaction): boolean;
  /**
   * If genesis.json names the next block as a succession block, executes it and returns its certificate. Such a block
   * is final without a decision of the engine. null otherwise.
   */
  succession(): Certificate | null;
  /** Called with each certificate before its block becomes final. `validators`: the set that decided the block. */
  certified(certificate: Certificate, validators: ValidatorSet): void;
  /** The ledger has a new head: the engine must be informed. */
  applied(): void;
  /** A block has become final, for logs, metrics and connections. */
  finalised(block: FinalBlock): void;
  fatal(error: unknown): void;
}

export interface Finality {
  /**
   * Moves the ledger to `head` and makes its branch final up to height `final`. Does nothing if that is already the
   * case, or if a greater height is final. Resolves when the store can take more data. The engine is informed
   * only then, so that a slow disk slows down consensus (backpressure).
   */
  adopt(head: BlockId, final: Height, certificate: Certificate | null): Promise<void>;
}

export function createFinality({ chain, store, pool, finalityWaiters, now, ...ports }: FinalityPorts): Finality {
  function notify(final: FinalBlock): void {
    const { header, transactions } = final.block;
    const context = createAdmissionContext(chain.final, header.time + 1);
    const dropped = pool.onBlockFinal(now(), context, recordedNames(chain.rules, transactions), ports.isWithheld);
    finalityWaiters.notifyFinal(header.height, final.receipts, dropped);
    ports.finalised(final);
  }

  function finalise(head: BlockId, final: Height, certificate: Certificate | null): Promise<void>[] {
    if (certificate !== null) ports.certified(certificate, chain.final.validators);
    return chain.adopt(head, final).map(block => {
      const committed = { ...block, certificate: certificate?.block === block.block.id ? certificate : null };
      const stored = store.commit(committed);
      // In the same tick: the API relies on no transaction in the pool being final.
      notify(committed);
      return stored;
    });
  }

  return {
    async adopt(head, final, certificate) {
      const isKnown = final === chain.final.header.height && head === chain.head.id;
      if (isKnown || final < chain.final.header.height) return;
      const before = chain.blocksAboveFinal();
      const writes = finalise(head, final, certificate);
      try {
        // Apply succession blocks immediately: the previous validators do not decide these heights.
        for (let next = ports.succession(); next !== null; next = ports.succession())
          writes.push(...finalise(next.block, next.height, next));
        reinjectTransactions(chain, pool, now(), before);
        await Promise.all(writes);
        ports.applied();
      } catch (error) {
        ports.fatal(error);
      }
    },
  };
}
