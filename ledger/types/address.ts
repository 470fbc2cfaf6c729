/**
 * Account addresses: bech32m (BIP-350) with the prefix `qr`, over version, kind and a 32-byte hash. In memory an
 * address is text, on the wire it is 34 bytes. Implemented here because this folder imports no libraries. Tests compare
 * it with `@scure/base` and the test vectors of the BIP.
 */
import { assert } from './assert.ts';
import type { Bytes } from './bytes.ts';
import type { Codec } from './codec.ts';
import { canonicalText, createInterner } from './interned.ts';
import { failDecode } from './reader.ts';

declare const brand: unique symbol;

/** `qr1…`, 64 characters, lower case. */
export type Address = string & { readonly [brand]: 'Address' };

const ADDRESS_BYTES = 34;
export const ADDRESS_VERSION = 1;
/** The only kind so far: an account, whose hash is over its threshold and sorted keys. */
export const ACCOUNT_KIND = 0;

const PREFIX = 'qr';
const ALPHABET = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const VALUES = new Map([...ALPHABET].map((character, value) => [character, value]));
const GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];
const BECH32M = 0x2bc830a3;
const CHECKSUM_LENGTH = 6;
/** 34 bytes are 272 bits: 55 groups of five, the last with three bits of padding. */
const DATA_LENGTH = 55;
const TEXT_LENGTH = PREFIX.length + 1 + DATA_LENGTH + CHECKSUM_LENGTH;

function polymod(checksum: number, value: number): number {
  const top = checksum >>> 25;
  let next = ((checksum & 0x1ffffff) << 5) ^ value;
  for (let i = 0; i < 5; i++) if ((top >>> i) & 1) next ^= GENERATOR[i]!;
  return next >>> 0;
}

/** The checksum state after the expanded prefix: high bits, a zero, low bits. */
const AFTER_PREFIX = [
  ...[...PREFIX].map(character => character.charCodeAt(0) >>> 5),
  0,
  ...[...PREFIX].map(character => character.charCodeAt(0) & 31),
].reduce(polymod, 1);

function toGroups(bytes: Bytes): number[] {
  const groups: number[] = [];
  let buffer = 0;
  let bits = 0;
  for (const byte of bytes) {
    buffer = ((buffer << 8) | byte) & 0xfff;
    for (bits += 8; bits >= 5; bits -= 5) groups.push((buffer >>> (bits - 5)) & 31);
  }
  if (bits > 0) groups.push((buffer << (5 - bits)) & 31);
  return groups;
}

function fromGroups(groups: readonly number[]): Bytes | null {
  const bytes = new Uint8Array(ADDRESS_BYTES);
  let buffer = 0;
  let bits = 0;
  let at = 0;
  for (const group of groups) {
    buffer = ((buffer << 5) | group) & 0xfff;
    bits += 5;
    if (bits >= 8) {
      bits -= 8;
      bytes[at++] = (buffer >>> bits) & 0xff;
    }
  }
  const padding = buffer & ((1 << bits) - 1);
  return padding === 0 ? bytes : null;
}

function encodeText(bytes: Bytes): Address {
  const groups = toGroups(bytes);
  let checksum = groups.reduce(polymod, AFTER_PREFIX);
  for (let i = 0; i < CHECKSUM_LENGTH; i++) checksum = polymod(checksum, 0);
  checksum ^= BECH32M;
  let text = `${PREFIX}1`;
  for (const group of groups) text += ALPHABET[group];
  for (let i = 0; i < CHECKSUM_LENGTH; i++) text += ALPHABET[(checksum >>> (5 * (CHECKSUM_LENGTH - 1 - i))) & 31];
  return text as Address;
}

/**
 * Returns the 34 bytes of an address. Returns null unless `text` is exactly what {@link addressText} returns for some
 * bytes.
 */
export function addressBytes(text: string): Bytes | null {
  if (text.length !== TEXT_LENGTH) return null;
  const cached = recentBytes.get(text);
  if (cached !== undefined) return cached;
  const bytes = decodeText(text);
  if (bytes !== null) cacheBytes(canonicalText(text), bytes);
  return bytes;
}

function decodeText(text: string): Bytes | null {
  if (!text.startsWith(`${PREFIX}1`)) return null;
  const groups: number[] = [];
  for (let i = PREFIX.length + 1; i < text.length; i++) {
    const value = VALUES.get(text[i]!);
    if (value === undefined) return null;
    groups.push(value);
  }
  if (groups.reduce(polymod, AFTER_PREFIX) !== BECH32M) return null;
  const bytes = fromGroups(groups.slice(0, DATA_LENGTH));
  return bytes !== null && bytes[0] === ADDRESS_VERSION && bytes[1] === ACCOUNT_KIND ? bytes : null;
}

/**
 * Caches of recently seen addresses, in both directions. Computing the checksum takes several times as long as a map
 * look-up, and every transaction names two addresses. Bounded, because clients can name any number of new ones.
 */
const recentBytes = new Map<string, Bytes>();
const RECENT_MAX = 20_000;

function cacheBytes(text: string, bytes: Bytes): void {
  if (recentBytes.size >= RECENT_MAX) recentBytes.clear();
  recentBytes.set(text, bytes);
}

const recentTexts = createInterner(16_384, ADDRESS_BYTES, encoded => {
  if (encoded[0] !== ADDRESS_VERSION || encoded[1] !== ACCOUNT_KIND) return failDecode('unknown kind of address');
  const text = canonicalText(encodeText(encoded));
  // A copy, because `encoded` may be part of a received frame.
  cacheBytes(text, encoded.slice());
  return text;
});

/** Returns the text of 34 address bytes. The caller must know that their version and kind are supported. */
export function addressText(bytes: Bytes): Address {
  return recentTexts(bytes, 0, bytes.length);
}

export const isAddress = (text: string): text is Address => addressBytes(text) !== null;

export const address: Codec<Address> = {
  write(writer, text) {
    const bytes = addressBytes(text);
    assert(bytes !== null, 'not an address');
    writer.raw(bytes);
  },
  read: reader => reader.interned(recentTexts, ADDRESS_BYTES),
};
