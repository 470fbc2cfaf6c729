/**
 * Ethereum transactions that stand in for what no Ethereum key has signed. Clients such as Go's compute the hash and the
 * signer of each transaction themselves, so these are signed with a key that everybody knows.
 */

import { secp256k1 } from '@noble/curves/secp256k1.js';
import { machine } from '#evm';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { type Bytes, concatBytes, EMPTY, utf8 } from '../../../ledger/types/bytes.ts';
import type { IdentifiedHeader } from '../../../ledger/types/header.ts';
import type { ChainId, Hash } from '../../../ledger/types/ids.ts';
import { type IdentifiedTransaction, summaryOf } from '../../../ledger/types/transaction.ts';
import { callIn } from '../queries/runs.ts';
import { hexOf, LEDGER_ADDRESS, numericChainId } from '../rules/addresses.ts';
import type { EthereumTransaction, Hex, Message } from '../rules/port.ts';

const hashOf = (bytes: Bytes): bigint => BigInt(hexOf(keccak256(bytes)));

const { Fn, BASE } = secp256k1.Point;
const KEY = hashOf(utf8('Quorate'));
/** The address of that key. */
const STAND_IN_SIGNER: Hex = '0x1fadcf64a010ac84e38b88431d18bbe7d5a6b995';
const TYPE = Uint8Array.of(2);

/** The key protects nothing, so the nonce of ECDSA can be 1, which saves the multiplication on the curve. */
function signatureOf(message: Bytes): readonly bigint[] {
  const s = Fn.create(hashOf(message) + BASE.X * KEY);
  return s > Fn.ORDER / 2n ? [1n, BASE.X, Fn.neg(s)] : [0n, BASE.X, s];
}

/** Its access list names `id`, which makes it unique. */
function standIn(chainId: ChainId, id: Hash, message: Omit<Message, 'accessList'>): EthereumTransaction {
  const { from, to, value, data, gasLimit } = message;
  const fields = [numericChainId(chainId), 0, 0, 0, gasLimit, to, value, data, [[LEDGER_ADDRESS, [`0x${id}`]]]];
  const signature = signatureOf(concatBytes(TYPE, machine.encodeList(fields)));
  return machine.decodeTransaction(
    concatBytes(TYPE, machine.encodeList([...fields, ...signature])),
    from,
  ) as EthereumTransaction;
}

/** For the first call of a transaction that an account has signed. Its `from` is that account. */
export function standInForCall(transaction: IdentifiedTransaction, gasMax: number): EthereumTransaction {
  const { chainId, sender, operations } = summaryOf(transaction);
  const call = operations.map(callIn).find(each => each !== null)!;
  return standIn(chainId, transaction.id, { ...call, from: evmAddressOf(sender), gasLimit: gasMax });
}

/** For the last transaction of a block, which reports its payments. */
export const standInForPayments = ({ id, header }: IdentifiedHeader): EthereumTransaction =>
  standIn(header.chainId, id, { from: STAND_IN_SIGNER, to: LEDGER_ADDRESS, value: 0n, data: EMPTY, gasLimit: 0 });
