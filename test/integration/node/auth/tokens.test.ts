import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { exportSPKI, SignJWT, UnsecuredJWT } from 'jose';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { parseConfig } from '../../../../node/home/config.ts';
import { revokedDirectory, tokenId } from '../../../../server/auth/local-tokens.ts';
import { SCOPES } from '../../../../server/auth/scopes.ts';
import { BROWSER, launchBrowser } from '../../../support/browser.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { bearer, callWith, guardedServer, ISSUER, signingKey, startProvider } from './guarded-server.ts';

const inSeconds = (seconds: number) => Math.floor(Date.now() / 1_000) + seconds;

/** The server fetches the keys in the background only when the test calls `refresh`, so that fetches can be counted. */
async function setUp() {
  const { provider, sign, auth } = await startProvider();
  const timers = vi.spyOn(globalThis, 'setTimeout');
  const server = await guardedServer({ auth });
  const at = timers.mock.calls.findLastIndex(([run, ms]) => run.name === 'poll' && ms === 10_000);
  const [refresh] = timers.mock.calls[at]!;
  clearTimeout(timers.mock.results[at]!.value);
  timers.mockRestore();
  return { provider, sign, refresh, ...server };
}

async function badTokens(sign: (claims?: object) => Promise<string>): Promise<[string | null, string][]> {
  const claims = { iss: ISSUER, aud: 'quorate', exp: inSeconds(3_600), scope: SCOPES.join(' ') };
  const withSecret = new SignJWT(claims).setProtectedHeader({ alg: 'HS256' }).sign(new Uint8Array(32));
  return [
    [null, 'AUTH_TOKEN_MISSING'],
    [await sign({ ...claims, exp: inSeconds(-1) }), 'AUTH_TOKEN_EXPIRED'],
    [await sign({ ...claims, exp: inSeconds(-3_600) }), 'AUTH_TOKEN_EXPIRED'],
    [await sign({ ...claims, exp: undefined }), 'AUTH_TOKEN_INVALID'],
    [await sign({ ...claims, nbf: inSeconds(600) }), 'AUTH_TOKEN_INVALID'],
    [await sign({ ...claims, aud: 'mail' }), 'AUTH_TOKEN_INVALID'],
    [await sign({ ...claims, iss: 'https://other.example' }), 'AUTH_TOKEN_INVALID'],
    [new UnsecuredJWT(claims).encode(), 'AUTH_TOKEN_INVALID'],
    [await withSecret, 'AUTH_TOKEN_INVALID'],
    [await (await signingKey('first')).sign(claims), 'AUTH_TOKEN_INVALID'],
    ['opaque', 'AUTH_TOKEN_INVALID'],
  ];
}

async function openSocket(url: string, options: object | string[]) {
  const socket = new WebSocket(`${url.replace('http', 'ws')}/ws`, options as string[]);
  await new Promise((onopen, onerror) => Object.assign(socket, { onopen, onerror }));
  async function call(method: string): Promise<string> {
    socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method }));
    return JSON.parse((await once(socket, 'message'))[0].data).error?.data.code ?? 'ok';
  }
  return { socket, call };
}

