import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { eventually } from '../../../support/wait-until.ts';
import {
  type CallOptions,
  callGateway,
  createAuthHome,
  type GatewayPlan,
  type GatewayProcess,
  payment,
  startGateway,
  tokenFor,
} from './gateway.ts';

let network: UserNetwork;
let plan: GatewayPlan;
let first: GatewayProcess;
let second: GatewayProcess;
let token: string;
let payee: string;
let account: string;
let ajv: Ajv2020;
let document: {
  paths: Record<
    string,
    Record<string, { responses: Record<string, { content: Record<string, { example?: unknown }> }> }>
  >;
};

beforeAll(async () => {
  network = await startUserNetwork(1);
  const { directory: home, passphraseFile, urls, scratch, addresses } = network;
  plan = { home, wallet: 'org0', passphraseFile, urls, authHome: createAuthHome(scratch) };
  [first, second] = await Promise.all([startGateway(plan), startGateway(plan)]);
  token = await tokenFor(plan.authHome, 'read', 'submit');
  payee = addresses.treasury!;
  account = addresses.org0!;
  await quorate('wallet', 'send', 'treasury', '--to', account, '--amount', '1000', '--token', 'QRT');
  document = (await callGateway(`${first.url}/openapi.json`, null)).json;
  ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, 'api');
});

afterAll(async () => {
  await Promise.all([first?.kill(), second?.kill()]);
  await network?.close();
});

async function quorate(...args: string[]) {
  const options = ['--rpc', network.urls[0]!, '--home', network.directory, '--passphrase-file', network.passphraseFile];
  return (await runCommand([...args, ...options, '--json'])).json<Record<string, string>>();
}

function expectFits(value: unknown, ...place: string[]) {
  const pointer = place.map(part => encodeURIComponent(part.replaceAll('/', '~1'))).join('/');
  expect(ajv.validate({ $ref: `api#/paths/${pointer}/schema` }, value), `${place.join(' ')}: ${ajv.errorsText()}`).toBe(
    true,
  );
}

/** Also checks that the answer is as the document describes it. */
async function call(path: string, options: CallOptions & { token?: string; at?: GatewayProcess } = {}) {
  const answer = await callGateway((options.at ?? first).url + path, options.token ?? token, options);
  const route = path.split('?')[0]!.replace(/(?<=^\/v1\/collections\/)[^/]+/, '{collection}');
  const method = options.method?.toLowerCase() ?? (options.body === undefined ? 'get' : 'post');
  const status = answer.status < 400 ? String(answer.status) : `${String(answer.status)[0]}XX`;
  const [type] = answer.headers.get('content-type')!.split(';');
  expectFits(answer.json ?? answer.text, route, method, 'responses', status, 'content', type!);
  return answer;
}

const send = (key: string, body: unknown, more = {}) =>
  call('/v1/transactions?timeoutMs=60000', { key, body, ...more });
const balanceOf = async (address: string, at = first) =>
  BigInt((await call(`/v1/read/account_get?address=${address}`, { at })).json.balances[0].amount);

it('pays once under a key, on any gateway, and refuses the key for anything else', async () => {
  const before = await balanceOf(payee);
  const body = payment(payee, '1250');
  const answers = await Promise.all([first, second, first].map(at => send('invoice-1', body, { at })));
  const reordered = `{ "operations": [{ "payload": { "amount": "1250", "to": "${payee}", "token": "QRT" }, "kind": "tokens.transfer" }] }`;
  answers.push(await send('"invoice-1"', reordered), await call('/v1/outcome?key=invoice-1', { at: second }));
  expect(answers[0]!.json).toMatchObject({ status: 'succeeded', receipt: { succeeded: true } });
  for (const { status, json } of answers) expect([status, json]).toEqual([200, answers[0]!.json]);
  expect(await balanceOf(payee, second)).toBe(before + 1250n);
  expect((await send('invoice-1', payment(payee, '1251'))).json).toMatchObject({
    status: 409,
    code: 'NAME_TAKEN',
    final: true,
  });
  expect(await call('/v1/outcome?key=never')).toMatchObject({ status: 202, json: { status: 'pending' } });
});

