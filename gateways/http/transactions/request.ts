/** The body of a transaction: its schema, and the operations that it stands for. */

import * as v from 'valibot';
import type { ModuleDeclarations } from '../../../client/api.ts';
import { onceValue } from '../../../client/idempotency/idempotency.ts';
import { payloadsOf } from '../../../client/transactions/transaction.ts';
import { operationsByKind } from '../../../ledger/module/module.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { idempotencyKey } from '../../../ledger/system/kv/idempotency.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { OPERATIONS_MAX, type Operation, TRANSACTION_BYTES_MAX } from '../../../ledger/types/transaction.ts';
import { payloadSchema } from '../../../node/rpc/openrpc/payloads.ts';
import { exampleOf } from '../../../node/rpc/openrpc/structure.ts';
import { kindFault, type Scope } from '../../../server/auth/scopes.ts';
import { fault } from '../../../server/errors.ts';
import { addressText, named, note, showing } from '../../../server/schemas.ts';
import type { DescribedKind, Gateway, Translate, Translator } from '../module-http.ts';
import { Problem, refusal, unknownKind } from '../server/problem.ts';
import type { Intent } from './outcomes.ts';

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
function variantOf({ kind, payload, check }: DescribedKind): v.GenericSchema {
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
  gateway: Gateway,
  translators: readonly Translator[],
  declared: readonly ModuleDeclarations[],
): v.GenericSchema {
  const ofRules = gateway.rules
    .flatMap(({ operations }) => operations)
    .map(
      (each): DescribedKind => ({
        kind: each.kind,
        payload: payloadSchema(each, true),
        check: example => gateway.payloads.encode(each.schema, example, ''),
      }),
    );
  const variants = [...ofRules, ...translators.flatMap(each => each.describe(gateway, declared))].map(variantOf);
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
  /** What is hashed. If there is a translator, its payload is only the fingerprint of `json`. */
  readonly operation: Operation;
  readonly translator?: Translator;
  readonly json?: unknown;
}

/** Preparations come first, so that the caller's operations are the last ones of the transaction. */
async function operationsOf(
  steps: readonly Step[],
  begin: (translator: Translator) => Translate,
): Promise<Operation[]> {
  const begun = new Map<Translator, Translate>();
  const preparations: Operation[] = [];
  const operations: Operation[] = [];
  for (const [i, { operation, translator, json }] of steps.entries()) {
    const translate = translator && begun.getOrInsertComputed(translator, begin);
    const translation = translate && (await translate(operation.kind, json, `/operations/${i}`));
    preparations.push(...(translation?.preparations ?? []));
    operations.push(translation?.operation ?? operation);
  }
  if (preparations.length + operations.length < OPERATIONS_MAX) return [...preparations, ...operations];
  throw refusal(fault('TOO_MANY_OPERATIONS', 'the calls name too many accounts, each of which takes an operation'));
}

export type ReadRequest = (body: v.InferInput<typeof requestBody>, scopes: readonly Scope[]) => Intent;

/** The function that it returns throws a problem unless the body is valid, and the scopes allow all of it. */
export function requestReader(gateway: Gateway, translators: readonly Translator[]): ReadRequest {
  const definitions = operationsByKind(gateway.rules);
  const kinds = [...definitions.keys(), ...translators.flatMap(each => each.kinds)];
  const reserved = idempotencyKey(gateway.wallet.address, '');

  function checkKeys(operation: Operation, pointer: string): void {
    const [changed] = [...payloadsOf(put, [operation]), ...payloadsOf(remove, [operation])];
    if (!changed?.key.startsWith(reserved)) return;
    const message = `the keys below ${reserved} record the outcomes of requests`;
    throw new Problem(403, { code: 'KEY_RESERVED', message, hint: 'use another key' }, { pointer: `${pointer}/key` });
  }

  function stepOf(kind: string, payload: unknown, pointer: string, scopes: readonly Scope[]): Step {
    const definition = definitions.get(kind);
    const translator = definition ? undefined : translators.find(each => each.takes(kind));
    if (definition === undefined && translator === undefined) throw unknownKind(kind, pointer, kinds);
    const forbidden = kindFault(scopes, kind);
    if (forbidden !== null) throw new Problem(403, forbidden, { pointer: `${pointer}/kind` });
    if (translator !== undefined)
      return { operation: { kind, payload: translator.fingerprint(payload, pointer) }, translator, json: payload };
    const operation = { kind, payload: gateway.payloads.encode(definition!.schema, payload, `${pointer}/payload`) };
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
      operations: () => operationsOf(steps, translator => translator.begin(gateway, kinds)),
    };
  };
}
