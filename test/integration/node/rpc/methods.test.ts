import * as v from 'valibot';
import { afterAll, describe, expect, test, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { methods } from '../../../../node/rpc/methods/methods.ts';
import { TOPICS } from '../../../../node/rpc/subscriptions/topics.ts';
import { callSlices } from '../../../support/scheduler.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { unlimited } from '../../../unit/node/rpc/context.ts';
import { type Json, rpcServer } from '../../../unit/node/rpc/harness.ts';
import {
  addressOf,
  base64Of,
  CHAIN,
  GENESIS_ID,
  keyOf,
  TIME,
  transferOf,
  validators,
  WAITERS_MAX,
} from '../../../unit/node/rpc/ledger.ts';
import { openSocket } from './socket-client.ts';

const rpc = await rpcServer({}, afterAll);

const sampleBlock = () =>
  rpc.ledger.chain.block(1) as Extract<ReturnType<typeof rpc.ledger.chain.block>, { block: unknown }>;
const sampleId = (index = 0) => sampleBlock().block.transactions[index]!.id;

describe('chain', () => {
  test('getStatus', async () => {
    const status = await rpc.call('chain_getStatus');
    expect(status).toMatchObject({
      chainId: CHAIN,
      genesisId: GENESIS_ID,
      engine: 'pbft',
      validators: 4,
      version: '0.4.0',
    });
    expect(status.time).toBe(new Date(TIME + status.height * 1_000).toISOString());
  });

  test('getBlock returns a block by height, by id or by position, or the newest one', async () => {
    const block = await rpc.call('chain_getBlock', { height: 1 });
    expect(block.id).toBe(sampleBlock().block.id);
    expect(block.transactions).toEqual([sampleId(0), sampleId(1)]);
    expect(block.header).toMatchObject({ height: 1, time: '2026-01-02T03:04:06.006Z', seal: 'AQID' });
    expect(block.header.proposer).toBe(publicKeyText(validators[0]!.key));
    expect(block.certificate.signatures.map((each: { index: number }) => each.index)).toEqual([0, 1, 2]);
    expect(await rpc.call('chain_getBlock', { id: block.id })).toEqual(block);
    expect(await rpc.call('chain_getBlock', [1])).toEqual(block);
    expect(await rpc.call('chain_getBlock', [block.id])).toEqual(block);
    const { finalHeight } = await rpc.call('chain_getStatus');
    expect((await rpc.call('chain_getBlock')).header.height).toBe(finalHeight);
    expect((await rpc.call('chain_getBlock', [0])).certificate).toBeNull();
  });

  test('getBlock with `full` returns decoded operations and receipts', async () => {
    const { transactions } = await rpc.call('chain_getBlock', { height: 1, full: true });
    expect(transactions[0]).toMatchObject({
      id: sampleId(),
      sender: addressOf('alice'),
      validUntil: new Date(TIME + 60_000).toISOString(),
      after: null,
      operations: [{ kind: 'tokens.transfer', payload: { token: 'QRT', to: addressOf('bob'), amount: '5' } }],
      signatures: [{ key: publicKeyText(publicKeyOf(keyOf('alice'))) }],
      receipt: { succeeded: true, events: [{ kind: 'tokens.transferred', attributes: { token: 'QRT' } }] },
    });
    expect(await rpc.call('chain_getBlock', [1, true])).toMatchObject({ transactions });
  });

  test('getBlock lets other work run before each transaction of a full block', async () => {
    let checks = 0;
    const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockImplementation(() => checks++ % 2 === 0);
    const nextSlice = vi.spyOn(callSlices(), 'nextSlice').mockResolvedValue();
    const getBlock = rpc.methods.find(each => each.name === 'chain_getBlock')!;
    expect(await getBlock.call({ height: 2, full: true }, unlimited)).toMatchObject({ ok: true });
    expect(nextSlice).toHaveBeenCalledTimes(1 + rpc.ledger.chain.block(2)!.block.transactions.length);
    for (const spy of [shouldYield, nextSlice]) spy.mockRestore();
  });

  test.each(['kv_get', 'state_get'])('%s waits for a slice before it reads', async name => {
    const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockReturnValueOnce(true);
    const nextSlice = vi.spyOn(callSlices(), 'nextSlice');
    await rpc.methods.find(each => each.name === name)!.call({ key: 'a' }, unlimited);
    expect(nextSlice).toHaveBeenCalled();
    for (const spy of [shouldYield, nextSlice]) spy.mockRestore();
  });

  test('getBlock does not read a full block for a caller that has left while it waited', async () => {
    const { ledger, methods } = await rpcServer();
    const block = vi.spyOn(ledger.chain, 'block');
    const getBlock = methods.find(each => each.name === 'chain_getBlock')!;
    const context = { ...unlimited };
    const answer = getBlock.call({ full: true }, context);
    context.isCancelled = true;
    expect(await answer).toMatchObject({ error: { code: 'BUSY' } });
    expect(block).not.toHaveBeenCalled();
  });

  test('getBlock refuses unknown blocks, and a height together with an id', async () => {
    expect((await rpc.refused('chain_getBlock', { height: 10 ** 9 })).data).toMatchObject({ code: 'NOT_FOUND' });
    expect((await rpc.refused('chain_getBlock', { id: '00'.repeat(32) })).code).toBe(-32004);
    expect((await rpc.refused('chain_getBlock', { id: '00'.repeat(32), height: 1 })).code).toBe(-32602);
  });

  test('getBlock waits for a height to become final, up to timeoutMs', async () => {
    const { waits } = rpc.ledger.condition;
    const height = (await rpc.call('chain_getStatus')).finalHeight + 1;
    expect((await rpc.refused('chain_getBlock', { height, timeoutMs: 1 })).data.code).toBe('NOT_FOUND');
    const next = [1, 2, 3].map(() => rpc.call('chain_getBlock', { height, full: true, timeoutMs: 60_000 }));
    const later = rpc.refused('chain_getBlock', { height: height + 1, timeoutMs: 60_000 });
    await waitUntil(() => waits.waiting === 4);
    const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockReturnValueOnce(true);
    const nextSlice = vi.spyOn(callSlices(), 'nextSlice');
    rpc.ledger.record();
    for (const { header } of await Promise.all(next)) expect(header.height).toBe(height);
    // Otherwise, all calls would read within the slice of time in which the block became final.
    expect(nextSlice).toHaveBeenCalled();
    for (const spy of [shouldYield, nextSlice]) spy.mockRestore();
    expect(waits.waiting).toBe(1);
    waits.close();
    expect((await later).data).toMatchObject({ code: 'NOT_FOUND', finalHeight: height });
  });

  test('getNonEmptyBlocks leaves out the empty ones', async () => {
    const page = await rpc.call('chain_getNonEmptyBlocks', { to: 2 });
    expect(page).toEqual({ items: [1], next: null, oldestHeight: 0, searchedFrom: 0 });
    expect((await rpc.refused('chain_getNonEmptyBlocks', { to: 1_000 })).data.code).toBe('NOT_FINAL_YET');
  });

  test('getBlocks returns consecutive pages', async () => {
    const heights: number[] = [];
    let cursor: string | null = null;
    do {
      const page: Json = await rpc.call('chain_getBlocks', { from: 0, to: 2, limit: 2, cursor });
      heights.push(...page.items.map((item: Json) => item.header.height));
      cursor = page.next;
    } while (cursor !== null);
    expect(heights).toEqual([0, 1, 2]);
    expect((await rpc.call('chain_getBlocks', [2, 1])).items).toEqual([]);
  });

  test.each([
    ['chain_getBlocks', {}],
    ['chain_getBlock', {}],
    ['tx_get', { id: '0'.repeat(64) }],
  ])('%s answers without a promise, so that every call gets its own slice of time', (name, params) => {
    const answer = rpc.methods.find(each => each.name === name)!.call(params, unlimited);
    expect(answer).not.toBeInstanceOf(Promise);
  });

  test('getBlocks counts as several calls if it reads many headers', () => {
    const charged: number[] = [];
    const charge = (calls: number) => {
      charged.push(calls);
      return null;
    };
    const context = { ...unlimited, charge };
    const method = rpc.methods.find(each => each.name === 'chain_getBlocks')!;
    const status = vi
      .spyOn(rpc.ledger.chain, 'status')
      .mockReturnValue({ ...rpc.ledger.chain.status(), finalHeight: 400 });
    void method.call({ limit: 500 }, context);
    void method.call({ limit: 5 }, context);
    status.mockRestore();
    expect(charged).toEqual([40, 0]);
  });

  /** A server whose blocks consist of 16 transactions of 128 KiB, with `saltBytes` of salt to lengthen their JSON. */
  async function withLargeTransactions(saltBytes?: number) {
    const own = await rpcServer();
    const stored = sampleBlock();
    const sample = stored.block.transactions[0]!;
    const salt = saltBytes === undefined ? sample.body.salt : new Uint8Array(saltBytes);
    const large = { ...sample, body: { ...sample.body, salt }, size: 128 * 1024 };
    const transactions = Array(16).fill(large);
    vi.spyOn(own.ledger.chain, 'block').mockReturnValue({ ...stored, block: { ...stored.block, transactions } });
    return own;
  }

  test('getBlock counts large transactions by their bytes', async () => {
    const { methods } = await withLargeTransactions();
    const charge = vi.fn(() => null);
    await methods.find(each => each.name === 'chain_getBlock')!.call({ full: true }, { ...unlimited, charge });
    expect(charge.mock.calls).toEqual([[1_024]]);
  });

  test('getBlock gives up on a full block that no response can hold', async () => {
    const { methods } = await withLargeTransactions(1_000_000);
    const answer = await methods.find(each => each.name === 'chain_getBlock')!.call({ full: true }, unlimited);
    expect(answer.ok || answer.error.code).toBe('RESPONSE_TOO_LARGE');
  });
});

describe('tx', () => {
  test('submit returns the id, and the same id for the same bytes', async () => {
    const transaction = transferOf('alice', 'bob', 100n);
    expect(await rpc.call('tx_submit', { tx: base64Of(transaction) })).toBe(transaction.id);
    expect(await rpc.call('tx_submit', [base64Of(transaction)])).toBe(transaction.id);
    expect(await rpc.call('tx_get', [transaction.id])).toMatchObject({
      status: 'pending',
      raw: base64Of(transaction),
      receipt: null,
      height: null,
    });
    expect(await rpc.call('mempool_getStatus')).toMatchObject({
      transactions: 1,
      oldestSince: new Date(TIME).toISOString(),
    });
    rpc.ledger.record();
    expect((await rpc.call('mempool_getStatus')).oldestSince).toBeNull();
  });

  test('get does not search the store for a transaction in the pool', async () => {
    const id = await rpc.call('tx_submit', [base64Of(transferOf('alice', 'bob', 1_001n))]);
    using search = vi.spyOn(rpc.ledger.chain, 'transaction');
    expect(await rpc.call('tx_get', [id])).toMatchObject({ status: 'pending' });
    expect(search).not.toHaveBeenCalled();
    rpc.ledger.record();
    expect(await rpc.call('tx_get', [id])).toMatchObject({ status: 'final' });
  });

  test('submit returns DUPLICATE with the receipt for a final transaction', async () => {
    const error = await rpc.refused('tx_submit', [base64Of(transferOf('alice', 'bob', 5n))]);
    expect(error).toMatchObject({
      code: -32001,
      data: { code: 'DUPLICATE', receipt: { transaction: sampleId(), succeeded: true, height: 1, index: 0 } },
    });
  });

  test.each([
    ['is not base64', '!', -32602, 'INVALID_PARAMS'],
    ['is base64 in a second spelling', 'AB==', -32602, 'INVALID_PARAMS'],
    ['is base64url', '-_-_', -32602, 'INVALID_PARAMS'],
    ['is hex', '0a'.repeat(200), -32602, 'INVALID_PARAMS'],
    ['is not a transaction', 'AAAA', -32602, 'MALFORMED_TRANSACTION'],
    ['is expired', base64Of(transferOf('alice', 'bob', 1n, TIME - 1)), -32003, 'EXPIRED'],
  ])('submit refuses a parameter that %s', async (_what, tx, code, word) => {
    const error = await rpc.refused('tx_submit', { tx });
    expect(error).toMatchObject({ code, data: { code: word } });
    expect(error.data.hint).not.toBe('');
  });

  test('submit returns BUSY with retryAfterMs over capacity, before it decodes anything', async () => {
    const { condition } = rpc.ledger;
    const before = condition.decoded;
    condition.busy = true;
    const error = await rpc.refused('tx_submit', [base64Of(transferOf('alice', 'bob', 6n))]);
    condition.busy = false;
    expect(error).toMatchObject({ code: -32006, data: { code: 'BUSY', retryAfterMs: 250 } });
    expect(condition.decoded).toBe(before);
  });

  test('submitBatch returns a result for each transaction, in order', async () => {
    const fresh = transferOf('bob', 'alice', 1n);
    const txs = [base64Of(fresh), 'AAAA', base64Of(transferOf('alice', 'bob', 5n))];
    const [first, second, third] = await rpc.call('tx_submitBatch', { txs });
    rpc.ledger.record();
    expect(first).toEqual({ id: fresh.id });
    expect(second.error).toMatchObject({ code: -32602, data: { code: 'MALFORMED_TRANSACTION' } });
    expect(third.error).toMatchObject({ code: -32001, data: { receipt: { height: 1 } } });
    expect((await rpc.refused('tx_submitBatch', { txs: [] })).code).toBe(-32602);
    expect((await rpc.refused('tx_submitBatch', { txs: Array(1_001).fill('AAAA') })).message).toContain('1 to 1000');
    expect((await rpc.refused('tx_submitBatch', { txs: ['AAAA', '!'] })).message).toContain('txs[1]');
    const megabyte = Buffer.alloc(1024 * 1024).toString('base64');
    expect((await rpc.refused('tx_submitBatch', { txs: [megabyte, megabyte, 'AAAA'] })).data.code).toBe(
      'TOO_MANY_TRANSACTIONS',
    );
  });

  test('submitAndWait returns the final receipt, also when the same bytes are submitted again', async () => {
    const transaction = transferOf('alice', 'carol', 9n);
    const waiting = rpc.call('tx_submitAndWait', { tx: base64Of(transaction), timeoutMs: 5_000 });
    while (rpc.ledger.condition.waits.waiting === 0) await new Promise(resolve => setTimeout(resolve, 5));
    rpc.ledger.record();
    const receipt = await waiting;
    expect(receipt).toMatchObject({ transaction: transaction.id, succeeded: true, index: 0 });
    expect(await rpc.call('tx_submitAndWait', [base64Of(transaction)])).toEqual(receipt);
    expect(await rpc.call('tx_wait', [transaction.id])).toEqual(receipt);
  });

  test('wait returns NOT_FINAL_YET at its timeout, and the number of waiting calls is limited', async () => {
    const id = '77'.repeat(32);
    expect(await rpc.refused('tx_wait', { id, timeoutMs: 1 })).toMatchObject({
      code: -32011,
      data: { code: 'NOT_FINAL_YET', id },
    });
    expect((await rpc.refused('tx_wait', { id, timeoutMs: 60_001 })).message).toContain('0 to 60000');
    const { waits } = rpc.ledger.condition;
    const waiting = Array.from({ length: WAITERS_MAX }, () => rpc.refused('tx_wait', [id, 60_000]));
    await waitUntil(() => waits.waiting === WAITERS_MAX);
    expect((await rpc.refused('tx_wait', [id, 60_000])).data).toMatchObject({ code: 'BUSY', retryAfterMs: 1_000 });
    const { finalHeight } = await rpc.call('chain_getStatus');
    const block = { height: finalHeight + 1, timeoutMs: 60_000 };
    expect((await rpc.refused('chain_getBlock', block)).data).toMatchObject({ code: 'BUSY' });
    // This one has been accepted, so the lack of a place to wait is no refusal.
    const accepted = transferOf('alice', 'carol', 10n);
    expect((await rpc.refused('tx_submitAndWait', [base64Of(accepted), 60_000])).data).toMatchObject({
      code: 'NOT_FINAL_YET',
      id: accepted.id,
    });
    waits.close();
    for (const { data } of await Promise.all(waiting)) expect(data.code).toBe('NOT_FINAL_YET');
  });

  test('a caller that uses all waiting places does not keep others from waiting', async () => {
    const { waits } = rpc.ledger.condition;
    const wait = { jsonrpc: '2.0', method: 'tx_wait', params: ['77'.repeat(32), 60_000] };
    const manyWaits = rpc.post(JSON.stringify(Array.from({ length: WAITERS_MAX + 1 }, (_, id) => ({ ...wait, id }))));
    await waitUntil(() => waits.waiting === WAITERS_MAX);
    expect((await rpc.refused('tx_wait', ['78'.repeat(32), 1])).data.code).toBe('NOT_FINAL_YET');
    waits.close();
    const answers = (await (await manyWaits).json()) as { error: { data: { code: string } } }[];
    expect(answers.at(-1)!.error.data.code).toBe('BUSY');
  });

  test('get and wait return the depth of an included transaction', async () => {
    const { condition } = rpc.ledger;
    const transaction = transferOf('alice', 'bob', 77n);
    const place = { height: 9, index: 2, block: GENESIS_ID, time: TIME };
    const receipt = { transaction: transaction.id, succeeded: true, operation: 0, code: '', concerns: '', events: [] };
    condition.finalityDepth = 6;
    condition.included = { transaction, receipt, ...place, depth: 4 };
    const { id } = transaction;
    expect(await rpc.call('tx_get', { id })).toMatchObject({
      status: 'included',
      height: 9,
      index: 2,
      block: GENESIS_ID,
      depth: 4,
      finalityDepth: 6,
      receipt: { transaction: id, succeeded: true },
    });
    const error = await rpc.refused('tx_wait', { id, timeoutMs: 1 });
    expect(error.message).toBe('included, 4 of 6 deep, at height 9 after 1 ms');
    expect(error).toMatchObject({
      data: { code: 'NOT_FINAL_YET', id, included: { height: 9, depth: 4, finalityDepth: 6 } },
    });
    expect(await rpc.call('tx_get', { id: sampleId() })).toMatchObject({
      status: 'final',
      depth: null,
      finalityDepth: 6,
    });
    const other = await rpc.refused('tx_wait', { id: '77'.repeat(32), timeoutMs: 1 });
    expect(other.data.included).toBeUndefined();
    Object.assign(condition, { finalityDepth: 0, included: null });
  });

  test('get, simulate and getProof return a final transaction, a receipt and a proof', async () => {
    expect(await rpc.call('tx_get', { id: sampleId(1) })).toMatchObject({
      status: 'final',
      height: 1,
      index: 1,
      block: sampleBlock().block.id,
      time: new Date(TIME + 1_000).toISOString(),
    });
    expect((await rpc.refused('tx_get', ['00'.repeat(32)])).code).toBe(-32004);
    expect(await rpc.call('tx_simulate', [base64Of(transferOf('bob', 'alice', 3n))])).toMatchObject({
      succeeded: false,
      code: 'INSUFFICIENT_BALANCE',
      concerns: '12',
    });
    expect((await rpc.refused('tx_simulate', ['AAAA'])).data.code).toBe('MALFORMED_TRANSACTION');
    const { bundle } = await rpc.call('tx_getProof', [sampleId()]);
    expect(Buffer.from(bundle, 'base64').toString()).toBe(`proof of ${sampleId()}`);
    expect((await rpc.refused('tx_getProof', ['00'.repeat(32)])).code).toBe(-32004);
  });
});

describe('state', () => {
  test('get returns values at the newest and at older heights, and null for unknown keys', async () => {
    const { newest } = rpc.ledger.state.range();
    expect(await rpc.call('state_get', { key: 'test/height' })).toMatchObject({ height: newest });
    expect(await rpc.call('state_get', ['test/height', 1])).toEqual({ key: 'test/height', value: 'AQ==', height: 1 });
    expect((await rpc.call('state_get', ['nothing'])).value).toBeNull();
  });

  test('list reads a page again if a block has become final meanwhile, which may have deleted some of its keys', async () => {
    const { state } = rpc.ledger;
    const { oldest, newest } = state.range();
    const complete = await rpc.call('state_list', { prefix: 'test/' });
    const range = vi.spyOn(state, 'range');
    const list = vi.spyOn(state, 'list').mockImplementationOnce(async () => {
      range.mockReturnValue({ oldest, newest: newest + 1 });
      return [];
    });
    expect(await rpc.call('state_list', { prefix: 'test/' })).toEqual({ ...complete, height: newest + 1 });
    expect(list).toHaveBeenCalledTimes(2);
    vi.restoreAllMocks();
  });

  test.each(['state_list', 'token_list'])('%s of one caller reads only a few pages at a time', async method => {
    const { ledger, post, call } = await rpcServer();
    const { promise, resolve } = Promise.withResolvers<[]>();
    const list = vi.spyOn(ledger.state, 'list').mockReturnValue(promise);
    const batch = post(JSON.stringify(Array.from({ length: 100 }, (_, id) => ({ jsonrpc: '2.0', id, method }))));
    await waitUntil(() => list.mock.calls.length >= 4);
    list.mockReturnValue([]);
    await call(method);
    const begun = list.mock.calls.length;
    resolve([]);
    expect(begun).toBe(4 + 1);
    expect(await (await batch).json()).toHaveLength(100);
  });

  test('a list leaves out an entry that was deleted after its key was read', async () => {
    const { ledger, call } = await rpcServer();
    vi.spyOn(ledger.state, 'tokens').mockReturnValue(null);
    const listDeleted = (rest: string) =>
      vi.spyOn(ledger.state, 'list').mockImplementation(prefix => {
        ledger.record();
        return [[prefix + rest, Uint8Array.of(1)]];
      });
    listDeleted('77'.repeat(32));
    expect((await call('deal_list', { address: addressOf('alice') })).items).toEqual([]);
    listDeleted('7777777');
    const { member } = await rpc.call('account_get', { address: addressOf('alice') });
    expect((await call('member_listPrefixes', { member })).items).toEqual([]);
    listDeleted('QRT');
    expect((await call('account_get', { address: addressOf('nobody') })).balances).toEqual([]);
  });

  test.each(['state_list', 'kv_list'])('%s does not look up the values that it has listed', async method => {
    const { ledger, call } = await rpcServer();
    const get = vi.fn(ledger.state.newest().get);
    vi.spyOn(ledger.state, 'newest').mockReturnValue({ get });
    expect((await call(method)).items.length).toBeGreaterThan(1);
    expect(get).not.toHaveBeenCalled();
  });

  test('a list lets other work run between slow look-ups', async () => {
    const { ledger, call } = await rpcServer();
    const view = ledger.state.newest();
    const turnsSeen = new Set<number>();
    let turns = 0;
    function get(key: string) {
      if (key.includes('qr1')) turnsSeen.add(turns);
      setImmediate(() => turns++);
      for (const until = performance.now() + 10; performance.now() < until;);
      return view.get(key);
    }
    vi.spyOn(ledger.state, 'newest').mockReturnValue({ get });
    expect((await call('member_listAccounts', { member: 'org' })).items).toHaveLength(2);
    expect(turnsSeen.size).toBe(2);
  });

  test('getProof returns a proof with its height', async () => {
    const listed = await rpc.call('state_list', { prefix: 'test/', limit: 1 });
    expect(listed.items[0]).toEqual({
      key: 'test/height',
      value: (await rpc.call('state_get', ['test/height'])).value,
    });
    const { bundle, height } = await rpc.call('state_getProof', { key: 'test/height', height: 2 });
    expect([Buffer.from(bundle, 'base64').toString(), height]).toEqual(['proof of test/height at 2', 2]);
  });

  test.each(['state_get', 'state_getProof', 'member_list'])('%s refuses heights that are not kept', async name => {
    const key = name.startsWith('state') ? { key: 'test/height' } : {};
    rpc.ledger.condition.oldest = 1;
    expect(await rpc.refused(name, { ...key, height: 0 })).toMatchObject({
      code: -32009,
      data: { code: 'PRUNED', oldestHeight: 1 },
    });
    rpc.ledger.condition.oldest = 0;
    expect((await rpc.refused(name, { ...key, height: 10 ** 6 })).data.code).toBe('NOT_FINAL_YET');
  });
});

describe('accounts', () => {
  test('account_find lists each address with a beginning once', async () => {
    expect(await rpc.call('account_find', [addressOf('alice').slice(0, 12)])).toEqual({
      addresses: [addressOf('alice')],
      isComplete: true,
    });
  });

  test.each([false, true])('account_get returns pages of balances (many tokens: %s)', async manyTokens => {
    rpc.ledger.condition.manyTokens = manyTokens;
    const spendable = { setAside: '0', staked: '0' };
    const account = await rpc.call('account_get', [addressOf('alice')]);
    expect(account).toEqual({
      address: addressOf('alice'),
      member: 'org',
      roles: ['submit'],
      suspended: false,
      threshold: 1,
      keys: [publicKeyText(publicKeyOf(keyOf('alice')))],
      moves: 0,
      balances: [
        { token: 'ABC', amount: '1267650600228229401496703205376', decimals: 2, frozen: false, ...spendable },
        { token: 'QRT', amount: '1267650600228229401496703205376', decimals: 2, frozen: false, ...spendable },
      ],
      next: null,
    });
    expect(await rpc.call('account_get', [addressOf('carol')])).toMatchObject({
      suspended: true,
      roles: [],
      balances: [],
    });
    expect(await rpc.call('account_get', [addressOf('nobody')])).toMatchObject({
      member: null,
      keys: [],
      balances: [],
    });
    const first = await rpc.call('account_get', { address: addressOf('alice'), limit: 1 });
    const second = await rpc.call('account_get', { address: addressOf('alice'), limit: 1, cursor: first.next });
    expect([first.balances[0].token, second.balances[0].token, second.next]).toEqual(['ABC', 'QRT', null]);
    const wrong = addressOf('alice').replace(/.$/, last => (last === 'q' ? 'p' : 'q'));
    expect((await rpc.refused('account_get', [wrong])).message).toContain('checksum');
    const cursor = `${first.next}!`;
    expect((await rpc.refused('account_get', { address: addressOf('alice'), cursor })).data.parameter).toBe('cursor');
    rpc.ledger.condition.manyTokens = false;
  });

  test('account_getHistory reads few pages of a caller at a time', async () => {
    const own = await rpcServer();
    const { chain } = own.ledger;
    const { transactionsAt } = chain;
    let [reading, most] = [0, 0];
    vi.spyOn(chain, 'transactionsAt').mockImplementation(async (...position) => {
      most = Math.max(most, ++reading);
      await new Promise(setImmediate);
      reading--;
      return transactionsAt(...position);
    });
    const call = { jsonrpc: '2.0', id: 1, method: 'account_getHistory', params: [addressOf('alice')] };
    const response = await fetch(own.url, { method: 'POST', body: JSON.stringify(new Array(50).fill(call)) });
    const result = await own.call(call.method, call.params);
    expect(await response.json()).toMatchObject(new Array(50).fill({ result }));
    expect(most).toBeOneOf([1, 2]);
  });

  test('account_getHistory returns the same items, newest first, with pages of any size', async () => {
    for (const [amount, count] of [
      [700n, 3],
      [800n, 2],
    ] as const) {
      const txs = Array.from({ length: count }, (_, i) => base64Of(transferOf('alice', 'bob', amount + BigInt(i))));
      await rpc.call('tx_submitBatch', [txs]);
      rpc.ledger.record();
    }
    const address = addressOf('alice');
    const { items, oldestHeight, next } = await rpc.call('account_getHistory', { address, limit: 500 });
    expect([oldestHeight, next]).toEqual([1, null]);
    const places = items.map((each: Json) => [-each.height, -each.index]);
    expect(places.length).toBeGreaterThan(5);
    expect(places).toEqual(places.toSorted(([a, b]: number[], [c, d]: number[]) => a! - c! || b! - d!));
    expect(items.at(-1)).toMatchObject({ sender: address, succeeded: true, height: 1, time: expect.any(String) });
    for (const limit of [1, 2, 3, items.length]) {
      const gathered: Json[] = [];
      for (let cursor: string | null | undefined; cursor !== null;) {
        const page: Json = await rpc.call('account_getHistory', { address, limit, cursor });
        gathered.push(...page.items);
        cursor = page.next;
      }
      expect(gathered, `${limit} at a time`).toEqual(items);
    }
    const at = (height: number) => new Date(TIME + height * 1_000).toISOString();
    const top = items[0].height;
    const heights = async (params: object) =>
      (await rpc.call('account_getHistory', { address, ...params })).items.map((each: Json) => each.height);
    const within = (low: number, high: number) =>
      items.map((each: Json) => each.height).filter((each: number) => each >= low && each <= high);
    expect(await heights({ since: at(top) })).toEqual(within(top, top));
    expect(await heights({ until: at(top) })).toEqual(within(0, top - 1));
    expect(await heights({ since: at(1), until: at(1.001) })).toEqual(within(1, 1));
    expect(await heights({ since: at(1.001), until: at(top) })).toEqual(within(2, top - 1));
    expect(await heights({ since: at(99) })).toEqual([]);
    expect(await heights({ height: top - 1 })).toEqual(within(0, top - 1));
    const { next: rest } = await rpc.call('account_getHistory', { address, since: at(top), limit: 1 });
    expect(await heights({ since: at(top), cursor: rest })).toEqual(within(top, top).slice(1));
    expect((await rpc.refused('account_getHistory', { address, since: 'monday' })).data.parameter).toBe('since');
    // The cursor comes from a node that is ahead. This node would leave out what it does not know yet.
    const ahead = Buffer.from(`${top + 1}.0`).toString('base64url');
    for (const params of [{ height: top + 1 }, { cursor: ahead }])
      expect((await rpc.refused('account_getHistory', { address, ...params })).data.code).toBe('NOT_FINAL_YET');
    expect((await rpc.refused('account_getHistory', { address, cursor: 'AAAA' })).data.parameter).toBe('cursor');
    // The blocks were deleted after the index was read.
    vi.spyOn(rpc.ledger.chain, 'transactionsAt').mockResolvedValueOnce([]);
    expect(await rpc.call('account_getHistory', { address, limit: 1 })).toEqual({
      items: [],
      next: null,
      oldestHeight: 1,
    });
    rpc.ledger.condition.keepsHistory = false;
    expect((await rpc.refused('account_getHistory', [address])).data.code).toBe('HISTORY_NOT_KEPT');
    rpc.ledger.condition.keepsHistory = true;
  });
});

describe('node', () => {
  test('getInfo, getPeers and getEvidence return the status, the peers and the evidence of the node', async () => {
    const info = await rpc.call('node_getInfo');
    expect(info).toMatchObject({
      validatorKey: publicKeyText(validators[0]!.key),
      protocolVersion: 1,
      clockAheadMs: -7_200_000,
    });
    expect(info.consensus.missing).toEqual([publicKeyText(validators[1]!.key)]);
    const peers = await rpc.call('node_getPeers', { limit: 2 });
    expect(peers.items).toHaveLength(2);
    expect((await rpc.call('node_getPeers', { cursor: peers.next })).items).toHaveLength(1);
    const evidence = await rpc.call('node_getEvidence', { limit: 2 });
    expect(evidence.items.map((each: Json) => each.height)).toEqual([5, 6]);
    expect(
      (await rpc.call('node_getEvidence', { cursor: evidence.next })).items.map((each: Json) => each.height),
    ).toEqual([7]);
  });
});

test('node_getMembers, node_setLogLevel and node_promote', async () => {
  const first = await rpc.call('node_getMembers', { limit: 3 });
  const { items } = await rpc.call('node_getMembers', { cursor: first.next });
  expect([...first.items, ...items].map(({ state }: Json) => state).sort()).toEqual([
    'alive',
    'failed',
    'failed',
    'failed',
  ]);
  expect(await rpc.call('node_setLogLevel', { level: 'warn' })).toEqual({ level: 'warn', previous: 'info' });
  expect(await rpc.call('node_promote', {})).toEqual({ changed: true });
});

test('subscribe delivers items that match the schema of their topic, and unsubscribe ends it', async () => {
  const { call, notifications, socket } = await openSocket(rpc.url);
  const topics = Object.values(TOPICS);
  for (const { name } of topics) await call('subscribe', [name, {}, '1:0']);
  await waitUntil(() => topics.every((_, i) => notifications.some(each => each.subscription === i + 1)));
  for (const { subscription, result } of notifications)
    expect(v.parse(topics[subscription - 1]!.item, result)).toEqual(result);
  expect((await call('unsubscribe', [1])).result).toBe(true);
  socket.close();
});

test('node_pollValidators names the validators that do not answer', async () => {
  const { items } = await rpc.call('validator_list', {});
  const { silent } = await rpc.call('node_pollValidators', {});
  expect(silent).toHaveLength(1);
  expect(items.map(({ key }: { key: string }) => key)).toContain(silent[0]);
});

// openrpc.test.ts calls the first, rpc.discover.
test('every method of the node itself is called successfully by a test above', () => {
  expect(rpc.untested(methods(rpc.ledger, { apis: [], clients: [] }).slice(1))).toEqual([]);
});
