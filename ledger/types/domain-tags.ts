/**
 * Domain tags. Hashed and signed byte strings start with a tag and the chain id, so that bytes made for one purpose or
 * network are never valid for another. docs/protocol/encoding.md, "Domain separation", lists the exceptions, such as
 * Merkle trees and addresses. Tags are part of the protocol: changing one is a new protocol version.
 */

import { type Bytes, concatBytes, equalBytes } from './bytes.ts';
import { encode, text } from './codec.ts';
import { type ChainId, chainId as chainIdCodec } from './ids.ts';

export type Tag =
  | 'quorate/genesis/1'
  | 'quorate/transaction/1'
  | 'quorate/transaction-signature/1'
  | 'quorate/block/1'
  | 'quorate/validators/1'
  | 'quorate/epoch/1'
  | 'quorate/account/1'
  | 'quorate/module-account/1'
  | 'quorate/validator-account/1'
  | 'quorate/message/1'
  | 'quorate/hello/1'
  | 'quorate/declaration/1'
  | 'quorate/consent/1'
  | 'quorate/card/1'
  | 'quorate/proof/1'
  | 'quorate/work-proof/1'
  /** Signed engine messages: engine, then message type. */
  | `quorate/${string}/${string}/1`;

const tagCodec = text(64);

const prefixes = new Map<Tag, Map<ChainId, Bytes>>();

/** Returns tag and chain id, each preceded by its length: the start of a tagged byte string. */
export function tagPrefix(tag: Tag, chainId: ChainId): Bytes {
  const byChain = prefixes.get(tag) ?? new Map<ChainId, Bytes>();
  let prefix = byChain.get(chainId);
  if (prefix === undefined) {
    prefix = concatBytes(encode(tagCodec, tag), encode(chainIdCodec, chainId));
    // A process serves one chain, a test a few. The bound keeps a malicious client from filling the memory.
    if (byChain.size > 100) byChain.clear();
    prefixes.set(tag, byChain.set(chainId, prefix));
  }
  return prefix;
}

/** Returns the tag of bytes that begin with a {@link tagPrefix}. */
export const tagOf = (bytes: Bytes): string => String.fromCharCode(...bytes.subarray(1, 1 + bytes[0]!));

/** Returns what follows the tag and the chain id; null if the bytes were made for another purpose or network. */
export function taggedBody(tag: Tag, chainId: ChainId, bytes: Bytes): Bytes | null {
  const prefix = tagPrefix(tag, chainId);
  return equalBytes(bytes.subarray(0, prefix.length), prefix) ? bytes.subarray(prefix.length) : null;
}