describe('every method', () => {
  test('refuses a missing or bad token', async () => {
    const { url, methods, sign, called } = await setUp();
    for (const [token, code] of await badTokens(sign)) {
      for (const { name } of methods) expect(await callWith(url, token, name), name).toBe(`401 ${code}`);
      await expect(openSocket(url, { headers: bearer(token) })).rejects.toThrow();
    }
    expect(called).toEqual([]);
  });

  test.each(SCOPES)(
    'takes a token for %s only if it declares that: singly, in a batch and on a WebSocket',
    async scope => {
      const { url, methods, sign } = await setUp();
      const token = await sign({ scope });
      const { socket, call } = await openSocket(url, { headers: bearer(token) });
      const body = JSON.stringify(methods.map(({ name }, id) => ({ jsonrpc: '2.0', id, method: name })));
      const batch = JSON.parse(await (await fetch(url, { method: 'POST', body, headers: bearer(token) })).text());
      for (const [id, method] of methods.entries()) {
        const inBatch = batch.find((answer: { id: number }) => answer.id === id).error?.data.code ?? 'ok';
        const answers = [await callWith(url, token, method.name), inBatch, await call(method.name)];
        if (method.scope === scope) expect(answers.join(), method.name).not.toContain('AUTH_');
        else
          expect(answers, method.name).toEqual(['403 AUTH_SCOPE_MISSING', 'AUTH_SCOPE_MISSING', 'AUTH_SCOPE_MISSING']);
      }
      socket.close();
    },
  );

  test('that changes something needs more than read', async () => {
    const { methods } = await setUp();
    expect(methods.filter(({ scope }) => scope !== 'read').map(({ name, scope }) => `${name} ${scope}`)).toEqual([
      'tx_submit submit',
      'tx_submitBatch submit',
      'tx_submitAndWait submit',
      'eth_sendRawTransaction submit',
      'private_put submit',
      'node_setLogLevel admin',
      'node_promote admin',
    ]);
  });
});

test('every route but the health probes and the sign-in needs a token with its scope', async () => {
  const { url, server, sign } = await setUp();
  const open = server.routes.filter(({ needs, method }) => needs === 'nothing' && method !== 'HEAD');
  expect(open.map(route => route.url)).toEqual(['/health/live', '/health/ready', '/sign-in', '/sign-out']);
  for (const path of ['/health/live', '/health/ready']) expect((await fetch(url + path)).status).toBe(200);
  const guarded = server.routes.filter(({ needs, method }) => needs !== 'nothing' && method !== 'OPTIONS');
  expect(guarded.map(route => route.url)).toEqual(expect.arrayContaining(['/', '/ws', '/epcis/*', '/v1/transactions']));
  const bad = await badTokens(sign);
  for (const { method, url: pattern, needs } of guarded) {
    const request = (token: string | null) =>
      fetch(url + pattern.replace(/:\w+|\*/g, '1'), { method, headers: bearer(token), redirect: 'manual' });
    for (const [token, code] of bad) {
      const response = await request(token);
      expect(response.status, `${method} ${pattern}`).toBe(401);
      expect(response.headers.get('www-authenticate')).toMatch(/^Bearer /);
      expect(await response.text()).toContain(method === 'HEAD' ? '' : code);
    }
    for (const scope of SCOPES) {
      const response = await request(await sign({ scope }));
      await response.arrayBuffer();
      if (needs === scope || needs === 'methods')
        expect([401, 403], `${method} ${pattern}`).not.toContain(response.status);
      else expect(response.status, `${method} ${pattern} with ${scope}`).toBe(403);
    }
  }
});

test('a page of another origin may ask whether it can send a token, and read a refusal', async () => {
  const { url } = await setUp();
  const origin = 'https://app.example';
  const asked = { origin, 'access-control-request-method': 'POST', 'access-control-request-headers': 'authorization' };
  const preflight = await fetch(url, { method: 'OPTIONS', headers: asked });
  expect([preflight.status, preflight.headers.get('access-control-allow-headers')]).toEqual([204, 'authorization']);
  const refusal = await fetch(url, { method: 'POST', headers: { origin } });
  expect([refusal.status, refusal.headers.get('access-control-allow-origin')]).toEqual([401, origin]);
});

test('without tokens, only callers on this machine may administer', async () => {
  const { url } = await guardedServer({});
  expect(await callWith(url, null, 'node_setLogLevel')).toBe('200 ok');
  expect(await callWith(url, null, 'node_setLogLevel', { headers: { 'x-real-ip': '192.0.2.1' } })).toMatch(/^403/);
  const proxied = { headers: { 'x-forwarded-for': '192.0.2.1' } };
  expect(await callWith(url, null, 'node_setLogLevel', proxied)).toBe('403 AUTH_SCOPE_MISSING');
  expect(await callWith(url, null, 'chain_getStatus', proxied)).toBe('200 ok');
});

