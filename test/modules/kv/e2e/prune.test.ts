import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { openWallet } from '../../../../cli/wallet/store.ts';
import { everyItem } from '../../../../client/reading/pages.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import type { Wallet } from '../../../../client/wallet/wallet.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { OPERATIONS_MAX, type Operation } from '../../../../ledger/types/transaction.ts';
import { newTicket } from '../../../../modules/kv/client/lock-place.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';

let network: UserNetwork;
let rpc: Rpc;
let wallet: Wallet;

beforeAll(async () => {
  network = await startUserNetwork(1);
  rpc = rpcClient({ urls: network.urls });
  wallet = await openWallet(network.directory, 'org0', network);
});
afterAll(() => network?.close());

const prune = (url: string, name: string, ...args: string[]) => [
  ...['kv', 'prune', ...args, '--wallet', name, '--rpc', url],
  ...['--home', network.directory, '--passphrase-file', network.passphraseFile],
];
const numbered = (prefix: string, length: number) => Array.from({ length }, (_, i) => `${prefix}${1000 + i}`);
const puts = (keys: readonly string[], ttlMs: number | null) =>
  keys.map(key => operationOf(put, { key, value: EMPTY, ttlMs, condition: null }));
const listed = async (params: { prefix?: string; expired?: true }) =>
  unwrap(await everyItem(rpc, 'kv_list', params)).map(each => each.key);

async function send(operations: readonly Operation[]): Promise<void> {
  for (let i = 0; i < operations.length; i += OPERATIONS_MAX)
    unwrap(await sendOperations(rpc, wallet, operations.slice(i, i + OPERATIONS_MAX)));
}

/** Returns the URL of a proxy of the node, which awaits `onPage` before it passes on an answer of `kv_list`. */
async function startProxy(onPage: (page: { items: unknown[]; next: string | null }) => unknown): Promise<string> {
  const server = createServer(async (request, response) => {
    const body = await text(request);
    const answer = JSON.parse(await (await fetch(network.urls[0]!, { method: 'POST', body })).text());
    if (body.includes('"kv_list"')) await onPage([answer].flat()[0].result);
    response.setHeader('content-type', 'application/json').end(JSON.stringify(answer));
  }).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it('deletes the expired keys of any account, but neither live keys nor tickets', async () => {
  const url = network.urls[0]!;
  const prefix = `${wallet.address}/leases/`;
  const tickets = [newTicket('job', 1), newTicket('org0/job', 1)];
  // The first page has no expired key.
  const live = numbered(`${prefix}a`, 520);
  await send([...puts([...numbered(`${prefix}b`, 550), ...tickets, 'other'], 0), ...puts(live, 3_600_000)]);
  expect((await runCommand(prune(url, 'treasury', prefix))).stdout).toBe('deleted 550 expired keys\n');
  for (const deleted of [1, 0]) expect((await runCommand(prune(url, 'org0', '--json'))).json()).toEqual({ deleted });
  expect(await listed({ expired: true })).toEqual(tickets);
  expect(await listed({ prefix })).toEqual(live);
});

it('skips keys that are written again or deleted after they were listed', async () => {
  const keys = numbered('race/', 250);
  await send(puts(keys, 0));
  await send(puts(['later'], null));
  const removals = keys.slice(120, 180).map(key => operationOf(remove, { key, condition: null }));
  const changes = [puts([keys[7]!], null), removals];
  let pages = 0;
  const url = await startProxy(() => send(changes[pages++] ?? []));
  expect((await runCommand(prune(url, 'org0', 'race/', '--json'))).json()).toEqual({ deleted: 189 });
  expect(pages).toBe(3);
  expect(await listed({ prefix: 'race/' })).toEqual([keys[7]]);
  expect(await listed({ prefix: 'race/', expired: true })).toEqual([]);
});

it('refuses a node that lists a deleted key again and again', async () => {
  await send(puts(['gone/1'], 0));
  const items = unwrap(await everyItem(rpc, 'kv_list', { prefix: 'gone/', expired: true }));
  await send([operationOf(remove, { key: 'gone/1', condition: null })]);
  const url = await startProxy(page => page.items.push(...items));
  expect(await expectRefusal(prune(url, 'org0', 'gone/'))).toBe('BAD_ANSWER');
});

it.each([1, 3])('refuses cursors that repeat with a period of %i', async period => {
  let pages = 0;
  const url = await startProxy(page => {
    page.next = Buffer.from(String(pages++ % period)).toString('base64url');
  });
  expect(await expectRefusal(prune(url, 'org0', 'none/'))).toBe('BAD_ANSWER');
});
