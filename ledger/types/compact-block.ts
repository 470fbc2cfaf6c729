/**
 * A proposed block that contains the hashes of its transactions instead of the transactions (like BIP-152, but with
 * full hashes). Most receivers have the transactions already. The transactions root in the header confirms that a
 * receiver has found the right ones.
 */
import { BLOCK_TRANSACTIONS_MAX, type IdentifiedBlock } from './block.ts';
import type { Bytes } from './bytes.ts';
import { type Codec, packedList, struct } from './codec.ts';
import { type Header, header } from './header.ts';
import { cachedLeaves, LEAF_BYTES } from './transaction.ts';

export interface CompactBlock {
  readonly header: Header;
  /**
   * Concatenated leaves of the transactions under the transactions root: for each, its id and the hash of its encoded
   * signatures.
   */
  readonly leaves: Bytes;
}

export const compactBlock: Codec<CompactBlock> = struct({
  header,
  leaves: packedList(LEAF_BYTES, BLOCK_TRANSACTIONS_MAX),
});

export const compactOf = ({ header, transactions }: Omit<IdentifiedBlock, 'id'>): CompactBlock => ({
  header,
  leaves: cachedLeaves(transactions),
});
