import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import type { Topics } from '../../../../client/api.ts';
import { type SubscribeOptions, type SubscriptionItem, subscribe } from '../../../../client/rpc/subscribe.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { keysTopic } from '../../../../modules/kv/api/index.ts';
import { followKeys } from '../../../../modules/kv/client/key-stream.ts';
import { LONG } from '../../../support/long.ts';
import { holdTimeouts } from '../../../support/timers.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { deadUrl } from '../../../unit/client/stub-server.ts';
import { rpcServer } from '../../../unit/node/rpc/harness.ts';
import { addressOf, base64Of, transferOf } from '../../../unit/node/rpc/ledger.ts';
import { longChain } from '../../node/rpc/long-chain.ts';

const node = await rpcServer({}, afterAll);

/** Collects the first `count` items of a subscription, then ends it. */
async function first<T extends keyof Topics>(
  count: number,
  urls: readonly string[],
  topic: T,
  options: SubscribeOptions,
): Promise<SubscriptionItem<T>[]> {
  const items: SubscriptionItem<T>[] = [];
  for await (const each of subscribe(urls, topic, options)) if (items.push(each) === count) break;
  return items;
}

/**
 * Starts a TCP server that passes every connection to `serve`, and returns its URL. It is closed at the end of the
 * test.
 */
