import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import * as v from 'valibot';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { RESPONSE_BYTES_MAX } from '../../../../client/rpc/response-size.ts';
import { err, FaultError, ok } from '../../../../ledger/types/errors.ts';
import { diskFault, storeDamaged } from '../../../../node/home/disk-faults.ts';
import { inProcessClient } from '../../../../node/rpc/http/in-process-client.ts';
import { BATCH_CALLS_MAX, type Dispatcher, respond } from '../../../../node/rpc/json-rpc.ts';
import { type CallContext, method } from '../../../../node/rpc/method.ts';
import { ERRORS, errorObject, fault, httpStatus, refusalFault } from '../../../../server/errors.ts';
import { TokenBucket } from '../../../../server/scheduling/limiter.ts';
import { createSlices } from '../../../../server/scheduling/scheduler.ts';
import { integer } from '../../../../server/schemas.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { useFastClock } from '../fast-clock.ts';
import { unlimited } from './context.ts';

const MEGABYTE = 1024 * 1024;
const executed: string[] = [];
const errors: unknown[] = [];

const list = [
  method({
    name: 'test_echo',
    summary: 'Returns its parameters.',
    params: {
      text: v.pipe(v.string(), v.description('a text')),
      count: v.optional(integer('an integer from 0 to 9', 0, 9)),
    },
    result: v.unknown(),
    handler(params) {
      executed.push(params.text);
      return ok(params);
    },
  }),
  method({
    name: 'test_either',
    summary: 'Takes a height or an id.',
    params: {
      height: v.optional(v.pipe(v.number(), v.integer())),
      id: v.optional(v.string()),
      full: v.optional(v.boolean()),
    },
    positions: [['height', 'id'], ['full']],
    result: v.unknown(),
    handler: params => ok(params),
  }),
  method({
    name: 'test_megabyte',
    summary: 'Returns a large result.',
    params: { of: v.string() },
    result: v.string(),
    handler: ({ of }) => ok(of.repeat(MEGABYTE)),
  }),
  method({
    name: 'test_slow',
    summary: 'Records when it is called and when its result is presented.',
    params: {},
    result: v.unknown(),
    handler() {
      executed.push('called');
      return ok({ toJSON: () => executed.push('presented') });
    },
  }),
  method({
    name: 'test_fail',
    summary: 'Fails in the given way.',
    params: { how: v.string() },
    result: v.null(),
    handler({ how }) {
      if (how === 'result') return err(fault('NOT_FOUND', 'no such thing'));
      if (how === 'fault') throw new FaultError(fault('BUSY', 'too much'));
      if (how === 'damage') throw storeDamaged('/secret', 'a wrong checksum');
      if (how === 'database') throw diskFault('STORE_FAILED', '/secret', new Error('permission denied'));
      if (how === 'swap') throw diskFault('SWAP_READ_FAILED', '/secret', new Error('i/o error'));
      if (how === 'bigint') return ok(1n as unknown as null);
      if (how === 'later') return Promise.reject(new Error('secret at /somewhere/file.ts:1'));
      throw new Error('secret at /somewhere/file.ts:1');
    },
  }),
];

const dispatcher: Dispatcher = {
  methods: new Map(list.map(each => [each.name, each])),
  slices: createSlices(),
  recordCall: () => {},
  recordError: (_name, error) => void errors.push(error),
};

const raw = async (text: string, context: CallContext = unlimited) => (await respond(text, dispatcher, context)).text;
const request = async (request: unknown) => JSON.parse((await raw(JSON.stringify(request)))!);
const call = (name: string, params?: unknown, id: unknown = 1) => ({ jsonrpc: '2.0', method: name, params, id });

