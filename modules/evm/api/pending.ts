/** Finds the Ethereum transactions that were sent to this node, while the mempool has their envelopes. */
import type { TransactionId } from '../../../ledger/types/ids.ts';
import type { PoolReader } from '../../../node/module.ts';
import { decodeEnvelope } from '../rules/envelope.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';

export interface Pending {
  add(transaction: EthereumTransaction, envelope: TransactionId): void;
  withHash(hash: Hex): EthereumTransaction | null;
  /** The first nonce from `next` on with which no transaction waits. */
  freeNonce(from: Hex, next: bigint): bigint;
}

const SWEEP_SIZE_MIN = 1_024;

export function createPending(pool: PoolReader): Pending {
  /** By hash, and by sender and nonce. It is swept whenever it has doubled, so the bounds of the pool bound it. */
  const envelopes = new Map<string, TransactionId>();
  let sweepSize = SWEEP_SIZE_MIN;
  const waiting = (key: string) => (envelopes.has(key) ? pool.get(envelopes.get(key)!) : null);
  return {
    add({ hash, from, nonce }, envelope) {
      envelopes.set(hash, envelope).set(`${from} ${nonce}`, envelope);
      if (envelopes.size < sweepSize) return;
      for (const key of envelopes.keys()) if (waiting(key) === null) envelopes.delete(key);
      sweepSize = Math.max(SWEEP_SIZE_MIN, 2 * envelopes.size);
    },
    withHash(hash) {
      const envelope = waiting(hash);
      return envelope && decodeEnvelope(envelope);
    },
    freeNonce(from, next) {
      let nonce = next;
      while (waiting(`${from} ${nonce}`) !== null) nonce++;
      return nonce;
    },
  };
}
