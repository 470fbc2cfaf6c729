import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { rpcClient } from '../../../app/client.ts';
import { BATCH_REQUESTS_MAX, JOINED_CALLS_MAX } from '../../../client/rpc/call-batcher.ts';
import type { CallOptions, RpcOptions } from '../../../client/rpc/rpc.ts';
import { settings } from '../../../node/home/settings.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { failure, type StubAnswer, startStubServer } from '../../unit/client/stub-server.ts';
import { rpcServer } from '../../unit/node/rpc/harness.ts';

interface SentCall {
  readonly method: string;
  readonly params: { readonly key?: string };
  readonly id: number;
}

/** A client whose requests stay open until the test answers them. The result of each call is its parameters. */
function heldClient(options: Partial<RpcOptions> = {}) {
  const requests: { readonly body: SentCall | SentCall[]; readonly signal: AbortSignal; answer(): void }[] = [];
  const responseTo = ({ id, params }: SentCall) => ({ jsonrpc: '2.0', id, result: params });
  const fetch: typeof globalThis.fetch = (_, init) =>
    new Promise((resolve, reject) => {
      const [body, signal] = [JSON.parse(String(init!.body)), init!.signal!];
      const answer = () => resolve(Response.json(Array.isArray(body) ? body.map(responseTo) : responseTo(body)));
      signal.addEventListener('abort', () => reject(signal.reason));
      requests.push({ body, signal, answer });
    });
  const rpc = rpcClient({ urls: ['http://node.example'], fetch, timeoutMs: 600_000, retryTimeoutMs: 0, ...options });
  const keysSent = () => requests.map(({ body }) => [body].flat().map(each => each.params.key));
  const read = (key: string, options?: CallOptions) => rpc.call('kv_get', { key }, options);
  /** Answers all requests until `calls` have their results. */
  async function answerAll<T>(calls: readonly Promise<T>[]): Promise<T[]> {
    const timer = setInterval(() => requests.forEach(each => void each.answer()), 1);
    return Promise.all(calls).finally(() => clearInterval(timer));
  }
  return { rpc, requests, keysSent, read, answerAll };
}

async function startNode(respond: (key: unknown) => StubAnswer) {
  const node = await startStubServer((_method, { key }) => respond(key));
  onTestFinished(node.close);
  return node;
}

