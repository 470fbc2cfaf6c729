import { expect, test } from 'vitest';
import { waitUntil } from '../../support/wait-until.ts';
import { rpcServer } from '../../unit/node/rpc/harness.ts';
import { addressOf } from '../../unit/node/rpc/ledger.ts';

const ADDRESS = `0x${'11'.repeat(20)}`;

async function outcomeOf(post: (body: string) => Promise<Response>, method: string, params: unknown): Promise<string> {
  const { error } = await (await post(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }))).json();
  return error?.data.code ?? 'ok';
}

test('a node that is cut off refuses the present, and serves diagnosis, history, proofs and old state', async () => {
  const { ledger, post, call, url } = await rpcServer();
  ledger.condition.unready = 'no peers';
  const { finalHeight } = ledger.chain;
  const [id] = (await call('chain_getBlock', { height: 1 })).transactions;
  const address = addressOf('alice');
  const expected: readonly (readonly [string, unknown, string])[] = [
    ['account_get', { address }, 'NOT_CURRENT'],
    ['account_getHistory', [address], 'NOT_CURRENT'],
    ['token_list', {}, 'NOT_CURRENT'],
    ['kv_get', { key: 'acme/none' }, 'NOT_CURRENT'],
    ['chain_getBlock', {}, 'NOT_CURRENT'],
    ['chain_getBlock', [finalHeight + 1], 'NOT_CURRENT'],
    ['chain_getBlocks', { from: 1 }, 'NOT_CURRENT'],
    ['tx_get', { id: 'ab'.repeat(32) }, 'NOT_CURRENT'],
    ['eth_blockNumber', [], 'NOT_CURRENT'],
    ['eth_syncing', [], 'NOT_CURRENT'],
    ['eth_getBalance', [ADDRESS, 'latest'], 'NOT_CURRENT'],
    ['eth_getLogs', [{ fromBlock: '0x1' }], 'NOT_CURRENT'],
    ['eth_getTransactionReceipt', [`0x${'ab'.repeat(32)}`], 'NOT_CURRENT'],
    ['node_getInfo', {}, 'ok'],
    ['eth_chainId', [], 'ok'],
    ['account_get', { address, consistency: 'local' }, 'ok'],
    ['state_get', { key: 'test/height', height: finalHeight }, 'ok'],
    ['chain_getBlock', [finalHeight], 'ok'],
    ['chain_getBlocks', { from: 1, to: finalHeight }, 'ok'],
    ['tx_get', { id }, 'ok'],
    ['tx_getProof', { id }, 'ok'],
    ['state_getProof', { key: 'test/height' }, 'ok'],
    ['eth_getBalance', [ADDRESS, `0x${finalHeight.toString(16)}`], 'ok'],
  ];
  const outcomes = expected.map(async ([method, params]) => [method, params, await outcomeOf(post, method, params)]);
  expect(await Promise.all(outcomes)).toEqual(expected);
  expect(await call('chain_getStatus')).toMatchObject({ current: false });
  expect((await fetch(`${url}/epcis/events`)).status).toBe(503);
  const page = await fetch(`${url}/account/${address}`);
  expect([page.status, await page.text()]).toEqual([200, expect.stringContaining('May be out of date')]);
});

test('a node that is behind answers once it has the blocks that it knows of, and refuses if they do not come', async () => {
  const { ledger, post } = await rpcServer();
  ledger.condition.blocksBehind = 2;
  expect(await outcomeOf(post, 'token_list', {})).toBe('NOT_CURRENT');
  const outcome = outcomeOf(post, 'token_list', {});
  await waitUntil(() => ledger.condition.waits.waiting === 1);
  ledger.record();
  ledger.record();
  expect(await outcome).toBe('ok');
});
