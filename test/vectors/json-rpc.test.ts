import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import * as v from 'valibot';
import { describe, expect, test } from 'vitest';
import { ok } from '../../ledger/types/errors.ts';
import { type Dispatcher, respond } from '../../node/rpc/json-rpc.ts';
import { type Method, method } from '../../node/rpc/method.ts';
import { createSlices } from '../../server/scheduling/scheduler.ts';
import { hasSharedVectors, SHARED_FOLDER, VECTORS } from '../support/shared-vectors.ts';
import { unlimited } from '../unit/node/rpc/context.ts';

interface Vector {
  readonly name: string;
  readonly request: string;
  readonly response: unknown;
}

const numbers = Object.fromEntries(['a', 'b', 'c', 'd', 'e'].map(name => [name, v.optional(v.number())]));
/** A method that accepts numbers and returns null. */
const nullMethod = (name: string): Method =>
  method({ name, summary: name, params: numbers, result: v.null(), handler: () => ok(null) });

/** The methods that the examples in the specification call. */
const methods: Method[] = [
  method({
    name: 'subtract',
    summary: 'The difference.',
    params: { minuend: v.number(), subtrahend: v.number() },
    result: v.number(),
    handler: ({ minuend, subtrahend }) => ok(minuend - subtrahend),
  }),
  method({
    name: 'sum',
    summary: 'The sum.',
    params: numbers,
    result: v.number(),
    handler: params => ok(Object.values(params as Record<string, number>).reduce((sum, each) => sum + each, 0)),
  }),
  method({
    name: 'get_data',
    summary: 'Some data.',
    params: {},
    result: v.array(v.unknown()),
    handler: () => ok(['hello', 5]),
  }),
  nullMethod('update'),
  nullMethod('notify_hello'),
  nullMethod('notify_sum'),
];

const protocol: Dispatcher = {
  methods: new Map(methods.map(each => [each.name, each])),
  slices: createSlices(),
  recordCall: () => {},
  recordError: (_method, error) => {
    throw error;
  },
};

/** Reduces errors to their code. The specification does not define error messages, and ours have additional data. */
function comparable(response: unknown): unknown {
  if (Array.isArray(response)) return response.map(comparable);
  const { error, ...rest } = response as { error?: { code: number } };
  return error === undefined ? rest : { ...rest, error: error.code };
}

const vectors: readonly Vector[] = hasSharedVectors
  ? JSON.parse(readFileSync(join(SHARED_FOLDER, 'vectors/jsonrpc/jsonrpc-2.0-spec-examples.json'), 'utf8')).vectors
  : [];

describe('examples of the JSON-RPC 2.0 specification', VECTORS, () => {
  test('the file has all 15 examples', () => expect(vectors).toHaveLength(15));

  test.each(vectors)('$name', async ({ request, response }) => {
    const { text } = await respond(request, protocol, unlimited);
    if (response === null) expect(text).toBeNull();
    else expect(comparable(JSON.parse(text!))).toEqual(comparable(response));
  });
});