describe('simultaneous calls', () => {
  it('share a request, while a call on its own is sent at once and not as a batch', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const { requests, keysSent, read, answerAll } = heldClient();
    await answerAll([read('a')]);
    expect(requests[0]!.body).toMatchObject({ method: 'kv_get' });
    const results = await answerAll([read('b'), read('c')]);
    expect(keysSent()).toEqual([['a'], ['b', 'c']]);
    expect(results).toEqual(['b', 'c'].map(key => ({ ok: true, value: { key } })));
  });

  it('are sent once if they are equal, but never get the answer to an earlier request', async () => {
    const { requests, keysSent, read, answerAll } = heldClient();
    const equal = [read('a'), read('a')];
    await waitUntil(() => requests.length === 1);
    const later = read('a');
    await waitUntil(() => requests.length === 2);
    expect(keysSent()).toEqual([['a'], ['a']]);
    const [one, other] = (await answerAll([...equal, later])).map(each => each.ok && each.value);
    expect(one).toEqual(other);
    expect(one).not.toBe(other);
  });

  it('do not share a request with calls that may take longer, or are large', async () => {
    const { rpc, requests, read, answerAll } = heldClient();
    await answerAll<unknown>(
      ['a', 'b'].flatMap(key => [
        read(key),
        rpc.call('tx_submit', { tx: key }),
        rpc.call('tx_submitAndWait', { tx: key, timeoutMs: 1_000 }),
        rpc.call('tx_submitAndWait', { tx: key, timeoutMs: 30_000 }),
        rpc.call('tx_submit', { tx: key.repeat(3_000) }),
        rpc.call('kv_get', { key, height: 1 }),
        rpc.call('tx_get', { id: key }),
      ]),
    );
    const batches = requests.flatMap(({ body }) => (Array.isArray(body) ? body.map(each => each.method).join() : []));
    expect(batches).toEqual(['kv_get,kv_get', 'tx_submit,tx_submit', 'tx_submitAndWait,tx_submitAndWait']);
    expect(requests).toHaveLength(3 + 2 * 4);
  });

  it('can be cancelled one by one, and their request ends with the last', async () => {
    const { requests, keysSent, read, answerAll } = heldClient();
    const [first, a, b, c] = Array.from({ length: 4 }, () => new AbortController());
    const cancelled = (key: string, { signal }: AbortController) => read(key, { signal }).catch(() => 'cancelled');
    const calls = [cancelled('first', first!), cancelled('a', a!), read('kept')];
    await waitUntil(() => requests.length === 1);
    calls.push(cancelled('b', b!), cancelled('c', c!));
    await waitUntil(() => requests.length === 2);
    for (const each of [first, a, b]) each!.abort();
    expect(requests.map(each => each.signal.aborted)).toEqual([false, false]);
    c!.abort();
    expect(requests.map(each => each.signal.aborted)).toEqual([false, true]);
    expect((await answerAll(calls)).filter(each => each !== 'cancelled')).toMatchObject([{ value: { key: 'kept' } }]);
    expect(keysSent()).toHaveLength(2);
  });

  it('are not sent if they are cancelled while they wait for a connection', async () => {
    const { requests, keysSent, read, answerAll } = heldClient();
    const calls = [];
    while (calls.length < BATCH_REQUESTS_MAX) {
      calls.push(read(`${calls.length}`));
      await waitUntil(() => requests.length === calls.length);
    }
    calls.push(read('kept'));
    await expect(read('cancelled', { signal: AbortSignal.timeout(100) })).rejects.toThrow();
    expect(requests).toHaveLength(BATCH_REQUESTS_MAX);
    requests[0]!.answer();
    await waitUntil(() => requests.length > BATCH_REQUESTS_MAX);
    expect(keysSent().slice(BATCH_REQUESTS_MAX)).toEqual([['kept']]);
    await answerAll(calls);
  });

  it('need fewer connections than a node accepts from one address, together with all other calls', async () => {
    const { rpc, requests, read, answerAll } = heldClient();
    const calls: Promise<{ readonly ok: boolean }>[] = [];
    for (let i = 0; i < 1_100; i++) {
      const long = `${i}`.padEnd(1_900);
      calls.push(read(long), rpc.call('tx_submit', { tx: long }));
      calls.push(rpc.call('tx_submitAndWait', { tx: long, timeoutMs: 1_000 }, { longPollMs: 1_000 }));
      if (i < 300)
        for (const longPollMs of [0, 1_000, 60_000]) calls.push(rpc.call('token_get', { token: '' }, { longPollMs }));
    }
    await sleep(100);
    expect(requests.length).toBeGreaterThan(400);
    expect(requests.length).toBeLessThan(Number(settings.rpc.connectionsMax.initial) / 2);
    expect((await answerAll(calls)).every(each => each.ok)).toBe(true);
  });

  it('become more only while they are answered promptly, and fit what a node executes in parallel', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { requests, keysSent, read, answerAll } = heldClient();
    const calls = Array.from({ length: 5_000 }, (_, i) => read(`${i}`));
    const underWay: number[] = [];
    let answered = 0;
    for (const ms of [10, 10, 10, 10, 10, 1_500, 0]) {
      await sleep(100);
      const open = requests.slice(answered);
      underWay.push(keysSent().slice(answered).flat().length);
      answered = requests.length;
      vi.advanceTimersByTime(ms);
      for (const each of open) each.answer();
    }
    await answerAll(calls);
    expect(underWay).toEqual([64, 128, 256, 512, 1_024, 1_024, 64]);
    expect(Math.max(...keysSent().map(each => each.length))).toBe(JOINED_CALLS_MAX);
  });

  it('are few again after a while with few', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { requests, keysSent, read, answerAll } = heldClient();
    const burst = () => Array.from({ length: 1_000 }, (_, i) => read(`${i}`));
    await answerAll(burst());
    for (let i = 0; i < 3; i++) {
      vi.advanceTimersByTime(1_000);
      await answerAll([read('one')]);
    }
    const answered = requests.length;
    const calls = burst();
    await sleep(100);
    expect(keysSent().slice(answered).flat()).toHaveLength(64);
    await answerAll(calls);
  });

  it('have a request each if batches are turned off', async () => {
    const { keysSent, read, answerAll } = heldClient({ shouldBatch: false });
    await answerAll([read('a'), read('b')]);
    expect(keysSent()).toEqual([['a'], ['b']]);
  });

  it('each go to the next node only if they have no answer', async () => {
    const first = await startNode(key => (key === 'ok' ? { result: 'first' } : failure(String(key))));
    const next = await startNode(() => ({ result: 'next' }));
    const rpc = rpcClient({ urls: [first.url, next.url] });
    const answers = await Promise.all(['ok', 'BUSY', 'NOT_FOUND'].map(key => rpc.call('kv_get', { key })));
    expect(answers.map(each => (each.ok ? each.value : each.error.code))).toEqual(['first', 'next', 'NOT_FOUND']);
  });

  it('each have their own demand on how current the answer is', async () => {
    const late = Object.assign(await startNode(() => ({ result: 'late' })), { finalHeight: '8 8' });
    const good = Object.assign(await startNode(() => ({ result: 'good' })), { finalHeight: '9 9' });
    const rpc = rpcClient({ urls: [late.url, good.url] });
    const answers = await Promise.all([8, 9].map(minHeight => rpc.call('kv_get', { key: 'a' }, { minHeight })));
    expect(answers).toMatchObject([{ value: 'late' }, { value: 'good' }]);
  });

  it.each<[string, StubAnswer]>([
    ['the connection breaks', 'drop'],
    ['the batch gets the result of one call', { raw: '{"jsonrpc":"2.0","id":0,"result":"id"}' }],
    ['the batch gets no results', { raw: '[]' }],
    ['the node has no room for their results', failure('BUSY', -32006, { executed: true })],
  ])('all count as possibly executed if %s', async (_, answer) => {
    const rpc = rpcClient({ urls: [(await startNode(() => answer)).url], retryTimeoutMs: 0 });
    const onResponseLost = vi.fn();
    const answers = await Promise.all(['a', 'b'].map(tx => rpc.call('tx_submit', { tx }, { onResponseLost })));
    expect(answers.map(each => each.ok)).toEqual([false, false]);
    expect(onResponseLost).toHaveBeenCalledTimes(2);
  });
});

