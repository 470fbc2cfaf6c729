/** Reads what the operations of a transaction ask of contracts, as the API presents them. */
import type { TransactionJson } from '../../../client/api.ts';
import { fromBase64 } from '../../../client/transactions/transaction-file.ts';
import { hexOf } from '../rules/addresses.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { messageIn } from './envelope.ts';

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

export function messageOfTransact({ raw }: TransactPayload): Message | null {
  const message = messageIn(fromBase64(raw)!) as EthereumTransaction | null;
  return message && { to: message.to, data: hexOf(message.data), value: message.value };
}

/** Null unless the operation runs a contract. */
export function messageOf({ kind, payload }: TransactionJson['operations'][number]): Message | null {
  if (payload === null) return null;
  if (kind === 'evm.call' || kind === 'evm.callWithValue') return messageOfCall(payload as CallPayload);
  return kind === 'evm.transact' ? messageOfTransact(payload as TransactPayload) : null;
}
