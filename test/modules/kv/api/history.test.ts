/** Tests the kv methods of the API over a ledger that executes transactions and a store with its blocks. */

import { expect, test } from 'vitest';
import { MODULES } from '../../../../app/rules.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import { createChain } from '../../../../ledger/chain.ts';
import { genesisBlock } from '../../../../ledger/genesis/block.ts';
import { rulesOf } from '../../../../ledger/genesis/genesis.ts';
import { operationsByKind } from '../../../../ledger/module/module.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { kvApi } from '../../../../modules/kv/api/index.ts';
import { kvMethods } from '../../../../modules/kv/api/methods.ts';
import { createFinalityWaiters } from '../../../../node/intake/finality-waiters.ts';
import { chainReader, stateReader } from '../../../../node/rpc/adapters.ts';
import { accountMethods } from '../../../../node/rpc/methods/account.ts';
import { presentTransaction } from '../../../../node/rpc/presentation.ts';
import { inForceOn } from '../../../../node/state/in-force.ts';
import type { StateVersions } from '../../../../node/state/state-versions.ts';
import { outcomeOf } from '../../../support/modules.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { clerk, GENESIS_TIME, op, readGenesis, transaction } from '../../../unit/ledger/fixtures.ts';
import { unlimited } from '../../../unit/node/rpc/context.ts';
import type { Json } from '../../../unit/node/rpc/harness.ts';
import { GENESIS } from '../../../unit/node/storage/chain.ts';
import { open } from '../../../unit/node/storage/fixtures.ts';

const putOf = (key: string, text: string, ttlMs: number | null = null) =>
  op(put, { key, value: utf8(text), ttlMs, condition: null });
const removeOf = (key: string) => op(remove, { key, condition: null });
const LOOKS_LIKE_A_PUBLIC_KEY = `01${'ab'.repeat(32)}`;

/** One block per line, from height 1 on, one second apart. Each list in a line is a transaction. */
const BLOCKS = [
  [[putOf('a/1', 'one'), putOf('a/2', 'two', 2_500), putOf('b', 'three')]],
  [[putOf('a/1', 'uno')], [putOf('a/1', 'un'), putOf('a/1', 'eins')]],
  [[removeOf('a/1')], [putOf(LOOKS_LIKE_A_PUBLIC_KEY, 'x')]],
  [[putOf('a/1', 'again')]],
].map(each => each.map(operations => transaction(clerk, operations)));

const text = (base64: string | null) => base64 && Buffer.from(base64, 'base64').toString();

async function ledger(blocks = BLOCKS) {
  const store = await open(temporaryDirectory(), { accountHistory: true });
  const genesis = readGenesis();
  const { state: start, changes } = genesisBlock(genesis);
  const chain = createChain(rulesOf(genesis, MODULES), start);
  const zero = {
    block: { id: start.id, header: start.header, transactions: [] },
    receipts: [],
    changes,
    undo: new Map(),
  };
  await store.commit({ ...zero, certificate: null });
  const states = [start];
  for (const transactions of blocks) {
    const { id: parent, header } = states.at(-1)!;
    const proposed = { parent, time: header.time + 1_000, proposer: start.validators[0]!.key, seal: new Uint8Array(0) };
    const { block, state, receipts } = chain.build(sourceOf(transactions), proposed)!;
    expect(receipts.every(each => each.succeeded)).toBe(true);
    states.push(state);
    for (const final of chain.adopt(block.id, block.header.height)) await store.commit({ ...final, certificate: null });
  }
  const versions: StateVersions = {
    oldest: 0,
    newest: blocks.length,
    final: chain.final.tree,
    prune() {},
    at: async height => states[height]!.tree,
  };
  const reader = chainReader({
    outcomeOf,
    scheduler: testScheduler(),
    chain,
    store,
    genesis,
    genesisId: GENESIS,
    waiters: createFinalityWaiters(1),
    agreement: { blocksBehind: () => expect.unreachable('a read must not look at every peer') },
    inForce: inForceOn(chain),
    now: Date.now,
  });
  const state = stateReader(versions, store, {} as never, new Map());
  const ports = { state, chain: reader };
  const methods = [...kvMethods(ports), ...accountMethods(ports, [kvApi.purpose!])];
  const call = async (name: string, params: object): Promise<Json> => {
    const answer = await methods.find(each => each.name === name)!.call(params as never, unlimited);
    return answer.ok ? answer.value : answer.error;
  };
  return { call, reader, store, close: () => store.close() };
}

const at = (height: number) => new Date(GENESIS_TIME + height * 1_000).toISOString();

