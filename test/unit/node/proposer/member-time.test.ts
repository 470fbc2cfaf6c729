/** The quota for members whose transactions take long to execute for their size. */

import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { Event } from '../../../../consensus/core.ts';
import { engines } from '../../../../consensus/registry.ts';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { ENGINE_PARAMS_DEFAULT } from '../../../../ledger/genesis/genesis.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { done } from '../../../../ledger/module/operation.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import { createHeldBlocks } from '../../../../node/agreement/held-blocks.ts';
import { createBuildBudget } from '../../../../node/proposer/build-budget.ts';
import { type BuilderPorts, createBuilder, EMPTY_BLOCK_DELAY_MS } from '../../../../node/proposer/builder.ts';
import { QUIET_MS } from '../../../../node/proposer/member-time.ts';
import { createMiner } from '../../../../node/proposer/miner.ts';
import { type SubmitterPorts, submitter } from '../../../../node/rpc/adapters.ts';
import { pack, receive, transform } from '../../../modules/supply/rules/event-builders.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import {
  alice,
  board,
  bob,
  clerk,
  createTestLedger,
  key,
  manager,
  op,
  type TestAccount,
  transaction,
} from '../../ledger/fixtures.ts';

const SLOW_MS = 200;
let clock = 0;
/** The part of `clock` in which the process did not run. */
let pausedMs = 0;
const cache = { reads: 0 };
/** A payment of two base units takes {@link SLOW_MS} to execute. */
const pay = (sender: TestAccount, amount: bigint) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: bob.address, amount })]);

beforeEach(() => {
  clock = 0;
  pausedMs = 0;
  vi.spyOn(process, 'threadCpuUsage').mockImplementation(() => ({ user: 1_000 * (clock - pausedMs), system: 0 }));
  vi.spyOn(performance, 'now').mockImplementation(() => clock);
  const { apply } = transfer;
  vi.spyOn(transfer, 'apply').mockImplementation((context, payload) => {
    if (payload.amount === 2n) clock += SLOW_MS;
    return apply(context, payload);
  });
});
afterEach(() => void vi.restoreAllMocks());

/**
 * A validator that builds blocks on top of genesis. None of them becomes final, and by default none is too slow for
 * that.
 */
function builder(params = { ...ENGINE_PARAMS_DEFAULT, viewTimeoutMs: 60_000 }) {
  const { chain, rules, start } = createTestLedger();
  const pool = createMempool(rules);
  const held = createHeldBlocks();
  const posted: Event<unknown>[] = [];
  const now = start.header.time + 1_000;
  const ports: BuilderPorts = {
    rule: engines.get('pbft')!.spec.certificate,
    chain,
    cache,
    pool,
    held,
    miner: createMiner(),
    quorumGuard: { firstStopping: () => -1 },
    params,
    budget: createBuildBudget({ params: { viewTimeoutMs: 1_000 }, roundTripMs: () => 0, measureLag: async () => 0 }),
    signer: { self: key(100) },
    now: () => now,
    post: event => posted.push(event),
    executed() {},
    isStopped: () => false,
    fatal: error => expect.fail(String(error)),
  };
  const proposer = createBuilder(ports);
  function admit(...waiting: IdentifiedTransaction[]): void {
    for (const each of waiting) expect(pool.admit(now, createAdmissionContext(start, now), each).ok).toBe(true);
  }
  /** Admits transactions, and returns the ids of those in the next block. */
  async function built(...waiting: IdentifiedTransaction[]): Promise<readonly string[]> {
    admit(...waiting);
    posted.length = 0;
    proposer.build({ type: 'build', job: `${clock}`, parent: start.id, seal: EMPTY, work: null });
    await waitUntil(() => posted.length > 0);
    const [event] = posted;
    const block = event?.type === 'built' && event.block ? held.get(event.block.id)! : null;
    return block!.transactions.map(each => each.id);
  }
  return { admit, built, finalised: (...transactions) => proposer.finalised({ header: start.header, transactions }) };
}

test('a validator skips transactions of a member over its quota, and no others', async () => {
  const { built } = builder();
  const [slow, fast] = [pay(alice, 2n), pay(clerk, 1n)];
  expect(await built(slow)).toEqual([slow.id]);
  expect(await built(fast)).toEqual([fast.id]);
  clock += 60_000;
  expect(await built()).toContain(slow.id);
});

