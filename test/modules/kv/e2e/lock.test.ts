import { AsyncLocalStorage } from 'node:async_hooks';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished, type TestContext, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { RETRY_TIMEOUT_MS } from '../../../../client/rpc/rpc.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { submitUntilFinal } from '../../../../client/transactions/submit.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../../../client/transactions/transaction.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { acquireLock, type Lock, type LockOptions, tryAcquireLock } from '../../../../modules/kv/client/lock.ts';
import { ticketPrefix } from '../../../../modules/kv/client/lock-place.ts';
import { runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { kill, start, startTestNetwork } from '../../../e2e/network.ts';
import { type Sender, TOKEN } from '../../../support/funded-network.ts';
import { LONG } from '../../../support/long.ts';
import { holdTimeouts, timeoutsOf } from '../../../support/timers.ts';
import { eventually } from '../../../support/wait-until.ts';
import { openTerminal, PROGRAM, spawnCli } from '../../../unit/cli/run.ts';
import { failure, startStubServer } from '../../../unit/client/stub-server.ts';

const TTL_MS = 5_000;
const realFetch = globalThis.fetch;

it('a lock has one holder at a time, fences its transactions, and notifies a holder that loses it', async context => {
  const { nodes, senders, genesis } = await startTestNetwork(context, { senders: 2, validators: 1 });
  const [node] = nodes;
  const [alice, bob] = senders as [Sender, Sender];
  let waits = 0;
  const take = (holder: Sender, options: Partial<LockOptions> = {}) =>
    acquireLock('jobs/nightly', { urls: [node!.url], holder, ttlMs: TTL_MS, onWaiting: () => waits++, ...options });

  const first = unwrap(await take(alice));
  const next = take(bob);
  await eventually('Bob waits', () => waits === 1);
  const pay = async (guard: typeof first.guard) => {
    const operations = [guard, operationOf(transfer, { token: TOKEN, to: bob.address, amount: 1n })];
    const body = { chainId: genesis.chainId, sender: alice.address, validUntil: Date.now() + 60_000, operations };
    return unwrap(await submitUntilFinal(node!.rpc, signTransaction(createTransactionBody(body), [alice.key])));
  };
  expect((await pay(first.guard)).succeeded).toBe(true);
  await first.release();
  const second = unwrap(await next);
  expect(second.fencingToken).toBeGreaterThan(first.fencingToken);
  const lockAt = (height: number) => node!.rpc.call('kv_get', { key: 'jobs/nightly', height });
  expect(unwrap(await lockAt(second.height)).createRevision).toBe(second.fencingToken);
  expect(await lockAt(second.height - 1)).not.toMatchObject({ value: { createRevision: second.fencingToken } });
  expect(await pay(first.guard)).toMatchObject({ succeeded: false, code: 'CONDITION_FAILED', operation: 0 });

  // The next holder learns of a release from an event, and not by asking again after a pause.
  const isWaiter = new AsyncLocalStorage<true>();
  holdTimeouts(ms => ms >= 200 && isWaiter.getStore() === true);
  const brief = { urls: [node!.url], ttlMs: 60_000 };
  const held = unwrap(await acquireLock('jobs/brief', { ...brief, holder: alice }));
  const { promise: isWaiting, resolve: onWaiting } = Promise.withResolvers<unknown>();
  const waiting = isWaiter.run(true, () => acquireLock('jobs/brief', { ...brief, holder: bob, onWaiting }));
  await isWaiting;
  await held.release();
  await unwrap(await waiting).release();
  isWaiter.disable();

  // The client extends the lock, which would have expired by now.
  const { revision: changed } = unwrap(await node!.rpc.call('kv_get', { key: 'jobs/nightly' }));
  await eventually('the lock is extended four times', async () => {
    const entry = unwrap(await node!.rpc.call('kv_get', { key: 'jobs/nightly' }));
    return entry.createRevision === second.fencingToken && entry.revision >= changed + 4;
  });
  expect(second.lost.aborted).toBe(false);
  const controller = new AbortController();
  const aborted = take(alice, { signal: controller.signal, onWaiting: () => controller.abort(new Error('enough')) });
  await expect(aborted).rejects.toThrow('enough');

  const tryTake = (key: string, ttlMs = TTL_MS) => tryAcquireLock(key, { urls: [node!.url], holder: alice, ttlMs });
  expect(await tryTake('jobs/nightly')).toEqual({ ok: true, value: null });
  const other = unwrap(await tryTake('jobs/hourly'));
  await other?.release();
  expect(other?.fencingToken).toBeGreaterThan(second.fencingToken);

  // If the caller aborts while the lock is being acquired, the client releases the lock.
  const late = new AbortController();
  const submitted = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const response = await realFetch(url, init);
    // The other lock is being renewed meanwhile.
    const calls: Call[] = [JSON.parse(String(init?.body))].flat();
    if (calls.some(({ params }) => atob(params.tx ?? '').includes('jobs/weekly'))) late.abort(new Error('too late'));
    return response;
  });
  context.onTestFinished(() => submitted.mockRestore());
  const options = { urls: [node!.url], holder: alice, ttlMs: 3_600_000, signal: late.signal };
  await expect(acquireLock('jobs/weekly', options)).rejects.toThrow('too late');
  submitted.mockRestore();
  const history = async () => unwrap(await node!.rpc.call('kv_getHistory', { key: 'jobs/weekly' })).items;
  await eventually('the lock was acquired and released', async () => (await history()).length === 2);
  expect((await history()).map(each => each.value)).toEqual([null, '']);
  for (const { transaction } of await history()) {
    const found = unwrap(await node!.rpc.call('tx_get', { id: transaction }));
    const validMs = Date.parse(found.transaction.validUntil) - Date.now();
    expect(validMs, 'it is no offline transaction').toBeLessThan(genesis.limits.windowMs);
  }

  waits = 0;
  const third = take(alice);
  await eventually('Alice waits', () => waits === 1);
  await kill(node!);
  await eventually('Bob is notified', () => second.lost.aborted);
  expect(second.lost.reason).toMatchObject({ code: 'LOCK_LOST' });
  // Longer than a single call retries. A caller that waits for the lock must not give up.
  await pause(RETRY_TIMEOUT_MS);
  await start(node!);
  expect(unwrap(await third).fencingToken).toBeGreaterThan(second.fencingToken);
});