describe('a hundred calls whose wait ends at the same time', () => {
  /** Ends their wait. Presenting a result takes `presentMs`. */
  async function endWaits(presentMs: number, context = unlimited) {
    const counts = { waiting: 0, presented: 0 };
    useFastClock(() => counts.presented * presentMs);
    const end = Promise.withResolvers<void>();
    const wait = method({
      name: 'test_wait',
      summary: 'Waits.',
      params: {},
      result: v.unknown(),
      async handler() {
        counts.waiting++;
        await end.promise;
        return ok({ toJSON: () => ++counts.presented });
      },
    });
    const own = { ...dispatcher, methods: new Map([[wait.name, wait]]), slices: createSlices() };
    const response = respond(JSON.stringify(new Array(100).fill(call('test_wait'))), own, context);
    await nextTurn();
    expect(counts.waiting).toBe(100);
    // Other work is queued.
    void own.slices.nextSlice();
    end.resolve();
    await new Promise(resolve => process.nextTick(resolve));
    return { counts, answers: response.then(({ text }) => JSON.parse(text!)) };
  }

  test('are answered at once if their results are small', async () => {
    expect((await endWaits(0.01)).counts.presented).toBe(100);
  });

  test('are answered over many turns of the event loop if their results are large', async () => {
    const { counts, answers } = await endWaits(4);
    for (let before = 0; before < 100; await nextTurn()) {
      expect(counts.presented - before).toBeLessThanOrEqual(4);
      before = counts.presented;
    }
    expect(await answers).toMatchObject(Array.from({ length: 100 }, (_, i) => ({ result: i + 1 })));
  });

  test('cost nothing more once they are cancelled, and say that they were executed', async () => {
    const context = { ...unlimited };
    const { counts, answers } = await endWaits(4, context);
    context.isCancelled = true;
    expect((await answers).at(-1).error.data).toMatchObject({ code: 'BUSY', executed: true });
    expect(counts.presented).toBe(2);
  });
});

describe('an invalid request is answered with an error', () => {
  test.each([
    ['nothing', '', -32700, null],
    ['half an object', '{"jsonrpc": "2.0"', -32700, null],
    ['a byte order mark', '\ufeff{}', -32700, null],
    ['two values', '{} {}', -32700, null],
    ['a number', '1', -32600, null],
    ['null', 'null', -32600, null],
    ['an array in a batch', '[[]]', -32600, null],
    ['no version', '{"method": "test_echo", "id": 1}', -32600, 1],
    ['another version', '{"jsonrpc": "1.0", "method": "test_echo", "id": 1}', -32600, 1],
    ['a version that is a number', '{"jsonrpc": 2.0, "method": "test_echo", "id": 1}', -32600, 1],
    ['no method', '{"jsonrpc": "2.0", "id": "a"}', -32600, 'a'],
    ['params that are a text', '{"jsonrpc": "2.0", "method": "test_echo", "params": "a", "id": 1}', -32600, 1],
    ['params that are null', '{"jsonrpc": "2.0", "method": "test_echo", "params": null, "id": 1}', -32600, 1],
    ['an id with a fraction', '{"jsonrpc": "2.0", "method": "test_echo", "id": 1.5}', -32600, null],
    ['an id beyond a double', '{"jsonrpc": "2.0", "method": "test_echo", "id": 9007199254740993}', -32600, null],
    ['an infinite id', '{"jsonrpc": "2.0", "method": "test_echo", "id": 1e999}', -32600, null],
    ['an id that is an object', '{"jsonrpc": "2.0", "method": "test_echo", "id": {}}', -32600, null],
    ['an id that is true', '{"jsonrpc": "2.0", "method": "test_echo", "id": true}', -32600, null],
    ['an id of 257 characters', `{"jsonrpc": "2.0", "method": "test_echo", "id": "${'x'.repeat(257)}"}`, -32600, null],
    ['an id that is not valid Unicode', '{"jsonrpc": "2.0", "method": "test_echo", "id": "\\ud800"}', -32600, null],
    ['an unclosed array', '['.repeat(40_000), -32700, null],
    [
      'very deep params',
      `{"jsonrpc":"2.0","method":"test_echo","id":1,"params":${'['.repeat(40_000)}${']'.repeat(40_000)}}`,
      -32602,
      1,
    ],
    [
      'a method named like a property of every object',
      '{"jsonrpc": "2.0", "method": "constructor", "id": 1}',
      -32601,
      1,
    ],
  ])('%s', async (_what, text, code, id) => {
    const answer = JSON.parse((await raw(text))!);
    const { error, ...rest } = Array.isArray(answer) ? answer[0] : answer;
    expect(rest).toEqual({ jsonrpc: '2.0', id });
    expect(error.code).toBe(code);
    expect(error.data.code).toMatch(/^[A-Z_]+$/);
    expect(error.data.hint).not.toBe('');
  });

  test('an id is returned as it was sent', async () => {
    for (const id of [0, -1, 2 ** 53 - 1, 'a', '', null, 'ü"\\\n'])
      expect((await request(call('test_echo', { text: 'x' }, id))).id).toBe(id);
  });
});

