/** Idempotency keys, by which `--once` and files of payments take effect only once. A module has to store them. */

import type { ReceiptEvent } from '../../client/api.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import type { Address } from '../../ledger/types/address.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Operation, TransactionBody } from '../../ledger/types/transaction.ts';
import { usageError } from '../fault.ts';

export interface IdempotencyKey {
  readonly name: string;
  readonly key: string;
  readonly value: Bytes;
}

/** `transaction` has written the key; null if the node cannot tell which one did. */
interface Completed {
  readonly transaction: string | null;
}

/** Names are those that people type and read, not their form in a key. */
export interface IdempotencyKeys {
  /** Throws USAGE if the text cannot be a name. */
  parseName(text: string): string;
  keyOf(sender: Address, name: string): string;
  /** The value that is stored for these operations. */
  digestOf(operations: readonly Operation[]): Bytes;
  /** Returns the operation to put in front of `operations`. */
  once(sender: Address, name: string, operations: readonly Operation[]): Operation;
  /** Whether a transaction with this refusal may have found its key written. */
  isTaken(code: string): boolean;
  keysIn(operations: readonly Operation[]): readonly IdempotencyKey[];
  /** For each key: null if it is not written, or NAME_TAKEN if it is, for other operations. */
  findCompleted(rpc: Rpc, keys: readonly IdempotencyKey[]): Promise<Result<Completed | null, Fault>[]>;
  /** For all keys of a transaction or none, else a fault: the ledger would refuse it. */
  findCompletedIn(
    rpc: Rpc,
    body: Pick<TransactionBody, 'sender' | 'operations'>,
  ): Promise<Result<readonly Completed[], Fault>>;
  /** The keys that an account has written. */
  keysOf(rpc: Rpc, sender: Address): AsyncIterable<IdempotencyKey>;
  /** Those of the accounts that have keys. */
  withKeys(rpc: Rpc, accounts: readonly Address[]): Promise<Address[]>;
  /** The name that an operation writes, as the API shows it; null if it writes none. */
  nameIn(operation: { readonly kind: string; readonly payload: unknown }): string | null;
  /** Pairs the events of a receipt with the names that they were done under. */
  withNames(
    events: readonly ReceiptEvent[],
    sender?: string,
  ): readonly (readonly [ReceiptEvent, name: string | null])[];
}

function unavailable(): never {
  throw usageError('this program has no idempotency keys', 'build it with a module that stores them');
}

export const NO_IDEMPOTENCY_KEYS: IdempotencyKeys = {
  parseName: unavailable,
  keyOf: unavailable,
  digestOf: unavailable,
  once: unavailable,
  isTaken: () => false,
  keysIn: () => [],
  findCompleted: async () => [],
  findCompletedIn: async () => ok([]),
  keysOf: unavailable,
  withKeys: unavailable,
  nameIn: () => null,
  withNames: events => events.map(event => [event, null]),
};
