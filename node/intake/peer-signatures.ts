import type { Mempool } from '../../ledger/mempool/mempool.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';

const leafOf = ({ id, signaturesHash }: IdentifiedTransaction): string => id + signaturesHash;

/**
 * The transactions of peers whose signatures wait for verification. A block that names one need not wait for its turn,
 * and it is then verified only once.
 */
export class PeerSignatures {
  readonly #pool: Pick<Mempool, 'hasVerified'>;
  /** Look-ups are rare, so batches are indexed only at the first one. */
  readonly #unindexed = new Set<readonly IdentifiedTransaction[]>();
  readonly #byLeaf = new Map<string, IdentifiedTransaction>();
  readonly #verifiedAhead = new WeakSet<IdentifiedTransaction>();

  constructor(pool: Pick<Mempool, 'hasVerified'>) {
    this.#pool = pool;
  }

  add(batch: readonly IdentifiedTransaction[]): void {
    this.#unindexed.add(batch);
  }

  delete(batch: readonly IdentifiedTransaction[]): void {
    if (this.#unindexed.delete(batch)) return;
    for (const transaction of batch)
      if (this.#byLeaf.get(leafOf(transaction)) === transaction) this.#byLeaf.delete(leafOf(transaction));
  }

  /** Finds a transaction by its leaf under the transactions root, in hex. */
  find(leaf: string): IdentifiedTransaction | null {
    for (const batch of this.#unindexed)
      for (const transaction of batch) this.#byLeaf.set(leafOf(transaction), transaction);
    this.#unindexed.clear();
    return this.#byLeaf.get(leaf) ?? null;
  }

  /** Whether the signatures of exactly this transaction were verified, as far as this node remembers. */
  isVerified(transaction: IdentifiedTransaction): boolean {
    return this.#pool.hasVerified(transaction) || this.#verifiedAhead.has(transaction);
  }

  /** Marks transactions whose signatures were verified for a block, before their turn in the queue. */
  markVerified(transactions: readonly IdentifiedTransaction[]): void {
    for (const transaction of transactions) this.#verifiedAhead.add(transaction);
  }
}