test('an access token counts in the form of each provider, and an ID token in none', async () => {
  const { url, sign } = await setUp();
  const roles = { scope: undefined, roles: ['read'], sub: 's' };
  const verdicts: [answer: string, claims: object, header?: object][] = [
    ['200 ok', { ...roles, oid: 's', azp: 'quorate' }],
    ['200 ok', { ...roles, idtyp: 'app' }],
    ['200 ok', { ...roles, appid: 'erp' }],
    ['200 ok', { nonce: 'n', typ: 'Bearer' }],
    ['200 ok', { nonce: 'n' }, { typ: 'at+jwt' }],
    ['200 ok', { nonce: 'n', scope: undefined, scp: 'read' }],
    ['403 AUTH_SCOPE_MISSING', { ...roles, oid: 'person' }],
    ['403 AUTH_SCOPE_MISSING', { ...roles, azp: 'quorate' }],
    ['403 AUTH_SCOPE_MISSING', { ...roles, azp: 'app', scp: 'profile' }],
    ['401 AUTH_TOKEN_INVALID', { ...roles, nonce: 'n' }],
    ['401 AUTH_TOKEN_INVALID', { nonce: 'n' }],
    ['401 AUTH_TOKEN_INVALID', { at_hash: 'h' }],
    ['401 AUTH_TOKEN_INVALID', { typ: 'ID' }],
    ['401 AUTH_TOKEN_INVALID', { typ: 'Refresh' }],
    ['401 AUTH_TOKEN_INVALID', { token_use: 'id' }],
  ];
  for (const [answer, claims, header] of verdicts)
    expect(await callWith(url, await sign(claims, header)), JSON.stringify(claims)).toBe(answer);
});

