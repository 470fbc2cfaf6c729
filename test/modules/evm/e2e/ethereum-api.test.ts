/** The edges of Ethereum's API, where clients expect what go-ethereum does. */
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { createWalletClient, encodeFunctionData, type Hex, http, keccak256, pad, publicActions, toHex } from 'viem';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { LONG } from '../../../support/long.ts';
import { eventually } from '../../../support/wait-until.ts';
import { artifactOf } from '../contracts.ts';
import { SIGNER, signer } from '../rules/harness.ts';

const { abi, bytecode } = artifactOf('Edges');
const connect = (url: string) =>
  createWalletClient({ account: signer, transport: http(url), pollingInterval: 20, cacheTime: 0 }).extend(
    publicActions,
  );

let network: UserNetwork;
let client: ReturnType<typeof connect>;
let probe: Hex;

const line = (...args: string[]) => [...args, '--home', network.directory, '--rpc', network.urls[0]!];
const dataOf = (functionName: string, ...args: unknown[]) => encodeFunctionData({ abi, functionName, args });
const submit = (data: Hex, nonce?: number) =>
  client.sendTransaction({ to: probe, data, gas: 2n ** 24n, chain: null, nonce });
const send = async (data: Hex) => client.waitForTransactionReceipt({ hash: await submit(data) });

// biome-ignore lint/suspicious/noExplicitAny: the answers of a node
async function rpc(method: string, ...params: unknown[]): Promise<any> {
  const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
  const answer = (await (await fetch(network.urls[0]!, { method: 'POST', body })).json()) as Record<string, unknown>;
  return answer.error ?? answer.result;
}

beforeAll(async () => {
  network = await startUserNetwork(1);
  const asManager = ['--wallet', 'org0', '--passphrase-file', network.passphraseFile, '--json'];
  (await runCommand(line('evm', 'allow', SIGNER, '--member', 'org0', '--deploy', ...asManager))).json();
  client = connect(network.urls[0]!);
  const hash = await client.deployContract({ abi, bytecode, chain: null });
  probe = (await client.waitForTransactionReceipt({ hash })).contractAddress!;
});
afterAll(() => network.close());

it('gives the empty root to exactly the blocks that list no transaction', async () => {
  const heights = Array.from({ length: Number(await client.getBlockNumber()) + 1 }, (_, height) => toHex(height));
  const blocks = await Promise.all(heights.map(height => rpc('eth_getBlockByNumber', height, false)));
  const isEmpty = blocks.map(block => block.transactions.length === 0);
  expect(blocks.map(block => block.transactionsRoot === keccak256('0x80'))).toEqual(isEmpty);
  expect(blocks.map(block => block.receiptsRoot === keccak256('0x80'))).toEqual(isEmpty);
  expect(isEmpty).toContain(false);
});

it('runs a call in the block that it names, also while that is the newest', async () => {
  const { number, timestamp, hash } = await rpc('eth_getBlockByNumber', 'latest', false);
  const seenAt = (block: unknown) => rpc('eth_call', { to: probe, data: dataOf('moment') }, block);
  for (const block of [number, { blockHash: hash }])
    expect(await seenAt(block)).toBe(pad(number as Hex) + pad(timestamp as Hex).slice(2));
  const numberAt = async (tag: string) => BigInt((await seenAt(tag)).slice(0, 66));
  expect(await numberAt('latest')).toBeLessThanOrEqual(await client.getBlockNumber());
  expect(await numberAt('pending')).toBeGreaterThan(BigInt(number));
});

it('estimates enough gas for a contract that does more in the next second', async () => {
  const second = BigInt(Math.floor(Date.now() / 1_000));
  const data = dataOf('countAfter', second);
  const gas = await client.estimateGas({ to: probe, data });
  await eventually('the second is over', () => Date.now() >= 1_000 * Number(second + 1n));
  const hash = await client.sendTransaction({ to: probe, data, gas, chain: null });
  expect(await client.waitForTransactionReceipt({ hash })).toMatchObject({ status: 'success' });
});

it('gives a call far more gas than a transaction, but no precompile more work', async () => {
  // Counts a million down, which takes 26 million gas.
  const data = '0x620f42405b6001900380600457';
  expect(await rpc('eth_call', { data })).toBe('0x');
  const outOfGas = { code: 3, message: 'execution reverted: out of gas (halted)' };
  expect(await rpc('eth_call', { data, gas: toHex(2 ** 24) })).toMatchObject(outOfGas);
  expect(await rpc('eth_estimateGas', { data })).toMatchObject(outOfGas);
  const blake2 = { to: pad('0x09', { size: 20 }), data: pad(toHex(200_000, { size: 4 }), { size: 213, dir: 'right' }) };
  expect((await rpc('eth_call', blake2)).message).toContain('more work than a whole transaction');
});

it('matches null with any topic that a log has', async () => {
  const { blockHash, logs } = await send(dataOf('add', 1));
  const [event, by] = logs[0]!.topics;
  const countOf = async (...topics: unknown[]) => (await rpc('eth_getLogs', { blockHash, topics })).length;
  expect(await countOf([event], [null])).toBe(1);
  expect(await countOf([pad('0x1'), null], by)).toBe(1);
  expect(await countOf(event, null, null)).toBe(0);
});