describe('parameters can be given', () => {
  test.each([
    ['by name', { text: 'a', count: 1 }, { text: 'a', count: 1 }],
    ['by position', ['a', 1], { text: 'a', count: 1 }],
    ['with null for an optional one', ['a', null], { text: 'a' }],
  ])('%s', async (_how, params, result) => {
    expect((await request(call('test_echo', params))).result).toEqual(result);
  });

  test.each([
    ['missing', {}, 'parameter text is missing: it must be a text', 'docs/reference/rpc.md'],
    ['null for a required one', { text: null }, 'parameter text is wrong: it must be a text', 'docs/reference/rpc.md'],
    ['of a wrong type', { text: 1 }, 'parameter text is wrong: it must be a text', 'docs/reference/rpc.md'],
    [
      'out of bounds',
      ['a', 10],
      'parameter count is wrong: it must be an integer from 0 to 9',
      'docs/reference/rpc.md',
    ],
    ['misspelt', { txt: 'a' }, 'unknown parameter "txt"', 'did you mean text?'],
    ['unknown', { text: 'a', completely: 1 }, 'unknown parameter "completely"', 'the parameters are: text, count'],
    ['too many', ['a', 1, 2], '3 parameters are too many', 'the parameters are: text, count'],
  ])('are refused if %s', async (_how, params, message, hint) => {
    const { error } = await request(call('test_echo', params));
    expect(error).toMatchObject({ code: -32602, message, data: { code: 'INVALID_PARAMS' } });
    expect(error.data.hint).toContain(hint);
  });

  test('are refused if named like a property of every object', async () => {
    const text =
      '{"jsonrpc": "2.0", "method": "test_echo", "params": {"text": "a", "__proto__": {"count": 1}}, "id": 1}';
    expect(JSON.parse((await raw(text))!).error.message).toBe('unknown parameter "__proto__"');
  });

  test('by one position for two parameters of different types', async () => {
    expect((await request(call('test_either', [5, true]))).result).toEqual({ height: 5, full: true });
    expect((await request(call('test_either', ['x']))).result).toEqual({ id: 'x' });
    expect((await request(call('test_either', []))).result).toEqual({});
    expect((await request(call('test_either', [{}]))).error.message).toContain('parameter height is wrong');
  });
});

describe('errors', () => {
  test.each([
    ['result', -32004, 'NOT_FOUND', 'no such thing'],
    ['fault', -32006, 'BUSY', 'too much'],
    ['damage', -32603, 'STORE_DAMAGED', 'this node cannot use a part of its database'],
    ['database', -32603, 'STORE_FAILED', 'this node cannot use a part of its database'],
    ['swap', -32603, 'INTERNAL_ERROR', 'Internal error'],
    ['throw', -32603, 'INTERNAL_ERROR', 'Internal error'],
    ['later', -32603, 'INTERNAL_ERROR', 'Internal error'],
    ['bigint', -32603, 'INTERNAL_ERROR', 'Internal error'],
  ])('of a handler that fails by %s', async (how, code, word, message) => {
    const before = errors.length;
    const { error } = await request(call('test_fail', { how }));
    expect(error).toMatchObject({ code, message, data: { code: word } });
    expect(JSON.stringify(error)).not.toMatch(/secret|\.ts|stack/);
    expect(errors.length - before).toBe(how === 'result' ? 0 : 1);
  });

  test('of an unknown method suggest a similar one', async () => {
    expect((await request(call('test_ecoh'))).error.data.hint).toBe('did you mean test_echo?');
    expect((await request(call('x'.repeat(1_000)))).error.message.length).toBeLessThan(100);
  });

  test.each(Object.entries(ERRORS))('%s', (code, { number, status, hint }) => {
    const reserved = [-32700, -32600, -32601, -32602, -32603];
    expect(reserved.includes(number) || (number <= -32000 && number >= -32012), String(number)).toBe(true);
    expect(errorObject(fault(code as keyof typeof ERRORS, 'm', { data: { x: 1 } }))).toMatchObject({
      code: number,
      message: 'm',
      data: { code, hint, x: 1, ...(number === -32006 ? { retryAfterMs: 1_000 } : {}) },
    });
    expect(httpStatus(code)).toBe(status);
  });

  test('by a rule of the ledger keep their code', () => {
    expect(refusalFault({ code: 'EXPIRED', concerns: '1797762605611' }).data).toEqual({
      concerns: '2026-12-20T10:30:05.611Z',
    });
    const refusal = errorObject(refusalFault({ code: 'ACCOUNT_FROZEN', concerns: 'qr1x' }));
    expect(refusal).toMatchObject({ code: -32010, data: { code: 'ACCOUNT_FROZEN', concerns: 'qr1x' } });
    expect(refusal.data.hint).not.toBe('');
    expect(errorObject(refusalFault({ code: 'UNKNOWN_SENDER', concerns: 'qr1x' })).code).toBe(-32007);
    expect(httpStatus('ACCOUNT_FROZEN')).toBe(422);
  });

  test('have a code and a hint that data cannot replace', () => {
    const data = { code: 'X', hint: 'Y' };
    expect(errorObject({ code: 'NOT_FOUND', message: 'm', hint: 'h', data }).data).toEqual({
      code: 'NOT_FOUND',
      hint: 'h',
    });
  });
});