async function listenWith(serve: (socket: Socket) => void): Promise<string> {
  const sockets: Socket[] = [];
  const server = createServer(socket => {
    sockets.push(socket);
    serve(socket);
  });
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/**
 * Starts a proxy to a node. `pass` returns how much of each chunk to forward. The connection is closed if that is less
 * than all of it.
 */
async function startProxy(
  to: string,
  pass: (bytes: Buffer) => Buffer,
): Promise<{ url: string; readonly ended: number }> {
  let ended = 0;
  const url = await listenWith(incoming => {
    const outgoing = connect(Number(new URL(to).port), '127.0.0.1');
    incoming.on('error', () => {}).on('close', () => outgoing.destroy());
    incoming.on('data', bytes => outgoing.write(bytes));
    outgoing
      .on('error', () => {})
      .on('data', bytes => {
        const passed = pass(bytes);
        if (!incoming.write(passed)) {
          outgoing.pause();
          incoming.once('drain', () => outgoing.resume());
        }
        if (passed.length < bytes.length) incoming.end();
      });
    outgoing.on('close', () => {
      ended++;
      incoming.end();
    });
  });
  return {
    url,
    get ended() {
      return ended;
    },
  };
}

test('yields the items from the cursor on, then each new one as soon as it is final', async () => {
  const harness = await rpcServer();
  onTestFinished(() => harness.server.close());
  const items = subscribe([harness.url], 'transactions', { from: '1:1' });
  expect((await items.next()).value).toMatchObject({
    item: { height: 1, index: 1, sender: addressOf('alice'), operations: ['tokens.transfer'], succeeded: true },
    next: '1:2',
  });
  const later = items.next();
  const sent = transferOf('bob', 'carol', 1n);
  await harness.call('tx_submit', { tx: base64Of(sent) });
  harness.ledger.record();
  expect((await later).value).toMatchObject({ item: { id: sent.id, height: 3, index: 0 }, next: '3:1' });
});

test('calls onCursor while no item matches the filter', async () => {
  const controller = new AbortController();
  const cursor = Promise.withResolvers<string>();
  const options = {
    filter: { kind: 'tokens.burnt' },
    from: '1:0',
    signal: controller.signal,
    onCursor: cursor.resolve,
  };
  const none = first(1, [node.url], 'events', options);
  expect(await cursor.promise).toBe('3:0');
  controller.abort(new Error('enough'));
  await expect(none).rejects.toThrow('enough');
});

test('continues in the middle of a block on the next node when a connection breaks', async () => {
  const second = Buffer.from('"next":"1:2"');
  let broken = 0;
  const failing = await startProxy(node.url, bytes => {
    const at = bytes.indexOf(second);
    if (at < 0) return bytes;
    broken++;
    return bytes.subarray(0, at);
  });
  const items = await first(2, [failing.url, node.url], 'transactions', { from: '1:0' });
  expect(items.map(each => [each.item.index, each.next])).toEqual([
    [0, '1:1'],
    [1, '1:2'],
  ]);
  expect(broken).toBe(1);
});

test('switches to another node if one is dead or silent', async () => {
  const urls = [await deadUrl(), await listenWith(() => {}), node.url];
  const options = { from: '1:0', idleTimeoutMs: 200, retryTimeoutMs: Number.POSITIVE_INFINITY };
  expect(await first(1, urls, 'blocks', options)).toMatchObject([{ next: '1:1' }]);
});

test('tries every node before it gives up, however long the first ones are silent', async () => {
  const options = { from: '1:0', idleTimeoutMs: 1_234, retryTimeoutMs: 0 };
  const idleTimeouts = holdTimeouts(ms => ms === options.idleTimeoutMs);
  let requests = 0;
  const staySilent = (socket: Socket) =>
    socket.once('data', () => {
      requests++;
      idleTimeouts.fire();
    });
  const silent = [await listenWith(staySilent), await listenWith(staySilent)];
  expect(await first(1, [...silent, node.url], 'blocks', options)).toHaveLength(1);
  expect(requests, 'a silent node gets no further requests').toBe(2);
  await expect(first(1, silent, 'blocks', options)).rejects.toMatchObject({ code: 'UNREACHABLE' });
});

test('switches to another node if one reports that it is cut off from its network', async () => {
  const isolated = await rpcServer();
  onTestFinished(() => isolated.server.close());
  isolated.ledger.condition.unready = 'no peers';
  node.ledger.record();
  const height = node.ledger.chain.status().finalHeight;
  const [items] = await first(1, [isolated.url, node.url], 'blocks', { from: `${height}:0` });
  expect(items!.item.header.height).toBe(height);
});

test('tells onRetry if all nodes are cut off from their network', LONG, async () => {
  const isolated = await rpcServer();
  isolated.ledger.condition.unready = 'no peers';
  const stop = new AbortController();
  const options: SubscribeOptions = { signal: stop.signal, onRetry: ({ message }) => stop.abort(message) };
  await expect(first(1, [isolated.url, isolated.url], 'blocks', options)).rejects.toMatch(/may lack .*: no peers/);
});

test('switches to a node that still has the blocks, and throws PRUNED if none does', async () => {
  const late = await rpcServer();
  onTestFinished(() => late.server.close());
  Object.assign(late.ledger.chain, { oldestHeight: 2 });
  const options = { from: '1:0', retryTimeoutMs: Number.POSITIVE_INFINITY };
  expect(await first(1, [late.url, node.url], 'events', options)).toMatchObject([{ next: '1:1' }]);
  await expect(first(1, [late.url, late.url], 'events', options)).rejects.toMatchObject({
    code: 'PRUNED',
    data: { oldestHeight: 2 },
  });
});

test('throws OTHER_NETWORK for the cursor of another network, and if the network behind the URL is replaced', async () => {
  const { genesisId } = unwrap(await rpcClient({ urls: [node.url] }).call('chain_getStatus', {}));
  expect(await first(1, [node.url], 'blocks', { from: '1:0', genesisId })).toMatchObject([{ next: '1:1' }]);
  const former = 'f'.repeat(64);
  const refusal = { code: 'OTHER_NETWORK', message: expect.stringContaining(former), data: { genesisId } };
  await expect(first(1, [node.url], 'events', { from: '260:0', genesisId: former })).rejects.toMatchObject(refusal);
  let connections = 0;
  const renewed = await startProxy(node.url, bytes => {
    if (bytes.includes('101 Switching')) connections++;
    const text = bytes.toString('latin1');
    // The second connection reaches another network of the same height, whose first item would be taken for the next
    // one.
    if (connections > 1) return Buffer.from(text.replace(genesisId, former), 'latin1');
    const at = text.indexOf('"next":"1:2"');
    return at < 0 ? bytes : bytes.subarray(0, at);
  });
  await expect(first(2, [renewed.url], 'transactions', { from: '1:0' })).rejects.toMatchObject({
    code: 'OTHER_NETWORK',
  });
  expect(connections).toBe(2);
});

test('throws the refusal of a node, UNREACHABLE without a node, and the reason of its signal', async () => {
  const url = await deadUrl();
  await expect(first(1, [node.url], 'blocks', { from: 'now' })).rejects.toMatchObject({ code: 'INVALID_PARAMS' });
  await expect(first(1, [url], 'blocks', { retryTimeoutMs: 0 })).rejects.toMatchObject({ code: 'UNREACHABLE' });
  const controller = new AbortController();
  const waiting = first(1, [node.url], 'blocks', { signal: controller.signal });
  controller.abort(new Error('enough'));
  await expect(waiting).rejects.toThrow('enough');
});

/**
 * Starts a proxy that forwards requests with the user name `ops` and the password `sé/1%`, and answers others with
 * `status`.
 */
const startGuardedProxy = (status: string): Promise<string> =>
  listenWith(incoming => {
    incoming.on('error', () => {});
    incoming.once('data', head => {
      if (!/^authorization: Basic b3BzOnPDqS8xJQ==\r$/im.test(String(head)))
        return incoming.end(`HTTP/1.1 ${status}\r\ncontent-length: 0\r\n\r\n`);
      const outgoing = connect(Number(new URL(node.url).port), '127.0.0.1').on('error', () => {});
      outgoing.write(head);
      incoming.pipe(outgoing).pipe(incoming);
    });
  });
const withCredentials = (url: string, as: string): string => url.replace('//', `//${as}@`);

test('sends the credentials in a URL to the proxy, and never shows them in an error', async () => {
  const url = await startGuardedProxy('401 Unauthorized');
  const urls = [withCredentials(url, 'ops:s%C3%A9%2F1%')];
  expect(await rpcClient({ urls }).call('chain_getStatus', {})).toMatchObject({ ok: true });
  expect(await first(1, urls, 'blocks', { from: '1:0' })).toHaveLength(1);
  const dead = await rpcClient({ urls: [withCredentials(await deadUrl(), 'ops:secret')], retryTimeoutMs: 0 }).call(
    'token_list',
    {},
  );
  expect(dead).toMatchObject({ error: { code: 'UNREACHABLE' } });
  expect(JSON.stringify(dead)).not.toContain('secret');
  for (const text of ['ops:secret@localhost', 'http://ops:sec/ret@localhost'])
    expect(() => rpcClient({ urls: [text] })).toThrow(/^"(http:\/\/)?localhost" is not a valid URL$/);
});

test('followKeys leaves out keys that a node sends although they lack the prefix', async () => {
  const items = ['other/a', 'own/a'].map((key, index) => ({ index, result: { key, value: null, revision: 1 } }));
  const read = vi.spyOn(keysTopic, 'read').mockReturnValue(items as never);
  onTestFinished(() => read.mockRestore());
  const keys = followKeys([node.url], 'own/', { from: '1:0' });
  expect((await keys.next()).value).toMatchObject({ key: 'own/a' });
  await keys.return();
});

test('passes no headers to the WebSocket of a web worker, which would refuse them', async () => {
  onTestFinished(() => void vi.unstubAllGlobals());
  const WebSocket = vi.fn(
    class {
      close() {}
    },
  );
  vi.stubGlobal('WebSocket', WebSocket);
  vi.stubGlobal('location', { href: 'https://shop.example/worker.js' });
  const options = { idleTimeoutMs: 1, retryTimeoutMs: 0 };
  await expect(first(1, ['http://ops:secret@localhost'], 'blocks', options)).rejects.toMatchObject({
    code: 'UNREACHABLE',
  });
  expect(WebSocket.mock.calls).toEqual([['ws://localhost/ws']]);
});

test.each([
  ['401 Unauthorized', 'SIGN_IN_NEEDED'],
  ['403 Forbidden', 'ACCESS_REFUSED'],
])('for a proxy that answers %s, returns %s and tries the next node', async (status, code) => {
  const url = withCredentials(await startGuardedProxy(status), 'ops:secret');
  const refused = await rpcClient({ urls: [url] }).call('chain_getStatus', {});
  expect(refused).toMatchObject({ error: { code } });
  expect(JSON.stringify(refused)).not.toContain('secret');
  await expect(first(1, [url], 'blocks', { from: '1:0' })).rejects.toMatchObject({ code });
  expect(await rpcClient({ urls: [url, node.url] }).call('chain_getStatus', {})).toMatchObject({ ok: true });
  expect(await first(1, [url, node.url], 'blocks', { from: '1:0' })).toHaveLength(1);
});

test('closes the connection while its queue is full, and misses nothing', async () => {
  const harness = await rpcServer();
  onTestFinished(() => harness.server.close());
  const height = 2_000;
  longChain(harness.ledger, height);
  const proxy = await startProxy(harness.url, bytes => bytes);
  const heights: number[] = [];
  for await (const { item } of subscribe([proxy.url], 'blocks', { from: '0:0' })) {
    // A slow consumer must not fill the memory.
    if (heights.push(item.header.height) === 1) await waitUntil(() => proxy.ended === 1);
    if (heights.length > height) break;
  }
  expect(heights).toEqual(Array.from({ length: height + 1 }, (_, i) => i));
});
