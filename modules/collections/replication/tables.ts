/** The entries of a replica's store. The first letter of a key is its table; `n` is the hash tree, `r` is the host's. */

import { sha256Hex } from '#crypto';
import { entry } from '../../../ledger/module/entry.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { bool, list, struct, uint } from '../../../ledger/types/codec.ts';
import { type Hash, hash, type MemberId, type Millis, memberId, millis } from '../../../ledger/types/ids.ts';
import { type Dot, type Version, version } from '../rules/version.ts';

/** Bodies are stored and sent in parts of this size. */
export const STORED_PART_BYTES = 256 * 1024;

/** A key has no control characters, so nothing else begins with this. */
export const prefixOf = (table: string, collection: string, key: string): string => `${table}${collection}/${key}\0`;

const TIME_END = 10 ** 15 - 1;
export const sortable = (time: Millis): string => String(time).padStart(15, '0');
export const newestFirst = (time: Millis): string => sortable(TIME_END - time);

const ids = list(hash, Number.MAX_SAFE_INTEGER);

export interface Stored {
  readonly version: Version;
  /** The member whose bytes it counts against. */
  readonly payer: MemberId;
  readonly hasBody: boolean;
}

export const versions = entry(
  struct<Stored>({ version, payer: memberId, hasBody: bool }),
  (collection: string, id: Hash) => `v${collection}/${id}`,
);

/** Only this table has values. It has the hash of the key, because LevelDB logs the ranges that it compacts. */
export const partsPrefix = (collection: string, key: string): string => prefixOf('b', collection, sha256Hex(utf8(key)));
export const partKey = (collection: string, key: string, id: Hash, index: number): string =>
  `${partsPrefix(collection, key)}${id}/${index}`;

/** The versions with a dot: one, unless their author has signed two. */
export const history = entry(
  ids,
  (collection: string, key: string, { writer, time }: Dot) =>
    `${prefixOf('t', collection, key)}${newestFirst(time)}/${writer}`,
);

/** {@link history} again, by the mark of the session. */
export const marked = entry(
  ids,
  (collection: string, key: string, mark: string, { writer, time }: Dot) =>
    `${prefixOf('o', collection, key)}${mark}/${newestFirst(time)}/${writer}`,
);

/** The latest time of a writer that the context of any version names. */
export const covered = entry(
  millis,
  (collection: string, key: string, writer: string) => prefixOf('c', collection, key) + writer,
);

/** The latest dot of a writer, unless it is covered. These are the siblings of the key. */
export const heads = entry(
  struct<{ readonly time: Millis; readonly ids: readonly Hash[] }>({ time: millis, ids }),
  (collection: string, key: string, writer: string) => prefixOf('h', collection, key) + writer,
);

/** The latest purge of a key. All others up to its time are erased. */
export interface Floor {
  readonly time: Millis;
  readonly id: Hash;
}

export const floors = entry(
  struct<Floor>({ time: millis, id: hash }),
  (collection: string, key: string) => `f${collection}/${key}`,
);

/** Keys whose floor has risen, and whose erased versions may still be in the files. */
export const unerased = entry(bool, (collection: string, key: string) => `p${collection}/${key}`);

/** Versions with a time to live. */
export const expiries = entry(
  bool,
  (at: Millis, collection: string, id: Hash) => `x${sortable(at)}/${collection}/${id}`,
);

/** Versions that have expired, and whose bodies may still be in the files. Behind the table is the prefix of those. */
export const unshredded = entry(
  bool,
  (collection: string, key: string, id: Hash) => `s${partsPrefix(collection, key)}${id}`,
);

/** Collections of which a node has given up versions that may still be in the files. */
export const leaving = entry(bool, (collection: string) => `l${collection}`);

export const usage = entry(uint(), (member: MemberId) => `u${member}`);

/** The first two versions with one dot that an author has signed. They outlast a purge, without their values. */
export const evidence = entry(list(version, 2), (collection: string, author: Address) => `e${collection}/${author}`);
