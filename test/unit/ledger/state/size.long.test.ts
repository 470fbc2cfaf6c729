/** The work of an update, and the size of a proof, in large state trees. */
import { describe, expect, test } from 'vitest';
import { below, rng } from '../../../../consensus/rng.ts';
import { proveState, stateProof, verifyStateProof } from '../../../../ledger/state/proof.ts';
import { type Tree, treeFrom, treeRoot, treeSize, update } from '../../../../ledger/state/tree.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { rehashedBytes } from '../../../bench/hashed-nodes.ts';

const keyOf = (i: number): string => `tokens/balance/QRT/qr1${i.toString(16).padStart(61, '0')}`;

function numbered(i: number): Bytes {
  const value = new Uint8Array(40);
  new DataView(value.buffer).setUint32(0, i);
  return value;
}

function* entries(count: number): Generator<[string, Bytes]> {
  for (let i = 0; i < count; i++) yield [keyOf(i), numbered(i)];
}

/** Returns how many nodes are hashed for each key of a block that updates 1,000 random ones. */
function hashesPerKey(tree: Tree, count: number): number {
  const random = rng(7n);
  const writes = new Map<string, Bytes>();
  while (writes.size < 1000) writes.set(keyOf(below(random, count)), numbered(below(random, 1_000_000)));
  return rehashedBytes(tree, update(tree, writes)).length / writes.size;
}

describe.each([100_000, 1_000_000])('a state of %i keys', count => {
  test('hashes few nodes for an update, and has proofs of at most 4 KB', () => {
    const tree = treeFrom(entries(count));
    expect(treeSize(tree)).toBe(count);
    expect(hashesPerKey(tree, count)).toBeLessThan(4);
    const root = treeRoot(tree);
    const sizes: number[] = [];
    for (let i = 0; i < 4000; i++) {
      const present = i % 2 === 0;
      const key = present ? keyOf(i) : `none/${i}`;
      const proof = proveState(tree, key);
      expect(verifyStateProof(root, key, present ? numbered(i) : null, proof)).toBe(true);
      sizes.push(encode(stateProof, proof).length);
    }
    expect(Math.max(...sizes)).toBeLessThanOrEqual(4096);
  });
});