describe('simultaneous calls to a real server', () => {
  it('are not refused because of what others contain', async () => {
    const rpc = rpcClient({ urls: [(await rpcServer()).url] });
    const invalid = Array.from({ length: 100 }, (_, i) => rpc.call('kv_get', { key: `${i}`.padEnd(1_900, ',') }));
    expect(await rpc.call('chain_getStatus', {})).toMatchObject({ ok: true });
    for (const each of await Promise.all(invalid)) expect(each).toMatchObject({ error: { code: 'INVALID_PARAMS' } });
  });

  it('are sent one by one for a while once they have exceeded the rate limit', async () => {
    const { url } = await rpcServer({ limitLoopback: true, callsPerSecond: 10 });
    const sizes: number[] = [];
    const counting: typeof fetch = (input, init) => {
      sizes.push([JSON.parse(String(init!.body))].flat().length);
      return fetch(input, init);
    };
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const rpc = rpcClient({ urls: [url], fetch: counting, retryTimeoutMs: 0 });
    const read = (length: number) =>
      Promise.all(Array.from({ length }, (_, i) => rpc.call('kv_get', { key: `k${i}` })));
    await read(20);
    // The last two wait for their turn when the others are refused.
    expect(await read(66)).toMatchObject(Array(66).fill({ error: { code: 'RATE_LIMITED' } }));
    vi.advanceTimersByTime(10_000);
    await read(2);
    expect(sizes).toEqual([20, 64, 1, 1, 2]);
  });
});