test('a page does not go on once its reader has disconnected, before or during a call', async () => {
  const context = { ...unlimited, isCancelled: false };
  const disconnect = vi.fn(() => ok(Object.assign(context, { isCancelled: true })));
  const client = inProcessClient(
    { ...dispatcher, methods: new Map([['chain_getStatus', { ...list[0]!, call: disconnect }]]) },
    context,
  );
  const during = client('chain_getStatus', {});
  await waitUntil(() => context.isCancelled);
  expect(await Promise.race([during, client('chain_getStatus', {}), nextTurn('pending')])).toBe('pending');
  expect(disconnect).toHaveBeenCalledOnce();
});

test('a page reserves memory for the transactions that it fetches together, not for all that it has read', async () => {
  const get = { ...list[0]!, call: () => ok({ raw: 'A'.repeat(100_000) }) };
  const tryReserve = vi.fn(() => true);
  const client = inProcessClient({ ...dispatcher, methods: new Map([['tx_get', get]]) }, { ...unlimited, tryReserve });
  for (let i = 0; i < 10; i++) await Promise.all(['a', 'b', 'c'].map(id => client('tx_get', { id })));
  expect(tryReserve.mock.calls).toEqual(new Array(3).fill([2_000_000]));
});

test.each([
  [300, true],
  [100_000, false],
])('a page whose reader has no memory left gets a transaction of %d characters: %s', async (length, isGiven) => {
  const get = { ...list[0]!, call: () => ok({ raw: 'A'.repeat(length) }) };
  const noRoom = { ...unlimited, tryReserve: () => false };
  const client = inProcessClient({ ...dispatcher, methods: new Map([['tx_get', get]]) }, noRoom);
  expect((await client('tx_get', { id: '' })).ok).toBe(isGiven);
});

test('other work can run before the search for a similar name, which can take long', async () => {
  let slices = 0;
  const scheduler = { shouldYield: () => slices === 0, nextSlice: async () => void slices++ };
  await respond(JSON.stringify(call('nothing')), { ...dispatcher, slices: scheduler }, unlimited);
  expect(slices).toBe(1);
});

test('a request with a million values is refused before it is parsed', async () => {
  const parse = vi.spyOn(JSON, 'parse');
  onTestFinished(() => parse.mockRestore());
  for (const text of ['['.repeat(1_000_000), '{"a":'.repeat(500_000), `{"a":[1${',1'.repeat(1_000_000)}]}`])
    expect(await raw(text)).toContain('REQUEST_TOO_LARGE');
  expect(parse).not.toHaveBeenCalled();
});

test.each([
  ['a long name', true, `{"${'a'.repeat(16_384)}" \n:0}`],
  ['a long name of quotation marks', true, JSON.stringify({ 'a\\': 0, ['"'.repeat(16_384)]: 0 })],
  ['a long name that ends with a backslash', true, JSON.stringify({ [`${'a'.repeat(16_384)}\\`]: 0 })],
  ['a million quotation marks', true, '"'.repeat(1_000_000)],
  ['a million backslashes', true, JSON.stringify('\\'.repeat(500_000))],
  ['the longest name', false, JSON.stringify({ ['a'.repeat(16_383)]: 0 })],
  ['a long value', false, JSON.stringify({ a: `${'a'.repeat(20_000)}":`, b: 0 })],
])('a request with %s is too large: %s', async (_, expected, text) => {
  expect((await raw(text))!.includes('REQUEST_TOO_LARGE')).toBe(expected);
});

