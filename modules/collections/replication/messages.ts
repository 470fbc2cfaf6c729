/** What replicas ask each other, and the frames of their answers. */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import {
  bool,
  bytes,
  type Codec,
  decode,
  list,
  struct,
  type TypeOf,
  text,
  union,
} from '../../../ledger/types/codec.ts';
import { hash } from '../../../ledger/types/ids.ts';
import { collectionName as collection } from '../rules/collection.ts';
import { keyText, time, version } from '../rules/version.ts';
import { DEPTH, LEAF_BYTES_MAX } from './hash-tree.ts';

/** These fit into a request. */
export const IDS_MAX = 100;
export const PATHS_MAX = 64;
export const KEPT_MAX = 16;
export const KEYS_MAX = 16;

export const ids = list(hash, IDS_MAX);

export const question = union({
  /** Answered with the {@link ids} of the siblings of a key, of those that have expired, and of its last purge. */
  current: [1, struct({ collection, key: keyText })],
  /** Fetch these from me. Answered with {@link ids} of those that are now durable, or erased. */
  offer: [2, struct({ collection, ids })],
  /** Answered, for some of the first that the peer has, with a {@link sentVersion} and the parts of its body. */
  fetch: [3, struct({ collection, ids })],
  /** Answered with a {@link treeNode} for each path. */
  nodes: [
    4,
    struct({
      collection,
      paths: list(
        text(DEPTH, path => /^[\da-f]*$/.test(path)),
        PATHS_MAX,
      ),
    }),
  ],
  /** Of a former member. Answered with the {@link ids} of those that the peer holds durably, or knows to be purged. */
  kept: [5, struct({ collection, versions: list(struct({ id: hash, key: keyText, time }), KEPT_MAX) })],
  /** Answered with a frame for each key, as `current` is. Asked only from version 7 of the rules on. */
  currents: [6, struct({ collection, keys: list(keyText, KEYS_MAX) })],
});
export type Question = TypeOf<typeof question>;

export const sentVersion = struct({ version, hasBody: bool });
export const treeNode = bytes(LEAF_BYTES_MAX);

export function decodeFrame<T>(codec: Codec<T>, frame: Bytes | undefined): T | null {
  const decoded = frame && decode(codec, frame);
  return decoded?.ok ? decoded.value : null;
}
