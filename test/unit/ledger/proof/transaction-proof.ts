import { blockTrees, buildTransactionProof, type ChainEvidence } from '../../../../ledger/proof/build.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Receipt } from '../../../../ledger/types/receipt.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';

/** Returns a bundle that proves the transaction at `index` of a whole block. */
export const proveTransaction = (
  evidence: ChainEvidence,
  transactions: readonly IdentifiedTransaction[],
  receipts: readonly Receipt[],
  index: number,
): Bytes =>
  buildTransactionProof(evidence, blockTrees(transactions, receipts), {
    transaction: transactions[index]!,
    receipt: receipts[index]!,
    index,
  });
