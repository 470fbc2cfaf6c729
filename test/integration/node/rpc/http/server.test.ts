import { hash } from 'node:crypto';
import { once } from 'node:events';
import { IncomingMessage, request } from 'node:http';
import { connect, type Socket } from 'node:net';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { encodeTransaction } from '../../../../../ledger/types/transaction.ts';
import { listenFault } from '../../../../../node/home/listen-fault.ts';
import { BINARY_BODY_BYTES_MAX, BODY_BYTES_MAX } from '../../../../../node/rpc/http/api-routes.ts';
import { HttpContext } from '../../../../../node/rpc/http/server.ts';
import { LARGE_BYTES, LARGE_REQUEST_BYTES } from '../../../../../node/rpc/method.ts';
import { checkOrigin, hostName } from '../../../../../server/http/origin-check.ts';
import { PIECE_BYTES } from '../../../../../server/http/scheduled-socket.ts';
import { callerOf } from '../../../../../server/scheduling/caller.ts';
import { createSlices } from '../../../../../server/scheduling/scheduler.ts';
import { collectGarbage } from '../../../../support/garbage-collection.ts';
import { LONG } from '../../../../support/long.ts';
import { LINUX } from '../../../../support/needs.ts';
import { callSlices } from '../../../../support/scheduler.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import { type Json, rpcServer } from '../../../../unit/node/rpc/harness.ts';
import { base64Of, CHAIN, transferOf, WAITERS_MAX } from '../../../../unit/node/rpc/ledger.ts';

const rpc = await rpcServer({}, afterAll);

const STATUS = '{"jsonrpc":"2.0","id":1,"method":"chain_getStatus"}';
const json = async (response: Response): Promise<Json> => JSON.parse(await response.text());

/**
 * Stops the clock until the test ends, so that no rate limit recovers and no slice of time ends, however slow the
 * machine is.
 */
function stopClock(): void {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(performance.now());
  onTestFinished(() => clock.mockRestore());
}

/** Sends a request with exactly these headers. `fetch` would set Host and Origin itself. */
function send(
  url: string,
  method: string,
  headers: Record<string, string>,
  body = '',
): Promise<{ status: number; text: string; headers: Json }> {
  return new Promise((resolve, reject) => {
    const outgoing = request(
      url,
      { method, headers: { 'content-length': Buffer.byteLength(body), ...headers } },
      response => {
        let text = '';
        response.setEncoding('utf8').on('data', part => (text += part));
        response.on('end', () => resolve({ status: response.statusCode!, text, headers: response.headers }));
      },
    );
    outgoing.on('error', reject).end(body);
  });
}

