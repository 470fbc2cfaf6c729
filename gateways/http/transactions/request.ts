/** The body of a transaction: its schema, and the operations that it stands for. */

import * as v from 'valibot';
import { CALL_BY_NAME } from '../../../cli/auth/kinds.ts';
import { onceValue } from '../../../client/idempotency/idempotency.ts';
import { payloadsOf } from '../../../client/transactions/transaction.ts';
import { isOfInstalledModule } from '../../../ledger/module/installed.ts';
import { type LedgerModule, operationsByKind } from '../../../ledger/module/module.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { idempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { OPERATIONS_MAX, type Operation, TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { linking } from '../../../modules/evm/cli/addresses.ts';
import { callOperation } from '../../../modules/evm/cli/invocation.ts';
import { type ContractCall, contractCall, invocationOf } from '../../../modules/evm/http/module.ts';
import { fingerprintOf, installedEncoder, unknownKind } from '../../../modules/installed/http/operations.ts';
import type { Declarations } from '../../../modules/installed/rules/declarations.ts';
import { payloadSchema, schemaOf } from '../../../node/rpc/openrpc/payloads.ts';
import { exampleOf } from '../../../node/rpc/openrpc/structure.ts';
import { kindFault, type Scope } from '../../../server/auth/scopes.ts';
import { fault } from '../../../server/errors.ts';
import { addressText, named, note, showing } from '../../../server/schemas.ts';
import type { Ledger } from '../ledger.ts';
import { checked } from '../server/input.ts';
import { Problem, refusal } from '../server/problem.ts';
import type { Intent } from './outcomes.ts';
import { encodeDeclared, encodePayload } from './payload.ts';

/** The idempotency key takes one operation. */
const listOf = <S extends v.GenericSchema>(operation: S) =>
  v.strictObject({
    operations: note(
      'They take effect in this order, all of them or none.',
      v.pipe(v.array(operation), v.minLength(1), v.maxLength(OPERATIONS_MAX - 1)),
    ),
  });

export const requestBody = listOf(v.strictObject({ kind: v.string(), payload: v.unknown() }));

/** Examples are made from shapes, which do not know the form of every text. One that would be refused is left out. */
function variantOf(kind: string, payload: v.GenericSchema, check: (example: unknown) => unknown): v.GenericSchema {
  const variant = v.strictObject({ kind: v.literal(kind), payload });
  try {
    check(exampleOf(payload));
    return showing({ kind, payload: exampleOf(payload) }, variant);
  } catch (error) {
    if (error instanceof Problem) return variant;
    throw error;
  }
}

/** {@link requestBody} with the type of each payload. */
export function typedRequestBody(
  modules: readonly LedgerModule[],
  installed: readonly Declarations[] = [],
): v.GenericSchema {
  const variants = modules
    .flatMap(({ operations }) => operations)
    .map(each => variantOf(each.kind, payloadSchema(each, true), example => encodePayload(each.schema, example, '')));
  variants.push(variantOf(CALL_BY_NAME, contractCall, example => checked(contractCall, example)));
  for (const { kind, text, payload, hasSigners } of installed.flatMap(({ operations }) => operations)) {
    const signers = hasSigners ? ' It takes effect once enough members have sent the same.' : '';
    const schema = note(`${text || `The payload of ${kind}.`}${signers}`, schemaOf(payload, true));
    variants.push(variantOf(kind, schema, example => encodeDeclared(payload, example, '')));
  }
  const operation = named(
    'Operation',
    'One change of the ledger. `kind` decides what `payload` has.',
    v.union(variants),
  );
  const payment = { kind: 'tokens.transfer', payload: { token: 'QRT', to: exampleOf(addressText), amount: '1250' } };
  return named(
    'TransactionRequest',
    'The operations of a transaction.',
    showing({ operations: [payment] }, listOf(operation)),
  );
}

interface Step {
  /** What is hashed. It does not depend on what is published or installed, which can change between retries. */
  readonly operation: Operation;
  readonly call?: ContractCall;
  /** Of an installed module. It is checked only while the key has no outcome. */
  readonly unchecked?: { readonly payload: unknown };
}

