/** Makes sure that operations take effect at most once, however often they are signed and submitted. */
import { sha256 } from '#crypto';
import { idempotencyKey, isIdempotencyEntry, parseIdempotencyKey } from '../../ledger/system/kv/idempotency.ts';
import { ABSENT, isKey, KEY_BYTES_MAX, KEY_FORM } from '../../ledger/system/kv/key-value.ts';
import { put } from '../../ledger/system/kv/put.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { encode, list } from '../../ledger/types/codec.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../ledger/types/errors.ts';
import { OPERATIONS_MAX, type Operation, operation, type TransactionBody } from '../../ledger/types/transaction.ts';
import type { KeyChange, KeyValue } from '../api.ts';
import type { Rpc } from '../rpc/rpc.ts';
import { operationOf, payloadsOf } from '../transactions/transaction.ts';
import { toBase64 } from '../transactions/transaction-file.ts';
import { decodeName, encodeName, NAME_LENGTH_MAX } from './name.ts';

/**
 * The value that {@link once} stores under its key: the SHA-256 of the encoded `operations`. After a CONDITION_FAILED,
 * compare it with the value that `kv_get` returns to find out whether the same operations took effect, or others under
 * the same name.
 */
export const onceValue = (operations: readonly Operation[]): Bytes =>
  sha256(encode(list(operation, OPERATIONS_MAX), operations));

/** The key that {@link once} writes. Throws a {@link FaultError} with the code BAD_VALUE if the name is invalid. */
export function onceKey(under: string, name: string): string {
  const lengthMax = KEY_BYTES_MAX - idempotencyKey(under, '').length;
  const encoded = encodeName(name, lengthMax);
  if (encoded !== null && isKey(idempotencyKey(under, encoded))) return idempotencyKey(under, encoded);
  throw new FaultError({
    code: 'BAD_VALUE',
    message: `${JSON.stringify(name)} is not a valid name for what is to be done once`,
    hint:
      encoded === null
        ? `use one such as invoice-4711, of 1 to ${Math.min(lengthMax, NAME_LENGTH_MAX)} visible characters: ` +
          `it becomes part of a key of at most ${KEY_BYTES_MAX} bytes`
        : `it is added to ${JSON.stringify(under)}, which must be ${KEY_FORM}`,
  });
}

/**
 * Returns an operation that makes a transaction idempotent. Put it in front of `operations`: together they take effect
 * at most once under this `name`, however often they are signed and submitted. The ledger refuses later
 * attempts with CONDITION_FAILED at this operation. Throws a {@link FaultError} with the code BAD_VALUE if the name is
 * invalid, or if the transaction is full.
 *
 * `under` must be the address of the account that signs, or the key of a lock if the transaction begins with the
 * `guard` of that lock. Under any other prefix, other accounts could set the key first, or delete it. `name` becomes
 * part of a key of at most 200 characters, {@link encodeName encoded} unless it is printable ASCII without spaces.
 */
export function once(under: string, name: string, operations: readonly Operation[] = []): Operation {
  const key = onceKey(under, name);
  if (operations.length >= OPERATIONS_MAX)
    throw new FaultError({
      code: 'BAD_VALUE',
      message:
        `a transaction with a name for what is done once has at most ${OPERATIONS_MAX - 1} operations, ` +
        `not ${operations.length}`,
      hint:
        'the name takes one operation of its own: ' +
        'split the others into several transactions, each with another name',
    });
  return claimKey(key, onceValue(operations));
}

/** Writes an idempotency key, unless it exists. */
export const claimKey = (key: string, value: Bytes): Operation =>
  operationOf(put, { key, value, ttlMs: null, condition: ABSENT });

/** Whether a refused transaction may have found one of its idempotency keys written. */
export const mayBeTaken = ({ code }: { readonly code: string }): boolean => code === 'CONDITION_FAILED';

/** The idempotency key of a transaction: the name it was made of, and the value that marks the operations as done. */
export interface IdempotencyKey {
  readonly name: string;
  readonly key: string;
  readonly value: Bytes;
}