it('keeps a refusal after its cause has gone, and does not fail the requests beside it', async () => {
  const body = payment(payee, String((await balanceOf(account)) + 100n));
  const beside = Array.from({ length: 20 }, (_, i) => send(`beside-${i}`, payment(payee, '1')));
  const refused = await send('too-much', body);
  expect(refused.json).toMatchObject({
    status: 422,
    code: 'INSUFFICIENT_BALANCE',
    final: true,
    pointer: '/operations/0',
  });
  expect((await Promise.all(beside)).map(({ status }) => status)).toEqual(Array(20).fill(200));
  await quorate('wallet', 'send', 'treasury', '--to', account, '--amount', '1000', '--token', 'QRT');
  expect((await send('too-much', body, { at: second })).json).toEqual(refused.json);
  expect((await call('/v1/outcome?key=too-much')).json.receipt).toEqual(refused.json.receipt);
  expect((await send('too-much', payment(payee, '1'))).json.code).toBe('NAME_TAKEN');
});

it('says where bad input is, and leaves the key free', async () => {
  const problemOf = async (body: unknown) => (await send('mended', body)).json;
  const amount = { status: 400, final: false, pointer: '/operations/0/payload/amount' };
  expect(await problemOf(payment(payee, '12.50'))).toMatchObject(amount);
  expect(await problemOf(JSON.stringify(payment(payee, '1')).replace('"1"', '"1","amount":"2"'))).toMatchObject({
    status: 400,
    code: 'PARSE_ERROR',
    detail: expect.stringContaining('amount stands twice in line 1'),
  });
  expect(await problemOf({ ...payment(payee, '1'), memo: '' })).toMatchObject({ pointer: '/memo' });
  expect(await problemOf({ operations: [{ kind: 'tokens.tranfer', payload: {} }] })).toMatchObject({
    hint: expect.stringContaining('tokens.transfer'),
  });
  expect((await problemOf({ operations: [] })).detail).toBe('/operations has the length 0, and the least is 1');
  expect(await problemOf('{')).toMatchObject({ code: 'PARSE_ERROR' });
  expect(await problemOf(' '.repeat(2 ** 20 + 1))).toMatchObject({ status: 413 });
  for (const [kind, more] of [
    ['kv.put', { value: '' }],
    ['kv.delete', {}],
  ] as const) {
    const operations = [{ kind, payload: { key: `${account}/once/invoice-1`, ...more } }];
    expect(await problemOf({ operations })).toMatchObject({ status: 403, code: 'KEY_RESERVED' });
  }
  expect((await call('/v1/transactions', { body: payment(payee, '1') })).json.code).toBe('IDEMPOTENCY_KEY_MISSING');
  expect((await call('/v1/read/token_list?limit=1.5')).json).toMatchObject({ status: 400, parameter: 'limit' });
  expect((await call('/v1/read/token_get?token=NONE')).json).toMatchObject({ status: 404, code: 'NOT_FOUND' });
  const posted = await callGateway(`${first.url}/v1/collections/prices/value?key=a`, token, { body: {} });
  expect([posted.status, posted.headers.get('allow')]).toEqual([405, 'GET, PUT, DELETE']);
  expect((await callGateway(`${first.url}/%zz`, token)).status).toBe(404);
  expect((await call('/v1/collections/none/keys')).json).toMatchObject({ status: 404, code: 'NOT_FOUND' });
  expect((await send('mended', payment(payee, '1'))).status).toBe(200);
});