function callStep(payload: unknown, pointer: string): Step {
  const call = checked(contractCall, payload, pointer);
  const text = JSON.stringify([call.contract, call.function, call.arguments ?? [], call.value ?? '0']);
  return { operation: { kind: CALL_BY_NAME, payload: utf8(text) }, call };
}

/** Links come first, so that the caller's operations are the last ones of the transaction. */
async function operationsOf(steps: readonly Step[], ledger: Ledger, kinds: readonly string[]): Promise<Operation[]> {
  // The caller may just have published the contract, or created the token, through another gateway.
  const rpc = steps.some(({ call }) => call) ? await ledger.catchUp({}) : ledger.rpc;
  const accounts = new Set<Address>();
  const operations: Operation[] = [];
  const encodeInstalled = installedEncoder(ledger, kinds);
  for (const [i, { operation, call, unchecked }] of steps.entries()) {
    if (unchecked !== undefined) {
      operations.push(await encodeInstalled(operation.kind, unchecked.payload, `/operations/${i}`));
      continue;
    }
    const invocation = call && (await invocationOf(rpc, call, `/operations/${i}/payload`));
    for (const account of invocation?.accounts ?? []) accounts.add(account);
    operations.push(invocation ? callOperation(invocation) : operation);
  }
  if (accounts.size + operations.length < OPERATIONS_MAX) return [...linking([...accounts]), ...operations];
  throw refusal(fault('TOO_MANY_OPERATIONS', 'the calls name too many accounts, each of which takes an operation'));
}

/** Any other text cannot be hashed as a kind. */
const KIND_FORM = /^(?=.{1,48}$)[a-z]+\.[a-z][a-zA-Z]*$/;

export type ReadRequest = (body: v.InferInput<typeof requestBody>, scopes: readonly Scope[]) => Intent;

/** The function that it returns throws a problem unless the body is valid, and the scopes allow all of it. */
export function requestReader(modules: readonly LedgerModule[], ledger: Ledger, account: Address): ReadRequest {
  const definitions = operationsByKind(modules);
  const kinds = [...definitions.keys(), CALL_BY_NAME];
  const reserved = idempotencyKey(account, '');

  function checkKeys(operation: Operation, pointer: string): void {
    const [changed] = [...payloadsOf(put, [operation]), ...payloadsOf(remove, [operation])];
    if (!changed?.key.startsWith(reserved)) return;
    const message = `the keys below ${reserved} record the outcomes of requests`;
    throw new Problem(403, { code: 'KEY_RESERVED', message, hint: 'use another key' }, { pointer: `${pointer}/key` });
  }

  function stepOf(kind: string, payload: unknown, pointer: string, scopes: readonly Scope[]): Step {
    const definition = definitions.get(kind);
    const isInstalled = KIND_FORM.test(kind) && isOfInstalledModule(kind);
    if (definition === undefined && kind !== CALL_BY_NAME && !isInstalled) throw unknownKind(kind, pointer, kinds);
    const forbidden = kindFault(scopes, kind);
    if (forbidden !== null) throw new Problem(403, forbidden, { pointer: `${pointer}/kind` });
    if (isInstalled) return { operation: { kind, payload: fingerprintOf(payload) }, unchecked: { payload } };
    if (definition === undefined) return callStep(payload, `${pointer}/payload`);
    const operation = { kind, payload: encodePayload(definition.schema, payload, `${pointer}/payload`) };
    checkKeys(operation, `${pointer}/payload`);
    return { operation };
  }

  return (body, scopes) => {
    const steps = body.operations.map(({ kind, payload }, i) => stepOf(kind, payload, `/operations/${i}`, scopes));
    const bytes = steps.reduce((sum, { operation }) => sum + operation.payload.length, 0);
    if (bytes > TRANSACTION_BYTES_MAX)
      throw refusal(fault('TRANSACTION_TOO_LARGE', `the operations have more than ${TRANSACTION_BYTES_MAX} bytes`));
    return {
      hash: onceValue(steps.map(({ operation }) => operation)),
      bytes,
      operations: () => operationsOf(steps, ledger, kinds),
    };
  };
}