describe('the keys of a provider', () => {
  test('are fetched again after a rotation, but not for each token', async () => {
    const { url, sign, provider } = await setUp();
    for (const jti of ['a', 'b', 'c']) expect(await callWith(url, await sign({ jti }))).toBe('200 ok');
    expect(provider.fetches).toBe(1);
    const next = await signingKey('second', 'RS256');
    provider.keys = [next.jwk];
    const token = await next.sign({ scope: undefined, scp: ['read'], aud: ['mail', 'quorate'] });
    await eventually('the new key counts', async () => (await callWith(url, token)) === '200 ok');
    expect(provider.fetches).toBe(2);
    expect(await callWith(url, await sign({ jti: 'd' }))).toBe('401 AUTH_TOKEN_INVALID');
  });

  test('stop counting once they are withdrawn, also for a token that was verified before', async () => {
    const { url, sign, provider, refresh } = await setUp();
    const token = await sign();
    expect(await callWith(url, token)).toBe('200 ok');
    provider.keys = [(await signingKey('second')).jwk];
    await refresh();
    expect(await callWith(url, token)).toBe('401 AUTH_TOKEN_INVALID');
  });

  test('that cannot be fetched admit nobody, until they can', async () => {
    const { url, sign, provider, faults } = await setUp();
    const keys = provider.keys.splice(0);
    expect(await callWith(url, await sign())).toBe('503 AUTH_UNAVAILABLE');
    expect(faults).toMatchObject([{ code: 'AUTH_UNAVAILABLE' }]);
    provider.keys = keys;
    await eventually('the pause is over', async () => (await callWith(url, await sign())) === '200 ok');
    expect(provider.fetches).toBe(2);
  });

  test('are not asked for again while the provider wants a pause', async () => {
    const { url, sign, provider } = await setUp();
    Object.assign(provider, { keys: [], retryAfter: '60' });
    for (let jti = 0; jti < 20; jti++) expect(await callWith(url, await sign({ jti }))).toBe('503 AUTH_UNAVAILABLE');
    expect(provider.fetches).toBe(1);
  });

  test('are all tried for a token that names none, also a new one', async () => {
    const { url, sign, provider } = await setUp();
    const unnamed = { kid: undefined };
    expect(await callWith(url, await sign({}, unnamed))).toBe('200 ok');
    const next = await signingKey('second');
    provider.keys.push(next.jwk);
    await eventually(
      'the new key counts',
      async () => (await callWith(url, await next.sign({}, unnamed))) === '200 ok',
    );
    expect(await callWith(url, await sign({ jti: 'old' }, unnamed))).toBe('200 ok');
    expect(await callWith(url, await next.sign({ exp: inSeconds(-600) }, unnamed))).toBe('401 AUTH_TOKEN_EXPIRED');
    expect(await callWith(url, await (await signingKey('other')).sign({}, unnamed))).toBe('401 AUTH_TOKEN_INVALID');
  });

  test('in a PEM file all count', async () => {
    const home = temporaryDirectory();
    const keys = [await signingKey('1'), await signingKey('2', 'RS256'), await signingKey('3')];
    writeFileSync(
      join(home, 'keys'),
      (await Promise.all(keys.map(key => exportSPKI(key.publicKey)))).join('\n# next\n'),
    );
    const { url } = await guardedServer({ auth: { keys: 'keys', issuer: ISSUER, audience: 'quorate' } }, home);
    for (const { sign } of keys) expect(await callWith(url, await sign())).toBe('200 ok');
  });

  test('count only with the algorithms of the settings', async () => {
    const { sign, auth } = await startProvider();
    const { url } = await guardedServer({ auth: { ...auth, algorithms: ['RS256'] } });
    expect(await callWith(url, await sign())).toBe('401 AUTH_TOKEN_INVALID');
  });

  test('in a file can be replaced, in any usual form, and outlast a damaged one', async () => {
    const home = temporaryDirectory();
    const [first, second, third] = [await signingKey('1'), await signingKey('2', 'RS256'), await signingKey('3')];
    const write = (text: string, encoding: BufferEncoding = 'utf8') =>
      writeFileSync(join(home, 'keys'), text, encoding);
    write(`\ufeff${JSON.stringify({ keys: [first.jwk] })}`, 'utf16le');
    const { url, faults } = await guardedServer({ auth: { keys: 'keys', issuer: ISSUER, audience: 'quorate' } }, home);
    const token = await first.sign();
    expect(await callWith(url, token)).toBe('200 ok');
    write('{"keys": [');
    await eventually('it is reported', () => faults.length > 0);
    expect(faults).toMatchObject([{ code: 'AUTH_FILE_INVALID' }]);
    expect(await callWith(url, await first.sign({ jti: 'new' }))).toBe('200 ok');
    write((await exportSPKI(second.publicKey)).replaceAll('\n', '\r\n'));
    await eventually('PEM counts', async () => (await callWith(url, await second.sign())) === '200 ok');
    expect(await callWith(url, token)).toBe('401 AUTH_TOKEN_INVALID');
    write(JSON.stringify(third.jwk));
    await eventually('a JWK counts', async () => (await callWith(url, await third.sign())) === '200 ok');
  });
});

test.each([
  ['[auth]\nkeys = "keys.json"\nissuer = "me"', 'CONFIG_INCOMPLETE'],
  ['[auth]\nissuer = "me"\naudience = "quorate"', 'CONFIG_INCOMPLETE'],
  ['[tls]\nclientAuthorities = "ca.pem"', 'CONFIG_INCOMPLETE'],
  ['[auth]\nkeys = "http://login.example/certs"', 'CONFIG_BAD_VALUE'],
  ['[auth]\nalgorithms = ["none"]', 'CONFIG_BAD_VALUE'],
  ['[auth]\nalgorithms = ["HS256"]', 'CONFIG_BAD_VALUE'],
])('settings that would not protect are refused: %j', (text, code) => {
  expect(parseConfig(text, { QUORATE_AUTH_TOKEN: 'of the command line' })).toMatchObject({ error: { code } });
});