/** Passes all responses of nodes through `change`, until the test ends. */
function interceptResponses({ onTestFinished }: TestContext, change: (call: Call, body: Body) => void): void {
  const spy = vi.spyOn(globalThis, 'fetch').mockImplementation(async (url, init) => {
    const body = (await (await realFetch(url, init)).json()) as Body;
    change(JSON.parse(String(init?.body)), body);
    return Response.json(body);
  });
  onTestFinished(() => spy.mockRestore());
}

interface Call {
  readonly method: string;
  readonly params: { readonly tx?: string };
}

interface Body {
  result?: { now: string };
  error?: unknown;
}

it('wrong clocks and false responses never yield a lock that the caller does not have', LONG, async context => {
  const { nodes, senders } = await startTestNetwork(context, { senders: 1, validators: 1 });
  const [node] = nodes;
  const take = (key: string, options: Partial<LockOptions> = {}) =>
    acquireLock(key, { urls: [node!.url], holder: senders[0]!, ttlMs: TTL_MS, ...options });
  let clockOffsetMs = 0;
  let hidden = false;
  let hasNoQuorum = false;
  // A transaction that is not final within a fraction of a second is submitted again, which is no new attempt.
  const submitted = new Set<string>();
  interceptResponses(context, ({ method, params }, body) => {
    if (hasNoQuorum && method.startsWith('tx_')) {
      delete body.result;
      body.error = { code: -32010, message: 'not yet', data: { code: 'NOT_FINAL_YET' } };
    }
    if (method.startsWith('tx_submit')) submitted.add(params.tx!);
    if (method === 'chain_getStatus')
      body.result!.now = new Date(Date.parse(body.result!.now) + clockOffsetMs).toISOString();
    if (method !== 'kv_get' || !hidden) return;
    delete body.result;
    body.error = { code: -32004, message: 'nothing is there', data: { code: 'NOT_FOUND' } };
  });

  // Longer than the maximum delay of a timer.
  const long = unwrap(await take('long', { ttlMs: 30 * 24 * 60 * 60 * 1_000 }));
  clockOffsetMs = 60_000;
  expect(await take('ahead')).toMatchObject({ ok: false, error: { code: 'LOCK_TOO_SHORT' } });
  expect(await node!.rpc.call('kv_get', { key: 'ahead' })).toMatchObject({ error: { code: 'NOT_FOUND' } });

  clockOffsetMs = 0;
  // Without a quorum, release() does not wait until the lock is released, because the lock expires anyway.
  const unreleasable = unwrap(await take('unreleasable', { ttlMs: 60_000 }));
  hasNoQuorum = true;
  const releasing = await timeoutsOf(() => unreleasable.release());
  expect(Math.max(...releasing.started)).toBeLessThan(20_000);
  hasNoQuorum = false;

  hidden = true;
  submitted.clear();
  const misled = new AbortController();
  const { started } = await timeoutsOf(async startedSoFar => {
    const retrying = take('long', { signal: misled.signal });
    await eventually('the caller pauses for long', () => startedSoFar().includes(2_000));
    // One attempt at once, the ticket, and four attempts in turn. On a busy machine it may write the ticket again.
    expect(submitted.size).toBeGreaterThanOrEqual(6);
    misled.abort(new Error('enough'));
    await expect(retrying).rejects.toThrow('enough');
  });
  expect(started).toEqual(expect.arrayContaining([250, 500, 1_000, 2_000]));
  expect(long.lost.aborted).toBe(false);

  clockOffsetMs = -60_000;
  let behind!: Lock;
  const holding = await timeoutsOf(async () => (behind = unwrap(await take('behind'))));
  expect(Math.max(...holding.uncleared), 'the time until the lock counts as lost').toBeLessThanOrEqual(TTL_MS);
  hidden = false;
  let waits = false;
  const controller = new AbortController();
  const waiting = take('long', { onWaiting: () => (waits = true), signal: controller.signal });
  await eventually('another caller waits', () => waits);
  await kill(node!);
  await eventually('the holder is notified', () => behind.lost.aborted);
  controller.abort(new Error('enough'));
  await expect(waiting).rejects.toThrow('enough');
});

