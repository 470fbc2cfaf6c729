import { expect, it, type TestContext, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { everyItem } from '../../../../client/reading/pages.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { acquireLock, type Lock } from '../../../../modules/kv/client/lock.ts';
import { newTicket, ticketPrefix } from '../../../../modules/kv/client/lock-place.ts';
import { Waiter } from '../../../../modules/kv/client/lock-queue.ts';
import { startTestNetwork } from '../../../e2e/network.ts';
import { LONG } from '../../../support/long.ts';
import { eventually } from '../../../support/wait-until.ts';

const KEY = 'org0/job';

async function startLock(context: TestContext) {
  const { nodes, senders } = await startTestNetwork(context, { senders: 2, validators: 1 });
  const { rpc, url } = nodes[0]!;
  const [holder, other] = [senders[0]!, senders[1]!];
  const options = { urls: [url], holder, ttlMs: 600_000 };
  const take = async () => unwrap(await acquireLock(KEY, options));
  return {
    take,
    waiterWith: (fetch = globalThis.fetch) => new Waiter(rpcClient({ urls: [url], fetch }), KEY, options),
    /** Resolves once the caller is in line. */
    async getInLine(signal = context.signal): Promise<{ readonly lock: Promise<Lock> }> {
      const { promise: isWaiting, resolve: onWaiting } = Promise.withResolvers<unknown>();
      const lock = acquireLock(KEY, { ...options, signal, onWaiting }).then(unwrap);
      await Promise.race([isWaiting, lock]);
      return { lock };
    },
    tickets: async () =>
      unwrap(await everyItem(rpc, 'kv_list', { prefix: ticketPrefix(KEY), expired: true })).map(({ key }) => key),
    send: async (operations: readonly Operation[]) => unwrap(await sendOperations(rpc, other, operations)),
    countTransactions: async () =>
      unwrap(await everyItem(rpc, 'account_getHistory', { address: holder.address })).length,
  };
}

it('waiters get a lock in the order of their arrival, for three transactions each', async context => {
  const { take, getInLine, tickets, countTransactions } = await startLock(context);
  const first = await take();
  const order: number[] = [];
  const served: Promise<void>[] = [];
  const use = (arrival: number) => (lock: Lock) => {
    order.push(arrival);
    return lock.release();
  };
  for (let i = 0; i < 12; i++) served.push((await getInLine()).lock.then(use(i)));
  const impatient = new AbortController();
  const { lock: never } = await getInLine(impatient.signal);
  impatient.abort(new Error('enough'));
  await expect(never).rejects.toThrow('enough');
  await eventually('the waiter that gave up has left', async () => (await tickets()).length === 12);

  await first.release();
  await Promise.all([...served, take().then(use(12))]);
  expect(await tickets()).toEqual([]);
  // On a busy machine, a waiter can take the one before it for dead. Without a queue, every second one would be out of
  // order, and there would be a hundred transactions.
  expect(order.filter((arrival, i) => arrival > order[i + 1]!).length, `${order}`).toBeLessThan(3);
  expect(order[0], 'the holder that asks again').not.toBe(12);
  expect(await countTransactions()).toBeLessThan(2 + 2 + 13 * 3 + 12);
});

it('a caller that has lost the race gets in line even if the lock is free again', async context => {
  const { waiterWith, tickets } = await startLock(context);
  const { operations } = unwrap(await waiterWith().waitForTurn());
  expect([(await tickets()).length, operations.length]).toEqual([1, 1]);
});

it('a slow ticket keeps a caller from a free lock only once', LONG, async context => {
  const { waiterWith } = await startLock(context);
  const waiter = waiterWith(async (url, init) => {
    if (String(init?.body).includes('tx_submit')) await pause(60_000, init?.signal ?? undefined);
    return fetch(url, init);
  });
  expect(await waiter.waitForTurn()).toMatchObject({ error: { code: 'OUTCOME_UNKNOWN' } });
  expect(await waiter.waitForTurn()).toMatchObject({ value: { operations: [], hasLateTicket: true } });
});

it('a lock is taken although waiters have died, and their tickets are deleted', async context => {
  const { take, tickets, send } = await startLock(context);
  const dead = () => operationOf(put, { key: newTicket(KEY, 0), value: EMPTY, ttlMs: 0, condition: null });
  await send([dead(), dead(), dead()]);
  const lock = await take();
  expect(await tickets()).toEqual([]);
  await lock.release();
});

it('whoever deletes tickets just before their waiter does cannot keep a lock from being taken', LONG, async context => {
  const { take, tickets, send, countTransactions } = await startLock(context);
  const dead = Array.from({ length: 6 }, () => newTicket(KEY, 0));
  await send(dead.map(key => operationOf(put, { key, value: EMPTY, ttlMs: 0, condition: null })));
  const realFetch = globalThis.fetch;
  const spy = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const { tx = '' } = JSON.parse(String(init?.body)).params ?? {};
    if (dead.length > 1 && atob(tx).includes(dead[0]!))
      await send([operationOf(remove, { key: dead.shift()!, condition: null })]);
    return realFetch(url, init);
  });
  context.onTestFinished(() => spy.mockRestore());
  await (await take()).release();
  await eventually('the waiter has deleted its own ticket', async () => (await tickets()).length === dead.length);
  expect(dead).toHaveLength(5);
  expect(await countTransactions()).toBeLessThanOrEqual(6);
});

it('a waiter whose ticket is deleted writes it again, but not for ever, and still gets the lock', async context => {
  const { take, getInLine, tickets, send } = await startLock(context);
  const first = await take();
  const { lock } = await getInLine();
  const [key] = await tickets();
  for (let i = 0; i < 3; i++) {
    await eventually('the ticket is in its place', async () => (await tickets())[0] === key);
    await send([operationOf(remove, { key: key!, condition: null })]);
  }
  await pause(1_000);
  expect(await tickets()).toEqual([]);
  await first.release();
  await (await lock).release();
});