describe('a subscription', () => {
  const follow = (url: string, authToken: string | (() => Promise<string>), signal?: AbortSignal) =>
    subscribe([url], 'blocks', { from: '1:0', authToken, ...(signal && { signal }) });
  const untilEnd = async (items: AsyncIterable<unknown>) => {
    for await (const _ of items);
  };

  test('ends when its token expires', async () => {
    const { url, sign } = await setUp();
    const items = follow(url, await sign({ exp: inSeconds(3) }));
    await expect(untilEnd(items)).rejects.toMatchObject({ code: 'AUTH_TOKEN_EXPIRED' });
  });

  test('ends when its token is revoked', async () => {
    const { url, sign, home } = await setUp();
    const token = await sign();
    const items = follow(url, token);
    await items.next();
    mkdirSync(revokedDirectory(home), { recursive: true });
    writeFileSync(join(revokedDirectory(home), tokenId(token)), '');
    await expect(untilEnd(items)).rejects.toMatchObject({ code: 'AUTH_TOKEN_REVOKED' });
    expect(await callWith(url, token)).toBe('401 AUTH_TOKEN_REVOKED');
  });

  test('goes on with a new token', async () => {
    const { url, sign, called } = await setUp();
    const stop = new AbortController();
    const ended = untilEnd(follow(url, () => sign({ exp: inSeconds(3) }), stop.signal)).catch(error => error);
    await eventually('it has subscribed again', () => called.filter(([name]) => name === 'subscribe').length > 1);
    stop.abort('enough');
    expect(await ended).toBe('enough');
  });

  test('of a browser gives its token as a subprotocol', async () => {
    const { url, sign } = await setUp();
    const { socket, call } = await openSocket(url, [`bearer.${await sign()}`, 'quorate']);
    expect([socket.protocol, await call('chain_getStatus')]).toEqual(['quorate', 'ok']);
    socket.close();
  });
});

test('the client library gives each node its own token, and turns to the next if one refuses', async () => {
  const [first, second] = [await setUp(), await setUp()];
  const status = (urls: string[], authToken?: string) => rpcClient({ urls, authToken }).call('chain_getStatus', {});
  expect(await status([first.url])).toMatchObject({ error: { code: 'AUTH_TOKEN_MISSING' } });
  expect((await status([first.url], `Bearer ${await first.sign()}\r\n`)).ok).toBe(true);
  const withOwn = second.url.replace('//', `//bearer:${await second.sign()}@`);
  expect((await status([first.url, withOwn], await first.sign({ aud: 'mail' }))).ok).toBe(true);
});

test('the library and commands give a token only to the nodes that it is for', async () => {
  const own = await setUp();
  const authToken = await own.sign();
  const seen: unknown[] = [];
  const other = createServer(({ headers }, response) => {
    seen.push(headers.authorization);
    response.writeHead(503).end();
  });
  await once(other.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => other.close().closeAllConnections());
  const otherUrl = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
  const marked = (url: string): string => url.replace('//', '//bearer@');
  const get = (urls: string[]) => runCli(['kv', 'get', 'org/price', '--rpc', urls.join(), '--auth-token', authToken]);

  expect(() => rpcClient({ urls: [own.url, otherUrl], authToken })).toThrow(/which of .+ the token is for/);
  expect((await get([own.url, otherUrl])).stderr).toMatch(/^error: AUTH_NODES_UNMARKED: /);
  const urls = [otherUrl, marked(own.url)];
  expect((await rpcClient({ urls, authToken }).call('chain_getStatus', {})).ok).toBe(true);
  expect((await get(urls)).code).toBe(0);
  for (const QUORATE_RPC of [own.url, marked(own.url)]) {
    const env = { QUORATE_RPC, QUORATE_AUTH_TOKEN: authToken };
    expect((await runCli(['kv', 'get', 'org/price', '--rpc', `${otherUrl},${own.url}`], { env })).code).toBe(0);
  }
  expect(new Set(seen)).toEqual(new Set([undefined]));
  expect((await get([marked(otherUrl), marked(own.url)])).code).toBe(0);
  expect(seen.at(-1)).toBe(`Bearer ${authToken}`);
});

