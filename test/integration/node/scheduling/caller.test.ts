import { expect, test } from 'vitest';
import { settings } from '../../../../node/home/settings.ts';
import { trustProxies } from '../../../../server/scheduling/caller.ts';
import { rpcServer } from '../../../unit/node/rpc/harness.ts';

test.each([
  ['192.0.2.1', '192.0.2.1'],
  ['198.51.100.9, 192.0.2.1', '192.0.2.1'],
  ['nonsense, 192.0.2.1,10.1.2.3 , ::ffff:127.0.0.1, fd00::1', '192.0.2.1'],
  ['192.0.2.1:5000', '192.0.2.1'],
  ['2001:db8::1', '2001:db8::1'],
  ['[2001:db8::1]:5000', '2001:db8::1'],
  ['192.0.2.1, unknown', null],
  ['10.1.2.3', null],
  ['', null],
])('the client of a request that was forwarded for %j is %s', (header, client) => {
  expect(trustProxies(['127.0.0.1', '10.0.0.0/8', 'fd00::/8']).clientOf(header)).toBe(client);
});

test.each(['localhost', '10.0.0.0/33', '0.0.0.0/0', '10.0.0.0/', '::1/129'])('%s cannot be a proxy', text => {
  expect(settings.rpc.proxies.read(['::1', '10.0.0.0/8'])).not.toBeNull();
  expect(settings.rpc.proxies.read([text])).toBeNull();
});

test.each([
  ['each client of a listed proxy has its own rate limit', { proxies: ['127.0.0.1'] }, [200, 429, 200]],
  ['others cannot choose their address', { proxies: ['10.0.0.1'], limitLoopback: true }, [200, 429, 429]],
])('%s', async (_, options, expected) => {
  const { post } = await rpcServer({ callsPerSecond: 1, ...options });
  const batch = JSON.stringify(new Array(1_000).fill({ jsonrpc: '2.0', id: 1, method: 'mempool_getStatus' }));
  // The proxy's header comes after as many as a client likes.
  const padding = Object.fromEntries(Array.from({ length: 1_100 }, (_, i) => [`h${i}`, 'x']));
  const statuses = [];
  for (const client of ['192.0.2.1', '192.0.2.1', '192.0.2.2'])
    statuses.push((await post(batch, { ...padding, 'x-forwarded-for': client })).status);
  expect(statuses).toEqual(expected);
});