describe('JSON-RPC over HTTP', () => {
  test.each([
    ['large', LARGE_REQUEST_BYTES],
    ['small', LARGE_REQUEST_BYTES - 1],
  ])('a %s request is parsed in its turn, and waits only once', async (_, bytes) => {
    const body = STATUS.padEnd(bytes);
    const steps: string[] = [];
    const { parse } = JSON;
    const spies = [
      vi.spyOn(callSlices(), 'shouldYield').mockImplementation(() => !steps.includes('turn')),
      vi.spyOn(callSlices(), 'nextSlice').mockImplementation(async () => void steps.push('turn')),
      vi.spyOn(JSON, 'parse').mockImplementation((text, reviver) => {
        if (text === body) steps.push('parsed');
        return parse(text, reviver);
      }),
    ];
    onTestFinished(() => {
      for (const each of spies) each.mockRestore();
    });
    expect(await json(await rpc.post(body))).toHaveProperty('result');
    expect(steps).toEqual(['turn', 'parsed']);
  });

  test.each([
    'application/json',
    'application/json; charset=utf-8',
    'application/json-rpc',
    'text/plain',
    'application/x-www-form-urlencoded',
    'application/octet-stream',
  ])('accepts the content type %s', async type => {
    const response = await rpc.post(STATUS, { 'content-type': type });
    expect(response.status).toBe(200);
    expect(response.headers.get('content-type')).toMatch(/^application\/json/);
    expect((await json(response)).result.chainId).toBe(CHAIN);
  });

  test('accepts requests without a content type', async () => {
    expect((await send(rpc.url, 'POST', {}, STATUS)).status).toBe(200);
  });

  test('answers a notification with an empty 204', async () => {
    const response = await rpc.post('{"jsonrpc":"2.0","method":"chain_getStatus"}');
    expect([response.status, await response.text()]).toEqual([204, '']);
  });

  test('sends the final heights and the fitness of the node with each response', async () => {
    const { ledger, post } = await rpcServer();
    const clock = vi.spyOn(performance, 'now');
    onTestFinished(() => clock.mockRestore());
    const heights = async () => (await post(STATUS)).headers.get('quorate-final-height');
    const { finalHeight } = ledger.chain;
    expect(await heights()).toBe(`${finalHeight} ${finalHeight}`);
    const wait = {
      jsonrpc: '2.0',
      id: 1,
      method: 'chain_getBlock',
      params: { height: finalHeight + 1, timeoutMs: 9_000 },
    };
    const waited = post(JSON.stringify(wait));
    await waitUntil(() => ledger.condition.waits.waiting === 1);
    ledger.record();
    expect((await waited).headers.get('quorate-final-height')).toBe(`${finalHeight} ${finalHeight + 1}`);
    ledger.condition.unready = 'no peers';
    clock.mockReturnValue(performance.now() + 1_000);
    expect(await heights()).toBe(`${finalHeight + 1} ${finalHeight + 1} not-ready`);
  });

  test('marks answers until the node has caught up completely before the call', async () => {
    const { ledger, post } = await rpcServer();
    const clock = vi.spyOn(performance, 'now');
    onTestFinished(() => clock.mockRestore());
    const markOf = async (response = post(STATUS)) =>
      (await response).headers.get('quorate-final-height')!.split(' ')[2];
    const aSecondLater = (blocksBehind: number) => {
      ledger.condition.blocksBehind = blocksBehind;
      clock.mockReturnValue(performance.now() + 1_001);
    };
    aSecondLater(1);
    expect(await markOf(), 'the last block is missing').toBe('not-ready');
    aSecondLater(3);
    const params = { height: ledger.chain.finalHeight + 1, timeoutMs: 9_000 };
    const slow = post(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'chain_getBlock', params }));
    await waitUntil(() => ledger.condition.waits.waiting === 1);
    aSecondLater(0);
    ledger.record();
    expect(await markOf(slow)).toBe('caught-up');
    expect(await markOf()).toBeUndefined();
    aSecondLater(1);
    expect(await markOf(), 'a new block is on its way').toBeUndefined();
  });

  test('answers a batch', async () => {
    const answers = await json(await rpc.post(`[${STATUS},1,${STATUS.replace('"id":1', '"id":2')}]`));
    expect(answers.map((each: Json) => [each.id, each.error?.code])).toEqual([
      [1, undefined],
      [null, -32600],
      [2, undefined],
    ]);
  });

  test.each([
    ['no body', ''],
    ['half a value', '{"jsonrpc":'],
    ['invalid UTF-8', Uint8Array.of(0x22, 0xff, 0x22)],
  ])('answers %s with a parse error', async (_what, body) => {
    const response = await rpc.post(body);
    expect(response.status).toBe(200);
    expect(await json(response)).toMatchObject({ id: null, error: { code: -32700 } });
  });

  test('refuses a body above its limit', async () => {
    const response = await rpc.post(' '.repeat(BODY_BYTES_MAX + 1));
    expect(response.status).toBe(413);
    expect(await json(response)).toMatchObject({ error: { code: -32005, data: { code: 'REQUEST_TOO_LARGE' } } });
    const fits = await rpc.post(STATUS + ' '.repeat(BODY_BYTES_MAX - STATUS.length));
    expect(fits.status).toBe(200);
  });

  test.each([
    ['a body above the limit', '/', '', 413],
    ['a path that does not exist', '/nowhere', 'Connection: close\r\n', 404],
    ['headers above the limit', '/', `X-Long: ${'x'.repeat(20_000)}\r\n`, 431],
  ])('answers %s also to a client that reads only after it has sent everything', async (_, path, headers, status) => {
    const body = Buffer.alloc(10 * BODY_BYTES_MAX);
    const socket = connect(Number(new URL(rpc.url).port), '127.0.0.1').pause();
    onTestFinished(() => void socket.destroy());
    socket.write(`POST ${path} HTTP/1.1\r\nHost: localhost\r\n${headers}Content-Length: ${body.length}\r\n\r\n`);
    await new Promise((resolve, reject) => socket.on('error', reject).write(body, resolve));
    expect(await text(socket)).toMatch(new RegExp(`^HTTP/1.1 ${status} `));
  });

  test('refuses a body of unknown length once it exceeds the limit of its path', async () => {
    const grow = async (path: string, bytes: number) => {
      const body = new Blob([new Uint8Array(bytes)]).stream();
      const response = await fetch(rpc.url + path, { method: 'POST', body, duplex: 'half' } as RequestInit);
      return [response.status, (await json(response)).error.data.code];
    };
    expect(await grow('/', BODY_BYTES_MAX + 1)).toEqual([413, 'REQUEST_TOO_LARGE']);
    expect(await grow('/v1/transactions', BINARY_BODY_BYTES_MAX + 1)).toEqual([413, 'REQUEST_TOO_LARGE']);
  });

  test('refuses a path that does not exist before the body arrives', async () => {
    const socket = connect(Number(new URL(rpc.url).port), '127.0.0.1');
    onTestFinished(() => void socket.destroy());
    let text = '';
    socket.setEncoding('utf8').on('data', part => (text += part));
    socket.write('POST /nowhere HTTP/1.1\r\nHost: localhost\r\nContent-Length: 3000000\r\n\r\n');
    await waitUntil(() => text.includes('NO_SUCH_PAGE'));
  });

  test.each(['/', '/health/ready', '/version', '/epcis/eventTypes', '/nowhere'])(
    'keeps proxies from answering %s in its place',
    async path => {
      expect((await fetch(rpc.url + path)).headers.get('cache-control')).toBe('no-cache');
    },
  );

  test('answers several requests on one connection, and ignores query parameters', async () => {
    const socket = connect(Number(new URL(rpc.url).port), '127.0.0.1');
    const request = (path: string) =>
      `POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${STATUS.length}\r\n\r\n${STATUS}`;
    let text = '';
    socket.setEncoding('utf8').on('data', part => (text += part));
    socket.write(request('/') + request('/?who=me'));
    await waitUntil(() => text.split('"result"').length === 3);
    socket.destroy();
    expect(text.match(/HTTP\/1\.1 200 OK/g)).toHaveLength(2);
    expect(text.match(/"result"/g)).toHaveLength(2);
  });

  test('sends headers that keep browsers from running or embedding a response, even for errors', async () => {
    const answers = [await rpc.post(STATUS), await send(rpc.url, 'POST', { host: 'evil.example' }, STATUS)];
    for (const { headers } of answers) {
      const header = (name: string) => (headers instanceof Headers ? headers.get(name) : headers[name]);
      expect(header('content-type')).toBe('application/json; charset=utf-8');
      expect(header('content-security-policy')).toBe("default-src 'none'; frame-ancestors 'none'");
      expect(header('x-content-type-options')).toBe('nosniff');
      expect(header('cross-origin-resource-policy')).toBe('same-origin');
    }
  });

  test('preserves text that is not ASCII', async () => {
    const body = { jsonrpc: '2.0', id: 'Ölmühle 🫒', method: 'chain_getStatus' };
    expect(await json(await rpc.post(JSON.stringify(body)))).toMatchObject({ id: 'Ölmühle 🫒' });
  });

  test('answers any bytes with a status below 500 and without a stack trace', async () => {
    await fc.assert(
      fc.property(
        fc.uint8Array({ maxLength: 200 }),
        fc.constantFrom('/', '/v1/transactions', '/nowhere'),
        async (bytes, path) => {
          const response = await fetch(rpc.url + path, { method: 'POST', body: new Uint8Array(bytes) });
          expect(response.status).toBeLessThan(500);
          expect(await response.text()).not.toMatch(/\.[tj]s:\d|node_modules|\n\s+at /);
        },
      ),
      { numRuns: 150 },
    );
  });

  test('returns no internal error for any parameters of any method', async () => {
    const names = rpc.methods.map(each => each.name).filter(name => !/ait$/.test(name));
    const params = fc.oneof(fc.array(fc.jsonValue(), { maxLength: 4 }), fc.dictionary(fc.string(), fc.jsonValue()));
    const cursor = fc.record({ limit: fc.integer(), cursor: fc.oneof(fc.string(), fc.base64String()) });
    await fc.assert(
      fc.property(fc.constantFrom(...names), fc.oneof(params, cursor), async (method, given) => {
        const answer = await json(await rpc.post(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params: given })));
        expect(answer.error?.code).not.toBe(-32603);
      }),
      { numRuns: 400 },
    );
  });
});