describe('the explorer', () => {
  const asBrowser = { accept: 'text/html' };
  const post = { method: 'POST', redirect: 'manual' } as const;
  async function signIn(url: string, form: Record<string, string>) {
    const sent = request(`${url}/sign-in`, { method: 'POST', headers: { host: `own.localhost:${new URL(url).port}` } });
    const [response] = await once(sent.end(String(new URLSearchParams(form))), 'response');
    return new Response(await text(response), { status: response.statusCode, headers: response.headers });
  }

  test('sets no cookie for a name that all ports of this machine share', async () => {
    const { url, sign } = await setUp();
    const { headers } = await fetch(`${url}/sign-in`, { ...post, body: new URLSearchParams({ token: await sign() }) });
    expect([headers.get('set-cookie'), headers.get('location')]).toEqual([
      null,
      expect.stringContaining('.localhost:'),
    ]);
  });

  test('asks for a token, and keeps it in a cookie that opens only pages', async () => {
    const { url, sign } = await setUp();
    const asked = await fetch(`${url}/block/1?a="><b>`, { headers: asBrowser });
    const form = await asked.text();
    expect([asked.status, form.includes('action="/sign-in"'), /rpc-test|<b>/.test(form)]).toEqual([401, true, false]);
    const signedIn = await signIn(url, { token: ` ${await sign()}\n`, next: '/block/1' });
    expect([signedIn.status, signedIn.headers.get('location')]).toEqual([303, '/block/1']);
    expect(signedIn.headers.get('set-cookie')).toMatch(/; HttpOnly; SameSite=Lax$/);
    const cookie = `other=1; ${signedIn.headers.get('set-cookie')!.split(';')[0]}`;
    expect(await (await fetch(`${url}/block/1`, { headers: { ...asBrowser, cookie } })).text()).toContain('Sign out');
    expect(await callWith(url, null, 'chain_getStatus', { headers: { cookie } })).toBe('401 AUTH_TOKEN_MISSING');
    const signedOut = await fetch(`${url}/sign-out`, post);
    expect(signedOut.headers.get('set-cookie')).toMatch(/^quorate-\d+=; .*Max-Age=0/);
  });

  test('keeps the cookie from other ports of this machine', BROWSER, async () => {
    const { url, sign } = await setUp();
    const other = createServer(({ headers }, response) => response.end(`cookie: ${headers.cookie}`));
    await once(other.listen(0, '127.0.0.1'), 'listening');
    onTestFinished(() => other.close().closeAllConnections());
    const browser = await launchBrowser();
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(`${url}/block/1`);
    await page.getByLabel('Token').fill(await sign());
    await page.getByRole('button', { name: 'Sign in' }).click();
    await page.getByRole('button', { name: 'Sign out' }).waitFor();
    expect(page.url()).toMatch(/\.localhost:\d+\/block\/1$/);
    const response = await page.goto(`http://127.0.0.1:${(other.address() as AddressInfo).port}`);
    expect(await response.text()).toBe('cookie: undefined');
  });

  test('says why a token does not do', async () => {
    const { url, sign } = await setUp();
    const refused = await signIn(url, { token: await sign({ scope: 'submit' }) });
    expect([refused.status, refused.headers.get('set-cookie')]).toEqual([403, null]);
    expect(await refused.text()).toContain('This needs the scope read');
  });

  test.each(['//other.example', '/\\other.example', 'https://other.example', '/\t/other.example'])(
    'leads to no other site: %j',
    async next => {
      const { url, sign } = await setUp();
      expect((await signIn(url, { token: await sign(), next })).headers.get('location')).toBe('/');
    },
  );
});
