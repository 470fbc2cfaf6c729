/** Whatever follows from the declarations of a module, in processes that were started before it. The tests build on each other. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Ajv2020 } from 'ajv/dist/2020.js';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { MODULE_TABLES } from '../../../../app/tables.ts';
import { readGenesis } from '../../../../cli/ledger/chain-info.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { exportLedger } from '../../../../gateways/sql/exporter.ts';
import { trustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { err, unwrap } from '../../../../ledger/types/errors.ts';
import {
  amount,
  entryKey,
  ledgerModule,
  listedEntry,
  moduleAccount,
  struct,
  timestamp,
  verifyEntry,
} from '../../../../modules/installed/client/index.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { startExporter } from '../../../gateways/follower/e2e/exporter.ts';
import {
  callGateway,
  createAuthHome,
  type GatewayProcess,
  startGateway,
  tokenFor,
} from '../../../gateways/http/e2e/gateway.ts';
import {
  ledgerBalances,
  newPostgres,
  newSqlite,
  rowsOf,
  type TestDatabase,
} from '../../../gateways/sql/e2e/databases.ts';
import { hasPostgres, type Postgres, startPostgres } from '../../../support/postgres.ts';
import { eventually } from '../../../support/wait-until.ts';
import { sourceOf } from './surfaces-module.ts';

const DUE = '2030-01-02T03:04:05.000Z';
const LONG_ID = 'x'.repeat(200);

let network: UserNetwork;
let rpc: Rpc;
let gateway: GatewayProcess;
let postgres: Postgres | undefined;
let authHome: string;
let token: string;
let opening: string;
let refusal: string;
/** Has the tables of version 1. */
const early = newSqlite();

const inNetwork = (...args: string[]): string[] => [...args, '--home', network.directory, '--rpc', network.urls[0]!];
const signed = (...args: string[]): string[] => inNetwork(...args, '--passphrase-file', network.passphraseFile);
const quorate = async <T>(args: string[]): Promise<T> => (await runCommand([...args, '--json'])).json<T>();
const finalHeight = async (): Promise<number> => unwrap(await rpc.call('chain_getStatus', {})).finalHeight;
const pageAt = async (path: string): Promise<string> => (await fetch(network.urls[0] + path)).text();

const send = (key: string, kind: string, payload: unknown, bearer = token) =>
  callGateway(`${gateway.url}/v1/transactions`, bearer, { key, body: { operations: [{ kind, payload }] } });
const order = (id: string, more: object = {}): object => ({ id, due: DUE, amount: '5', ...more });

async function propose(version: 1 | 2 | 3, ...options: string[]): Promise<{ id: string; hash: string }> {
  const folder = join(network.scratch, `version-${version}`);
  const file = `${folder}.js`;
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'module.ts'), sourceOf(version));
  const { hash } = await quorate<{ hash: string }>(['module', 'pack', folder, '--out', file]);
  await quorate(['module', 'install', file, '--home', network.homes[0]!]);
  const { id } = await quorate<{ id: string }>(
    signed('validators', 'propose', 'module', file, '--wallet', 'org0', ...options),
  );
  return { id, hash };
}

async function activate(version: 1 | 2 | 3): Promise<void> {
  const { hash } = await propose(version);
  await eventually(
    'the version runs',
    async () => unwrap(await rpc.call('module_get', { name: 'contract' })).active?.hash === hash,
  );
}

/** Exports from a node that claims to have no block below `oldest`. */
function exportPruned({ target }: TestDatabase, oldest: number): Promise<unknown> {
  const call: Rpc['call'] = async (method, params, options) =>
    method === 'chain_getBlock' && ((params as { height?: number }).height ?? oldest) < oldest
      ? err({ code: 'PRUNED', message: 'the block is deleted', hint: '' })
      : rpc.call(method, params, options);
  return exportLedger({
    rpc: { ...rpc, call },
    genesis: readGenesis(network.genesis),
    target,
    ...MODULE_TABLES,
    follow: false,
    signal: new AbortController().signal,
    onProgress() {},
    onRetry() {},
  });
}

