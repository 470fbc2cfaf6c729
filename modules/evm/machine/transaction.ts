/** Decodes Ethereum transactions of the types 0 (with EIP-155), 1 (EIP-2930) and 2 (EIP-1559). */

import { type NestedUint8Array, RLP } from '@ethereumjs/rlp';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { type Bytes, concatBytes, EMPTY, equalBytes } from '../../../ledger/types/bytes.ts';
import { bytesOf, hexOf } from '../rules/addresses.ts';
import { wordOf } from '../rules/native/abi.ts';
import type { EthereumTransaction, Hex, Machine } from '../rules/port.ts';
import { isNestedLikeTransaction } from './rlp-nesting.ts';

type Item = Uint8Array | NestedUint8Array | undefined;

class Invalid extends Error {}

function check(condition: boolean, what: string): asserts condition {
  if (!condition) throw new Invalid(what);
}

function bytesIn(item: Item, ...lengths: number[]): Bytes {
  check(
    item instanceof Uint8Array && (lengths.length === 0 || lengths.includes(item.length)),
    'rlp: a field is malformed',
  );
  return item;
}

function listIn(item: Item, length?: number): NestedUint8Array {
  check(Array.isArray(item) && item.length === (length ?? item.length), 'rlp: a list is malformed');
  return item;
}

function numberIn(item: Item, bytesMax = 32): bigint {
  const bytes = bytesIn(item);
  check(bytes.length <= bytesMax && bytes[0] !== 0, 'rlp: a number is too large, or begins with zero');
  return bytes.length === 0 ? 0n : BigInt(hexOf(bytes));
}

function fieldsIn(encoded: Bytes, count: number): NestedUint8Array {
  check(isNestedLikeTransaction(encoded), 'rlp: the lists are nested too deeply, or have too many items');
  let fields: Item;
  try {
    fields = RLP.decode(encoded);
  } catch {
    throw new Invalid('rlp: the transaction does not decode');
  }
  return listIn(fields, count);
}

const accessListIn = (item: Item): EthereumTransaction['accessList'] =>
  listIn(item).map(pair => {
    const [address, keys] = listIn(pair, 2);
    return { address: hexOf(bytesIn(address, 20)), storageKeys: listIn(keys).map(key => hexOf(bytesIn(key, 32))) };
  });

/** The parts of a transaction that its signature is made of. */
interface Parts {
  readonly type: 0 | 1 | 2;
  readonly prefix: Bytes;
  readonly fields: NestedUint8Array;
  readonly signature: EthereumTransaction['signature'];
}

function partsOf(raw: Bytes): Parts {
  const type = raw[0]! >= 0xc0 ? 0 : raw[0];
  check(raw[0] !== 0 && (type === 0 || type === 1 || type === 2), 'transaction type not supported');
  const prefix = raw.subarray(0, type === 0 ? 0 : 1);
  const fields = fieldsIn(raw.subarray(prefix.length), [9, 11, 12][type]!);
  const [v, r, s] = fields.slice(-3).map(field => numberIn(field)) as [bigint, bigint, bigint];
  check(type !== 0 || v >= 35n, 'only replay-protected (EIP-155) transactions allowed');
  return { type, prefix, fields, signature: { v, r, s } };
}

export const signatureIn: Machine['signatureIn'] = raw => {
  const { type, prefix, fields, signature } = partsOf(raw);
  const { v, r, s } = signature;
  const unsigned = fields.slice(0, -3);
  const parity = type === 0 ? (v - 35n) % 2n : v;
  return {
    message: concatBytes(prefix, RLP.encode(type === 0 ? [...unsigned, (v - 35n) / 2n, EMPTY, EMPTY] : unsigned)),
    signature: concatBytes(bytesOf(wordOf(r)), bytesOf(wordOf(s)), Uint8Array.of(Number(parity))),
  };
};

function decode(raw: Bytes, from: Hex): EthereumTransaction {
  const { type, prefix, fields, signature } = partsOf(raw);
  const { v, s } = signature;
  const rest = fields.slice(0, -3);
  const chainId = type === 0 ? (v - 35n) / 2n : numberIn(rest.shift());
  const nonce = numberIn(rest.shift(), 8);
  const fees = rest
    .splice(0, type === 2 ? 2 : 1)
    .map(field => numberIn(field))
    .reverse();
  const [gasLimit, to, value, data, accessList] = rest;
  const checked = {
    type,
    chainId,
    nonce,
    fees,
    gasLimit: Number(numberIn(gasLimit, 8)),
    to: bytesIn(to, 0, 20).length === 0 ? null : hexOf(bytesIn(to)),
    value: numberIn(value),
    data: bytesIn(data).slice(),
    accessList: type === 0 ? [] : accessListIn(accessList),
    signature,
  } as const;
  // A second encoding would give the transaction another hash.
  check(equalBytes(concatBytes(prefix, RLP.encode(fields)), raw), 'rlp: the encoding is not canonical');
  check((type === 0 || v <= 1n) && s <= secp256k1.Point.Fn.ORDER / 2n, 'invalid transaction v, r, s values');
  return { ...checked, from, hash: hexOf(keccak_256(raw)) };
}

export const decodeTransaction: Machine['decodeTransaction'] = (raw, from) => {
  try {
    return decode(raw, from);
  } catch (error) {
    if (error instanceof Invalid) return error.message;
    throw error;
  }
};