it('serves nobody without a token, and a limited token only its kinds', async () => {
  for (const [path, methods] of Object.entries(document.paths))
    for (const method of Object.keys(methods)) {
      const { status } = await callGateway(first.url + path, null, { method: method.toUpperCase() });
      expect(status, path).toBe(path.startsWith('/health/') ? 200 : 401);
    }
  const issue = ['auth', 'token', '--home', plan.authHome, '--ttl', '1h', '--json', '--scope'];
  const limited = { token: (await runCommand([...issue, 'submit:tokens.transfer,submit:kv.*'])).json().token };
  const put = { kind: 'kv.put', payload: { key: 'org0/a', value: 'YQ==' } };
  const byName = {
    kind: 'evm.callByName',
    payload: { contract: 'QRT', function: 'transfer', arguments: [payee, '1'] },
  };
  expect((await send('limited', { operations: [put, byName] }, limited)).json).toMatchObject({
    status: 403,
    pointer: '/operations/1/kind',
    data: { scope: 'submit:evm.callByName' },
  });
  expect((await send('limited', { operations: [put, ...payment(payee, '1').operations] }, limited)).status).toBe(200);
  const outcomeOf = async (key: string) => (await call(`/v1/outcome?key=${key}`, limited)).json;
  expect(await outcomeOf('invoice-1')).toEqual({ key: 'invoice-1', status: 'succeeded', receipt: null });
  const refused = await outcomeOf('too-much');
  expect(refused).toMatchObject({ status: 422, code: 'INSUFFICIENT_BALANCE', final: true });
  expect(JSON.stringify(refused)).not.toMatch(/receipt|tokens\.transfer|QRT/);
  expect((await send('invoice-1', payment(payee, '1250'), limited)).json.receipt.succeeded).toBe(true);
  expect((await call('/v1/read/token_list', limited)).status).toBe(403);
  expect((await send('reader', payment(payee, '1'), { token: await tokenFor(plan.authHome, 'read') })).status).toBe(
    403,
  );
  expect((await runCommand([...issue, 'submit:tokens.tranfer'])).stdout).toContain('mean submit:tokens.transfer');
  expect(await expectRefusal([...issue, 'submit,submit:kv.put'], 2)).toBe('USAGE');
});

it('does not start without tokens, with --allow-stale, or beyond loopback without TLS', async () => {
  const start = ['gateway', 'http', '--wallet', 'org0', '--home', network.directory, '--auth-home'];
  expect(await expectRefusal([...start, network.homes[0]!], 2)).toBe('USAGE');
  expect((await runCommand([...start, plan.authHome, '--allow-stale'])).stderr).toMatch(/USAGE: --allow-stale/);
  expect(await expectRefusal([...start, plan.authHome, '--host', '0.0.0.0'])).toBe('TLS_NEEDED');
});

it('calls contracts by the names of their functions', async () => {
  const read = async () =>
    BigInt(
      (await call('/v1/contracts/read', { body: { contract: 'QRT', function: 'balanceOf', arguments: [payee] } })).json
        .result,
    );
  const transfer = (amount: string, name = 'transfer') => ({
    operations: [{ kind: 'evm.callByName', payload: { contract: 'QRT', function: name, arguments: [payee, amount] } }],
  });
  const before = await read();
  expect((await send('by-name', transfer('7'))).status).toBe(200);
  expect((await send('by-name', transfer('7'), { at: second })).status).toBe(200);
  expect(await read()).toBe(before + 7n);
  expect((await send('reverts', transfer('9'.repeat(20)))).json).toMatchObject({
    status: 422,
    code: 'REVERTED',
    pointer: '/operations/0',
    detail: expect.stringContaining('INSUFFICIENT_BALANCE'),
  });
  const hintOf = async (contract: string) =>
    (await call('/v1/contracts/read', { body: { contract, function: 'owner' } })).json.hint;
  expect(await hintOf(`0x${'12'.repeat(20)}`)).toMatch(/^use a published contract, or a signature/);
  for (const contract of ['NONE', 'no address'])
    expect(await hintOf(contract)).toBe('give 0x and 40 hex digits, or an account or a token');
  expect((await send('unknown', transfer('7', 'tranfer'))).json).toMatchObject({
    status: 400,
    pointer: '/operations/0/payload',
  });
});

