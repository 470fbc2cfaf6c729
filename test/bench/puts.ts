/** Signs puts of new keys, the usual load for key-value stores, to compare with the same load on etcd. */
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { type Put, put } from '../../ledger/system/kv/put.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { encodeTransaction, type Operation } from '../../ledger/types/transaction.ts';
import type { Sender } from '../support/funded-network.ts';
import { VALID_MS } from './load.ts';
import { type PackedTransactions, pack } from './packed-transactions.ts';

export interface PutsPlan {
  readonly count: number;
  readonly valueBytes: number;
  /** Prefix of the 16-byte keys. Use a different one for each load, so that all keys are new. */
  readonly prefix: string;
}

const KEY_BYTES = 16;

/** Returns the key of put number `at`. */
export const keyOf = (prefix: string, at: number): string =>
  prefix + String(at).padStart(KEY_BYTES - prefix.length, '0');

/** Signs `plan.count` puts. The senders take turns. */
export function packPuts(
  chainId: ChainId,
  senders: readonly Sender[],
  { count, valueBytes, prefix }: PutsPlan,
  operationFor = (payload: Put): Operation => operationOf(put, payload),
): PackedTransactions {
  const validUntil = Date.now() + VALID_MS;
  const value = Buffer.alloc(valueBytes, 'v');
  return pack(count, i => {
    const { key, address: sender } = senders[i % senders.length]!;
    const operations = [operationFor({ key: keyOf(prefix, i), value, ttlMs: null, condition: null })];
    return encodeTransaction(
      signTransaction(createTransactionBody({ chainId, sender, validUntil, operations }), [key]),
    );
  });
}
