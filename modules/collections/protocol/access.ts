/** The proof with which an account reads a collection from one node, for a few minutes. */
import { verify } from '#crypto';
import { type Address, address } from '../../../ledger/types/address.ts';
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { decode, encode, fixed, struct } from '../../../ledger/types/codec.ts';
import { tagPrefix } from '../../../ledger/types/domain-tags.ts';
import { type ChainId, type Millis, millis, type PublicKey, publicKey } from '../../../ledger/types/ids.ts';
import { SIGNATURE_BYTES } from '../../../ledger/types/transaction.ts';
import { collectionName } from '../rules/collection.ts';

export const ACCESS_MS_MAX = 5 * 60_000;

export interface Claim {
  readonly collection: string;
  readonly account: Address;
  /** Another node that is sent the proof cannot use it here. */
  readonly node: PublicKey;
  readonly until: Millis;
}

const claim = struct<Claim>({ collection: collectionName, account: address, node: publicKey, until: millis });
export const access = struct({ claim, key: publicKey, signature: fixed(SIGNATURE_BYTES) });

export const accessPayload = (chainId: ChainId, of: Claim): Bytes =>
  concatBytes(tagPrefix('quorate/collection/access/1', chainId), encode(claim, of));

/** Returns the claim and the key that has signed it; null if it is malformed or the signature is wrong. */
export function readAccess(chainId: ChainId, bytes: Bytes): (Claim & { readonly key: PublicKey }) | null {
  const read = decode(access, bytes);
  if (!read.ok) return null;
  const { key, signature } = read.value;
  return verify(key, accessPayload(chainId, read.value.claim), signature) ? { ...read.value.claim, key } : null;
}
