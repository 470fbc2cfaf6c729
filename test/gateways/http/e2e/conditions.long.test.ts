/** The gateway beside nodes that lag, mine or keep no history, under limits, with TLS, and in a browser. */
import { appendFileSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Agent, request } from 'undici';
import { expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { runningPid } from '../../../../cli/network/process.ts';
import { ROLES } from '../../../../ledger/module/operation.ts';
import type { Scope } from '../../../../server/auth/scopes.ts';
import { runCommand, startUserNetwork } from '../../../e2e/command-line.ts';
import {
  createTestNetwork,
  SENDER_BASE_UNITS,
  startAll,
  startTestNetwork,
  type TestNetwork,
} from '../../../e2e/network.ts';
import { BROWSER, launchBrowser } from '../../../support/browser.ts';
import { createCertificate } from '../../../support/certificates.ts';
import { newKey } from '../../../support/funded-network.ts';
import { avoidMidnight } from '../../../support/same-day.ts';
import {
  type CallOptions,
  callGateway,
  createAuthHome,
  type GatewayPlan,
  payment,
  planFor,
  startGateway,
  tokenFor,
} from './gateway.ts';

async function open(plan: GatewayPlan) {
  const gateway = await startGateway(plan);
  onTestFinished(async () => void (await gateway.kill()));
  const token = await tokenFor(plan.authHome, 'read', 'submit');
  const call = (path: string, options?: CallOptions) => callGateway(gateway.url + path, token, options);
  const send = (key: string, body: unknown) => call('/v1/transactions?timeoutMs=60000', { key, body });
  return { url: gateway.url, token, call, send };
}

const planOf = ({ directory, senders, nodes }: TestNetwork, key = senders[0]!.key) =>
  planFor(dirname(directory), key, [nodes[0]!.url]);

async function userPlan(): Promise<GatewayPlan> {
  const network = await startUserNetwork(1);
  onTestFinished(() => network.close());
  const { directory: home, passphraseFile, urls, scratch } = network;
  return { home, wallet: 'org0', passphraseFile, urls, authHome: createAuthHome(scratch) };
}

const one = (kind: string, payload: object) => ({ operations: [{ kind, payload }] });

it('reads its own writes on a gateway whose node is behind', async context => {
  const key = newKey();
  const owner = { keys: [publicKeyOf(key)], roles: ROLES };
  const network = await startTestNetwork(context, {
    senders: 1,
    moreAccounts: [[owner]],
    validators: 1,
    observers: [1],
  });
  const [account, payee] = [plannedAddress(owner), network.senders[0]!.address];
  const observer = network.nodes[1]!;
  const plan = await planOf(network, key);
  const [writing, reading] = await Promise.all([open(plan), open({ ...plan, urls: [observer.url] })]);
  const pid = runningPid(observer.home)!;
  for (let i = 1n; i <= 10n; i++) {
    process.kill(pid, 'SIGSTOP');
    const [token, name] = [`NEW${i}`, `new-${i}`];
    const operations = [
      ...payment(payee, '1').operations,
      { kind: 'tokens.create', payload: { token, name, decimals: 0, admins: [account] } },
      { kind: 'collections.create', payload: { name, members: ['org0'], writeQuorum: 'one', readQuorum: 'one' } },
    ];
    const written = await writing.send(`p-${i}`, { operations });
    expect(written.status, written.text).toBe(200);
    const reads = [
      reading.call(`/v1/read/account_get?address=${payee}`),
      reading.call(`/v1/outcome?key=p-${i}`),
      reading.call('/v1/contracts/read', { body: { contract: 'QRT', function: 'balanceOf', arguments: [payee] } }),
      reading.call(`/v1/collections/${name}/keys`),
      reading.send(`c-${i}`, one('evm.callByName', { contract: token, function: 'approve', arguments: [payee, '1'] })),
    ];
    // The reads reach the observer before it has the block.
    await sleep(100);
    process.kill(pid, 'SIGCONT');
    const balance = String(SENDER_BASE_UNITS + i);
    expect((await Promise.all(reads)).map(({ json }) => json)).toMatchObject([
      { balances: [{ amount: balance }] },
      written.json,
      { result: balance },
      { items: [] },
      { status: 'succeeded' },
    ]);
  }
});

it('gives a key one outcome under proof of work', async context => {
  const mining = {
    engine: 'pow',
    validators: 1,
    params: { viewTimeoutMs: 200 },
    own: { finalityDepth: 2, hardnessStartBits: 8, hardnessMinBits: 4 },
  };
  const network = await startTestNetwork(context, { senders: 2, ...mining });
  const payee = network.senders[1]!.address;
  const plan = await planOf(network);
  const [first, second] = await Promise.all([open(plan), open(plan)]);
  const both = async ({ send }: typeof first) => [
    (await send('paid', payment(payee, '1'))).json,
    (await send('refused', payment(payee, '9'.repeat(20)))).json,
  ];
  const outcomes = await both(first);
  expect(outcomes).toMatchObject([{ status: 'succeeded' }, { code: 'INSUFFICIENT_BALANCE', final: true }]);
  expect(await both(second)).toEqual(outcomes);
  const body = { contract: 'QRT', function: 'balanceOf', arguments: [payee] };
  const read = await second.call(`/v1/contracts/read?minHeight=${outcomes[0].receipt.height}`, { body });
  expect(read.json.result).toBe(String(SENDER_BASE_UNITS + 1n));
});

it('pays once through a node that keeps no history', async context => {
  const network = await createTestNetwork(context, { senders: 2, validators: 1 });
  appendFileSync(join(network.nodes[0]!.home, 'config.toml'), '\n[storage]\naccountHistory = false\n');
  await startAll(network);
  const payee = network.senders[1]!.address;
  const { call, send } = await open(await planOf(network));
  expect((await send('paid', payment(payee, '1'))).json.receipt.succeeded).toBe(true);
  expect((await send('paid', payment(payee, '1'))).json).toEqual({ key: 'paid', status: 'succeeded', receipt: null });
  expect((await send('paid', payment(payee, '2'))).json.code).toBe('NAME_TAKEN');
  const { balances } = (await call(`/v1/read/account_get?address=${payee}`)).json;
  expect(balances[0].amount).toBe(String(SENDER_BASE_UNITS + 1n));
});

it('needs a token of its own at a node, where a scope for a kind allows nothing', async context => {
  const network = await createTestNetwork(context, { senders: 2, validators: 1 });
  const { home } = network.nodes[0]!;
  (await runCommand(['auth', 'init', '--home', home, '--json'])).json();
  await startAll(network);
  const plan = await planOf(network);
  const body = payment(network.senders[1]!.address, '1');
  onTestFinished(() => void vi.unstubAllEnvs());
  async function answerWith(...scopes: Scope[]) {
    vi.stubEnv('QUORATE_AUTH_TOKEN', await tokenFor(home, ...scopes));
    return (await (await open(plan)).send('paid', body)).json;
  }
  expect(await answerWith('read', 'submit:kv.*', 'submit:tokens.*')).toMatchObject({
    status: 502,
    code: 'GATEWAY_NOT_ADMITTED',
    detail: expect.stringContaining('AUTH_SCOPE_MISSING'),
    final: false,
  });
  expect(await answerWith('read', 'submit')).toMatchObject({ status: 'succeeded' });
});

it('leaves a key free while the budget is spent', async () => {
  await avoidMidnight();
  const { call, send } = await open(await userPlan());
  async function voteFor(value: number) {
    const values = [{ name: 'budget.bytesPerDay', value }];
    const voted = await send(`vote-${value}`, one('validators.proposeParameters', { values, from: 0 }));
    expect(voted.status, voted.text).toBe(200);
  }
  const put = (i: number) => send(`put-${i}`, one('kv.put', { key: `org0/${i}`, value: 'AAAA'.repeat(1_300) }));
  await voteFor(100_000);
  let count = 0;
  while (count < 100 && (await put(count)).status === 200) count++;
  expect((await put(count)).json).toMatchObject({ code: 'OVER_BUDGET', final: false });
  expect((await call(`/v1/outcome?key=put-${count}`)).status).toBe(202);
  expect((await put(0)).status).toBe(200);

  // The reserve admits a proposal, but not the record of its refusal.
  const values = [{ name: 'budget.bytesPerDay', value: 1 }];
  const refused = (await send('vote-10000000', one('validators.proposeParameters', { values, from: 0 }))).json;
  expect(refused).toMatchObject({ status: 424, code: 'REFUSED_FOR_NOW', final: false, receipt: { succeeded: false } });
  expect(refused.detail).toContain(`with ${refused.receipt.code}`);
  expect((await call(`/v1/outcome?key=vote-10000000&transaction=${refused.receipt.transaction}`)).json).toEqual(
    refused,
  );
  await voteFor(10_000_000);
  expect((await put(count)).status).toBe(200);
});

it('serves with TLS, and leaves a key free beyond the rate limit', async () => {
  const plan = await userPlan();
  const authority = createCertificate(plan.authHome, 'authority');
  createCertificate(plan.authHome, 'own', authority);
  const settings = '[tls]\ncertificate = "own.pem"\nkey = "own.key"\n[rpc]\ncallsPerSecond = 2\nlimitLoopback = true\n';
  appendFileSync(join(plan.authHome, 'config.toml'), settings);
  const { url, token } = await open(plan);
  expect(url).toMatch(/^https:/);
  const dispatcher = new Agent({ connect: { ca: readFileSync(authority.cert) } });
  onTestFinished(() => dispatcher.close());
  async function put(i: number) {
    const headers = { authorization: `Bearer ${token}`, 'idempotency-key': `put-${i}` };
    const body = JSON.stringify(one('kv.put', { key: `org0/${i}`, value: '' }));
    const answer = await request(`${url}/v1/transactions`, { method: 'POST', headers, body, dispatcher });
    return { i, status: answer.statusCode, wait: answer.headers['retry-after'], json: await answer.body.json() };
  }
  const answers = await Promise.all(Array.from({ length: 40 }, (_, i) => put(i)));
  const limited = answers.find(({ status }) => status === 429)!;
  expect(limited).toMatchObject({ wait: '1', json: { code: 'RATE_LIMITED', final: false } });
  await sleep(1_000);
  expect((await put(limited.i)).json).toMatchObject({ key: `put-${limited.i}`, status: 'succeeded' });
});

it('shows its document on a page that loads nothing else', BROWSER, async () => {
  const { url } = await open(await userPlan());
  await using browser = await launchBrowser();
  const page = await browser.newPage();
  const seen: string[] = [];
  page.on('request', each => seen.push(each.url()));
  page.on('console', message => seen.push(message.text()));
  await page.goto(url);
  await page.getByRole('link', { name: 'Operation', exact: true }).first().click();
  await page.locator(':target').getByRole('link', { name: 'TokensTransfer', exact: true }).click();
  await page.locator(':target summary').click();
  expect(await page.locator(':target pre').innerText()).toContain('"amount": "1250"');
  expect(seen).toEqual([`${url}/`]);
});
