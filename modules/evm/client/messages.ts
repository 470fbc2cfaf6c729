/** Reads what the operations of a transaction ask of contracts, as the API presents them. */

import { machine } from '#evm';
import type { TransactionJson } from '../../../client/api.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { hexOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import type { Hex } from '../rules/port.ts';

export interface Message {
  readonly to: Hex | null;
  readonly data: Hex;
  /** In base units of the network's ether. */
  readonly value: bigint;
}

export interface CallPayload {
  readonly to: Hex | null;
  readonly data: string;
  readonly value?: string;
}

export interface TransactPayload {
  readonly raw: string;
}

export const messageOfCall = ({ to, data, value = '0' }: CallPayload): Message => ({
  to,
  data: hexOf(fromBase64(data)!),
  value: BigInt(value),
});

/** What an Ethereum transaction asks for, whoever has sent it; null if it is malformed. */
export function messageOfTransact({ raw }: TransactPayload): Message | null {
  const decoded = machine.decodeTransaction(fromBase64(raw)!, ZERO_ADDRESS);
  return typeof decoded === 'string' ? null : { to: decoded.to, data: hexOf(decoded.data), value: decoded.value };
}

/** Null unless the operation runs a contract. */
export function messageOf({ kind, payload }: TransactionJson['operations'][number]): Message | null {
  if (payload === null) return null;
  if (kind === 'evm.call' || kind === 'evm.callWithValue') return messageOfCall(payload as CallPayload);
  return kind === 'evm.transact' ? messageOfTransact(payload as TransactPayload) : null;
}
