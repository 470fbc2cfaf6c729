/** Decodes Ethereum transactions of the types 0 (with EIP-155), 1 (EIP-2930) and 2 (EIP-1559). */

import { RLP } from '@ethereumjs/rlp';
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import type { RecoverableSignature } from '../../../ledger/crypto/port.ts';
import { allocatePooled, type Bytes, concatBytes, dataViewOf, EMPTY } from '../../../ledger/types/bytes.ts';
import { hexOf } from '../rules/addresses.ts';
import { ETHEREUM_GAS_MAX } from '../rules/gas.ts';
import type { EthereumTransaction, Hex, Machine } from '../rules/port.ts';
import { check, Invalid, listPrefix, RlpList } from './rlp.ts';
import { WORD_BYTES, wordAt, writeWord } from './words.ts';

const S_MAX = secp256k1.Point.Fn.ORDER / 2n;

function readNumber(fields: RlpList, bytesMax = WORD_BYTES): bigint {
  const bytes = fields.bytes();
  check(bytes.length <= bytesMax && bytes[0] !== 0, 'rlp: a number is too large, or begins with zero');
  return wordAt(bytes, 0, bytes.length);
}

function readAccessList(list: RlpList): EthereumTransaction['accessList'] {
  const entries = [];
  while (!list.isDone) {
    const pair = list.list();
    const address = hexOf(pair.bytes(20));
    const storageKeys: Hex[] = [];
    for (const keys = pair.list(); !keys.isDone;) storageKeys.push(hexOf(keys.bytes(32)));
    pair.finish();
    entries.push({ address, storageKeys });
  }
  return entries;
}

/** `unsigned` has the encoded fields before the signature. */
function recoverable({ type, chainId, signature }: EthereumTransaction, unsigned: Bytes): RecoverableSignature {
  const { v, r, s } = signature;
  const suffix = type === 0 ? concatBytes(RLP.encode(chainId), RLP.encode(EMPTY), RLP.encode(EMPTY)) : EMPTY;
  const prefix = [...(type === 0 ? [] : [type]), ...listPrefix(unsigned.length + suffix.length)];
  const message = allocatePooled(prefix.length + unsigned.length + suffix.length);
  message.set(prefix);
  message.set(unsigned, prefix.length);
  message.set(suffix, prefix.length + unsigned.length);
  const compact = allocatePooled(2 * WORD_BYTES + 1);
  const view = dataViewOf(compact);
  writeWord(view, 0, r);
  writeWord(view, WORD_BYTES, s);
  compact[2 * WORD_BYTES] = Number(type === 0 ? (v - 35n) % 2n : v);
  return { message, signature: compact };
}

function decode(raw: Bytes, from: Hex): EthereumTransaction {
  const type = raw[0]! >= 0xc0 ? 0 : raw[0];
  check(raw[0] !== 0 && (type === 0 || type === 1 || type === 2), 'transaction type not supported');
  const whole = new RlpList(raw, type === 0 ? 0 : 1, raw.length);
  const fields = whole.list();
  whole.finish();
  const start = fields.at;
  const namedChainId = type === 0 ? null : readNumber(fields);
  const nonce = readNumber(fields, 8);
  const fees = type === 2 ? [readNumber(fields), readNumber(fields)].reverse() : [readNumber(fields)];
  const signedGasLimit = readNumber(fields, 8);
  const to = fields.bytes(0, 20);
  const value = readNumber(fields);
  const data = fields.bytes();
  const accessList = type === 0 ? [] : readAccessList(fields.list());
  const end = fields.at;
  const signature = { v: readNumber(fields), r: readNumber(fields), s: readNumber(fields) };
  fields.finish();
  check(type !== 0 || signature.v >= 35n, 'only replay-protected (EIP-155) transactions allowed');
  check((type === 0 || signature.v <= 1n) && signature.s <= S_MAX, 'invalid transaction v, r, s values');
  const transaction: EthereumTransaction = {
    raw,
    hash: hexOf(keccak256(raw)),
    type,
    chainId: namedChainId ?? (signature.v - 35n) / 2n,
    nonce,
    fees,
    signedGasLimit,
    gasLimit: Math.min(Number(signedGasLimit), ETHEREUM_GAS_MAX),
    from,
    to: to.length === 0 ? null : hexOf(to),
    value,
    data,
    accessList,
    signature,
    recoverable: () => recoverable(transaction, raw.subarray(start, end)),
  };
  return transaction;
}

export const decodeTransaction: Machine['decodeTransaction'] = (raw, from) => {
  try {
    return decode(raw, from);
  } catch (error) {
    if (error instanceof Invalid) return error.message;
    throw error;
  }
};