beforeAll(async () => {
  [network, postgres] = await Promise.all([startUserNetwork(1), hasPostgres ? startPostgres() : undefined]);
  const { directory: home, passphraseFile, urls, scratch, addresses } = network;
  rpc = rpcClient({ urls: [...urls] });
  authHome = createAuthHome(scratch);
  gateway = await startGateway({ home, wallet: 'org0', passphraseFile, urls, authHome });
  token = await tokenFor(authHome, 'read', 'submit');
  await quorate(signed('wallet', 'send', 'treasury', '--to', addresses.org0!, '--amount', '1000', '--token', 'QRT'));
});

afterAll(async () => {
  await gateway?.kill();
  await Promise.all([network?.close(), postgres?.stop()]);
});

it('serves and exports a module that appears, and is upgraded, while the processes run', async () => {
  const databases = [newSqlite(), ...(postgres ? [await newPostgres(postgres)] : [])];
  const exporters = databases.map(({ to }) => startExporter(inNetwork('export', 'sql', '--to', to)));
  const caughtUp = async () => {
    const height = await finalHeight();
    await Promise.all(exporters.map(exporter => exporter.reach(height)));
  };
  await caughtUp();
  expect((await send('a', 'contract.open', order('a'))).json).toMatchObject({
    status: 400,
    pointer: '/operations/0/kind',
  });

  const beforeModule = await finalHeight();
  await exportPruned(early, 0);
  await activate(1);
  const first = await send('a', 'contract.open', order('a'));
  expect(first.json).toMatchObject({ status: 'succeeded' });
  opening = first.json.receipt.transaction;
  for (const [i, id] of ['', 'ü <i>', 'gone', LONG_ID].entries())
    expect((await send(`open-${i}`, 'contract.open', order(id, { buyer: 'org0' }))).status).toBe(200);
  await send('invoice-9', 'contract.settle', { id: 'gone', to: network.addresses.treasury });
  await send('ping', 'contract.ping', { id: 'a' });
  await exportPruned(early, beforeModule);
  await caughtUp();

  const upgrading = (await finalHeight()) + 1;
  await activate(2);
  expect((await send('a', 'contract.open', { buyer: null, ...order('a') })).json).toEqual(first.json);
  expect((await send('ping', 'contract.ping', { id: 'a' })).status).toBe(200);
  expect((await send('a', 'contract.open', order('a', { rank: 1 }))).json.code).toBe('NAME_TAKEN');
  expect((await send('b', 'contract.open', order('b'))).json.pointer).toBe('/operations/0/payload/rank');
  await send('mark', 'contract.mark', { id: 'a' });
  // The new event changes no row of the past, so no old block is needed.
  await exportPruned(early, upgrading);

  await activate(3);
  await expect(exportPruned(early, upgrading)).rejects.toMatchObject({ code: 'PRUNED' });
  await exportPruned(early, beforeModule);
  await send('mark-again', 'contract.mark', { id: 'a' });
  await caughtUp();
  for (const db of [...databases, early]) {
    const columns = 'id, CAST(amount AS TEXT) AS amount, amount_exact_, CAST(xmin_ AS TEXT) AS xmin_, mark, due_at';
    const rows = await db.query(`SELECT ${columns} FROM contract_orders ORDER BY length(coalesce(id, ''))`);
    const same = { amount: '5', amount_exact_: 'org0', xmin_: '7', mark: null, due_at: DUE };
    expect(JSON.parse(JSON.stringify(rows))).toEqual([
      { ...same, id: null },
      { ...same, id: 'a', amount_exact_: null, mark: 'm' },
      { ...same, id: 'ü <i>' },
      { ...same, id: LONG_ID },
    ]);
    const calls = await db.query('SELECT proposal FROM installed_contract_calls ORDER BY height');
    expect(calls.map(({ proposal }) => proposal)).toEqual([null, null, null, null, null, 'none']);
    expect(await db.query('SELECT * FROM contract_calls')).toEqual([]);
    expect(await rowsOf(db, 'balances')).toEqual(await ledgerBalances(rpc));
    const paid = (await rowsOf(db, 'transfers')).filter(row => row.from_account === moduleAccount('contract'));
    expect(paid).toMatchObject([{ to_account: network.addresses.treasury, amount: 5n }]);
  }
});

