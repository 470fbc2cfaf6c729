/**
 * A hash tree over the ids of a collection's versions, kept in the store. A node is named by the first hex digits of the
 * ids below it. A leaf has these ids in order, and any other node the hashes of its 16 children. An empty one is absent.
 */
import { sha256 } from '#crypto';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { type Bytes, compareText, EMPTY, equalBytes, fromHex, toHex } from '../../../ledger/types/bytes.ts';
import { HASH_LENGTH, type Hash } from '../../../ledger/types/ids.ts';

export const DEPTH = 4;
const CHILDREN = 16;
/** Enough for some 500 million versions in a collection. */
export const LEAF_BYTES_MAX = 256 * 1024;
const NO_HASH = new Uint8Array(HASH_LENGTH);

const keyOf = (collection: string, path: string): string => `n${collection}/${path}`;

export const nodeAt = (store: StateReader, collection: string, path: string): Bytes =>
  store.get(keyOf(collection, path)) ?? EMPTY;

export const idsIn = (leaf: Bytes): Hash[] =>
  Array.from({ length: leaf.length / HASH_LENGTH }, (_, at) => toHex(leaf, at * HASH_LENGTH, HASH_LENGTH) as Hash);

export const hasRoomFor = (store: StateReader, collection: string, id: Hash): boolean =>
  nodeAt(store, collection, id.slice(0, DEPTH)).length < LEAF_BYTES_MAX;

export function updateTree(draft: ModuleState, collection: string, id: Hash, isPresent: boolean): void {
  const others = idsIn(nodeAt(draft, collection, id.slice(0, DEPTH))).filter(other => other !== id);
  let node = fromHex((isPresent ? [...others, id].sort(compareText) : others).join(''))!;
  for (let depth = DEPTH; ; depth--) {
    const isEmpty = node.every(byte => byte === 0);
    draft.set(keyOf(collection, id.slice(0, depth)), isEmpty ? null : node);
    if (depth === 0) return;
    const parent = new Uint8Array(CHILDREN * HASH_LENGTH);
    parent.set(nodeAt(draft, collection, id.slice(0, depth - 1)));
    parent.set(isEmpty ? NO_HASH : sha256(node), Number.parseInt(id[depth - 1]!, 16) * HASH_LENGTH);
    node = parent;
  }
}

/** The paths of the children below which a peer has something that this replica may lack. */
export function differingChildren(path: string, own: Bytes, theirs: Bytes): string[] {
  const hashIn = (node: Bytes, at: number): Bytes => node.subarray(at * HASH_LENGTH, (at + 1) * HASH_LENGTH);
  return Array.from({ length: CHILDREN }, (_, at) => at)
    .filter(at => hashIn(theirs, at).some(byte => byte !== 0) && !equalBytes(hashIn(theirs, at), hashIn(own, at)))
    .map(at => path + at.toString(16));
}