test('a member over its quota can suspend an account, until that has used up a quota of its own', async () => {
  const { built } = builder();
  await built(pay(clerk, 2n));
  const suspend = op(updateAccount, { account: clerk.address, roles: [], suspended: true });
  const [suspension, other] = [transaction(manager, [suspend]), pay(alice, 1n)];
  vi.spyOn(updateAccount, 'apply').mockImplementation(() => {
    clock += SLOW_MS;
    return done;
  });
  expect(await built(pay(board, 1n), suspension)).toEqual([suspension.id]);
  expect(await built(other)).toEqual([other.id]);
});

const ids = (length: number, prefix: string) => Array.from({ length }, (_, i) => prefix + i);

test.each([
  ['a pause of the process', false, 0],
  ['a pause after one read of swapped state', false, 1],
  ['the wait for much swapped state', true, 100],
])('%s counts against the member: %s', async (_, isCharged, reads) => {
  const { built } = builder();
  vi.spyOn(capture, 'apply')
    .mockReturnValue(done)
    .mockImplementationOnce(() => {
      clock += 900;
      pausedMs += 900;
      cache.reads += reads;
      return done;
    });
  const event = receive(1, ids(2_000, 'urn:epc:id:sgtin:7777777.011111.'));
  const large = transaction(clerk, [op(capture, { type: 'event', event, ignoreFields: [] })]);
  await built(large);
  expect(await built(pay(board, 1n), pay(alice, 1n))).toHaveLength(isCharged ? 1 : 3);
});

test.each([
  ['thousands of short ids', true, receive(1, ids(5_000, 'a:'))],
  ['a full container of GS1 keys', false, pack(1, 'urn:x:1', ids(1_000, 'urn:epc:id:sgtin:7777777.011111.'))],
  ['a long list of GS1 keys', false, receive(1, ids(2_500, 'urn:epc:id:sgtin:7777777.011111.'))],
])('an event with %s is charged for the state tree: %s', async (_, isCharged, event) => {
  const { built } = builder();
  await built(transaction(clerk, [op(capture, { type: 'event', event, ignoreFields: [] })]));
  const next = pay(board, 1n);
  expect((await built(next, pay(alice, 1n))).includes(next.id)).toBe(!isCharged);
});

test.each([
  [115_000, true],
  [10, false],
])('two seconds for %i accesses count for more than one: %s', async (accesses, isCharged) => {
  const { built } = builder();
  vi.mocked(transfer.apply).mockImplementationOnce(({ state }) => {
    for (let i = 0; i < accesses; i++) state.get('test');
    clock += 2_000;
    return done;
  });
  const slow = pay(clerk, 1n);
  await built(slow);
  // Each of four validators gives a member a fortieth of its time.
  clock += 40_000;
  expect((await built(pay(alice, 1n))).includes(slow.id)).toBe(!isCharged);
});

test.each([
  ['a short', false, 'urn:t:1'],
  ['a long', true, `urn:t:${'x'.repeat(250)}`],
])('a quick event that copies %s id into the indexes is charged: %s', async (_, isCharged, transformationID) => {
  const { built } = builder();
  const event = transform(1, ids(40, 'urn:epc:id:sgtin:7777777.011111.'), [], { transformationID });
  await built(transaction(clerk, [op(capture, { type: 'event', event, ignoreFields: [] })]));
  const next = pay(board, 1n);
  expect((await built(next, pay(alice, 1n))).includes(next.id)).toBe(!isCharged);
});

test('long transactions that are not slow for their size get their share, and the blocks that nobody else needs', async () => {
  const { built } = builder();
  vi.spyOn(capture, 'apply').mockImplementation(() => {
    clock += SLOW_MS;
    return done;
  });
  const event = receive(1, ids(2_000, 'urn:epc:id:sgtin:7777777.011111.'));
  const long = transaction(clerk, [op(capture, { type: 'event', event, ignoreFields: [] })]);
  for (const waiting of [[long], [], []]) expect(await built(...waiting)).toEqual([long.id]);
  const short = [pay(board, 1n), pay(alice, 1n), pay(alice, 3n)];
  expect(new Set(await built(...short))).toEqual(new Set(short.map(each => each.id)));
  clock += 3_000;
  const [first, ...others] = await built();
  expect(first).toBe(long.id);
  expect(new Set(others)).toEqual(new Set(short.map(each => each.id)));
});