describe('access control and limits', () => {
  test.each([
    ['127.0.0.1:7401', true],
    ['10.1.2.3', true],
    ['[::1]:7401', true],
    ['localhost:7401', true],
    ['LOCALHOST', true],
    ['node0.localhost:80', true],
    ['node0:7401', true],
    ['evil.example', false],
    ['127.0.0.1.evil.example:7401', false],
    ['localhost.evil.example', false],
    ['node0.evil', false],
    ['', false],
    ['a b', false],
    ['[::1', false],
    ['user@localhost', false],
    ['localhost:7401/', false],
  ])('host %j is allowed: %s', (host, allowed) => {
    expect(checkOrigin({ host }, { hosts: ['node0'], origins: [] }) === null).toBe(allowed);
  });

  test('host names are compared without port and case', () => {
    expect([hostName('Node0:1'), hostName('[::1]:1'), hostName(':1')]).toEqual(['node0', '::1', null]);
    expect(checkOrigin({}, { hosts: [], origins: [] })?.code).toBe('HOST_REFUSED');
  });

  test.each([
    [undefined, true],
    ['http://127.0.0.1:7401', true],
    ['https://127.0.0.1:7401', true],
    ['http://127.0.0.1:7402', false],
    ['http://evil.example', false],
    ['null', false],
    ['', false],
    ['https://explorer.example', true],
    ['https://explorer.example.evil', false],
  ])('origin %j is allowed: %s', (origin, allowed) => {
    const refusal = checkOrigin(
      { host: '127.0.0.1:7401', origin },
      { hosts: [], origins: ['https://explorer.example'] },
    );
    expect(refusal === null).toBe(allowed);
    expect(checkOrigin({ host: '127.0.0.1:7401', origin }, { hosts: [], origins: ['*'] })).toBeNull();
  });

  test('an unknown host name is refused on every path', async () => {
    for (const path of ['/', '/health/live', '/nowhere']) {
      const response = await send(
        rpc.url + path,
        path === '/' ? 'POST' : 'GET',
        { host: 'evil.example' },
        path === '/' ? STATUS : '',
      );
      expect(response.status).toBe(403);
      expect(JSON.parse(response.text).error.data).toMatchObject({
        code: 'HOST_REFUSED',
        hint: expect.stringContaining('rpc.hosts'),
      });
    }
  });

  test('pages of other origins are refused, with and without a preflight', async () => {
    const headers = { origin: 'http://evil.example', 'content-type': 'text/plain' };
    const simple = await send(rpc.url, 'POST', headers, STATUS);
    expect([simple.status, JSON.parse(simple.text).error.data.code]).toEqual([403, 'ORIGIN_REFUSED']);
    const preflight = await send(rpc.url, 'OPTIONS', { ...headers, 'access-control-request-method': 'POST' });
    expect(preflight.status).toBe(403);
    expect(preflight.headers['access-control-allow-origin']).toBeUndefined();
  });

  test('pages of a configured origin are allowed', async () => {
    const open = await rpcServer({ origins: ['https://explorer.example'] });
    const headers = { origin: 'https://explorer.example', 'access-control-request-method': 'POST' };
    const preflight = await send(open.url, 'OPTIONS', { ...headers, 'access-control-request-headers': 'content-type' });
    expect(preflight.status).toBe(204);
    expect(preflight.headers['access-control-allow-origin']).toBe('https://explorer.example');
    const answer = await send(open.url, 'POST', headers, STATUS);
    expect([answer.status, answer.headers.vary]).toEqual([200, 'Origin']);
    expect(answer.headers['access-control-allow-origin']).toBe('https://explorer.example');
    expect(answer.headers['access-control-expose-headers']).toBe(
      'Link, Quorate-Final-Height, Quorate-Genesis, Quorate-Recorded-Since, Retry-After, WWW-Authenticate',
    );
    // Caches may serve this response to other origins as well.
    const plain = await send(open.url, 'POST', {}, STATUS);
    expect([plain.headers.vary, plain.headers['access-control-allow-origin']]).toEqual(['Origin', undefined]);
    expect((await send(open.url, 'POST', { origin: 'https://other.example' }, STATUS)).status).toBe(403);
  });

  test('callers are identified by address, and a /64 of IPv6 addresses is one caller', () => {
    expect(callerOf('127.0.0.1')).toEqual({ address: '127.0.0.1', loopback: true });
    expect(callerOf('::ffff:127.0.0.1')).toEqual({ address: '127.0.0.1', loopback: true });
    expect(callerOf('::1').loopback).toBe(true);
    expect(callerOf('10.0.0.1')).toEqual({ address: '10.0.0.1', loopback: false });
    expect(callerOf('2001:db8::1:2:3:4').address).toBe(callerOf('2001:db8::ffff').address);
    expect(callerOf('2001:db8:0:1::1').address).not.toBe(callerOf('2001:db8::1').address);
    expect(callerOf('::2').loopback).toBe(false);
    expect(callerOf(undefined).loopback).toBe(false);
  });

  test('calls beyond the rate limit get 429 with Retry-After', async () => {
    stopClock();
    const slow = await rpcServer({ limitLoopback: true, callsPerSecond: 5 });
    expect((await slow.post(`[${Array(20).fill(STATUS).join(',')}]`)).status).toBe(200);
    const refused = await slow.post(STATUS);
    expect(refused.status).toBe(429);
    expect(Number(refused.headers.get('retry-after'))).toBeGreaterThanOrEqual(1);
    expect(await json(refused)).toMatchObject({ id: 1, error: { code: -32005, data: { code: 'RATE_LIMITED' } } });
    const binary = await fetch(`${slow.url}/v1/transactions`, { method: 'POST', body: new Uint8Array(4) });
    expect(binary.status).toBe(429);
    expect(slow.throttled).toEqual(['rate', 'rate']);
    const events = await fetch(`${slow.url}/epcis/events`);
    expect([events.status, Number(events.headers.get('retry-after'))]).toEqual([429, expect.toSatisfy(s => s >= 1)]);
    const problem = await json(events);
    expect(problem).toMatchObject({ detail: problem.data.hint, data: { retryAfterMs: expect.any(Number) } });
  });

  test('callers on this machine are not limited by default', async () => {
    stopClock();
    const local = await rpcServer({ callsPerSecond: 1 });
    const answers = [await local.post(STATUS), await local.post(STATUS), await local.post(STATUS)];
    expect(answers.map(each => each.status)).toEqual([200, 200, 200]);
  });

  test('a tx_submitBatch of n transactions counts as n calls', async () => {
    stopClock();
    const slow = await rpcServer({ limitLoopback: true, callsPerSecond: 5 });
    const body = { jsonrpc: '2.0', id: 1, method: 'tx_submitBatch', params: [Array(50).fill('AAAA')] };
    expect((await json(await slow.post(JSON.stringify(body)))).result).toHaveLength(50);
    expect((await slow.post(STATUS)).status).toBe(429);
  });

  test('a small block counts as one call, even in full', async () => {
    const slow = await rpcServer({ limitLoopback: true, callsPerSecond: 1 });
    const block = '{"jsonrpc":"2.0","id":1,"method":"chain_getBlock","params":{"height":1,"full":true}}';
    const answers = await json(await slow.post(`[${Array(3).fill(block).join(',')}]`));
    expect(answers.map((each: Json) => each.result?.header.height)).toEqual([1, 1, 1]);
  });

  test('a proof counts as several calls', async () => {
    stopClock();
    const slow = await rpcServer({ limitLoopback: true, callsPerSecond: 5 });
    const { bundle } = await slow.call('state_getProof', { key: 'test/height', height: 2 });
    expect(bundle).not.toBe('');
    expect((await slow.post(STATUS)).status).toBe(429);
  });
});

