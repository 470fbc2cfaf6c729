/** Builds and signs transactions. Nothing here talks to a node. */

import { identify, transactionId, transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import type { OperationDefinition } from '../../ledger/module/operation.ts';
import type { Address } from '../../ledger/types/address.ts';
import { InvariantError } from '../../ledger/types/assert.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { ChainId, Millis, TransactionId } from '../../ledger/types/ids.ts';
import {
  type IdentifiedTransaction,
  type KeySignature,
  OPERATIONS_MAX,
  type Operation,
  SALT_BYTES,
  type Transaction,
  type TransactionBody,
} from '../../ledger/types/transaction.ts';
import type { ChainStatus } from '../api.ts';
import { type Entropy, randomBytes } from '../wallet/entropy.ts';
import { publicKeyFor, type Signatory, type Signed, type SigningKey, withSignatureOf } from '../wallet/signing-key.ts';

type Definition<P> = Pick<OperationDefinition<P>, 'kind' | 'schema' | 'subject' | 'overwrites' | 'expires'>;

/** What the operations that were created here were made from. */
const origins = new WeakMap<Operation, { readonly definition: Definition<unknown>; readonly payload: object }>();

/**
 * The payload from which {@link operationOf} has created an operation, for messages. To decode any operation, a page
 * would need the code of all modules. Empty if the operation was not created here.
 */
const givenPayload = (operation: Operation): object => origins.get(operation)?.payload ?? {};

/** Names what one of the operations of a transaction is about, such as its token. Empty if that is not known. */
export function subjectOf(operation: Operation, operations: readonly Operation[]): string {
  const payload: { readonly token?: string } = givenPayload(operation);
  return origins.get(operation)?.definition.subject?.(payload, operations) ?? payload.token ?? '';
}

/** Names the setting that an operation overwrites; null if it does something else, or was not created here. */
export const overwrittenBy = (operation: Operation, sender: Address): string | null =>
  origins.get(operation)?.definition.overwrites?.(givenPayload(operation), sender) ?? null;

/** Whether what an operation writes expires. */
export const isExpiring = (operation: Operation): boolean =>
  origins.get(operation)?.definition.expires?.(givenPayload(operation)) ?? false;

/**
 * Creates an operation from its definition, such as `transfer` of `quorate/tokens`, and its payload. Throws a
 * {@link FaultError} with the code BAD_VALUE, which names the field, if a value is missing or invalid.
 */
export function operationOf<P>(definition: Definition<P>, payload: P): Operation {
  const { kind, schema } = definition;
  try {
    const operation = { kind, payload: encode(schema, payload) };
    origins.set(operation, { definition, payload: payload as object });
    return operation;
  } catch (error) {
    // Callers that do not use TypeScript can pass anything.
    if (!(error instanceof InvariantError || error instanceof TypeError)) throw error;
    const reason = error instanceof InvariantError ? error.message : 'missing, or of another type';
    throw new FaultError({
      code: 'BAD_VALUE',
      message: `${kind} is not valid: ${refusedField(schema, payload)}: ${reason}`,
      hint: 'see docs/reference/modules/ for the values that each field can have',
    });
  }
}

/**
 * Returns the payloads of the operations of one kind, such as `transfer`, in order. It is the inverse of
 * {@link operationOf}, for transactions that others have signed.
 */
export const payloadsOf = <P>(
  { kind, schema }: Pick<OperationDefinition<P>, 'kind' | 'schema'>,
  operations: readonly Operation[],
): P[] =>
  operations.flatMap(operation => {
    const payload = operation.kind === kind ? decode(schema, operation.payload) : null;
    return payload?.ok ? [payload.value] : [];
  });

/** Finds the invalid field of a payload: the last one that `schema` reads before it fails. */
function refusedField<P>(schema: OperationDefinition<P>['schema'], payload: P): string {
  let field = 'its payload';
  const get = (fields: object, name: string) => {
    field = name;
    return Reflect.get(fields, name);
  };
  try {
    encode(schema, new Proxy(payload as object, { get }) as P);
  } catch {}
  return field;
}

/** The content of a transaction before it is signed. */
export interface Draft {
  readonly chainId: ChainId;
  readonly sender: Address;
  /**
   * Unix time in ms. The transaction cannot be recorded in a block with a later time. {@link validUntilOf} computes
   * one.
   */
  readonly validUntil: Millis;
  /** The operations, in order. If one is refused, none takes effect. */
  readonly operations: readonly Operation[];
  /** Id of a transaction that must be recorded before this one. */
  readonly after?: TransactionId | null | undefined;
}

/**
 * Creates the body of a transaction. A random salt gives it an id of its own, even if another transaction has the same
 * content. Throws a {@link FaultError} with the code BAD_VALUE if there are no operations, or more than
 * {@link OPERATIONS_MAX}.
 */
export function createTransactionBody(draft: Draft, entropy: Entropy = randomBytes): TransactionBody {
  const { length } = draft.operations;
  if (length === 0 || length > OPERATIONS_MAX)
    throw new FaultError({
      code: 'BAD_VALUE',
      message: `a transaction has 1 to ${OPERATIONS_MAX} operations, not ${length}`,
      hint: length === 0 ? 'add an operation' : 'split them into several transactions',
    });
  return { ...draft, after: draft.after ?? null, salt: entropy(SALT_BYTES) };
}

/**
 * Signs a transaction. `keys` must be different keys of the sender, exactly as many as its threshold: the ledger
 * refuses more as well as fewer.
 */
export function signTransaction(body: TransactionBody, keys: readonly SecretKey[]): IdentifiedTransaction {
  return keys.reduce<IdentifiedTransaction>(addSignature, identify({ body, signatures: [] }));
}

/** Signs a transaction of an account that needs a single signature. */
export const signBody = <K extends SigningKey>(body: TransactionBody, key: K): Signed<K, IdentifiedTransaction> =>
  addSignature({ body, signatures: [] }, key);

/** Adds the signature of another key to a transaction. If that key has signed before, its signature is replaced. */
export function addSignature<K extends SigningKey>(transaction: Transaction, key: K): Signed<K, IdentifiedTransaction> {
  const { body } = transaction;
  return withSignatureOf(key, transactionSigningBytes(body.chainId, transactionId(body)), signature =>
    withSignature(transaction, { key: publicKeyFor(key), signature }),
  );
}

/** The same as {@link addSignature}, with a signature that exists already. */
export function withSignature({ body, signatures }: Transaction, added: KeySignature): IdentifiedTransaction {
  const others = signatures.filter(signature => signature.key !== added.key);
  return identify({ body, signatures: [...others, added].sort((a, b) => compareText(a.key, b.key)) });
}

/** Default validity of a transaction, in ms. */
export const VALID_MS = 5 * 60 * 1000;
/** How far ahead of a node's clock the local clock can move `validUntil`, in ms. */
const AHEAD_MS_MAX = 4 * 60 * 1000;

/**
 * The `validUntil` of a transaction that is sent now and is to be valid for `validMs`. All values are in ms. `nodeNow`
 * is the time of a node (`now` of `chain_getStatus`), `now` that of the local clock. The local clock only counts as far
 * as it agrees with the node's, so that a wrong one does not move `validUntil` out of the range that the ledger
 * accepts.
 */
export function validUntilOf(nodeNow: Millis, now: Millis, validMs: number = VALID_MS): Millis {
  return Math.min(Math.max(now, nodeNow), nodeNow + AHEAD_MS_MAX) + validMs;
}

/**
 * Creates and signs a transaction to be sent now. Either all of its operations take effect, or none. For accounts that
 * need a single signature; for others, see {@link createTransactionBody} and {@link signTransaction}.
 *
 * `status` is a recent result of `chain_getStatus`. The transaction can be recorded for `validMs`, five minutes by
 * default. Throws a {@link FaultError} with the code BAD_VALUE if there are no operations, or too many. With a
 * key in a vault, it returns a promise.
 */
export function signOperations<K extends SigningKey>(
  { chainId, now }: Pick<ChainStatus, 'chainId' | 'now'>,
  { address: sender, key }: Signatory<K>,
  operations: readonly Operation[],
  validMs?: number,
): Signed<K, IdentifiedTransaction> {
  const validUntil = validUntilOf(Date.parse(now), Date.now(), validMs);
  return signBody(createTransactionBody({ chainId, sender, validUntil, operations }), key);
}