it('checks payloads, scopes and queries at the gateway, and explains a refusal', async () => {
  const faultOf = async (kind: string, payload: unknown) => (await send('c', kind, payload)).json;
  const valid = order('a', { rank: 1 });
  expect(await faultOf('contract.opn', valid)).toMatchObject({ status: 400, hint: 'did you mean contract.open?' });
  expect(await faultOf('token.transfer', {})).toMatchObject({ status: 400, hint: 'did you mean tokens.transfer?' });
  for (const wrong of [{ due: 5 }, { buyer: 'No One' }, { other: 1 }])
    expect(await faultOf('contract.open', { ...valid, ...wrong })).toMatchObject({
      code: 'INVALID_PARAMS',
      pointer: `/operations/0/payload/${Object.keys(wrong)}`,
    });
  const refused = await faultOf('contract.open', valid);
  expect(refused).toMatchObject({ status: 422, code: 'CONFLICT', final: true });
  expect(refused.detail).toContain('that order is open already');
  refusal = refused.receipt.transaction;

  const issuing = (scope: string) => [
    'auth',
    'token',
    '--home',
    authHome,
    '--rpc',
    network.urls[0]!,
    '--scope',
    scope,
    '--ttl',
    '1h',
  ];
  const narrow = (await runCommand(issuing('submit:contract.mark'))).stdout.trim();
  expect((await send('d', 'contract.mark', { id: 'a' }, narrow)).status).toBe(200);
  expect((await send('e', 'contract.open', valid, narrow)).status).toBe(403);
  expect((await runCommand(issuing('submit:contract.*'))).stderr).not.toContain('not checked');
  expect((await runCommand(issuing('submit:counter.add'))).stderr).toContain('not checked');
  for (const scope of ['submit:contract.mrak', 'submit:token.transfer'])
    expect(await expectRefusal(issuing(scope), 2)).toBe('USAGE');

  const ask = async (body: unknown) =>
    (await callGateway(`${gateway.url}/v1/queries/contract.order`, token, { body })).json;
  expect((await ask({ id: 'a' })).result).toEqual({ due: DUE, amount: '5' });
  expect(await ask({ id: 5 })).toMatchObject({ status: 400, pointer: '/id' });
});

it('describes a module only to callers who may use it', async () => {
  const read = (path: string, bearer: string | null) => callGateway(gateway.url + path, bearer);
  for (const bearer of [null, await tokenFor(authHome, 'submit:kv.*')])
    expect((await read('/openapi.json', bearer)).text).not.toContain('contract.open');
  const { json: document } = await read('/openapi.json', token);
  const ajv = new Ajv2020({ strict: false, validateFormats: false }).addSchema(document, 'api');
  const isValid = (payload: object) =>
    ajv.validate('api#/components/schemas/Operation', { kind: 'contract.open', payload });
  expect([isValid(order('a', { rank: 1 })), isValid(order('a'))]).toEqual([true, false]);
  expect(document.paths['/v1/queries/contract.order'].post.operationId).toBe('installed_contract_order');
  expect((await read('/', token)).text).toContain('Opens &lt;b&gt;an order');
});

it('filters by the kinds of every version, and refuses a typing error', async () => {
  async function first(topic: 'events' | 'transactions', filter: object): Promise<unknown> {
    for await (const { item } of subscribe([...network.urls], topic, { filter, from: '1:0' })) return item;
  }
  expect(await first('events', { kind: 'contract.pinged' })).toMatchObject({ attributes: { id: 'a' } });
  expect(await first('events', { concerns: 'gone' })).toMatchObject({ kind: 'contract.opened' });
  expect(await first('transactions', { kind: 'contract.ping' })).toMatchObject({ succeeded: true });
  await expect(first('events', { kind: 'contract.pingd' })).rejects.toMatchObject({
    hint: 'did you mean contract.pinged?',
  });
  expect((await runCommand(inNetwork('tx', 'follow', '--kind', 'contract.pinged'))).stderr).toContain('no operation');

  const events = `${gateway.url}/v1/events?from=1&module=contract&kind=`;
  expect((await callGateway(`${events}contract.pingd`, token)).json.hint).toBe('did you mean contract.pinged?');
  const stream = await fetch(`${events}contract.pinged`, { headers: { authorization: `Bearer ${token}` } });
  let text = '';
  for await (const part of stream.body!.pipeThrough(new TextDecoderStream())) {
    text += part;
    if (text.includes('"type"')) break;
  }
  expect(text).toContain('quorate.contract.pinged');
});