let network: UserNetwork;
beforeAll(async () => {
  network = await startUserNetwork(1);
});
afterAll(() => network?.close());

it('kv watch --current prints the present values, then every change', async () => {
  const change = (...args: string[]) => {
    const signing = ['--wallet', 'org0', '--home', network.directory, '--passphrase-file', network.passphraseFile];
    return runCommand(['kv', ...args, '--rpc', network.urls[0]!, ...signing]);
  };
  await change('put', 'org0/a', 'old');
  const watch = ['kv', 'watch', 'org0/', '--current', '--json', '--rpc', network.urls[0]!];
  const { press, shown, ended } = openTerminal(watch);
  const lines = () => shown().match(/^\{.*\}/gm) ?? [];
  await eventually('the present value is printed', () => lines().length === 1);
  await change('put', 'org0/b', 'new', '--ttl', '1h');
  await change('delete', 'org0/a');
  await eventually('both changes are printed', () => lines().length === 3);
  press('\u0003');
  await ended;
  const [present, created, deleted] = lines().map(line => JSON.parse(line));
  expect(present).toEqual({ key: 'org0/a', value: 'b2xk', revision: 1, createRevision: 1, until: null });
  expect(created).toMatchObject({ key: 'org0/b', value: 'bmV3', revision: 2, createRevision: 2 });
  expect(Date.parse(created.until) - Date.parse(created.time)).toBe(3_600_000);
  expect(deleted).toMatchObject({ key: 'org0/a', value: null, revision: 3, createRevision: 1, until: null });

  // The first node is behind: it does not have the changes yet. The client uses the second node.
  const behind = await startStubServer(method =>
    method === 'chain_getStatus' ? { result: { finalHeight: 0 } } : failure('NOT_FOUND', -32004),
  );
  onTestFinished(() => behind.close());
  const earlier = openTerminal(['kv', 'watch', 'org0/', '--from', '1', '--rpc', `${behind.url},${network.urls[0]}`]);
  await eventually('all changes are printed', () => earlier.shown().includes('  3  org0/a  deleted'));
  earlier.press('\u0003');
  await earlier.ended;
  expect(earlier.shown()).toContain('  1  org0/a  old');
});

it('kv lock --once records the success of its command even if the node is busy for a while', LONG, async () => {
  const done = join(network.scratch, 'done while busy');
  const rpc = rpcClient(network);
  // It asks for a longer pause than a client usually waits.
  const refusals = [failure('BUSY', -32006, { retryAfterMs: RETRY_TIMEOUT_MS + 1 })];
  const proxy = await startStubServer(async (method, params) => {
    if (existsSync(done) && refusals.length > 0) return refusals.pop()!;
    const answer = await rpc.call(method as 'kv_get', params as never);
    return answer.ok ? { result: answer.value } : failure(answer.error.code, -32000, answer.error.data);
  });
  onTestFinished(() => proxy.close());
  const wallet = ['--home', network.directory, '--wallet', 'org0', '--passphrase-file', network.passphraseFile];
  const lock = ['kv', 'lock', 'org0/job', '--once', 'today', '--ttl', '5m', '--rpc', proxy.url];
  expect(await spawnCli([...lock, ...wallet, '--', 'touch', done])).toMatchObject({ code: 0 });
  expect(refusals).toEqual([]);
  expect(await rpc.call('kv_get', { key: 'org0/job/once/today' })).toMatchObject({ ok: true });
});

