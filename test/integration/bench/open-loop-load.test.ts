import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { rpcClient } from '../../../app/client.ts';
import { plannedAddress } from '../../../cli/network/plan.ts';
import { decode } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { transaction } from '../../../ledger/types/transaction.ts';
import { splitTransactions } from '../../../node/rpc/http/api-routes.ts';
import type { BenchNode } from '../../bench/bench-network.ts';
import { finalityPercentiles, offerLoad } from '../../bench/open-loop-load.ts';
import { pack } from '../../bench/packed-transactions.ts';
import { packTransfers } from '../../bench/packed-transfers.ts';
import type { Sender } from '../../support/funded-network.ts';
import { stopClock } from '../../support/timers.ts';

const senders = [1, 2, 3].map((seed): Sender => {
  const key = { type: 'ed25519', secret: new Uint8Array(32).fill(seed) } as const;
  return { key, address: plannedAddress({ keys: [publicKeyOf(key)], roles: ['submit'] }) };
});

const packed = (count: number) => packTransfers('bench-transfers' as ChainId, senders, { count });

/** Returns the response to a request with `transactions` transactions, and the delay before it is sent. */
type Respond = (transactions: number) => { readonly text: string; readonly afterMs?: number };

const acceptAll: Respond = transactions => ({ text: JSON.stringify(new Array(transactions).fill({ id: 'x' })) });
const error = { code: -32006, message: 'busy', data: { code: 'BUSY', retryAfterMs: 250 } };

const closing: (() => void)[] = [];
afterEach(() => {
  for (const close of closing.splice(0)) close();
});

/**
 * Starts a fake node. `respond` determines the response to binary submits; JSON-RPC calls return a receipt with `code`.
 */