/** The idempotency keys that {@link once} put into `operations`. */
export const idempotencyKeysIn = (operations: readonly Operation[]): IdempotencyKey[] =>
  payloadsOf(put, operations).flatMap(({ key, value, condition }) =>
    condition?.type === 'absent' && isIdempotencyEntry(key, value)
      ? [{ name: decodeName(parseIdempotencyKey(key)!), key, value }]
      : [],
  );

/**
 * Returns what an idempotency key records, in base64, from an answer of `kv_get`; null if nothing was done under it.
 */
export function recordIn(answer: Result<KeyValue, Fault>): Result<string | null, Fault> {
  if (answer.ok) return ok(answer.value.value);
  if (answer.error.code !== 'NOT_FOUND') return answer;
  const { expiredValue } = answer.error.data ?? {};
  return ok(typeof expiredValue === 'string' ? expiredValue : null);
}

/** For `kv_getHistory`: the write of an idempotency key is its last change, unless it was deleted after its expiry. */
export const WRITE_AND_DELETION = 2;

export const writerIn = (changes: readonly KeyChange[]): string | null =>
  changes.find(({ value }) => value !== null)?.transaction ?? null;

/** `transaction` completed the operation; null if the node no longer knows which one did, or is too busy. */
export interface CompletedOnce extends IdempotencyKey {
  readonly transaction: string | null;
}

/**
 * Returns a result for each of `wanted`, in the same order: null if nothing was done under that key yet, or NAME_TAKEN
 * if something else was, with the id of that transaction in `data.transaction`.
 */
export async function findCompleted(
  rpc: Rpc,
  wanted: readonly IdempotencyKey[],
): Promise<Result<CompletedOnce | null, Fault>[]> {
  const entries = await rpc.callMany(
    'kv_get',
    wanted.map(({ key }) => ({ key })),
  );
  const records = entries.map(recordIn);
  const keys = wanted.flatMap(({ key }, i) => (records[i]!.ok && records[i]!.value !== null ? [key] : []));
  const changes = await rpc.callMany(
    'kv_getHistory',
    keys.map(key => ({ key, limit: WRITE_AND_DELETION })),
  );
  const ids = new Map(keys.map((key, i) => [key, changes[i]!.ok ? writerIn(changes[i]!.value.items) : null]));
  return wanted.map((asked, i) => {
    const record = records[i]!;
    if (!record.ok) return record;
    if (record.value === null) return ok(null);
    const completed = { ...asked, transaction: ids.get(asked.key) ?? null };
    return record.value === toBase64(asked.value) ? ok(completed) : err(nameTaken(completed));
  });
}

const nameTaken = ({ key, transaction }: CompletedOnce): Fault => ({
  code: 'NAME_TAKEN',
  message: `nothing was changed: ${key} was already used for something else`,
  hint: `see quorate kv history ${key}, and use another name to do this as well`,
  data: { transaction },
});

/**
 * Returns the idempotency keys of a transaction under which the same operations were already completed: all of them, or
 * none. Returns the fault NAME_TAKEN, or DONE_IN_PART if only some were, because the ledger would refuse the whole
 * transaction.
 */
export async function findCompletedIn(
  rpc: Rpc,
  { sender, operations }: Pick<TransactionBody, 'sender' | 'operations'>,
): Promise<Result<readonly CompletedOnce[], Fault>> {
  // Consider only keys below the sender's own address: others could have written any other key.
  const wanted = idempotencyKeysIn(operations).filter(written => written.key.startsWith(idempotencyKey(sender, '')));
  const completed: CompletedOnce[] = [];
  for (const result of await findCompleted(rpc, wanted)) {
    if (!result.ok) return result;
    if (result.value !== null) completed.push(result.value);
  }
  if (completed.length === 0 || completed.length === wanted.length) return ok(completed);
  const [{ name, transaction }] = completed as [CompletedOnce];
  const which = transaction === null ? name : `${name}, by transaction ${transaction}`;
  return err({
    code: 'DONE_IN_PART',
    message:
      `nothing was changed: ${completed.length} of ${wanted.length} operations were done before (${which}), ` +
      'and a transaction is all or nothing',
    hint: 'make a transaction of the others: quorate wallet send --file FILE --offline leaves out what was paid',
    data: { done: completed.map(done => ({ name: done.name, transaction: done.transaction })) },
  });
}