it('kv lock runs one command at a time, and the next one after it has ended or its machine failed', async () => {
  const locked = (wallet: string, script: string, ...more: string[]) => {
    const options = ['--rpc', network.urls[0]!, '--home', network.directory, '--wallet', wallet, '--ttl', '5s'];
    const secret = ['--passphrase-file', network.passphraseFile];
    const command = [
      'kv',
      'lock',
      'jobs/nightly',
      ...options,
      ...secret,
      ...more,
      '--',
      process.execPath,
      '-e',
      script,
    ];
    const child = spawn(process.execPath, [PROGRAM, ...command], { stdio: ['ignore', 'pipe', 'pipe'], detached: true });
    const output = { out: '', err: '' };
    child.stdout.on('data', part => (output.out += part));
    child.stderr.on('data', part => (output.err += part));
    return { child, output, ended: once(child, 'close') };
  };
  const hold = "console.log('has', process.env.QUORATE_LOCK); setInterval(() => {}, 1e3)";
  const first = locked('org0', hold);
  await eventually('the first runs', () => first.output.out.startsWith('has '));
  const impatient = locked('treasury', "console.log('has')");
  await eventually('another one waits', () => impatient.output.err.includes('waiting: '));
  const rpc = rpcClient(network);
  const tickets = async () =>
    unwrap(await rpc.call('kv_list', { prefix: ticketPrefix('jobs/nightly'), expired: true })).items;
  expect(await tickets()).toHaveLength(1);
  impatient.child.kill('SIGINT');
  expect(await impatient.ended).toEqual([null, 'SIGINT']);
  expect(impatient.output.out).toBe('');
  expect(await tickets()).toEqual([]);

  const second = locked('treasury', "console.log('has', process.env.QUORATE_LOCK); process.exit(7)");
  await eventually('the second waits', () =>
    second.output.err.includes('waiting: org0 holds the lock jobs/nightly until '),
  );
  expect(second.output.out).toBe('');
  // The lock is not released, but expires. The output closes only when the command has ended as well.
  first.child.kill('SIGKILL');
  expect(await first.ended).toEqual([null, 'SIGKILL']);
  expect(await second.ended).toEqual([7, null]);
  expect(second.output.out).toMatch(/^has [1-9]\d*\n$/);
  expect(Number(second.output.out.slice(4))).toBeGreaterThan(Number(first.output.out.split(' ')[1]));

  const third = locked(
    'org0',
    "process.on('SIGTERM', () => process.exit(3)); console.log('has'); setInterval(() => {}, 1e3)",
  );
  await eventually('the third runs', () => third.output.out !== '');
  third.child.kill('SIGTERM');
  expect(await third.ended).toEqual([3, null]);
  const last = locked('org0', `require('fs').writeFileSync(${JSON.stringify(join(network.scratch, 'done'))}, '')`);
  expect(await last.ended).toEqual([0, null]);
  expect(last.output.err).not.toContain('waits');

  // With --once, a command that fails can be run again by anyone, and one that succeeded is not run again.
  const tonight = ['--once', 'tonight'];
  expect(await locked('org0', 'process.exit(4)', ...tonight).ended).toEqual([4, null]);
  const [winner, loser] = [
    locked('org0', "console.log('did')", ...tonight),
    locked('treasury', "console.log('did')", ...tonight),
  ];
  expect([await winner.ended, await loser.ended]).toEqual([
    [0, null],
    [0, null],
  ]);
  expect(winner.output.out + loser.output.out).toBe('did\n');

  // When the lock is lost, the processes that the command has started are ended as well.
  const parent = locked('org0', "console.log(require('child_process').spawn('sleep', ['600']).pid)");
  await eventually('the command has started a child process', () => parent.output.out !== '');
  await runCommand(['network', 'down', network.directory]);
  expect(await parent.ended).toEqual([1, null]);
  expect(parent.output.err).toContain('error: LOCK_LOST: ');
  expect(() => process.kill(Number(parent.output.out), 0)).toThrow('ESRCH');
});

it('locks that share a client share requests', async context => {
  const { nodes, senders } = await startTestNetwork(context, { senders: 1, validators: 1 });
  const urls = [nodes[0]!.url];
  const fetch = vi.fn(realFetch);
  const options = { urls, rpc: rpcClient({ urls, fetch }), holder: senders[0]!, ttlMs: 60_000 };
  for (const take of [acquireLock, tryAcquireLock]) {
    fetch.mockClear();
    const locks = await Promise.all(Array.from({ length: 100 }, (_, i) => take(`${take.name}/${i}`, options)));
    await Promise.all(locks.map(lock => unwrap(lock)!.release()));
    const calls = fetch.mock.calls.flatMap(([, request]) => JSON.parse(request!.body as string));
    expect(fetch.mock.calls.length).toBeLessThan(calls.length);
  }
});
