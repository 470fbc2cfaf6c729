import { type Codec, list, struct } from './codec.ts';
import { type Header, header, type IdentifiedHeader } from './header.ts';
import { type IdentifiedTransaction, TRANSACTION_BYTES_MAX, type Transaction, transaction } from './transaction.ts';

/** Bounds of the wire format. The limits of a network cannot be higher. */
export const BLOCK_TRANSACTIONS_MAX = 20_000;
export const BLOCK_BYTES_MAX = 8 * 1024 * 1024;

/** The limits of a network on the size of a block. */
export interface BlockLimits {
  readonly blockTransactionsMax: number;
  readonly blockBytesMax: number;
  readonly transactionBytesMax: number;
}

/** No block of any network exceeds these. */
export const HIGHEST_BLOCK_LIMITS: BlockLimits = {
  blockTransactionsMax: BLOCK_TRANSACTIONS_MAX,
  blockBytesMax: BLOCK_BYTES_MAX,
  transactionBytesMax: TRANSACTION_BYTES_MAX,
};

export interface Block {
  readonly header: Header;
  readonly transactions: readonly Transaction[];
}

/**
 * A block with its id and the ids of its transactions. Its body was verified to match the header's transactions root.
 */
export interface IdentifiedBlock extends IdentifiedHeader {
  readonly transactions: readonly IdentifiedTransaction[];
}

export const block: Codec<Block> = struct({ header, transactions: list(transaction, BLOCK_TRANSACTIONS_MAX) });