it('refuses ranges of logs that are reversed or reach beyond the newest block', async () => {
  const { hash } = await rpc('eth_getBlockByNumber', 'latest', false);
  const refusal = (message: string) => ({ code: -32602, message: expect.stringContaining(message) });
  const far = '0xffffff';
  expect(await rpc('eth_getLogs', { fromBlock: '0x0', toBlock: far })).toMatchObject(refusal('beyond current head'));
  expect(await rpc('eth_getLogs', { fromBlock: far })).toMatchObject(refusal('invalid block range'));
  expect(await rpc('eth_getLogs', { blockHash: hash, fromBlock: '0x0' })).toMatchObject(refusal('cannot specify both'));
  expect(await rpc('eth_newFilter', { fromBlock: '0x2', toBlock: '0x1' })).toMatchObject(
    refusal('invalid block range'),
  );
  expect(await rpc('eth_getFilterChanges', await rpc('eth_newFilter', { fromBlock: far }))).toEqual([]);
});

it('shows a reverted transaction as failed, with its reason, wherever it appears', async () => {
  const reason = 'sold <out>';
  const { transactionHash, blockNumber } = await send(dataOf('refuse', reason));
  const { quorateTransaction: id } = await rpc('eth_getTransactionReceipt', transactionHash);
  const failed = { succeeded: false, code: 'REVERTED', reason };
  expect((await runCommand(line('tx', 'get', id, '--json'))).json()).toMatchObject({ receipt: failed });
  expect((await runCommand(line('tx', 'wait', transactionHash))).stderr).toMatch(/REVERTED: .*sold <out>/);

  const options = { filter: { succeeded: false }, from: `${blockNumber}:0` };
  for await (const { item } of subscribe(network.urls, 'transactions', options)) {
    expect(item).toMatchObject({ id, ...failed });
    break;
  }

  for (const path of ['/', `/block/${blockNumber}`, `/tx/${id}`])
    expect(await (await fetch(network.urls[0] + path)).text()).toMatch(/Refused.*sold &(lt|#60);out/s);

  const [proof, file] = ['failed.proof', 'export.db'].map(name => join(network.scratch, name)) as [string, string];
  await runCommand(line('tx', 'proof', id, '--out', proof));
  const verify = ['verify', proof, '--genesis', network.genesis];
  expect(await expectRefusal(verify)).toBe('CONTRACT_FAILED');
  expect((await runCommand([...verify, '--refused', '--json'])).json()).toMatchObject({ transaction: failed });

  const exportAndRead = async (afterwards: string) => {
    await runCommand(line('export', 'sql', '--to', `sqlite:${file}`));
    const database = new DatabaseSync(file);
    const row = database.prepare('SELECT succeeded, refusal, reason FROM transactions WHERE id = ?').get(id);
    database.exec(afterwards);
    database.close();
    return row;
  };
  const asVersion1 = `ALTER TABLE transactions DROP COLUMN reason; UPDATE transactions SET succeeded = 1, refusal = NULL;
    UPDATE export_cursors SET version = 1 WHERE table_name = 'transactions'`;
  for (const afterwards of [asVersion1, ''])
    expect(await exportAndRead(afterwards)).toEqual({ succeeded: 0, refusal: 'REVERTED', reason });
});

// So many logs take half a minute.
it('gives all logs to an indexer that follows the hints, and to a filter', LONG, async () => {
  const [transactions, logsEach] = [26, 400];
  const filter = await rpc('eth_newFilter', { address: probe });
  const start = Number(await client.getBlockNumber()) + 1;
  const nonce = await client.getTransactionCount({ address: SIGNER });
  let hash!: Hex;
  for (let at = 0; at < transactions; at++) hash = await submit(dataOf('say', 0, logsEach), nonce + at);
  const end = toHex((await client.waitForTransactionReceipt({ hash })).blockNumber);
  const { message } = await rpc('eth_getLogs', { fromBlock: toHex(start), toBlock: end });
  const [, fromBlock, toBlock] = /\[(\w+), (\w+)\]/.exec(message)!;
  expect(fromBlock).toBe(toHex(start));
  const first = await rpc('eth_getLogs', { fromBlock, toBlock });
  const rest = await rpc('eth_getLogs', { fromBlock: toHex(Number(toBlock) + 1), toBlock: end });
  expect(first.length + rest.length).toBe(transactions * logsEach);
  const polled = [await rpc('eth_getFilterChanges', filter), await rpc('eth_getFilterChanges', filter)];
  expect(polled.map(logs => logs.length)).toEqual([first.length, rest.length]);
});

it('shows the payments of a token that is a contract, and leads to all its events', async () => {
  const textAt = async (path: string) => (await fetch(network.urls[0] + path)).text();
  const coin = artifactOf('Standard', 'Coin');
  const holders = [SIGNER, ...Array.from({ length: 109 }, (_, i) => pad(toHex(0x1000 + i), { size: 20 }))];
  const deployed = await client.deployContract({ ...coin, args: [holders], chain: null });
  const address = (await client.waitForTransactionReceipt({ hash: deployed })).contractAddress!;
  const args = [`0x${'ab'.repeat(20)}`, 42];
  const hash = await client.writeContract({ address, abi: coin.abi, functionName: 'transfer', args, chain: null });
  await client.waitForTransactionReceipt({ hash });
  const heading = /<h1>.*<\/h1>/.exec(await textAt(`/search?q=${hash}`))![0].replace(/<[^>]*>/g, '');
  expect(heading).toMatch(/^Transfer of 42 base units of the token 0x\w+…\w+ from .+ to 0xababab…ababab$/);

  const first = await textAt(`/contract/${address}`);
  const second = await textAt(/href="([^"]*)#events">Earlier/.exec(first)![1]!.replaceAll('&amp;', '&'));
  expect((first + second).match(/Issue of/g)).toHaveLength(holders.length);
});