it('writes only in the folder of its member', async () => {
  await quorate('collection', 'create', 'offers', '--members', 'org0', '--member-folders', '--wallet', 'org0');
  const put = (key: string) =>
    call(`/v1/collections/offers/value?key=${key}`, { method: 'PUT', key, body: { value: '' } });
  expect((await put('org0/juice')).status).toBe(200);
  expect((await put('org1/juice')).json).toMatchObject({ status: 403, code: 'NOT_YOUR_FOLDER' });
});

it('writes a private value once, and nothing of it to the ledger', async () => {
  await quorate('collection', 'create', 'prices', '--members', 'org0', '--wallet', 'org0');
  const path = '/v1/collections/prices/value?key=juice';
  const put = (key: string, value: string, more = {}) => call(path, { method: 'PUT', key, body: { value }, ...more });
  const values = async () =>
    (await call(path, { at: second })).json.versions.map(({ value }: { value: string }) => value);
  const [written, again] = await Promise.all([put('price-1', 'MS44NQ=='), put('price-1', 'MS44NQ==')]);
  expect([written.status, again.json]).toEqual([200, written.json]);
  await put('price-2', 'Mi4wMA==');
  expect((await put('price-1', 'MS44NQ==', { at: second })).json).toEqual(written.json);
  expect((await put('price-1', 'OS45OQ==')).json).toMatchObject({ status: 409, code: 'NAME_TAKEN' });
  expect(await values()).toEqual(['Mi4wMA==']);
  expect((await call('/v1/outcome?key=price-1')).status).toBe(202);
  const keys = async (query: string) => (await call(`/v1/collections/prices/keys${query}`)).json.items;
  expect([await keys(''), await keys('?after=j'), await keys('?after=juice')]).toEqual([['juice'], ['juice'], []]);
  const limited = { token: await tokenFor(plan.authHome, 'submit:collections.put') };
  expect((await call(path, { method: 'DELETE', key: 'gone', ...limited })).status).toBe(403);
  const payer = await tokenFor(plan.authHome, 'submit:tokens.transfer');
  expect((await put('unread', '', { token: payer, body: '{' })).json.code).toBe('AUTH_SCOPE_MISSING');
  const deleted = await call(path, { method: 'DELETE', key: 'gone' });
  expect(await values()).toEqual([]);
  await put('price-3', 'My4wMA==', limited);
  expect((await call(path, { method: 'DELETE', key: 'gone' })).json).toEqual(deleted.json);
  expect(await values()).toEqual(['My4wMA==']);
});

it('shows one version of a private write that two gateways have made at once', async () => {
  const path = '/v1/collections/prices/value?key=cider';
  const put = (key: string, value: string, query = '', at = first) =>
    call(path + query, { method: 'PUT', key, body: { value }, at });
  for (let i = 0; i < 8; i++) {
    const value = btoa(`price ${i}`);
    const answers = await Promise.all([first, second].map(at => put(`cider-${i}`, value, '', at)));
    expect(answers.map(({ status }) => status)).toEqual([200, 200]);
    expect((await call(path)).json.versions).toMatchObject([{ value }]);
  }
  const stale = `&context=${(await call(path)).json.context}`;
  await put('one', btoa('same'), stale);
  await put('other', btoa('same'), stale);
  expect((await call(path)).json.versions).toHaveLength(2);
});