describe('batches', () => {
  test('are answered in order, without responses to notifications', async () => {
    const calls = [
      call('test_echo', ['a'], 3),
      { jsonrpc: '2.0', method: 'test_echo', params: ['b'] },
      call('nothing', [], 1),
    ];
    executed.length = 0;
    expect((await request(calls)).map((each: { id: number }) => each.id)).toEqual([3, 1]);
    expect(executed).toEqual(['a', 'b']);
  });

  test('of a hundred thousand calls are refused with one error, and cost little memory', async () => {
    const text = `[${'1,'.repeat(99_999)}1]`;
    const before = process.memoryUsage().rss;
    for (let i = 0; i < 20; i++) {
      const answer = JSON.parse((await raw(text))!);
      expect(answer).toMatchObject({ error: { code: -32005, data: { code: 'REQUEST_TOO_LARGE' } }, id: null });
    }
    expect(process.memoryUsage().rss - before).toBeLessThan(200 * MEGABYTE);
  });

  test('present each result before the next call begins, so that other work can run in between', async () => {
    executed.length = 0;
    await request([call('test_slow'), call('test_slow')]);
    expect(executed).toEqual(['called', 'presented', 'called', 'presented']);
  });

  test('of one call above the maximum are refused', async () => {
    const answer = await request(new Array(BATCH_CALLS_MAX + 1).fill(1));
    expect(answer).toMatchObject({ error: { data: { code: 'BATCH_TOO_LARGE' } }, id: null });
  });

  test('of the maximum size are answered', async () => {
    const calls = Array.from({ length: BATCH_CALLS_MAX }, (_, id) => call('test_echo', ['a'], id));
    expect(await request(calls)).toHaveLength(BATCH_CALLS_MAX);
  });

  test('have a bounded response: calls beyond it are not executed, and return an error', async () => {
    executed.length = 0;
    const large = Array.from({ length: 40 }, (_, id) => call('test_megabyte', ['x'], id));
    const many = [...large, ...Array.from({ length: 200 }, (_, i) => call('test_echo', [`${i}`], 40 + i))];
    const text = (await raw(JSON.stringify(many)))!;
    expect(text.length).toBeLessThan(RESPONSE_BYTES_MAX + MEGABYTE);
    const answers = JSON.parse(text) as { id: number; result?: unknown; error?: { code: number } }[];
    expect(answers.map(each => each.id)).toEqual(many.map(each => each.id));
    expect(answers.filter(each => each.result !== undefined).length).toBe(15);
    expect(answers.slice(15).every(each => each.error?.code === -32005)).toBe(true);
    expect(executed.length).toBeLessThan(200);
    expect(text.match(/"executed":true/g)).toHaveLength(large.length - 15 + executed.length);
  });

  test('are answered as far as the quota for unread responses allows', async () => {
    const context = { ...unlimited, tryReserve: (bytes: number) => bytes <= MEGABYTE };
    const calls = Array.from({ length: 5 }, (_, id) => call('test_megabyte', [id === 2 ? 'xy' : ''], id));
    const answers = JSON.parse((await raw(JSON.stringify(calls), context))!) as { error?: unknown }[];
    const busy = { data: { code: 'BUSY', retryAfterMs: expect.any(Number), executed: true } };
    expect(answers.slice(0, 2).map(each => each.error)).toEqual([undefined, undefined]);
    expect(answers.slice(2)).toMatchObject([2, 3, 4].map(id => ({ id, error: busy })));
    const single = JSON.parse((await raw(JSON.stringify(call('test_megabyte', ['xy'], 7)), context))!);
    expect(single).toMatchObject({ id: 7, error: busy });
  });

  test('stop when the caller disconnects', async () => {
    const context = { ...unlimited };
    const calls = Array.from({ length: BATCH_CALLS_MAX }, (_, id) => call('test_echo', ['a'], id));
    executed.length = 0;
    const answered = raw(JSON.stringify(calls), context);
    context.isCancelled = true;
    await answered;
    expect(executed.length).toBeLessThan(BATCH_CALLS_MAX / 2);
  });

  test('do not start calls that were waiting when the server closed', async () => {
    const context = { ...unlimited };
    const close = async () => {
      context.isCancelled = true;
    };
    const scheduler = { shouldYield: () => !context.isCancelled, nextSlice: close };
    const text = JSON.stringify([call('test_echo', ['a'])]);
    executed.length = 0;
    const { text: answer } = await respond(text, { ...dispatcher, slices: scheduler }, context);
    expect(JSON.parse(answer!)).toMatchObject([{ id: 1, error: { data: { code: 'BUSY' } } }]);
    expect(executed).toEqual([]);
  });

  test('a single response is bounded by its size in bytes, too', async () => {
    const { error } = await request(call('test_megabyte', ['x'.repeat(16)]));
    expect(error.data.code).toBe('RESPONSE_TOO_LARGE');
    expect((await request(call('test_megabyte', ['ü'.repeat(9)]))).error.data.code).toBe('RESPONSE_TOO_LARGE');
    expect((await request(call('test_megabyte', ['x'.repeat(15)]))).error).toBeUndefined();
  });
});

