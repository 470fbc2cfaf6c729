/** Gateways whose node still answers, but has lost the other validators. */
import { once } from 'node:events';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { pauseNode } from '../../../../e2e/nemesis.ts';
import type { TestNode } from '../../../../e2e/network.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { type Gateways, startGateways } from './gateway.ts';
import { askWord, openRaw } from './zookeeper-session.ts';

let all: Gateways;
beforeAll(async () => {
  all = await startGateways(2);
});
afterAll(() => all.close());

it('ends watches and sessions, refuses reads, and serves again once it is up to date', async () => {
  const etcd = await all.start('etcd', 0, 'apps');
  await all.start('zookeeper', 1, 'zoo', '--writers', 'org1');
  // The sessions of a member that only reads need no renewal, which would fail by itself.
  const zookeeper = await all.start('zookeeper', 0, 'zoo');
  const post = (route: string, body: object, headers: Record<string, string> = {}) =>
    fetch(`http://${etcd.address}/v3/${route}`, { method: 'POST', body: JSON.stringify(body), headers });
  const read = { key: 'YQ==', serializable: true };
  const watching = { create_request: { key: 'YQ==' } };
  const watches = [await post('watch', watching), await post('watch', watching, { 'grpc-metadata-hasleader': 'true' })];
  const session = await openRaw(zookeeper, 40_000);
  expect((await session.call('exists', '/', true)).error).toBe(0);

  await pauseNode({ home: all.network.homes[1] } as TestNode, async () => {
    const closed = once(session.socket, 'end');
    const ends = await Promise.all(watches.map(async each => JSON.parse((await each.text()).split('\n').at(-2)!)));
    expect(ends.map(({ error }) => error)).toEqual([
      { code: 14, message: 'etcdserver: request timed out' },
      { code: 14, message: 'etcdserver: no leader' },
    ]);
    await Promise.race([closed, session.frames.next()]);
    const refused = [
      post('kv/range', read),
      post('kv/txn', { success: [{ request_range: read }] }),
      post('watch', watching),
    ];
    expect((await Promise.all(refused)).map(({ status }) => status)).toEqual([503, 503, 503]);
    expect(await askWord(zookeeper.port, 'srvr')).toContain('not currently serving');
    await expect(openRaw(zookeeper)).rejects.toThrow();
  });

  await eventually('it serves again', async () => (await askWord(zookeeper.port, 'srvr')).includes('Mode'));
  expect((await (await openRaw(zookeeper)).call('exists', '/', false)).error).toBe(0);
  await eventually('it serves again', async () => (await post('kv/range', read)).ok);
});