it('streams events, goes on after an id on another gateway, and ends with the token', async () => {
  const own = await tokenFor(plan.authHome, 'read');
  async function* messages(at: GatewayProcess, id = '') {
    const headers = { authorization: `Bearer ${own}`, 'last-event-id': id };
    const response = await fetch(`${at.url}/v1/events?module=tokens,kv&kind=tokens.transferred&account=${payee}`, {
      headers,
    });
    let rest = '';
    for await (const part of response.body!.pipeThrough(new TextDecoderStream())) {
      const whole = (rest + part).split('\n\n');
      rest = whole.pop()!;
      for (const text of whole)
        yield { id: /^id: (.*)/m.exec(text)?.[1], event: JSON.parse(/^data: (.*)/m.exec(text)?.[1] ?? 'null') };
    }
  }
  async function next(stream: ReturnType<typeof messages>) {
    for (;;) {
      const message = (await stream.next()).value!;
      if (message.event !== null) return message;
    }
  }
  const live = messages(first);
  const position = (await live.next()).value!.id;
  await send('streamed', { operations: [...payment(payee, '11').operations, ...payment(payee, '12').operations] });
  const [one, other] = [await next(live), await next(live)];
  expect([one, other].map(({ event }) => event.data.attributes.amount)).toEqual(['11', '12']);
  expect(ajv.validate({ $ref: 'api#/components/schemas/CloudEvent' }, one.event)).toBe(true);
  const resumed = [messages(second, position), messages(second, one.id)];
  expect(await Promise.all(resumed.map(next))).toEqual([one, other]);
  await Promise.all(resumed.map(stream => stream.return()));
  for (const height of [1, 99_999]) {
    const headers = { authorization: `Bearer ${own}`, 'last-event-id': `${height}:0:${'0'.repeat(64)}` };
    const answer = await fetch(`${first.url}/v1/events`, { headers });
    expect(await answer.json()).toMatchObject({ status: 409, code: 'OTHER_HISTORY' });
  }
  expect((await call('/v1/events?from=99999')).json).toMatchObject({ status: 400, parameter: 'from' });
  expect((await call('/v1/events?kind=tokens.transfer')).json).toMatchObject({ status: 400, parameter: 'kind' });
  await runCommand(['auth', 'revoke', own, '--home', plan.authHome]);
  await expect(next(live)).rejects.toThrow('terminated');
});

it('has examples that fit its document, and counts its answers', async () => {
  for (const [path, methods] of Object.entries(document.paths))
    for (const [method, { responses }] of Object.entries(methods)) {
      const { example } = responses[200]!.content['application/json'] ?? {};
      if (example !== undefined) expectFits(example, path, method, 'responses', '200', 'content', 'application/json');
    }
  const vectors = JSON.parse(readFileSync(join(import.meta.dirname, '../../../../docs/vectors.json'), 'utf8'));
  const operations = vectors.operations.map(({ kind, payload }: Record<string, unknown>) => ({ kind, payload }));
  expectFits({ operations }, '/v1/transactions', 'post', 'requestBody', 'content', 'application/json');
  expect((await call('/metrics')).text).toContain(
    'quorate_gateway_requests_total{route="sendTransaction",status="200"}',
  );
});

it('tells the outcome after a 202 on another gateway, although the first was killed', async () => {
  const rpc = rpcClient({ urls: network.urls });
  const sendOff = (key: string, amount: string) =>
    call('/v1/transactions?timeoutMs=0', { key, body: payment(payee, amount) });
  const [paid, refused] = await Promise.all([sendOff('late', '5'), sendOff('late-refusal', '9'.repeat(20))]);
  expect([paid.status, refused.status]).toEqual([202, 202]);
  const places = [paid, refused].map(({ headers }) => headers.get('location')!);
  const ids = places.map(place => new URLSearchParams(place.split('?')[1]).get('transaction')!);
  await eventually('the node has both', async () =>
    (
      await rpc.callMany(
        'tx_get',
        ids.map(id => ({ id })),
      )
    ).every(({ ok }) => ok),
  );
  await first.kill();
  for (const id of ids) unwrap(await rpc.call('tx_wait', { id, timeoutMs: 60_000 }));
  expect((await call(places[0]!, { at: second })).json.receipt.transaction).toBe(ids[0]);
  await expect
    .poll(async () => (await call(places[1]!, { at: second })).json)
    .toMatchObject({
      code: 'INSUFFICIENT_BALANCE',
      final: true,
      receipt: { transaction: ids[1] },
    });
});

it('stops at a signal, although a stream is open', async () => {
  const stream = await fetch(`${second.url}/v1/events`, { headers: { authorization: `Bearer ${token}` } });
  const ended = stream.text().catch(() => '');
  expect([stream.status, await second.kill('SIGTERM')]).toEqual([200, 0]);
  await ended;
});
