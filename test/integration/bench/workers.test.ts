/** Benchmarks start their worker processes by file name. These tests fail if a worker is missing or does not report. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { benchStateCache } from '../../bench/state-cache.ts';
import { startBareServer, startLoad } from '../../bench/workers.ts';
import { LONG } from '../../support/long.ts';

test('the load worker counts the responses of the bare server', async () => {
  const load = startLoad({ templates: { encodings: ['AAAA'], saltAt: 0 }, addresses: ['alice'] });
  const bare = await startBareServer();
  try {
    const limits = { connections: 1, perRequest: 1, requests: 3, durationMs: 60_000 };
    const report = await load.run({ kind: 'account_get', url: bare.url(10), ...limits });
    expect(report).toMatchObject({ requests: 3, accepted: 3, busy: 0, responseBytes: 10 });
  } finally {
    await Promise.all([load.close(), bare.close()]);
  }
});

const BUSY = { error: { data: { code: 'BUSY' } } };

test.each([
  ['a whole request', BUSY, 3],
  ['one transaction', [{ id: 'a' }, BUSY, { id: 'c' }], 1],
])('the load worker counts the refusal of %s', async (_, answer, busy) => {
  const server = createServer((_, response) => response.end(JSON.stringify(answer))).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const load = startLoad({ templates: { encodings: ['A'.repeat(12)], saltAt: 0 }, addresses: [] });
  onTestFinished(load.close);
  const report = await load.run({
    kind: 'binary',
    url,
    connections: 1,
    perRequest: 3,
    requests: 1,
    durationMs: 60_000,
  });
  expect(report).toMatchObject({ accepted: 3 - busy, busy });
});

test('the state workers measure a small state in memory and with a cache', LONG, async () => {
  const { value, limit } = await benchStateCache({ keys: 10_000, blocks: 2, valueBytes: 600 }, () => {});
  expect(value).toBeGreaterThan(0);
  expect(limit).toBeGreaterThan(0);
});