async function fakeNode(respond: Respond, code = '') {
  const received: string[] = [];
  const server = createServer((request, response) => void serve(request, response)).listen(0, '127.0.0.1');
  closing.push(() => {
    server.closeAllConnections();
    server.close();
  });
  function answer({ id, method, params }: { id: number; method: string; params: Record<string, string> }) {
    const receipt = { transaction: params.id, succeeded: code === '', operation: 0, code, concerns: '', events: [] };
    return { jsonrpc: '2.0', id, result: method === 'tx_submit' ? params.tx : { ...receipt, height: 7, index: 0 } };
  }
  async function serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const parts: Buffer[] = [];
    for await (const part of request) parts.push(part as Buffer);
    const body = Buffer.concat(parts);
    if (request.url === '/') {
      const calls = JSON.parse(body.toString());
      return void response.end(JSON.stringify(Array.isArray(calls) ? calls.map(answer) : answer(calls)));
    }
    const split = splitTransactions(body);
    if (!split.ok) throw new Error(split.error.message);
    received.push(...split.value.map(each => Buffer.from(each).toString('hex')));
    const { text, afterMs = 0 } = respond(split.value.length);
    setTimeout(() => response.end(text), afterMs);
  }
  await new Promise(resolve => server.once('listening', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const node: BenchNode = { name: 'fake', home: '/nowhere', url, rpc: rpcClient({ urls: [url] }) };
  return { node, received };
}

describe('packed transfers', () => {
  test('are accepted by the parser of binary submits, with each encoding unchanged', () => {
    const { batch, bytes } = packed(1_000);
    const split = splitTransactions(batch(10, 510).frames);
    expect(split.ok && split.value.length).toBe(500);
    expect(split.ok && Buffer.compare(split.value[499]!, bytes(509))).toBe(0);
    expect(decode(transaction, bytes(999)).ok).toBe(true);
  });

  test('are valid until after the time at which they will be sent', () => {
    const { bytes } = packTransfers('bench-transfers' as ChainId, senders, {
      count: 2,
      sentAfterMs: at => at * 3_600_000,
    });
    const [first, second] = [0, 1].map(at => decode(transaction, bytes(at)));
    const validUntil = (decoded: typeof first) => (decoded?.ok ? decoded.value.body.validUntil : Number.NaN);
    expect(validUntil(second) - validUntil(first)).toBeGreaterThanOrEqual(3_600_000);
    expect(validUntil(first)).toBeGreaterThan(Date.now() + 60_000);
  });
});

/**
 * Offers a load with a fake clock that advances only as fast as the nodes can respond. With the real clock, the test
 * would fail if the machine stalled: time would pass for the load, but not for the nodes.
 */
async function offerWithFakeClock(...load: Parameters<typeof offerLoad>): ReturnType<typeof offerLoad> {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let isOver = false;
  const offering = offerLoad(...load).finally(() => {
    isOver = true;
  });
  offering.catch(() => {});
  for (; !isOver; await sleep(5)) vi.advanceTimersByTime(20);
  return offering;
}

describe('an open-loop load', () => {
  test('offers the requested number of transactions to all nodes and follows the samples until final', async () => {
    const nodes = await Promise.all([fakeNode(acceptAll), fakeNode(acceptAll)]);
    const load = await offerWithFakeClock(
      nodes.map(each => each.node),
      packed(1_000),
      { perSecond: 1_000, seconds: 0.6 },
    );
    const { admitted, samples, unfinished } = await load.waitForAnswers();
    expect(load.offered).toBe(600);
    expect(admitted).toBe(600 - samples.length);
    expect(samples.length).toBe(15);
    expect(unfinished).toEqual([]);
    expect(new Set(nodes.flatMap(each => each.received)).size).toBe(admitted);
    for (const { received } of nodes) expect(received.length).toBeGreaterThan(200);
  });

  test('counts a sample that has failed as one that never became final', async () => {
    const { node } = await fakeNode(acceptAll, 'INSUFFICIENT_BALANCE');
    const load = await offerWithFakeClock([node], packed(10), { perSecond: 25, seconds: 0.1 });
    const { samples, unfinished } = await load.waitForAnswers();
    expect(unfinished).toEqual(['INSUFFICIENT_BALANCE', 'INSUFFICIENT_BALANCE']);
    expect(finalityPercentiles(samples)).toMatchObject({ samples: 2, p50Ms: 30_000 });
  });

  test('counts the time for which a sample was overdue', async () => {
    const { node } = await fakeNode(acceptAll);
    const clock = stopClock();
    const offering = offerLoad([node], packed(10), { perSecond: 25, seconds: 0.05 });
    clock.advance(500);
    const { samples } = await (await offering).waitForAnswers();
    expect(samples[0]!.ms).toBeGreaterThan(400);
  });

  test('leaves out no sample, however many are pending', async () => {
    const { node } = await fakeNode(acceptAll);
    const load = await offerLoad([node], packed(600), { perSecond: 60_000, sampledPerSecond: 60_000, seconds: 0.01 });
    expect(await load.waitForAnswers()).toMatchObject({ samples: { length: 600 }, unfinished: [] });
  });

  test('does not slow down for a node that responds late', async () => {
    const slow = await fakeNode(transactions => ({ ...acceptAll(transactions), afterMs: 400 }));
    const load = await offerLoad([slow.node], packed(1_000), { perSecond: 500, seconds: 0.6 });
    await load.waitForAnswers();
    expect(load.offered).toBe(300);
    expect(load.withheld).toBe(0);
  });

  test('withholds transactions while too many requests are pending', async () => {
    const silent = await fakeNode(transactions => ({ ...acceptAll(transactions), afterMs: 1_000 }));
    const one = packed(1).bytes(0);
    const load = await offerLoad(
      [silent.node],
      pack(150_000, () => one),
      { perSecond: 200_000, seconds: 0.5 },
    );
    expect(load.withheld).toBeGreaterThan(0);
    expect(load.offered + load.withheld).toBe(100_000);
    await load.waitForAnswers();
  });

  test('offers only those transactions again that a node was too busy for', async () => {
    let requests = 0;
    const { node, received } = await fakeNode(transactions => {
      requests += 1;
      if (requests === 1) return { text: JSON.stringify({ jsonrpc: '2.0', id: null, error }) };
      const answers = Array.from({ length: transactions }, (_, i) =>
        requests === 2 && i === 0 ? { error } : { id: 'x' },
      );
      return { text: JSON.stringify(answers) };
    });
    const load = await offerWithFakeClock([node], packed(1_000), { perSecond: 1_000, seconds: 0.3 });
    const { admitted, refused, samples } = await load.waitForAnswers();
    const repeated = received.length - new Set(received).size;
    expect(repeated).toBeGreaterThan(0);
    // Transactions that are refused at the very end are not offered again.
    expect(repeated).toBeLessThanOrEqual(refused.BUSY!);
    expect(admitted + samples.length + refused.BUSY!).toBe(load.offered);
  });

  test('offers transactions again if the connection to a node failed', async () => {
    const [alive, gone] = await Promise.all([fakeNode(acceptAll), fakeNode(acceptAll)]);
    closing.pop()?.();
    const load = await offerWithFakeClock([alive.node, gone.node], packed(1_000), { perSecond: 500, seconds: 0.4 });
    const { broken } = await load.waitForAnswers();
    expect(broken).toBeGreaterThan(0);
    expect(new Set(alive.received).size).toBe(alive.received.length);
  });

  test('throws if a node refuses a transaction permanently', async () => {
    const refusing = await fakeNode(transactions => ({
      text: JSON.stringify(new Array(transactions).fill({ error: { ...error, data: { code: 'EXPIRED' } } })),
    }));
    const load = offerWithFakeClock([refusing.node], packed(100), { perSecond: 500, seconds: 1 });
    await expect(load).rejects.toThrow('EXPIRED');
  });
});
