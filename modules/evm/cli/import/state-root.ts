/**
 * Computes the root of Ethereum's Merkle Patricia trie (Yellow Paper, appendix D) from sorted keys. That hashes each
 * node once and keeps none, whereas a library's trie stores all and hashes a whole path for each key.
 */
import { type Input, RLP } from '@ethereumjs/rlp';
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { type Bytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { bytesOf, hexOf } from '../../rules/addresses.ts';
import type { Hex } from '../../rules/port.ts';
import { type DumpedAccount, EMPTY_CODE_HASH } from './account.ts';
import { keyPart, packed, type Slot, unpacked, valuePart } from './storage.ts';

const HASH_BYTES = 32;
const NIBBLES = 2 * HASH_BYTES;

/** A leaf is packed like a slot: the hash of its key, and then its value. */
const leafOf = (key: Bytes, value: Bytes): string => packed(Buffer.concat([keccak256(key), value]));

const nibbleAt = (leaf: string, at: number): number => (leaf.charCodeAt(at >> 1) >> (at % 2 === 0 ? 4 : 0)) & 15;

/** The hex-prefix encoding of a part of a path. */
function pathOf(leaf: string, from: number, to: number): Bytes {
  const odd = (to - from) % 2;
  const bytes = new Uint8Array(1 + ((to - from) >> 1));
  bytes[0] = (to === NIBBLES ? 0x20 : 0) | (odd === 1 ? 0x10 | nibbleAt(leaf, from) : 0);
  for (let at = from + odd, i = 1; at < to; at += 2, i++) bytes[i] = (nibbleAt(leaf, at) << 4) | nibbleAt(leaf, at + 1);
  return bytes;
}

/** A node that is shorter than a hash stands in its parent. */
function referenceTo(node: Input): Input {
  const encoded = RLP.encode(node);
  return encoded.length < HASH_BYTES ? node : keccak256(encoded);
}

function rootOf(leaves: string[], onLeaf: () => void): Hex {
  leaves.sort();

  function nodeOf(from: number, to: number, depth: number): Input {
    const first = leaves[from]!;
    if (to - from === 1) {
      onLeaf();
      return [pathOf(first, depth, NIBBLES), unpacked(first).subarray(HASH_BYTES)];
    }
    let shared = depth;
    while (nibbleAt(first, shared) === nibbleAt(leaves[to - 1]!, shared)) shared++;
    if (shared > depth) return [pathOf(first, depth, shared), referenceTo(nodeOf(from, to, shared))];
    const branch = new Array<Input>(17).fill(EMPTY);
    for (let start = from, end = from; start < to; start = end) {
      const nibble = nibbleAt(leaves[start]!, depth);
      while (end < to && nibbleAt(leaves[end]!, depth) === nibble) end++;
      branch[nibble] = referenceTo(nodeOf(start, end, depth + 1));
    }
    return branch;
  }

  return hexOf(keccak256(RLP.encode(leaves.length === 0 ? EMPTY : nodeOf(0, leaves.length, 0))));
}

function slotLeaf(slot: Slot): string {
  const value = unpacked(valuePart(slot));
  return leafOf(unpacked(keyPart(slot)), RLP.encode(value.subarray(value.findIndex(byte => byte !== 0))));
}

export const storageRootOf = (slots: readonly Slot[], onSlot: () => void): Hex => rootOf(slots.map(slotLeaf), onSlot);

export function stateRootOf(accounts: Iterable<DumpedAccount>, storageRoot: (account: DumpedAccount) => Hex): Hex {
  const leaves = Array.from(accounts, account => {
    const { address, nonce, balance, codeHash } = account;
    return leafOf(bytesOf(address), RLP.encode([nonce, balance, storageRoot(account), codeHash ?? EMPTY_CODE_HASH]));
  });
  return rootOf(leaves, () => {});
}
