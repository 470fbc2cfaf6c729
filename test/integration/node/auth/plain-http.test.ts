import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import Socket from 'ws';
import { rpcClient } from '../../../../app/client.ts';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { createEncryptionCheck } from '../../../../server/auth/encryption.ts';
import { NO_GUARD } from '../../../../server/auth/guard.ts';
import { rpcServer } from '../../../unit/node/rpc/harness.ts';
import { callWith, guardedServer, startProvider } from './guarded-server.ts';

const FAR = 'http://node.example:7401';

/** Brings the requests for any address to a server on loopback, and lists them. */
function reaching(url: string) {
  const sent: string[] = [];
  const redirected: typeof fetch = (_, init) => {
    sent.push(String(init?.body));
    return fetch(url, init);
  };
  return { sent, fetch: redirected };
}

test.each([
  [FAR, 'a.b.c'],
  ['http://127.0.0.1.example', () => 'a.b.c'],
  ['http://bearer:a.b.c@10.0.0.1', undefined],
  ['http://ops:secret@[2001:db8::1]', undefined],
])('the library sends no credentials to %s', (url, authToken) => {
  expect(() => rpcClient({ urls: ['https://ops:secret@other.example', url], authToken })).toThrow(/unencrypted/);
});

test('nor does a subscription', async () => {
  const signal = AbortSignal.abort();
  await expect(subscribe([FAR], 'blocks', { authToken: 'a.b.c', signal }).next()).rejects.toMatchObject({
    code: 'TLS_NEEDED',
  });
});

test.each(['https://node.example', 'http://localhost:1', 'http://[::1]:1', `${FAR}#plain-http`])(
  'it sends them to %s',
  async address => {
    const { sign, auth } = await startProvider();
    const { fetch } = reaching((await guardedServer({ auth })).url);
    const rpc = rpcClient({ urls: [address], authToken: await sign(), fetch });
    expect((await rpc.call('chain_getStatus', {})).ok).toBe(true);
  },
);

test('the library asks for what is public over plain HTTP, but for nothing private', async () => {
  const { sent, fetch } = reaching((await rpcServer()).url);
  const rpc = rpcClient({ urls: [FAR], fetch });
  const params = { access: '' };
  const answers = [
    await rpc.call('private_getEvidence', params),
    ...(await rpc.callMany('private_getEvidence', [params, params])),
  ];
  expect([sent, answers]).toMatchObject([[], Array(3).fill({ error: { code: 'TLS_NEEDED' } })]);
  expect((await rpc.call('chain_getStatus', {})).ok).toBe(true);
});

test.each([
  ['10.0.0.9', {}, true],
  ['10.0.0.9', { 'x-forwarded-proto': 'http' }, true],
  ['10.0.0.9', { 'x-forwarded-proto': 'https' }, false],
  ['10.0.0.9', { host: '127.0.0.1:7401' }, false],
  ['::ffff:127.0.0.2', {}, false],
  ['10.0.0.1', {}, false],
  ['10.0.0.2', {}, false],
])('a request from %s with %j is in clear: %s', (remoteAddress, headers, isPlain) => {
  const socket = { remoteAddress, localAddress: '10.0.0.1' };
  const asked = { socket, headers: { host: 'node.example', ...headers } } as IncomingMessage;
  expect(createEncryptionCheck({ proxies: ['10.0.0.2'], plainHttp: false }).isPlain(asked)).toBe(isPlain);
  expect(createEncryptionCheck({ proxies: [], plainHttp: true }).isPlain(asked)).toBe(false);
});

test('a node takes no token from another machine in clear, and does not ask for one', async () => {
  const { sign, auth } = await startProvider();
  const { guard } = await guardedServer({ auth });
  const asked = { socket: { remoteAddress: '10.0.0.9' }, headers: { host: 'node.example' } } as IncomingMessage;
  for (const token of [null, await sign()])
    expect(guard.check(asked, token, () => expect.unreachable())).toMatchObject({ error: { code: 'TLS_NEEDED' } });
});

test('a node serves no private method in clear', async () => {
  const { url } = await rpcServer({}, onTestFinished, { ...NO_GUARD, isPlain: () => true });
  expect([await callWith(url, null, 'private_get'), await callWith(url, null)]).toEqual(['200 TLS_NEEDED', '200 ok']);
  const socket = new Socket(`${url}/ws`);
  await once(socket, 'open');
  socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method: 'private_put' }));
  expect(String((await once(socket, 'message'))[0])).toContain('TLS_NEEDED');
  socket.close();
});

test('the explorer lets nobody sign in at an address without TLS', async () => {
  const { sign, auth } = await startProvider();
  const { url } = await guardedServer({ auth, rpc: { hosts: ['node.example'] } });
  async function ask(path: string, headers: object, body?: string) {
    const options = {
      method: body ? 'POST' : 'GET',
      headers: { host: 'node.example', accept: 'text/html', ...headers },
    };
    const [response] = await once(request(url + path, options).end(body), 'response');
    return [response.statusCode, (await text(response)).includes('<form'), 'set-cookie' in response.headers];
  }
  const form = `token=${await sign()}`;
  expect(await ask('/', {})).toEqual([403, false, false]);
  expect(await ask('/sign-in', { origin: 'http://node.example' }, form)).toEqual([403, false, false]);
  expect(await ask('/', { 'x-forwarded-proto': 'https' })).toEqual([401, true, false]);
  expect(await ask('/sign-in', { origin: 'https://node.example' }, form)).toEqual([303, false, true]);
});
