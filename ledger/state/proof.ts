/** Proofs that a key has a value, or has none, in the state with a given root (docs/protocol/state.md). */
import { sha256Binary } from '#crypto';
import { type Bytes, compareText } from '../types/bytes.ts';
import { ascending, type Codec, list, option, struct, uint } from '../types/codec.ts';
import { type Hash, hash } from '../types/ids.ts';
import {
  ABSENT,
  bitmapOf,
  branchBytes,
  CHILDREN,
  EMPTY_DIGEST,
  isBranch,
  LEAF_ENTRIES_MAX,
  leafBytes,
  rank,
} from './node.ts';
import { DEPTH_MAX, DIGEST_BYTES, type Digest, fromHash, nibble, pathOf, toHash } from './path.ts';
import type { Tree } from './tree.ts';

/** A branch on the path to the key. */
export interface ProofBranch {
  /** Bit i is set if child i exists. */
  readonly bitmap: number;
  /** Digests of the existing children in order, without the child on the path to the key. */
  readonly siblings: readonly Hash[];
}

export interface ProofEntry {
  /** SHA-256 of the key. */
  readonly path: Hash;
  /** SHA-256 of the value. */
  readonly value: Hash;
}

export interface StateProof {
  /** From the root down. */
  readonly branches: readonly ProofBranch[];
  /** The other entries of the leaf at the end of the path. Null if there is no leaf at its end. */
  readonly others: readonly ProofEntry[] | null;
}

export const stateProof: Codec<StateProof> = struct({
  branches: list(struct({ bitmap: uint(0xffff), siblings: list(hash, CHILDREN) }), DEPTH_MAX),
  others: option(
    ascending(struct({ path: hash, value: hash }), LEAF_ENTRIES_MAX, (a, b) => compareText(a.path, b.path)),
  ),
});

/** Proves which value `key` has under the root of `tree`, or that it has none. */
export function proveState(tree: Tree, key: string): StateProof {
  const path = pathOf(key);
  const hexPath = toHash(path);
  const branches: ProofBranch[] = [];
  let node = tree.nodeAt('');
  while (isBranch(node)) {
    const slot = nibble(path, branches.length);
    const siblings = node.digests.filter((digest, at) => at !== slot && digest !== ABSENT).map(toHash);
    branches.push({ bitmap: bitmapOf(node), siblings });
    node = tree.nodeAt(hexPath.slice(0, branches.length));
  }
  const entries = node.heads.map(head => ({ path: toHash(head), value: toHash(head.slice(DIGEST_BYTES)) }));
  return { branches, others: node.size === 0 ? null : entries.filter(entry => entry.path !== hexPath) };
}

/**
 * Verifies that `key` has `value` in the state with this root, or has no value if `value` is null. `proof` must be
 * decoded by {@link stateProof}. Accepts only the proof that {@link proveState} creates.
 */
export function verifyStateProof(root: Hash, key: string, value: Bytes | null, proof: StateProof): boolean {
  const path = pathOf(key);
  const { branches, others } = proof;
  let node = lastDigest(path, value, others);
  for (let depth = branches.length - 1; depth >= 0 && node !== null; depth--)
    node = branchDigest(branches[depth]!, nibble(path, depth), node);
  return node !== null && toHash(node === ABSENT ? EMPTY_DIGEST : node) === root;
}

/**
 * Returns the digest of the node at the end of the path. Returns null if the proof cannot be valid for this key and
 * value.
 */
function lastDigest(path: Digest, value: Bytes | null, others: StateProof['others']): Digest | null {
  if (others === null) return value === null ? ABSENT : null;
  const entries = others.map(entry => fromHash(entry.path) + fromHash(entry.value));
  if (entries.some(entry => entry.startsWith(path))) return null;
  if (value !== null) entries.push(path + sha256Binary(value));
  if (entries.length === 0 || entries.length > LEAF_ENTRIES_MAX) return null;
  return sha256Binary(leafBytes(entries.sort(compareText).join('')));
}

function branchDigest({ bitmap, siblings }: ProofBranch, slot: number, child: Digest): Digest | null {
  const present = (bitmap & (1 << slot)) !== 0;
  if (present !== (child !== ABSENT)) return null;
  if (siblings.length !== rank(bitmap, CHILDREN) - (present ? 1 : 0)) return null;
  const digests = siblings.map(fromHash);
  if (present) digests.splice(rank(bitmap, slot), 0, child);
  return sha256Binary(branchBytes(bitmap, digests.join('')));
}
