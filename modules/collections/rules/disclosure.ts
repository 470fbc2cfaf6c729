/** What the rules of other modules, and contracts, can find out about collections: anchors, and values that are shown to them. */
import { type Context, weigh } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { hasBelongedTo } from '../../../ledger/system/members/confirmation.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decode } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { type Anchor, anchors } from './collection.ts';
import { folderOf, hasFolders } from './folders.ts';
import { version as codec, type Header, idOf, isBodyOf, valueIn } from './version.ts';

/** For decoding a version, which has at most 1.3 kB, and for its id. */
const VERSION_WEIGHT = 50;
const HASHED_BYTES_PER_WEIGHT = 128;

/** What shows a value to somebody outside its collection: the encoded version, and the salt with the value. */
export interface Disclosure {
  readonly version: Bytes;
  readonly body: Bytes;
}

/** A value with its anchor. `account` is its author. `member` and `time` are those of the anchor, so the ledger vouches for them. */
export interface Disclosed extends Anchor {
  readonly key: string;
  readonly value: Bytes;
  /** As {@link anchorOf} takes it. Installed modules get it from version 8 of the rules on. */
  readonly versionId: Hash;
}

/** Any account of a collection can anchor any id. Only an anchor by the author says who has written the version. */
export const anchorOf = (state: StateReader, account: Address, version: Hash): Anchor | null =>
  anchors.get(state, account, version);

/** Returns null unless the author has anchored the version with this header and id in the collection that it names. */
export function anchorByAuthor(state: StateReader, { author, collection }: Header, id: Hash): Anchor | null {
  const anchor = anchorOf(state, author, id);
  return anchor?.collection === collection ? anchor : null;
}

/** An anchor does not show its key, so an account can anchor a version that no replica would take. */
function isInForeignFolder(state: StateReader, { collection, account, member }: Anchor, key: string): boolean {
  const folder = folderOf(key);
  if (folder === null || !hasFolders(state, collection)) return false;
  return folder !== member || !hasBelongedTo(state, account, member);
}

/** The same as {@link disclosed}, for a caller that has a meter of its own. */
export function checkDisclosure(
  { state, chainId }: Pick<Context, 'state' | 'chainId'>,
  { version, body }: Disclosure,
  charge: (weight: number) => void,
): Disclosed | null {
  charge(VERSION_WEIGHT);
  const decoded = decode(codec, version);
  if (!decoded.ok) return null;
  const { header } = decoded.value;
  if (header.kind !== 'value') return null;
  const id = idOf(chainId, header);
  const anchor = anchorByAuthor(state, header, id);
  if (anchor === null || isInForeignFolder(state, anchor, header.key)) return null;
  charge(Math.floor(body.length / HASHED_BYTES_PER_WEIGHT));
  return isBodyOf(header, body) ? { ...anchor, key: header.key, value: valueIn(body), versionId: id } : null;
}

/**
 * Returns null unless `version` is a value that its author may write and has anchored, and `body` is its body. The
 * public key and the signature in `version` are not checked, because the author has signed the anchor. So other bytes
 * can have the same result: tell disclosures apart by `versionId`, and never by `version`.
 */
export function disclosed(context: Pick<Context, 'state' | 'chainId'>, version: Bytes, body: Bytes): Disclosed | null {
  return checkDisclosure(context, { version, body }, weight => weigh(context, weight));
}