it('does not give the sender’s name to what a module pays to others', async () => {
  const references = async (wallet: string) =>
    (await quorate<{ movements: { reference: string }[] }>(inNetwork('wallet', 'statement', wallet))).movements.map(
      each => each.reference,
    );
  expect(await references('treasury')).toEqual(['', '']);
  expect(await references('org0')).toEqual(['', 'a', 'open-0', 'open-1', 'open-2', 'open-3']);
});

it('explains a refusal on the command line with the sentence of the module', async () => {
  const settling = (id: string) =>
    signed('module', 'send', 'contract.settle', JSON.stringify({ id, to: 'org0' }), '--wallet', 'org0');
  expect((await runCommand(settling('none'))).stderr).toMatch(
    /UNKNOWN_KEY: .*; nothing was changed: there is no such order/,
  );
  expect(await expectRefusal(settling(''), 1)).toBe('USAGE');
  expect((await runCommand(inNetwork('tx', 'wait', refusal))).stderr).toContain('that order is open already');
});

it('verifies proofs without the bundle, and an absence only of the key that is asked for', async () => {
  const folder = join(network.scratch, 'proofs');
  const verifying = (file: string, ...more: string[]) => ['verify', file, '--genesis', network.genesis, ...more];
  const proofOf = async (id: string) =>
    (
      await quorate<{ proofs: { file: string }[] }>(
        inNetwork('module', 'query', 'contract.order', JSON.stringify({ id }), '--proofs', folder),
      )
    ).proofs[0]!.file;
  expect(await quorate(verifying(await proofOf('a')))).toMatchObject({ state: { value: { due: DUE, amount: '5' } } });
  const absent = await proofOf('gone');
  expect(await expectRefusal(verifying(absent))).toBe('PROOF_OF_UNKNOWN_KEY');
  expect(await expectRefusal(verifying(absent, '--key', 'contract/order/a'))).toBe('PROOF_OF_OTHER');
  expect(await quorate(verifying(absent, '--key', 'contract/order/gone'))).toMatchObject({ state: { present: false } });
  const file = join(folder, 'opening.proof');
  await quorate(inNetwork('tx', 'proof', opening, '--out', file));
  expect((await runCommand(verifying(file))).stdout).toMatch(/due +2030-01-02T03:04:05[\s\S]*contract\.opened/);

  const entry = listedEntry(struct({ due: timestamp, amount }), (id: string) => `contract/order/${id}`);
  const module = ledgerModule({ name: 'contract', operations: [], state: { 'contract/order/<id>': { entry } } });
  const demand = {
    module,
    entry,
    genesis: trustedGenesis(readGenesis(network.genesis)),
    maxAgeMs: Number.POSITIVE_INFINITY,
  };
  const check = async (proved: string, wanted = proved) =>
    verifyEntry(unwrap(await rpc.call('state_getProof', { key: entryKey(entry, proved) })).bundle, {
      ...demand,
      key: [wanted],
    });
  expect(unwrap(await check('ü <i>')).current).toEqual({ due: Date.parse(DUE), amount: 5n });
  expect(unwrap(await check('gone')).current).toBeNull();
  expect(await check('gone', 'a')).toMatchObject({ error: { code: 'PROOF_OF_OTHER' } });
});

it('shows modules in the explorer, and keeps their texts as text', async () => {
  const { id, hash } = await propose(2, '--from-height', '1000000', '--anyway');
  const expected: Readonly<Record<string, readonly string[]>> = {
    '/modules': ['&lt;script&gt;', 'from block 1000000'],
    '/search?q=contract.open': ['Module contract'],
    '/module/contract': ['replaced', 'Who has installed the scheduled version', '0.20', 'that order is open already'],
    '/module/contract/entries?form=contract/order/%3Cid%3E': ['contract/order/ü &lt;i&gt;', `<time datetime="${DUE}">`],
    [`/bundle/${hash}`]: ['&lt;script&gt;alert(1)'],
    [`/account/${moduleAccount('contract')}`]: ['Only the rules of the module'],
    [`/tx/${opening}`]: ['Payment of 0.05', `Due at: <time datetime="${DUE}">`, `<dd><time datetime="${DUE}">`],
    [`/tx/${refusal}`]: ['that order is open already'],
    [`/tx/${id}`]: ['Who has installed it', 'class="good">installed'],
  };
  for (const [path, parts] of Object.entries(expected)) {
    const page = await pageAt(path);
    for (const part of parts) expect(page, path).toContain(part);
    expect(page, path).not.toMatch(/<script>alert|<b>an order|<i>/);
  }
});
