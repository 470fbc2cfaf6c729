/** Gateways of two members on four validators, while processes are killed and frozen. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../../app/client.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { killNode, pauseNode } from '../../../../e2e/nemesis.ts';
import type { TestNode } from '../../../../e2e/network.ts';
import { checkLinearizable } from '../../../../linearizability/check.ts';
import { recorder } from '../../../../linearizability/history.ts';
import { type RegisterInput, type RegisterOutput, registers } from '../../../../linearizability/models.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { type Gateway, type Gateways, startGateways } from './gateway.ts';

const report = (line: string) => process.stdout.write(`${line}\n`);

let all: Gateways;
let gateways: Gateway[];
const clients: Etcd3[] = [];

/** Without retries, which would repeat a write. */
function clientOf({ address }: Gateway): Etcd3 {
  const once = { execute: (run: () => unknown) => run() } as never;
  const grpcOptions = { 'grpc.max_reconnect_backoff_ms': 200, 'grpc.use_local_subchannel_pool': 1 };
  return clients[
    clients.push(new Etcd3({ hosts: address, grpcOptions, faultHandling: { global: once, host: () => once } })) - 1
  ]!;
}

beforeAll(async () => {
  all = await startGateways(4);
  gateways = await Promise.all([0, 1].map(member => all.start('etcd', member, 'apps')));
});
afterAll(async () => {
  for (const client of clients) client.close();
  await all.close();
});

it('is linearizable while validators and gateways are killed and frozen', async () => {
  const history = recorder<RegisterInput, RegisterOutput>();
  const completed = [0, 0];
  let [isRunning, calls] = [true, 0];
  async function work(process: number): Promise<void> {
    const client = clientOf(gateways[process % 2]!);
    const lastSeen = new Map<string, string>();
    while (isRunning) {
      // New keys keep the search short, which each unknown outcome doubles.
      const [key, value] = [`register/${Math.floor(calls / 60)}`, String(calls++)];
      const [choice, from] = [Math.random(), lastSeen.get(key)];
      const input: RegisterInput =
        choice < 0.5
          ? { type: 'read', key }
          : choice < 0.75 || !from
            ? { type: 'write', key, value }
            : { type: 'cas', key, from, to: value };
      const done = history.call(process, input, performance.now());
      try {
        let output: RegisterOutput = null;
        if (input.type === 'read') output = await client.get(key).string();
        else if (input.type === 'write') await client.put(key).value(value);
        else
          output = (await client.if(key, 'Value', '==', from!).then(client.put(key).value(value)).commit()).succeeded;
        done(output, performance.now());
        if (typeof output === 'string') lastSeen.set(key, output);
        completed[process % 2]!++;
      } catch {
        await sleep(300);
      }
    }
  }
  const workers = Promise.all(Array.from({ length: 6 }, (_, process) => work(process)));
  const progress = (...at: number[]) => {
    const before = [...completed];
    return eventually('calls complete', () => at.every(i => completed[i]! > before[i]! + 60));
  };
  for (const [i, home] of all.network.homes.entries()) {
    const node = { home, name: `node${i}`, url: all.network.urls[i] } as TestNode;
    for (const nemesis of [killNode, pauseNode]) await nemesis(node, () => progress(0, 1));
    const [gateway, other] = [gateways[i % 2]!, 1 - (i % 2)];
    gateway.signal('SIGSTOP');
    await progress(other);
    gateway.signal('SIGCONT');
    await progress(0, 1);
    await gateway.kill();
    await progress(other);
    await gateway.restart();
    await progress(0, 1);
  }
  isRunning = false;
  await workers;
  const operations = history.history();
  report(`${operations.length} operations, ${operations.filter(each => !each.done).length} of unknown outcome`);
  expect(checkLinearizable(registers, operations)).toMatchObject({ linearizable: true });
});

it.each(['client', 'gateway'])('passes a lock on after its %s has died', async what => {
  const [gateway, waiter] = [await all.start('etcd', 0, 'apps'), clientOf(gateways[1]!)];
  const lease = clientOf(gateway)
    .lease(5)
    .on('lost', () => {});
  await lease.put(`${what}/holder`).value('');
  await sleep(7_000);
  await lease.keepaliveOnce();
  const began = performance.now();
  lease.release();
  if (what === 'gateway') await gateway.kill();
  const body = JSON.stringify({ name: Buffer.from(what).toString('base64') });
  expect((await fetch(`http://${gateways[1]!.address}/v3/lock/lock`, { method: 'POST', body })).ok).toBe(true);
  report(`${what} killed: the lock of a lease of 5 s has passed on after ${Math.round(performance.now() - began)} ms`);
  expect(await waiter.get(`${what}/holder`).exists()).toBe(false);
  await gateway.kill();
});

it('makes at most a transaction a second for a thousand idle clients', async () => {
  const rpc = rpcClient({ urls: all.network.urls });
  const connections = Array.from({ length: 1_000 }, (_, i) => clientOf(gateways[i % 2]!));
  const leases = connections.map(client => client.lease(10));
  for (let i = 0; i < leases.length; i += 50)
    await Promise.all(leases.slice(i, i + 50).map((lease, at) => lease.put(`idle/${i + at}`).value('')));
  const first = unwrap(await rpc.call('chain_getStatus', {}));
  await sleep(30_000);
  const last = unwrap(await rpc.call('chain_getStatus', {}));
  let transactions = 0;
  for (let height = first.height + 1; height <= last.height; height++)
    transactions += unwrap(await rpc.call('chain_getBlock', { height })).transactions.length;
  const seconds = (Date.parse(last.now) - Date.parse(first.now)) / 1_000;
  report(`${transactions} transactions in ${seconds} s`);
  expect(await connections[0]!.getAll().prefix('idle/').count()).toBe(1_000);
  expect(transactions).toBeLessThanOrEqual(Math.ceil(seconds) + 1);
  for (const lease of leases) lease.release();
});

it('frees compacted history, and a gateway that has slept through that loads the namespace again', async () => {
  const [active, sleeper] = await Promise.all(
    [0, 1].map(member => all.start('etcd', member, 'swept', '--keep-revisions', '1')),
  );
  const [writer, reader] = [clientOf(active!), clientOf(sleeper!)];
  for (let i = 0; i < 30; i++) await writer.put(`k/${i}`).value('x'.repeat(100_000));
  await Promise.all(Array.from({ length: 1_500 }, (_, i) => writer.put(`small/${i}`).value('').exec()));
  await reader.get('k/0').string();
  sleeper!.signal('SIGSTOP');
  await sleep(2_000);
  await writer.delete().prefix('k/1');
  for (const value of ['a', 'b']) await writer.put('k/0').value(value);
  await eventually('the space is free', async () => Number((await writer.maintenance.status()).dbSize) < 2_500_000);
  sleeper!.signal('SIGCONT');
  expect([await reader.get('k/0').string(), await reader.getAll().prefix('k/').count()]).toEqual(['b', 19]);
  expect(await reader.getAll().prefix('small/').count()).toBe(1_500);
});