describe('plain pages', () => {
  test('the front page shows the status, and its policy only allows its own style and scripts', async () => {
    const response = await fetch(rpc.url);
    const text = await response.text();
    expect(response.headers.get('content-type')).toMatch(/^text\/html/);
    expect(text).toContain(CHAIN);
    expect(text).toContain('Final height</dt><dd><a href="/block/2">2');
    expect(text).toContain('>Ready<');
    expect(text).not.toMatch(/https?:\/\//);
    const policy = response.headers.get('content-security-policy')!;
    expect(policy).toContain("default-src 'none'");
    expect(policy).not.toContain('unsafe');
    expect(policy).toContain("script-src 'self';");
    expect(text).not.toContain('<script>');
    const [, style] = /<style>(.*)<\/style>/s.exec(text)!;
    expect(policy).toContain(`style-src 'sha256-${hash('sha256', style!, 'base64')}'`);
    expect(response.headers.get('x-content-type-options')).toBe('nosniff');
    expect(response.headers.get('x-powered-by')).toBeNull();
  });

  test('the front page shows why the node is not ready, and which validators are alive', async () => {
    const { condition } = rpc.ledger;
    condition.unready = 'no peers <yet>';
    onTestFinished(() => {
      condition.unready = null;
    });
    const text = await (await fetch(rpc.url)).text();
    expect(text).toMatch(/Not ready:<\/strong> no peers &lt;yet&gt;</);
    expect(text).not.toContain('>Ready<');
    const states = [...text.matchAll(/<td data-name="State">(?:<span[^>]*>)?([^<]*)/g)].map(([, state]) => state);
    expect(states.toSorted()).toEqual(['alive', 'not known', 'not known', 'not known']);
  });

  test('the health checks report liveness and readiness', async () => {
    expect(await json(await fetch(`${rpc.url}/health/live`))).toEqual({ live: true });
    const ready = async (query = '') => {
      const response = await fetch(`${rpc.url}/health/ready${query}`);
      return [response.status, await json(response)];
    };
    expect(await ready()).toEqual([200, { ready: true, reasons: [], height: 2, blocksBehind: 0, syncing: false }]);
    rpc.ledger.condition.blocksBehind = 2;
    expect(await ready()).toMatchObject([
      503,
      {
        ready: false,
        reasons: [{ code: 'BEHIND', message: '2 blocks behind, 1 allowed: it catches up by itself' }],
        syncing: true,
      },
    ]);
    expect(await ready('?maxBlocksBehind=2')).toMatchObject([200, { ready: true }]);
    rpc.ledger.condition.unready = 'no peers';
    expect(await ready('?maxBlocksBehind=9')).toMatchObject([
      503,
      { reasons: [{ code: 'NO_PEERS', message: 'no peers' }] },
    ]);
    expect(await ready()).toMatchObject([
      503,
      { reasons: [{ message: 'no peers' }, { message: '2 blocks behind, 1 allowed' }] },
    ]);
    Object.assign(rpc.ledger.condition, { blocksBehind: 0, unready: null });
    for (const query of ['?maxBlocksBehind=x', '?maxBlocksBehind=-1', '?maxBlocksBehind=1&maxBlocksBehind=2'])
      expect((await ready(query))[0]).toBe(400);
    expect((await fetch(`${rpc.url}/health/live`, { method: 'HEAD' })).status).toBe(200);
  });

  test('the version page reports version, network and engine', async () => {
    expect(await json(await fetch(`${rpc.url}/version`))).toMatchObject({
      version: '0.4.0',
      chainId: CHAIN,
      engine: 'pbft',
    });
  });

  test.each([
    ['GET', '/nowhere'],
    ['PUT', '/'],
    ['GET', '/v1/transactions'],
    ['GET', '/health/../../etc/passwd'],
    ['GET', '/%00'],
    ['GET', '/%'],
  ])('%s %s is answered with an error', async (method, path) => {
    const response = await send(rpc.url + path, method, {});
    expect([400, 404]).toContain(response.status);
    expect(JSON.parse(response.text).error.data.code).toMatch(/^(NO_SUCH_PAGE|BAD_HTTP_REQUEST)$/);
  });
});

describe('binary submission', () => {
  const frame = (...parts: Uint8Array[]) =>
    Buffer.concat(parts.flatMap(part => [Buffer.from(Uint32Array.of(part.length).buffer).swap32(), part]));
  const submit = async (body: Uint8Array<ArrayBuffer>) => {
    const response = await fetch(`${rpc.url}/v1/transactions`, { method: 'POST', body });
    return { status: response.status, body: await json(response) };
  };

  test('answers each transaction in order', async () => {
    const fresh = transferOf('bob', 'carol', 2n);
    const old = Buffer.from(base64Of(transferOf('alice', 'bob', 5n)), 'base64');
    const { status, body } = await submit(frame(encodeTransaction(fresh), old, Uint8Array.of(1)));
    expect(status).toBe(200);
    expect(body).toMatchObject([{ id: fresh.id }, { error: { code: -32001 } }, { error: { code: -32602 } }]);
  });

  test('says that it was executed if there is no memory for a large response', async () => {
    const tryReserve = vi.spyOn(HttpContext.prototype, 'tryReserve').mockImplementation(bytes => bytes < LARGE_BYTES);
    onTestFinished(() => tryReserve.mockRestore());
    const answer = await submit(frame(...new Array(1_000).fill(Uint8Array.of(1))));
    expect(answer).toMatchObject({ status: 503, body: { error: { data: { code: 'BUSY', executed: true } } } });
  });

  test('waits for its turn, and is dropped if the server closes meanwhile', async () => {
    const own = await rpcServer();
    const submitted = vi.spyOn(own.ledger.submitter, 'submit');
    const turn = Promise.withResolvers<void>();
    const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockReturnValueOnce(true).mockReturnValue(false);
    const nextSlice = vi.spyOn(callSlices(), 'nextSlice').mockReturnValue(turn.promise);
    onTestFinished(() => {
      for (const each of [shouldYield, nextSlice]) each.mockRestore();
    });
    const body = frame(Uint8Array.of(1));
    const answered = fetch(`${own.url}/v1/transactions`, { method: 'POST', body }).catch(() => null);
    await waitUntil(() => nextSlice.mock.calls.length + submitted.mock.calls.length > 0);
    await own.server.close();
    turn.resolve();
    await Promise.all([turn.promise, answered]);
    expect(submitted).not.toHaveBeenCalled();
  });

  test('returns a single error if the node is too busy for all transactions', async () => {
    const body = frame(...['alice', 'bob'].map(sender => encodeTransaction(transferOf(sender, 'carol', 2n))));
    rpc.ledger.condition.busy = true;
    const answer = await submit(body);
    rpc.ledger.condition.busy = false;
    expect(answer).toMatchObject({ status: 503, body: { error: { data: { code: 'BUSY', retryAfterMs: 250 } } } });
  });

  test.each([
    ['nothing', Buffer.alloc(0), 400, 'no transactions'],
    ['half a length', Buffer.alloc(3), 400, 'ends after the body'],
    ['a length beyond the body', Buffer.from('00000002aa', 'hex'), 400, 'ends after the body'],
    ['the greatest length', Buffer.from('ffffffffaa', 'hex'), 400, 'ends after the body'],
    ['bytes after the last', Buffer.concat([frame(Uint8Array.of(1)), Buffer.alloc(1)]), 400, 'ends after the body'],
    ['too many', Buffer.alloc(4 * 1_001), 413, 'more than 1000'],
    ['too much', Buffer.alloc(2 * 1024 * 1024 + 4_001), 413, 'limit'],
  ])('refuses %s', async (_what, body, status, message) => {
    const answer = await submit(body);
    expect(answer.status).toBe(status);
    expect(answer.body.error.message).toContain(message);
  });
});

describe('connections', () => {
  const open = (url: string, localAddress = '127.0.0.1'): Promise<Socket> =>
    new Promise(resolve => {
      const to = { port: Number(new URL(url).port), host: '127.0.0.1', localAddress };
      const socket = connect(to, () => resolve(socket));
      socket.on('error', () => {});
    });
  const closed = (socket: Socket) =>
    new Promise<void>(resolve => (socket.closed ? resolve() : socket.resume().once('close', () => resolve())));
  const staysOpen = (socket: Socket) => Promise.race([closed(socket).then(() => false), sleep(200, true)]);
  const postOf = (body: string, path = '/') =>
    `POST ${path} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`;

  /** Opens a connection on which every further request is pipelined. */
  async function openWithWaitingCall({ url, ledger }: typeof rpc): Promise<Socket> {
    const socket = await open(url);
    socket.write(postOf(WAIT));
    await waitUntil(() => ledger.condition.waits.waiting === 1);
    return socket;
  }

  /** Lets tasks use up every slice that they get, until the test ends. Returns a spy on the waits of all other work. */
  function occupyScheduler(tasks: number) {
    stopClock();
    // The shared scheduler must not remember a time of this clock, which runs ahead.
    const scheduler = createSlices();
    const yields = vi.spyOn(callSlices(), 'shouldYield').mockImplementation(scheduler.shouldYield);
    const waits = vi.spyOn(callSlices(), 'nextSlice').mockImplementation(scheduler.nextSlice);
    let isOver = false;
    onTestFinished(() => {
      isOver = true;
      for (const each of [yields, waits]) each.mockRestore();
    });
    async function work(): Promise<void> {
      for (await scheduler.nextSlice(); !isOver; await scheduler.nextSlice())
        while (!scheduler.shouldYield()) vi.mocked(performance.now).mockReturnValue(performance.now() + 1);
    }
    for (let i = 0; i < tasks; i++) void work();
    return waits;
  }

  test('whose small requests arrive together share one turn, also beside long work', async () => {
    const { url } = await rpcServer();
    const sockets = await Promise.all(Array.from({ length: 5 }, () => open(url)));
    const waits = occupyScheduler(100);
    for (const socket of sockets) socket.write(postOf(STATUS));
    for (const [answer] of await Promise.all(sockets.map(each => once(each, 'data'))))
      expect(`${answer}`).toContain('"result"');
    expect(waits).toHaveBeenCalledOnce();
  });

  test.each([
    ['empty', postOf('')],
    ['large', postOf(STATUS.padEnd(LARGE_REQUEST_BYTES))],
    ['binary', postOf('\0\0\0\x01x', '/v1/transactions')],
    ['page', 'GET /block/0 HTTP/1.1\r\nHost: localhost\r\n\r\n'],
  ])('that are closed leave none of their pipelined %s requests waiting for a turn', async (_, pipelined) => {
    const own = await rpcServer();
    const socket = await openWithWaitingCall(own);
    const waits = occupyScheduler(1_000);
    const earlier = callSlices().nextSlice();
    socket.end(pipelined.repeat(5));
    await earlier;
    expect(waits.mock.settledResults.slice(1).map(each => each.type)).toEqual(new Array(5).fill('fulfilled'));
  });

  /** Not a spy, which would keep the chunks in memory. */
  function onBodyChunk(listener: (chunk: Buffer) => void): void {
    const { prototype } = IncomingMessage;
    onTestFinished(() => void Reflect.deleteProperty(prototype, 'push'));
    prototype.push = function (chunk) {
      if (chunk !== null) listener(chunk);
      return Readable.prototype.push.call(this, chunk);
    };
  }

  test('are parsed piece by piece', async () => {
    const lengths: number[] = [];
    onBodyChunk(chunk => lengths.push(chunk.length));
    expect(await json(await rpc.post(STATUS.padEnd(20 * PIECE_BYTES)))).toHaveProperty('result');
    expect(Math.max(...lengths)).toBe(PIECE_BYTES);
  });

  test.each([
    ['read', 'POST /'],
    ['refused', 'POST /nowhere'],
    ['refused as a capture', 'POST /epcis/capture'],
    ['ignored', 'GET /health/live'],
  ])('keep no object for each chunk of a body that is %s', async (_, line) => {
    const chunks = 60_000;
    const own = await rpcServer();
    const socket = await openWithWaitingCall(own);
    const head = `${line} HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n`;
    const kept: WeakRef<object>[] = [];
    let bytes = 0;
    onBodyChunk(chunk => {
      kept.push(new WeakRef(chunk));
      bytes += chunk.length;
    });
    socket.write(head + '1\r\nx\r\n'.repeat(chunks));
    await waitUntil(() => bytes === chunks);
    await sleep(0);
    collectGarbage();
    expect(kept.filter(each => each.deref()).length).toBeLessThan(10);
  });

  // These two wait for the same timeout.
  test.concurrent('that send one byte at a time are closed, and others are served meanwhile', LONG, async () => {
    const socket = await open(rpc.url);
    socket.write('POST / HTTP/1.1\r\nHost: localhost\r\n');
    const drip = setInterval(() => socket.write('x'), 500);
    expect((await rpc.post(STATUS)).status).toBe(200);
    await closed(socket);
    clearInterval(drip);
  });

  test.concurrent('whose request does not arrive in time get 408 with retryAfterMs', async () => {
    const socket = await open(rpc.url);
    let text = '';
    socket.setEncoding('utf8').on('data', part => (text += part));
    socket.write('POST / HTTP/1.1\r\n');
    await closed(socket);
    expect(text).toMatch(/^HTTP\/1\.1 408 /);
    expect(JSON.parse(text.slice(text.indexOf('{')))).toMatchObject({
      error: { data: { code: 'BUSY', retryAfterMs: expect.any(Number) } },
    });
  });

  test('need a free port: the error names the setting to change', async () => {
    const port = Number(new URL(rpc.url).port);
    const error = await rpcServer({ listen: { host: 'localhost', port } }).catch(reason => reason);
    expect(listenFault(error, 'rpc', { host: 'localhost', port })).toMatchObject({
      code: 'PORT_IN_USE',
      hint: 'change rpc.listen in config.toml, or set QUORATE_RPC_LISTEN',
    });
  });

  test('that never send the announced body neither fill the memory nor keep others out', async () => {
    const wide = await rpcServer({ connectionsMax: 500 });
    const head = `POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${BODY_BYTES_MAX}\r\n\r\n`;
    let refused = 0;
    const stalled = await Promise.all(Array.from({ length: 120 }, () => open(wide.url)));
    for (const socket of stalled) {
      socket.once('data', answer => void (String(answer).startsWith('HTTP/1.1 503') && refused++));
      socket.write(head);
    }
    await waitUntil(() => refused >= 30);
    expect((await wide.post(STATUS)).status).toBe(200);
    expect((await wide.post(STATUS.padEnd(BODY_BYTES_MAX / 4))).status).toBe(200);
    for (const socket of stalled) socket.destroy();
    // Their reservations are released, so that the largest body fits again.
    await waitUntil(async () => (await wide.post(STATUS.padEnd(BODY_BYTES_MAX))).status === 200);
  });

  const WAIT = JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'tx_wait', params: ['77'.repeat(32), 60_000] });

  /** A server whose memory for requests this caller has used up. */
  async function exhaustedServer() {
    const own = await rpcServer({ limitLoopback: true, connectionsMax: 500 });
    let isFull = false;
    for (const socket of await Promise.all(Array.from({ length: 90 }, () => open(own.url)))) {
      socket.once('data', () => (isFull = true));
      socket.write(`POST / HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${BODY_BYTES_MAX}\r\n\r\n`);
    }
    await waitUntil(() => isFull);
    return own;
  }

  test('of a caller that has used up its memory get 503, except for ordinary calls', async () => {
    const own = await exhaustedServer();
    const binary = await fetch(`${own.url}/v1/transactions`, { method: 'POST', body: new Uint8Array(5_000) });
    const nested = await own.post(STATUS.replace('}', `,"x":${'['.repeat(100)}${']'.repeat(100)}}`));
    expect([binary.status, nested.status]).toEqual([503, 503]);
    await own.call('tx_submit', [base64Of(transferOf('bob', 'carol', 2n))]);
  });

  test.each([
    ['a page', 'Host: localhost\r\n'],
    ['a request without a host', ''],
    ['an unknown expectation', 'Host: localhost\r\nExpect: more\r\n'],
  ])('are closed if there is no memory to queue %s behind a call that waits', async (_what, headers) => {
    const own = await exhaustedServer();
    const socket = await openWithWaitingCall(own);
    socket.write(`GET /version HTTP/1.1\r\n${headers}\r\n`);
    await closed(socket);
    expect(socket.bytesRead).toBe(0);
  });

  test('are not upgraded behind another request, after which nothing would close them', async () => {
    const socket = await open(rpc.url);
    let text = '';
    socket.on('data', part => (text += part));
    const upgrade = 'GET /ws HTTP/1.1\r\nHost: localhost\r\nConnection: Upgrade, close\r\nUpgrade: websocket\r\n\r\n';
    socket.write(postOf(STATUS) + upgrade);
    await closed(socket);
    expect(text.match(/HTTP\/1\.1 \d+/g)).toEqual(['HTTP/1.1 200', 'HTTP/1.1 404']);
  });

  test.each([{}, { limitLoopback: true, proxies: ['127.0.0.1'] }])(
    'beyond the maximum are closed immediately: %j',
    async options => {
      const small = await rpcServer({ connectionsMax: 2, ...options });
      const sockets = [await open(small.url), await open(small.url)];
      await closed(await open(small.url));
      expect(small.refusals).toEqual(['connections 127.0.0.1']);
      // The limit of half the connections does not apply to callers on this machine or a proxy, which may be all there
      // are.
      expect(await Promise.all(sockets.map(staysOpen))).toEqual([true, true]);
      for (const socket of sockets) socket.destroy();
    },
  );

  // Other systems only have one loopback address.
  test('of one address can be half of the maximum', LINUX, async () => {
    const small = await rpcServer({ connectionsMax: 4, limitLoopback: true });
    const [first, second] = [await open(small.url), await open(small.url)];
    await closed(await open(small.url));
    expect(small.refusals).toEqual(['connections_of_address 127.0.0.1']);
    const other = await open(small.url, '127.0.0.2');
    expect(await staysOpen(other)).toBe(true);
    first!.destroy();
    await waitUntil(async () => staysOpen(await open(small.url)));
    for (const socket of [second, other]) socket!.destroy();
  });

  test('that do not speak HTTP get an error with a code and are closed', async () => {
    const socket = await open(rpc.url);
    let text = '';
    socket.setEncoding('utf8').on('data', part => (text += part));
    socket.write('\x16\x03\x01 hello\r\n\r\n');
    await closed(socket);
    expect(text).toMatch(/^HTTP\/1\.1 400 /);
    expect(text).toContain('BAD_HTTP_REQUEST');
  });

  test('can wait for many transactions with one batch', async () => {
    stopClock();
    const warnings: Error[] = [];
    const warned = (warning: Error) => void warnings.push(warning);
    process.on('warning', warned);
    const calls = Array.from({ length: 100 }, (_, id) => ({
      jsonrpc: '2.0',
      id,
      method: 'tx_wait',
      params: ['77'.repeat(32), 50],
    }));
    const answers = await json(await rpc.post(JSON.stringify(calls)));
    process.off('warning', warned);
    expect(warnings).toEqual([]);
    expect(answers.filter((each: Json) => each.error.code === -32011)).toHaveLength(WAITERS_MAX);
    expect(answers.filter((each: Json) => each.error.code === -32006)).toHaveLength(100 - WAITERS_MAX);
  });

  test('that are closed by the client or the server end their waiting calls', async () => {
    const own = await rpcServer();
    const { waits } = own.ledger.condition;
    const waiting = (count: number) => waitUntil(() => waits.waiting === count);
    const abort = new AbortController();
    const gone = fetch(own.url, { method: 'POST', body: WAIT, signal: abort.signal }).catch(() => null);
    await waiting(1);
    abort.abort();
    await gone;
    await waiting(0);
    const left = own.post(WAIT).catch(() => null);
    await waiting(1);
    await own.server.close();
    await left;
    await waiting(0);
  });
});
