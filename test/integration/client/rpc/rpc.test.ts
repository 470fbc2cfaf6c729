import { randomBytes } from 'node:crypto';
import { getEventListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { roundRobinClients } from '../../../../cli/ledger/nodes.ts';
import { readAccount } from '../../../../client/reading/account-stream.ts';
import { everyItem } from '../../../../client/reading/pages.ts';
import { BATCH_CALLS_MAX, type CallOptions } from '../../../../client/rpc/rpc.ts';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { settings } from '../../../../node/home/settings.ts';
import { timeoutsOf } from '../../../support/timers.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';
import {
  deadUrl,
  failure,
  resultAfter,
  type StubAnswer,
  type StubServer,
  startStubServer,
  stubNodesInVirtualTime,
} from '../../../unit/client/stub-server.ts';

const nodes: StubServer[] = [];
const startNode = async (respond: (method: string, params: Record<string, unknown>, count: number) => StubAnswer) => {
  const served = await startStubServer(respond);
  nodes.push(served);
  return served;
};
afterEach(() => Promise.all(nodes.splice(0).map(each => each.close())));

const noRetries = { retryTimeoutMs: 0 };
const token = { token: 'QRT' };

/** A timeout of requests that only the test triggers. On a busy machine, a real one could end answered requests too. */
function manualTimeout(): { readonly ms: number; end(): void } {
  const ms = 3_600_000;
  const timers = vi.spyOn(globalThis, 'setTimeout');
  onTestFinished(() => timers.mockRestore());
  return { ms, end: () => timers.mock.calls.findLast(([, delay]) => delay === ms)![0]() };
}

describe('a node URL', () => {
  it('may have spaces around it, as in a comma-separated list', async () => {
    const { url } = await startNode(() => ({ result: 'yes' }));
    const urls = `${await deadUrl()} , ${url}`.split(',');
    expect(await rpcClient({ urls }).call('token_get', token)).toEqual({ ok: true, value: 'yes' });
  });

  it.each(['127.0.0.1:7401', 'localhost:7401', 'ws://localhost:7401', ''])(
    'cannot be %j: throws BAD_URL',
    async text => {
      const refusal = expect.objectContaining({
        code: 'BAD_URL',
        hint: 'write it like http://127.0.0.1:7401, or with IPv6 like http://[::1]:7401',
      });
      expect(() => rpcClient({ urls: [text] })).toThrow(refusal);
      await expect(subscribe([text], 'blocks').next()).rejects.toThrow(refusal);
    },
  );
});

describe('a call', () => {
  it.each([
    ['7 8', 7],
    ['3 4', 3],
    [null, 0],
  ])('with the final heights %j reports that its answer covers %i, whatever it asked for', async (header, covered) => {
    const node = await startNode(() => ({ result: 'yes' }));
    node.finalHeight = header;
    const onAnswer = vi.fn();
    await rpcClient({ urls: [node.url], ...noRetries }).call('token_get', token, { minHeight: 5, onAnswer });
    expect(onAnswer.mock.calls).toEqual([[covered, node.url]]);
  });

  it('shares one listener with all others that have its signal, and leaves none behind', async () => {
    const rpc = rpcClient({ urls: [(await startNode(() => ({ result: 'yes' }))).url] });
    const { signal } = new AbortController();
    const answers = Array.from({ length: 2_000 }, () => rpc.call('token_get', token, { signal }));
    expect(getEventListeners(signal, 'abort')).toHaveLength(1);
    await Promise.all(answers);
    expect(getEventListeners(signal, 'abort')).toEqual([]);
  });

  it('returns the result', async () => {
    const { url, calls } = await startNode(() => ({ result: { decimals: 2 } }));
    const answer = await rpcClient({ urls: [url] }).call('token_get', token);
    expect(answer).toEqual({ ok: true, value: { decimals: 2 } });
    expect(calls).toEqual([{ method: 'token_get', params: token }]);
  });

  it('cancels its timeout once it is answered', async () => {
    const { url } = await startNode(() => ({ result: 'yes' }));
    const timeouts = await timeoutsOf(() => rpcClient({ urls: [url], timeoutMs: 60_000 }).call('token_get', token));
    expect(timeouts).toEqual({ started: [60_000], uncleared: [] });
  });

  it('returns an error with its code, hint and number', async () => {
    const { url } = await startNode(() => failure('NOT_FOUND', -32004, { finalHeight: 7 }));
    const answer = await rpcClient({ urls: [url] }).call('token_get', token);
    expect(answer).toEqual({
      ok: false,
      error: {
        code: 'NOT_FOUND',
        message: 'refused: NOT_FOUND',
        hint: 'do something',
        data: { finalHeight: 7, number: -32004 },
      },
    });
  });

  const bad: readonly [string, StubAnswer][] = [
    ['text', { raw: 'hello' }],
    ['the response to another request', { raw: '{"jsonrpc":"2.0","id":99,"result":1}' }],
    ['neither result nor error', { raw: '{"jsonrpc":"2.0","id":0}' }],
    ['another JSON-RPC version', { raw: '{"jsonrpc":"1.0","id":0,"result":1}' }],
    ['a list', { raw: '[]' }],
    ['null', { raw: 'null' }],
  ];
  it.each(bad)('returns BAD_ANSWER for %s', async (_what, response) => {
    const { url } = await startNode(() => response);
    const answer = await rpcClient({ urls: [url], ...noRetries }).call('token_get', token);
    expect(answer).toMatchObject({ ok: false, error: { code: 'BAD_ANSWER' } });
  });

  it('returns the answer of another node if a result lacks what the library reads', async () => {
    const { url } = await startNode(() => ({ raw: '{"jsonrpc":"2.0","id":0,"result":{"open":{}}}' }));
    const deal = { open: null, ended: null, setAside: [] };
    const good = await startNode(() => ({ result: deal }));
    const ask = (...urls: string[]) => rpcClient({ urls, ...noRetries }).call('deal_get', { deal: '' });
    expect(await ask(url)).toMatchObject({ ok: false, error: { code: 'BAD_ANSWER' } });
    expect(await ask(url, good.url)).toEqual({ ok: true, value: deal });
  });

  it('fails over from nodes that are dead, drop the connection, hang or are busy, and stays with the node that answered', async () => {
    const dropping = await startNode(() => 'drop');
    const timeout = manualTimeout();
    const hanging = await startNode(() => {
      timeout.end();
      return 'hang';
    });
    const busy = await startNode(() => failure('BUSY', -32006));
    const good = await startNode(() => ({ result: 'yes' }));
    const urls = [await deadUrl(), dropping.url, hanging.url, busy.url, good.url];
    const rpc = rpcClient({ urls, timeoutMs: timeout.ms, ...noRetries });
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
    expect([dropping, hanging, busy, good].map(each => each.calls.length)).toEqual([1, 1, 1, 2]);
  });

  it('asks the next node in parallel to a silent one, and takes the first answer', async () => {
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    onTestFinished(() => void vi.useRealTimers());
    const frozen = await startNode(() => 'hang');
    const good = await startNode(() => ({ result: 'yes' }));
    const onResponseLost = vi.fn();
    const rpc = rpcClient({ urls: [frozen.url, good.url], ...noRetries });
    const answer = rpc.call('tx_submitAndWait', { tx: '', timeoutMs: 1_000 }, { longPollMs: 1_000, onResponseLost });
    await waitUntil(() => frozen.calls.length === 1);
    await vi.advanceTimersByTimeAsync(3_900);
    expect(good.calls).toEqual([]);
    await vi.advanceTimersByTimeAsync(100);
    expect(await answer).toEqual({ ok: true, value: 'yes' });
    // The silent node may have executed the call. It is not the preferred node any more.
    expect(onResponseLost).toHaveBeenCalled();
    await rpc.call('token_get', token);
    expect(frozen.calls).toHaveLength(1);
  });

  it('does not wait out a long poll when it switches to a node that was silent', async () => {
    const frozen = await startNode(() => 'hang');
    const good = await startNode(() => ({ result: 'yes' }));
    const rpc = rpcClient({ urls: [frozen.url, good.url] });
    await rpc.call('token_get', token);
    const options = { shouldSwitchNode: true, longPollMs: 1_000 };
    const { started } = await timeoutsOf(() => rpc.call('token_get', token, options));
    expect(started).toContain(500);
    expect(started).not.toContain(4_000);
  });

  it('hints at rpc.origins if the browser gives no reason for a failed request', async () => {
    const fetch = () => Promise.reject(new TypeError('Failed to fetch'));
    const answer = await rpcClient({ urls: ['http://node.example'], fetch, ...noRetries }).call('token_get', token);
    expect(answer).toMatchObject({ error: { code: 'UNREACHABLE', hint: expect.stringContaining('rpc.origins') } });
    const dead = await rpcClient({ urls: [await deadUrl()], ...noRetries }).call('token_get', token);
    expect(dead).toMatchObject({ error: { hint: expect.not.stringContaining('rpc.origins') } });
  });

  it('returns the fault of a busy node rather than that of a dead one', async () => {
    const busy = await startNode(() => failure('BUSY', -32006, { retryAfterMs: 10_000 }));
    const answer = await rpcClient({ urls: [busy.url, await deadUrl()], ...noRetries }).call('token_get', token);
    expect(answer).toMatchObject({ ok: false, error: { code: 'BUSY' } });
  });

  it('does not try another node after a refusal', async () => {
    const refusing = await startNode(() => failure('BAD_SIGNATURE', -32002));
    const other = await startNode(() => ({ result: 'yes' }));
    const answer = await rpcClient({ urls: [refusing.url, other.url] }).call('tx_submit', { tx: '' });
    expect(answer).toMatchObject({ ok: false, error: { code: 'BAD_SIGNATURE' } });
    expect(other.calls).toEqual([]);
  });

  it('retries a busy node after retryAfterMs, no earlier', async () => {
    const urls = stubNodesInVirtualTime((_method, _params, count) =>
      count < 3 ? failure('POOL_FULL', -32006, { retryAfterMs: 600 }) : { result: 'yes' },
    );
    const answer = rpcClient({ urls }).call('tx_submit', { tx: '' });
    expect(await resultAfter(1_199, answer)).toBe('pending');
    expect(await resultAfter(1_200, answer)).toEqual({ ok: true, value: 'yes' });
  });

  it('stops retrying after retryTimeoutMs if a node never answers', async () => {
    const { url, calls } = await startNode(() => 'hang');
    const answer = await rpcClient({ urls: [url], timeoutMs: 400, retryTimeoutMs: 600 }).call('token_get', token);
    expect(answer).toMatchObject({ ok: false, error: { code: 'UNREACHABLE' } });
    expect(calls.length).toBeLessThan(2);
  });

  it('never sets a negative timer, about which Node would warn, once its time is up', async () => {
    const urls = [await startNode(() => 'hang'), await startNode(() => 'hang'), await startNode(() => 'hang')].map(
      each => each.url,
    );
    const { started } = await timeoutsOf(() => rpcClient({ urls }).call('token_get', token, { totalTimeoutMs: 0 }));
    expect(started.filter(ms => ms < 0)).toEqual([]);
  });

  it('is retried when the node goes away during a long poll, whose time does not count', async () => {
    const { url } = await startNode(() => ({ result: { decimals: 2 } }));
    let count = 0;
    const fetch = async (...how: Parameters<typeof globalThis.fetch>) => {
      if (count++ > 0) return globalThis.fetch(...how);
      await sleep(400);
      throw new TypeError('fetch failed', { cause: { code: 'ECONNRESET' } });
    };
    const rpc = rpcClient({ urls: [url], fetch, retryTimeoutMs: 300 });
    expect(await rpc.call('token_get', token, { longPollMs: 10_000 })).toMatchObject({ ok: true });
  });

  it.each([
    ['PRUNED', -32009],
    ['STORE_DAMAGED', -32603],
    ['STORE_FAILED', -32603],
  ])('asks the next node after %s, and returns that if no node has the data', async (code, number) => {
    const failing = await startNode(() => failure(code, number));
    const { url } = await startNode(() => ({ result: { decimals: 2 } }));
    const both = rpcClient({ urls: [failing.url, url] });
    expect(await both.call('token_get', token)).toMatchObject({ ok: true });
    const alone = rpcClient({ urls: [failing.url, await deadUrl()] });
    expect(await alone.call('token_get', token)).toMatchObject({ ok: false, error: { code } });
    expect(failing.calls.length).toBe(2);
  });

  it('waits for a silent node if the other lacks the data and the call has a retryTimeoutMs', async () => {
    const pruned = await startNode(() => failure('PRUNED', -32009));
    const archive = await startNode((_method, _params, count) => (count <= 2 ? 'drop' : { result: { decimals: 2 } }));
    const patient = { retryTimeoutMs: Number.POSITIVE_INFINITY, onRetry: vi.fn() };
    const call = (...urls: string[]) => rpcClient({ urls }).call('token_get', token, patient);
    expect(await call(pruned.url, archive.url)).toMatchObject({ ok: true });
    expect(patient.onRetry.mock.lastCall).toMatchObject([{ code: 'UNREACHABLE' }]);
    expect(await call(pruned.url)).toMatchObject({ error: { code: 'PRUNED' } });
  });

  it('rejects when its signal is aborted', async () => {
    const { url } = await startNode(() => 'hang');
    const signal = AbortSignal.timeout(50);
    await expect(rpcClient({ urls: [url] }).call('token_get', token, { signal })).rejects.toThrow();
  });
});

describe('many simultaneous calls', () => {
  const waitLong = { longPollMs: 60_000 };
  const waitBriefly = { longPollMs: 1_000 };

  /** `open` has a function for each open request, which answers it. */
  function manualNode() {
    const open: (() => void)[] = [];
    const fetch = async () => {
      await new Promise<void>(resolve => open.push(resolve));
      return new Response('{"jsonrpc":"2.0","id":0,"result":"yes"}');
    };
    const rpc = rpcClient({ urls: ['http://node.example'], fetch, ...noRetries });
    const call = (options?: CallOptions) => rpc.call('token_get', token, options);
    /** Answers all requests until each of `calls` has a result. */
    async function answerAll(calls: ReturnType<typeof call>[]) {
      for (let answered = 0; answered < calls.length; await sleep(0)) {
        expect(open.length).toBeLessThan(Number(settings.rpc.connectionsMax.initial) / 2);
        answered += open.length;
        for (const answer of open.splice(0)) answer();
      }
      for (const each of await Promise.all(calls)) expect(each).toEqual({ ok: true, value: 'yes' });
    }
    return { open, call, answerAll };
  }

  it('need fewer connections than a node accepts from one address, and are all answered', async () => {
    const { call, answerAll } = manualNode();
    await answerAll(Array.from({ length: 3_000 }, (_, i) => call([waitLong, waitBriefly, {}][i % 3])));
  });

  it('do not wait for long polls, and end when their time is up or their signal is aborted', async () => {
    const { open, call, answerAll } = manualNode();
    const long = Array.from({ length: 1_000 }, () => call(waitLong));
    await sleep(0);
    const sent = open.length;
    const onResponseLost = vi.fn();
    const late = await call({ ...waitLong, totalTimeoutMs: 20, onResponseLost });
    expect(late).toMatchObject({ error: { code: 'UNREACHABLE', message: expect.stringContaining('other calls') } });
    expect(onResponseLost).not.toHaveBeenCalled();
    const signal = AbortSignal.timeout(20);
    await expect(call({ ...waitLong, signal })).rejects.toThrow('aborted due to timeout');
    expect(open).toHaveLength(sent);
    for (const options of [{}, waitBriefly]) {
      const short = call(options);
      await waitUntil(() => open.length > sent);
      open.pop()!();
      expect(await short).toEqual({ ok: true, value: 'yes' });
    }
    await answerAll(long);
  });

  it('keep the fault of a node if there is no turn to ask again', async () => {
    const busy = JSON.stringify({ jsonrpc: '2.0', id: 0, ...(failure('BUSY') as object) });
    let count = 0;
    const fetch = async () => (count++ === 0 ? new Response(busy) : new Promise<never>(() => {}));
    const rpc = rpcClient({ urls: ['http://node.example'], fetch });
    const first = rpc.call('token_get', token, { totalTimeoutMs: 500 });
    for (let i = 0; i < 100; i++) void rpc.call('token_get', token);
    expect(await first).toMatchObject({ error: { code: 'BUSY' } });
  });
});

describe('a stale node', () => {
  const missing = failure('NOT_FOUND', -32004);

  it('is only believed if no node that is ready answers', async () => {
    const cut = Object.assign(await startNode(() => missing), { finalHeight: '7 7 not-ready' });
    const good = Object.assign(await startNode(() => ({ result: 'yes' })), { finalHeight: '9 9' });
    const rpc = rpcClient({ urls: [cut.url, await deadUrl(), good.url] });
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
    await rpc.call('token_get', token);
    expect([cut, good].map(each => each.calls.length)).toEqual([1, 2]);
    const alone = rpcClient({ urls: [cut.url, await deadUrl()] });
    expect(await alone.call('token_get', token)).toMatchObject({ error: { code: 'NOT_FOUND' } });
    expect(cut.calls).toHaveLength(2);
  });

  it('is asked again if it has caught up during the call, unless it has what the call waited for', async () => {
    const node = await startNode((_method, _params, count) => {
      node.finalHeight = count === 2 ? '9 9' : '3 9 caught-up';
      return count === 1 ? missing : { result: 'yes' };
    });
    const rpc = rpcClient({ urls: [node.url] });
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
    await rpc.call('token_get', token, { longPollMs: 1_000 });
    expect(node.calls).toHaveLength(3);
  });

  it('is compared with others by its height when the call arrived', async () => {
    const late = Object.assign(await startNode(() => missing), { finalHeight: '3 9 not-ready' });
    const good = Object.assign(await startNode(() => ({ result: 'yes' })), { finalHeight: '8 8 not-ready' });
    const rpc = rpcClient({ urls: [late.url, good.url] });
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
  });

  it('may have accepted a transaction although its answer was discarded', async () => {
    const cut = Object.assign(await startNode(() => ({ result: 'id' })), { finalHeight: '7 7 not-ready' });
    const good = await startNode(() => failure('UNKNOWN_SENDER', -32002));
    const onLost = vi.fn();
    const answer = await rpcClient({ urls: [cut.url, good.url] }).call(
      'tx_submit',
      { tx: '' },
      { onResponseLost: onLost },
    );
    expect(answer).toMatchObject({ error: { code: 'UNKNOWN_SENDER' } });
    expect(onLost).toHaveBeenCalledOnce();
  });

  it('is asked again until it reaches the highest height seen', async () => {
    const ahead = Object.assign(await startNode(() => ({ result: 'recorded' })), { finalHeight: '8 9' });
    const late = await startNode((_method, _params, count) => {
      late.finalHeight = count < 3 ? '8 9' : '9 9';
      return count < 3 ? missing : { result: 'yes' };
    });
    const rpc = rpcClient({ urls: [ahead.url, late.url] });
    await rpc.call('tx_submitAndWait', { tx: '' });
    await ahead.close();
    nodes.splice(nodes.indexOf(ahead), 1);
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
    expect(late.calls).toHaveLength(3);
  });

  /** A node that cannot ask a quorum, and has made no block lately. */
  async function startAt(height: number, genesisId?: string): Promise<StubServer> {
    const node = await startNode((method, { consistency }) => {
      if (method !== 'chain_getStatus') return { result: 'yes' };
      const time = '2026-01-01T00:00:00.000Z';
      const status = { height, finalHeight: height, time, driftMs: 500 };
      return consistency === 'linearizable' ? failure('NO_READ_QUORUM') : { result: status };
    });
    return Object.assign(node, { finalHeight: `${height} ${height}`, genesisId });
  }
  const notCurrent = { error: { code: 'NOT_CURRENT', data: { finalHeight: 8, minHeight: 9 } } };

  it('is refused for the present, singly and in batches, however often it is asked, but not for the past', async () => {
    const node = await startAt(8);
    const rpc = rpcClient({ urls: [node.url], ...noRetries });
    expect(await rpc.call('token_get', token, { minHeight: 9 })).toMatchObject(notCurrent);
    node.finalHeight = '9 9';
    await rpc.call('token_get', token);
    node.finalHeight = '8 8';
    expect(await rpc.call('chain_getStatus', {})).toMatchObject({ value: { finalHeight: 8 } });
    expect(await rpc.call('token_get', token)).toMatchObject(notCurrent);
    expect(await rpc.callMany('token_get', [token, token])).toMatchObject([notCurrent, notCurrent]);
    expect(await everyItem(rpc, 'token_list', {})).toMatchObject(notCurrent);
    expect(await rpc.call('state_get', { key: 'a', height: 8 })).toEqual({ ok: true, value: 'yes' });
  });

  it('is refused by other clients of the process too, unless they read locally or it is of another network', async () => {
    const [genesisId, otherId] = [randomBytes(32).toString('hex'), randomBytes(32).toString('hex')];
    const read = async (node: Promise<StubServer>, consistency?: 'local') =>
      rpcClient({ urls: [(await node).url], consistency, ...noRetries }).call('token_get', token);
    await read(startAt(9, genesisId));
    expect(await read(startAt(8, genesisId))).toMatchObject(notCurrent);
    expect(await read(startAt(8, genesisId), 'local')).toMatchObject({ ok: true });
    const [spread] = roundRobinClients({
      clients: [],
      urls: [(await startAt(8, genesisId)).url],
      consistency: 'local',
    });
    expect(await spread.call('token_get', token)).toMatchObject({ ok: true });
    expect(await read(startAt(8, otherId))).toMatchObject({ ok: true });
  });

  it('is refused by the next run of the command line', async () => {
    const genesisId = randomBytes(32).toString('hex');
    const listFrom = async (height: number, ...options: string[]) => {
      const node = await startNode(() => ({ result: { items: [], next: null } }));
      Object.assign(node, { finalHeight: `${height} ${height}`, genesisId });
      return spawnCli(['token', 'list', '--rpc', node.url, ...options]);
    };
    expect(await listFrom(9)).toMatchObject({ code: 0 });
    expect(await listFrom(8)).toMatchObject({ code: 1, stderr: expect.stringContaining('NOT_CURRENT') });
    expect(await listFrom(8, '--allow-stale')).toMatchObject({ code: 0 });
  });

  it.each([
    ['a quorum confirms it', { time: '2026-01-01T00:00:00.000Z' }, true],
    ['its newest block is younger than that report', { time: '2026-12-21T00:00:00.000Z' }, false],
  ])('is believed against a node that has reported a false height if %s', async (_, block, hasQuorum) => {
    const wrong = await startNode((_method, _params, count) => (count > 1 ? 'drop' : { result: 'no' }));
    wrong.finalHeight = '999999999999999 999999999999999';
    const good = await startNode((method, { consistency }) => {
      if (method !== 'chain_getStatus') return { result: 'yes' };
      const status = { height: 9, finalHeight: 9, driftMs: 0, ...block };
      return consistency === 'linearizable' && !hasQuorum ? failure('NOT_LINEARIZABLE') : { result: status };
    });
    good.finalHeight = '9 9';
    const rpc = rpcClient({ urls: [wrong.url, good.url] });
    await rpc.call('token_get', token);
    expect(await rpc.call('token_get', token)).toEqual({ ok: true, value: 'yes' });
  });

  it('is passed over if the caller has seen a later block elsewhere', async () => {
    const late = Object.assign(await startNode(() => missing), { finalHeight: '8 8' });
    const good = Object.assign(await startNode(() => ({ result: 'yes' })), { finalHeight: '9 9' });
    const rpc = rpcClient({ urls: [late.url, good.url] });
    expect(await rpc.call('token_get', token, { minHeight: 9 })).toEqual({ ok: true, value: 'yes' });
  });

  it('does not shorten the timeout of the next node', async () => {
    const cut = Object.assign(await startNode(() => missing), { finalHeight: '7 7 not-ready' });
    const good = await startNode(() => ({ result: 'yes' }));
    const rpc = rpcClient({ urls: [cut.url, good.url], timeoutMs: 30_000 });
    const { started } = await timeoutsOf(() => rpc.call('token_get', token));
    expect(started.filter(ms => ms === 30_000)).toHaveLength(2);
  });

  it.each([missing, failure('BUSY')])('is asked again while another one is silent', async first => {
    const late = await startNode((_method, _params, count) => {
      late.finalHeight = count === 1 ? '8 8' : '9 9';
      return count === 1 ? first : { result: 'yes' };
    });
    const rpc = rpcClient({ urls: [late.url, (await startNode(() => 'hang')).url] });
    expect(await rpc.call('token_get', token, { minHeight: 9 })).toEqual({ ok: true, value: 'yes' });
  });

  it('does not become the preferred node', async () => {
    const ahead = await startNode((_method, _params, count) => (count === 2 ? 'drop' : { result: 'yes' }));
    ahead.finalHeight = '9 9';
    const late = Object.assign(await startNode(() => missing), { finalHeight: '8 8' });
    const rpc = rpcClient({ urls: [ahead.url, late.url], ...noRetries });
    const answers = [];
    for (let i = 0; i < 3; i++) answers.push((await rpc.call('token_get', token)).ok);
    expect(answers).toEqual([true, false, true]);
  });
});

describe('callMany', () => {
  it('returns the results in the order of the calls, whatever the order of the response', async () => {
    const { url } = await startNode((_method, params) =>
      params.token === 'B' ? failure('NOT_FOUND') : { result: params.token },
    );
    const answers = await rpcClient({ urls: [url] }).callMany('token_get', [
      { token: 'A' },
      { token: 'B' },
      { token: 'C' },
    ]);
    expect(answers.map(each => (each.ok ? each.value : each.error.code))).toEqual(['A', 'NOT_FOUND', 'C']);
  });

  it('asks the next node for what one cannot read', async () => {
    const failing = await startNode((_method, { token }) => (token === 'B' ? failure('STORE_FAILED') : { result: 1 }));
    const { url } = await startNode(() => ({ result: 2 }));
    const answers = await rpcClient({ urls: [failing.url, url] }).callMany('token_get', [
      { token: 'A' },
      { token: 'B' },
    ]);
    expect(answers.map(each => each.ok && each.value)).toEqual([1, 2]);
  });

  it('repeats the calls that exceed a rate limit, but not all of them if that does not help', async () => {
    const limited = failure('RATE_LIMITED', -32005, { retryAfterMs: 1 });
    const tokens = Array.from({ length: 50 }, (_, i) => ({ token: `T${i}` }));
    const { url } = await startNode((_method, { token }, count) =>
      count > 10 && count < 60 ? limited : { result: token },
    );
    const answers = await rpcClient({ urls: [url] }).callMany('token_get', tokens);
    expect(answers.map(each => each.ok && { token: each.value })).toEqual(tokens);
    const closed = await startNode(() => limited);
    await rpcClient({ urls: [closed.url], retryTimeoutMs: 0 }).callMany('token_get', tokens);
    expect(closed.calls.length).toBeLessThan(tokens.length + 10);
  });

  it('returns the fault of the request for every call', async () => {
    const raw = JSON.stringify({
      jsonrpc: '2.0',
      id: null,
      error: { code: -32005, message: 'too many', data: { code: 'BATCH_TOO_LARGE', hint: '' } },
    });
    const { url } = await startNode(() => ({ raw }));
    const answers = await rpcClient({ urls: [url] }).callMany('token_get', [token, token]);
    expect(answers.map(each => !each.ok && each.error.code)).toEqual(['BATCH_TOO_LARGE', 'BATCH_TOO_LARGE']);
  });

  it('divides more calls than a node accepts in one request', async () => {
    const { url } = await startNode((_method, params) => ({ result: params.token }));
    const sizes: number[] = [];
    const counting: typeof fetch = (input, init) => {
      sizes.push(JSON.parse(String(init!.body)).length);
      return fetch(input, init);
    };
    const tokens = Array.from({ length: BATCH_CALLS_MAX + 2 }, (_, i) => ({ token: `T${i}` }));
    const answers = await rpcClient({ urls: [url], fetch: counting }).callMany('token_get', tokens);
    expect(answers.map(each => each.ok && each.value)).toEqual(tokens.map(each => each.token));
    expect(sizes).toEqual([BATCH_CALLS_MAX, 2]);
  });

  it('has one time limit for all of its requests', async () => {
    const { url } = await startNode(() => ({ result: 1 }));
    const slow = vi.fn<typeof fetch>((input, init) => pause(600).then(() => fetch(input, init)));
    const tokens = Array(BATCH_CALLS_MAX + 2).fill(token);
    const answers = await rpcClient({ urls: [url], fetch: slow }).callMany('token_get', tokens, {
      totalTimeoutMs: 500,
    });
    expect(answers.map(each => each.ok || each.error.code)).toEqual(tokens.map(() => 'UNREACHABLE'));
    expect(slow).toHaveBeenCalledOnce();
  });

  it('does not report that data is deleted while another node is only busy', async () => {
    const urls = [(await startNode(() => failure('PRUNED'))).url, (await startNode(() => failure('BUSY'))).url];
    const answers = await rpcClient({ urls, ...noRetries }).callMany('token_get', Array(8).fill(token));
    expect(answers.map(each => each.ok || each.error.code)).toEqual(Array(8).fill('BUSY'));
  });

  it('returns an empty list without calls', async () => {
    expect(await rpcClient({ urls: [] }).callMany('token_get', [])).toEqual([]);
  });
});

describe('everyItem', () => {
  it('gives up soon if the cursors go round in a circle', async () => {
    const { url, calls } = await startNode((_method, _params, count) => ({
      result: { items: [1], next: `${count % 3}` },
    }));
    expect(await everyItem(rpcClient({ urls: [url] }), 'token_list', {})).toMatchObject({
      error: { code: 'BAD_ANSWER' },
    });
    expect(calls.length).toBeLessThan(10);
  });

  it('follows the cursors to the last page', async () => {
    const { url, calls } = await startNode((_method, { cursor }) =>
      cursor === undefined
        ? { result: { items: [1, 2], next: 'more' } }
        : cursor === 'more'
          ? { result: { items: [], next: 'last' } }
          : { result: { items: [3], next: null } },
    );
    expect(await everyItem(rpcClient({ urls: [url] }), 'token_list', {})).toEqual({ ok: true, value: [1, 2, 3] });
    expect(calls.map(each => each.params.cursor)).toEqual([undefined, 'more', 'last']);
  });
});

it('readAccount returns the balances of all pages', async () => {
  const [one, other] = [{ token: 'A' }, { token: 'B' }];
  const { url } = await startNode((_method, { cursor }) => ({
    result: cursor === undefined ? { balances: [one], next: 'A' } : { balances: [other], next: null },
  }));
  const account = await readAccount(rpcClient({ urls: [url] }), 'qr1');
  expect(account).toMatchObject({ ok: true, value: { member: 'org', balances: [one, other], next: null } });
});
