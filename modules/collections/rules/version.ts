/** A version of a key, as its author signs it. Replicas and clients check it; the ledger sees only its id, unless it is disclosed. */
import { sha256Hex } from '#crypto';
import { type Address, address } from '../../../ledger/types/address.ts';
import { type Bytes, compareText, utf8 } from '../../../ledger/types/bytes.ts';
import {
  ascending,
  type Codec,
  encode,
  fixed,
  hex,
  mapped,
  oneOf,
  option,
  struct,
  uint,
  uninternedText,
} from '../../../ledger/types/codec.ts';
import { tagPrefix } from '../../../ledger/types/domain-tags.ts';
import { type ChainId, type Hash, hash, type Millis, type PublicKey, publicKey } from '../../../ledger/types/ids.ts';
import { TIME_MAX } from '../../../ledger/types/timestamp.ts';
import { SIGNATURE_BYTES } from '../../../ledger/types/transaction.ts';
import { collectionName } from './collection.ts';

export const VALUE_BYTES_MAX = 16 * 1024 * 1024;
/** A body is a random salt and the value, so that its hash tells nothing about a value that is easy to guess. */
export const SALT_BYTES = 32;
export const SESSION_BYTES = 8;
/** The entries of a context. Older ones are left out: the versions between still name them. */
export const CONTEXT_DOTS_MAX = 32;

export const KEY_FORM = '1 to 200 bytes of text without control characters';
/** Ranges instead of Unicode's categories Cc and Cs: the ledger decodes keys, and must not depend on a table. */
const KEY_PATTERN = /^[\x20-\x7e\xa0-\ud7ff\ue000-\u{10ffff}]+$/u;
export const isKey = (key: string): boolean => KEY_PATTERN.test(key) && utf8(key).length <= 200;
export const keyText: Codec<string> = uninternedText(200, isKey, KEY_FORM);

/** Up to the year 9999, so that it can be shown. */
export const time: Codec<Millis> = uint(TIME_MAX);

/** Names a version: who wrote it, and a counter that increases with each write of that writer, and is near the time. */
export interface Dot {
  readonly writer: string;
  readonly time: Millis;
}

/** A version vector. It covers all versions of each writer up to that time. */
export const dots: Codec<readonly Dot[]> = ascending(struct<Dot>({ writer: hex(16), time }), CONTEXT_DOTS_MAX, (a, b) =>
  compareText(a.writer, b.writer),
);

/** `changes` and `state` are the values of documents. A deletion has no body. */
const KINDS = ['value', 'deletion', 'changes', 'state'] as const;
export type Kind = (typeof KINDS)[number];

export interface Header {
  readonly collection: string;
  readonly key: string;
  readonly kind: Kind;
  readonly author: Address;
  /** Random for each client, because one account can write in several places at once. */
  readonly session: Bytes;
  readonly time: Millis;
  /** What the author had read. */
  readonly context: readonly Dot[];
  /** From then on, its body is erased. 0 for a purge, which also erases all versions of the key that are not later. */
  readonly erasesAt: Millis | null;
  /** Of the body. */
  readonly size: number;
  readonly digest: Hash;
}

const isConsistent = ({ kind, size, time, context }: Header): boolean =>
  (kind === 'deletion' ? size === 0 : size >= SALT_BYTES) && context.every(dot => dot.time < time);

const header: Codec<Header> = mapped(
  struct<Header>({
    collection: collectionName,
    key: keyText,
    kind: oneOf(KINDS),
    author: address,
    session: fixed(SESSION_BYTES),
    time,
    context: dots,
    erasesAt: option(time),
    size: uint(SALT_BYTES + VALUE_BYTES_MAX),
    digest: hash,
  }),
  (value, reader) => (isConsistent(value) ? value : reader.fail('not later than its context, or of a wrong size')),
  value => value,
);

export interface Version {
  readonly header: Header;
  readonly key: PublicKey;
  readonly signature: Bytes;
}

export const version: Codec<Version> = struct<Version>({ header, key: publicKey, signature: fixed(SIGNATURE_BYTES) });

export const idOf = (chainId: ChainId, of: Header): Hash =>
  sha256Hex(tagPrefix('quorate/collection/version/1', chainId), encode(header, of));

export const isBodyOf = ({ size, digest }: Header, body: Bytes): boolean =>
  body.length === size && sha256Hex(body) === digest;

/** A deletion has none. */
export const valueIn = (body: Bytes): Bytes => body.subarray(SALT_BYTES);