test('kv_get returns the value of a key, now and at earlier heights', async () => {
  const { call, close } = await ledger();
  const { value, ...found } = await call('kv_get', { key: 'a/1' });
  expect([text(value), found]).toEqual([
    'again',
    { key: 'a/1', member: 'org2', createRevision: 9, revision: 9, until: null, height: 4 },
  ]);
  expect(await call('kv_get', { key: 'a/1', height: 2 })).toMatchObject({ createRevision: 1, revision: 6 });
  expect(await call('kv_get', { key: 'a/1', height: 3 })).toMatchObject({ code: 'NOT_FOUND', data: { height: 3 } });
  expect(await call('kv_get', { key: 'a/2', height: 3 })).toMatchObject({ until: at(3.5) });
  expect(await call('kv_get', { key: 'a/2' })).toMatchObject({ code: 'NOT_FOUND' });
  // Not NOT_FOUND: another node may have a value.
  expect(await call('kv_get', { key: 'a/1', height: 5 })).toMatchObject({
    code: 'NOT_FINAL_YET',
    data: { finalHeight: 4, retryAfterMs: expect.any(Number) },
  });
  expect(await call('kv_get', { key: 'a 2' })).toMatchObject({ code: 'INVALID_PARAMS' });
  await close();
});

test('the summary of a block has the ids of its transactions, before and after it is in the database', async () => {
  const { reader, store, close } = await ledger();
  const ids = [[], ...BLOCKS].map(block => block.map(each => each.id));
  const summaries = () => ids.map((_, height) => reader.blockSummary(reader.header(height)!.id)!.transactions);
  expect(summaries()).toEqual(ids);
  await store.flush();
  expect(summaries()).toEqual(ids);
  expect(reader.blockSummary(ids.length)).toBeNull();
  await close();
});

test('kv_list lists either live or expired keys', async () => {
  const { call, close } = await ledger();
  const keys = async (params: object) => (await call('kv_list', params)).items.map((each: Json) => each.key);
  expect(await keys({})).toEqual([LOOKS_LIKE_A_PUBLIC_KEY, 'a/1', 'b']);
  expect(await keys({ prefix: 'a/' })).toEqual(['a/1']);
  expect(await keys({ prefix: 'a', expired: true })).toEqual(['a/2']);
  expect(await keys({ after: 'a/1' })).toEqual(['b']);
  expect(await keys({ prefix: 'a', after: 'a/' })).toEqual(['a/1']);
  expect(await call('kv_list', { prefix: 'a', after: 'b' })).toMatchObject({ code: 'INVALID_PARAMS' });
  const first = await call('kv_list', { limit: 2 });
  expect((await call('kv_list', { limit: 2, cursor: first.next })).items).toMatchObject([{ key: 'b', member: 'org2' }]);
  await close();
});

test('kv_getHistory lists the changes of a key, even if it is deleted or expired', async () => {
  const { call, close } = await ledger();
  const { items, next, oldestHeight } = await call('kv_getHistory', { key: 'a/1' });
  expect([next, oldestHeight]).toEqual([null, 0]);
  expect(
    items.map((each: Json) => [each.height, each.index, each.revision, each.createRevision, text(each.value)]),
  ).toEqual([
    [4, 0, 9, 9, 'again'],
    [3, 0, 7, 1, null],
    // A transaction has one entry, with the last value that it put.
    [2, 1, 6, 1, 'eins'],
    [2, 0, 4, 1, 'uno'],
    [1, 0, 1, 1, 'one'],
  ]);
  expect(items.at(-1)).toMatchObject({
    transaction: BLOCKS[0]![0]!.id,
    sender: clerk.address,
    time: at(1),
    until: null,
  });
  expect((await call('kv_getHistory', { key: 'a/2' })).items).toMatchObject([{ until: at(3.5) }]);
  expect((await call('kv_getHistory', { key: 'a' })).items).toEqual([]);
  await close();
});

test('a key that looks like a public key is shown unchanged', () => {
  const [operation] = presentTransaction(BLOCKS[2]![1]!, operationsByKind(MODULES)).operations;
  expect(operation).toMatchObject({ kind: 'kv.put', payload: { key: LOOKS_LIKE_A_PUBLIC_KEY, value: 'eA==' } });
});

test('a page with large items is short, and the next page continues after it', async () => {
  const puts = (count: number, put: (n: number) => ReturnType<typeof putOf>, from: number) =>
    transaction(
      clerk,
      Array.from({ length: count }, (_, i) => put(from + i)),
    );
  // Each backslash takes two characters in JSON.
  const longKeys = Array.from({ length: 24 }, (_, i) =>
    puts(100, n => putOf(`a/${'\\'.repeat(190)}${n}`, ''), 100 * i),
  );
  const longValues = Array.from({ length: 12 }, (_, i) => puts(30, n => putOf(`b/${n}`, 'x'.repeat(4_096)), 30 * i));
  const { call, close } = await ledger([longKeys, longValues]);
  for (const [method, params, count] of [
    ['account_getHistory', { address: clerk.address }, 36],
    ['kv_list', { prefix: 'b/' }, 360],
  ] as const) {
    const seen: string[] = [];
    let pages = 0;
    for (let cursor: string | null | undefined; cursor !== null; pages++) {
      const page = await call(method, { ...params, limit: 500, ...(cursor && { cursor }) });
      expect(JSON.stringify(page).length).toBeLessThan(1.2 * 1024 * 1024);
      seen.push(...page.items.map((each: Json) => each.key ?? each.transaction));
      cursor = page.next;
    }
    expect([method, seen.length, new Set(seen).size, pages > 1]).toEqual([method, count, count, true]);
  }
  await close();
});
