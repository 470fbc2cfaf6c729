/** A reference implementation of Merkle roots, directly from the definition, and a helper that calls the real one. */
import { hash } from 'node:crypto';
import { merkleRoot } from '../../../../ledger/crypto/merkle.ts';
import { type Bytes, concatBytes } from '../../../../ledger/types/bytes.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';

const sha256 = (...parts: Bytes[]): Buffer => hash('sha256', Buffer.concat(parts), 'buffer');

/** Returns separate leaves as the real implementation takes them. */
export function laidOut(leaves: readonly Bytes[]): [bytes: Bytes, spans: number[]] {
  const spans: number[] = [];
  for (const { length } of leaves) {
    const from = spans.at(-1) ?? 0;
    spans.push(from, from + length);
  }
  return [concatBytes(...leaves), spans];
}

/** Returns the root from the real implementation for separate leaves. */
export const productRoot = (leaves: readonly Bytes[]): Hash => merkleRoot(...laidOut(leaves));

/** MTH of RFC 9162 §2.1.1, word for word. */
export function mth(leaves: readonly Bytes[]): Buffer {
  const n = leaves.length;
  if (n === 0) return sha256();
  if (n === 1) return sha256(Uint8Array.of(0), leaves[0]!);
  let k = 1;
  while (2 * k < n) k *= 2;
  return sha256(Uint8Array.of(1), mth(leaves.slice(0, k)), mth(leaves.slice(k)));
}