describe('the memory of a request', () => {
  const noRoom = { ...unlimited, tryReserve: () => false };

  test.each([
    ['long', 'x'.repeat(5_000)],
    ['short, but has many values', Array(100).fill([])],
  ])('is reserved before any call is executed if the request is %s', async (_what, padding) => {
    const padded = { ...call('test_echo', ['a'], 7), padding };
    const error = { data: { code: 'BUSY' } };
    executed.length = 0;
    expect(JSON.parse((await raw(JSON.stringify(padded), noRoom))!)).toMatchObject({ id: 7, error });
    expect(JSON.parse((await raw(JSON.stringify([padded]), noRoom))!)).toMatchObject({ id: null, error });
    expect(executed).toEqual([]);
  });

  test('is not reserved for an ordinary call', async () => {
    expect(await raw(JSON.stringify(call('test_echo', ['x'.repeat(1_000)])), noRoom)).toContain('"result"');
  });
});

describe('the rate limit', () => {
  test('counts a batch of n calls as n, before any of them is executed', async () => {
    let now = 0;
    const bucket = new TokenBucket({ perSecond: 10, burst: 10 }, () => now);
    const context = {
      ...unlimited,
      charge(calls: number) {
        const retryAfterMs = bucket.admit(calls);
        return retryAfterMs === 0 ? null : fault('RATE_LIMITED', 'too much', { data: { retryAfterMs } });
      },
    };
    const batch = JSON.stringify(Array.from({ length: 30 }, (_, id) => call('test_echo', ['a'], id)));
    executed.length = 0;
    expect(JSON.parse((await respond(batch, dispatcher, context)).text!)).toHaveLength(30);
    expect(executed).toHaveLength(30);
    const refusal = await respond(JSON.stringify(call('test_echo', ['a'], 7)), dispatcher, context);
    expect(refusal.refused?.code).toBe('RATE_LIMITED');
    expect(JSON.parse(refusal.text!)).toMatchObject({ id: 7, error: { code: -32005, data: { retryAfterMs: 2_100 } } });
    expect(executed).toHaveLength(30);
    now = 2_100;
    expect((await respond(batch, dispatcher, context)).refused).toBeNull();
  });

  test('counts an invalid request as one call', async () => {
    const tooMany = JSON.stringify(Array.from({ length: 1_001 }, () => 0));
    for (const text of ['{', '[]', tooMany]) {
      let calls = 0;
      const charge = (more: number) => {
        calls += more;
        return fault('RATE_LIMITED', 'too much');
      };
      expect((await respond(text, dispatcher, { ...unlimited, charge })).refused?.code).toBe('RATE_LIMITED');
      expect(calls).toBe(1);
    }
  });
});

describe('any request', () => {
  const requestLike = fc.record(
    {
      jsonrpc: fc.oneof(fc.constant('2.0'), fc.jsonValue()),
      method: fc.oneof(fc.constantFrom('test_echo', 'test_either'), fc.string(), fc.jsonValue()),
      params: fc.oneof(
        fc.jsonValue(),
        fc.dictionary(fc.constantFrom('text', 'count', 'height', '__proto__'), fc.jsonValue()),
      ),
      id: fc.jsonValue(),
      more: fc.jsonValue(),
    },
    { requiredKeys: [] },
  );

  async function checkResponse(text: string): Promise<void> {
    const before = errors.length;
    const { text: answer } = await respond(text, dispatcher, unlimited);
    expect(errors.length).toBe(before);
    if (answer === null) return;
    const body = JSON.parse(answer);
    for (const each of Array.isArray(body) ? body : [body]) {
      expect(each.jsonrpc).toBe('2.0');
      expect('result' in each).not.toBe('error' in each);
      if (each.error) expect(each.error.code).not.toBe(-32603);
      expect(answer).not.toMatch(/\.ts:|at .*node/);
    }
  }

  test('is answered according to the specification, never with an internal error', async () => {
    await fc.assert(fc.property(fc.string({ unit: 'binary' }), checkResponse));
    await fc.assert(fc.property(fc.json(), checkResponse));
    await fc.assert(
      fc.property(requestLike, request => checkResponse(JSON.stringify(request))),
      { numRuns: 500 },
    );
    await fc.assert(fc.property(fc.array(requestLike), batch => checkResponse(JSON.stringify(batch))));
  });
});
