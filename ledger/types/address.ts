/**
 * Account addresses: bech32m (BIP-350) with the prefix `qr`, over version, kind and a 32-byte hash. In memory an
 * address is text, on the wire it is 34 bytes. Implemented here because this folder imports no libraries. Tests compare
 * it with `@scure/base`.
 */
import { assert } from './assert.ts';
import type { Bytes } from './bytes.ts';
import type { Codec } from './codec.ts';
import { failDecode } from './reader.ts';
import { createInterner } from './support/interned.ts';

declare const brand: unique symbol;

/** `qr1…`, 64 characters, lower case. */
export type Address = string & { readonly [brand]: 'Address' };

export const ADDRESS_BYTES = 34;
export const ADDRESS_VERSION = 1;
/** The only kind so far: an account, whose hash is over its threshold and sorted keys. */
export const ACCOUNT_KIND = 0;

const PREFIX = 'qr';
const ALPHABET = 'qpzry9x8gf2tvdw0s3jn54khce6mua7l';
const GENERATOR = [0x3b6a57b2, 0x26508e6d, 0x1ea119fa, 0x3d4233dd, 0x2a1462b3];
const BECH32M = 0x2bc830a3;
const CHECKSUM_LENGTH = 6;
/** 34 bytes are 272 bits: 55 groups of five, the last with three bits of padding. */
const DATA_LENGTH = 55;
export const ADDRESS_HEAD = `${PREFIX}1`;
const DATA_END = ADDRESS_HEAD.length + DATA_LENGTH;
export const ADDRESS_LENGTH = DATA_END + CHECKSUM_LENGTH;

// Every transaction names two addresses, and a network may have more than any cache holds. So both directions use
// tables, and allocate nothing but their result.

const codesOf = (text: string): number[] => Array.from(text, character => character.charCodeAt(0));
const CODES = codesOf(ALPHABET);
/** The value of each ASCII character; -1 if it is not in the alphabet. */
const VALUES = Int8Array.from({ length: 0x80 }, (_, code) => CODES.indexOf(code));
/** The generators that each value of the checksum's five highest bits selects, combined. */
const FEEDBACK = Int32Array.from({ length: 32 }, (_, top) =>
  GENERATOR.reduce((sum, each, i) => ((top >>> i) & 1 ? sum ^ each : sum), 0),
);

const polymod = (checksum: number, value: number): number =>
  ((checksum & 0x1ffffff) << 5) ^ value ^ FEEDBACK[checksum >>> 25]!;

/** The checksum state after the expanded prefix: high bits, a zero, low bits. */
const AFTER_PREFIX = [...codesOf(PREFIX).map(code => code >>> 5), 0, ...codesOf(PREFIX).map(code => code & 31)].reduce(
  polymod,
  1,
);

/** The characters of the address that is being encoded. */
const codes = codesOf(ADDRESS_HEAD.padEnd(ADDRESS_LENGTH));

function encodeText(bytes: Bytes): Address {
  let checksum = AFTER_PREFIX;
  for (let i = 0; i < DATA_LENGTH; i++) {
    const at = (5 * i) >>> 3;
    const pair = (bytes[at]! << 8) | (at + 1 < ADDRESS_BYTES ? bytes[at + 1]! : 0);
    const group = (pair >>> (11 - ((5 * i) & 7))) & 31;
    checksum = polymod(checksum, group);
    codes[ADDRESS_HEAD.length + i] = CODES[group]!;
  }
  for (let i = 0; i < CHECKSUM_LENGTH; i++) checksum = polymod(checksum, 0);
  checksum ^= BECH32M;
  for (let i = ADDRESS_LENGTH - 1; i >= DATA_END; i--, checksum >>>= 5) codes[i] = CODES[checksum & 31]!;
  return String.fromCharCode.apply(null, codes) as Address;
}

/** The bytes of the address that was decoded last. */
const decoded = new Uint8Array(ADDRESS_BYTES);

/** Returns whether `text` is an address. If so, its bytes are in {@link decoded}. */
function decodeText(text: string): boolean {
  if (text.length !== ADDRESS_LENGTH || !text.startsWith(ADDRESS_HEAD)) return false;
  let checksum = AFTER_PREFIX;
  let buffer = 0;
  let bits = 0;
  for (let i = ADDRESS_HEAD.length, at = 0; i < ADDRESS_LENGTH; i++) {
    const code = text.charCodeAt(i);
    const group = code < VALUES.length ? VALUES[code]! : -1;
    if (group < 0) return false;
    checksum = polymod(checksum, group);
    if (i >= DATA_END) continue;
    buffer = ((buffer << 5) | group) & 0xfff;
    bits += 5;
    if (bits < 8) continue;
    bits -= 8;
    decoded[at++] = buffer >>> bits;
  }
  const padding = buffer & ((1 << bits) - 1);
  return checksum === BECH32M && padding === 0 && isKnownKind(decoded);
}

const isKnownKind = (bytes: Bytes): boolean => bytes[0] === ADDRESS_VERSION && bytes[1] === ACCOUNT_KIND;

/**
 * Returns the 34 bytes of an address. Returns null unless `text` is exactly what {@link addressText} returns for some
 * bytes.
 */
export const addressBytes = (text: string): Bytes | null => (decodeText(text) ? decoded.slice() : null);

const recentTexts = createInterner(16_384, ADDRESS_BYTES, encoded =>
  isKnownKind(encoded) ? encodeText(encoded) : failDecode('unknown kind of address'),
);

/** Returns the text of 34 address bytes. The caller must know that their version and kind are supported. */
export function addressText(bytes: Bytes): Address {
  return recentTexts(bytes, 0, bytes.length);
}

export const isAddress = (text: string): text is Address => decodeText(text);

export const address: Codec<Address> = {
  write(writer, text) {
    assert(decodeText(text), 'not an address');
    writer.raw(decoded);
  },
  read: reader => reader.interned(recentTexts, ADDRESS_BYTES),
  shape: { type: 'address', meaning: 'address' },
};