test('a transaction that was too slow for its view is built into one more block, at the cost of its member', async () => {
  const { built } = builder(ENGINE_PARAMS_DEFAULT);
  vi.spyOn(capture, 'apply').mockImplementation(() => {
    clock += 1_500;
    return done;
  });
  const event = receive(1, ids(2_000, 'urn:epc:id:sgtin:7777777.011111.'));
  const slow = transaction(clerk, [op(capture, { type: 'event', event, ignoreFields: [] })]);
  const other = pay(alice, 1n);
  for (const waiting of [[slow], [other]]) expect(await built(...waiting)).toContain(slow.id);
  expect(await built()).toEqual([other.id]);
  // More than the pause for one attempt.
  clock += 50_000;
  expect(await built()).toEqual([other.id]);
});

test('the quota covers all accounts of a member', async () => {
  const { built } = builder();
  await built(pay(clerk, 2n));
  const [same, other] = [pay(board, 1n), pay(alice, 1n)];
  expect(await built(same, other)).toEqual([other.id]);
});

test('a member over its share gets the blocks that nobody else wants, at no charge', async () => {
  const { built, finalised } = builder();
  const slow = pay(alice, 2n);
  await built(slow);
  for (let i = 0; i < 10; i++) {
    expect(await built()).toEqual([slow.id]);
    finalised(slow);
  }
  const fast = pay(clerk, 1n);
  expect(await built(fast)).toEqual([fast.id]);
  // Enough to pay for the first attempt.
  clock += 3_000;
  expect(await built()).toContain(slow.id);
});

test('just after a block with the transaction of another member, the next waits for more of those', async () => {
  const { admit, built, finalised } = builder();
  await built(pay(alice, 2n));
  finalised(pay(clerk, 1n));
  const next = built();
  const fast = pay(clerk, 3n);
  admit(fast);
  expect(await next).toEqual([fast.id]);
});

test('if no more of those come, the time is spare again', async () => {
  const { built, finalised } = builder();
  const slow = pay(alice, 2n);
  await built(slow);
  finalised(pay(clerk, 1n));
  const next = built();
  clock += QUIET_MS;
  expect(await next).toEqual([slow.id]);
});

test('a transaction that fits into no view gets no spare time', async () => {
  const { built } = builder(ENGINE_PARAMS_DEFAULT);
  const slow = pay(alice, 2n);
  expect(await built(slow)).toEqual([slow.id]);
  expect(await built()).toEqual([slow.id]);
  const next = built();
  clock += EMPTY_BLOCK_DELAY_MS;
  expect(await next).toEqual([]);
});

test('simulations of a member over its quota are refused, and no others', async () => {
  const { chain, rules, start } = createTestLedger();
  vi.spyOn(Date, 'now').mockReturnValue(start.header.time + 1_000);
  const transactions = new Map<string, IdentifiedTransaction>();
  const check = async (bytes: Uint8Array) => ok(transactions.get(String(bytes[0]))!);
  const ports = { rules, chain, cache, intake: { check }, now: Date.now } as unknown as SubmitterPorts;
  const { simulate } = submitter({ ...ports, scheduler: testScheduler() });
  transactions.set('1', pay(alice, 2n)).set('2', pay(clerk, 1n));
  const codes = async (...indexes: number[]) =>
    (await Promise.all(indexes.map(each => simulate(Uint8Array.of(each), null)))).map(each =>
      each.ok ? 'ok' : each.error.code,
    );
  expect(await codes(1, 1, 1, 2, 2)).toEqual(['ok', 'BUSY', 'BUSY', 'ok', 'ok']);
  clock += 5_000;
  expect(await codes(1)).toEqual(['ok']);
});

test('a member within its quota is still bound by the budget for signatures', async () => {
  const { built } = builder({ ...ENGINE_PARAMS_DEFAULT, viewTimeoutMs: 10, blockIntervalMinMs: 0 });
  expect(await built(...Array.from({ length: 10 }, () => pay(board, 1n)))).toHaveLength(6);
});
