import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { subscribe } from '../../../../../client/rpc/subscribe.ts';
import { publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import { WEBSOCKET_MESSAGE_BYTES_MAX } from '../../../../../node/rpc/http/websocket.ts';
import { SUBSCRIPTIONS_MAX } from '../../../../../node/rpc/subscriptions/subscriber.ts';
import { TOPICS } from '../../../../../node/rpc/subscriptions/topics.ts';
import { callSlices } from '../../../../support/scheduler.ts';
import { holdTimeouts, stopClock } from '../../../../support/timers.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import { type Json, rpcServer } from '../../../../unit/node/rpc/harness.ts';
import { addressOf, CHAIN, validators, WAITERS_MAX } from '../../../../unit/node/rpc/ledger.ts';
import { longChain } from '../long-chain.ts';
import { frameOf, openSocket, shakeHands } from '../socket-client.ts';

const rpc = await rpcServer({}, afterAll);

test('every method can be called over a WebSocket, several at a time', async () => {
  const { call, socket } = await openSocket(rpc.url);
  const waiting = call('tx_wait', ['77'.repeat(32), 300]);
  expect((await call('chain_getStatus')).result.chainId).toBe(CHAIN);
  expect((await waiting).error.data.code).toBe('NOT_FINAL_YET');
  socket.close();
});

test.each([
  ['one address', true, 12],
  ['all callers', false, 24],
])('the WebSockets of %s leave connections for calls', async (_, limitLoopback, allowed) => {
  const { url, call, refusals } = await rpcServer({ connectionsMax: 30, limitLoopback });
  const clients = await Promise.all(Array.from({ length: allowed }, () => openSocket(url)));
  for (const each of clients) await each.call('chain_getStatus');
  const blocks = (retryTimeoutMs: number) => subscribe([url], 'blocks', { from: '0:0', retryTimeoutMs }).next();
  await expect(blocks(0)).rejects.toMatchObject({ code: 'BUSY', hint: expect.stringContaining('rpc.connectionsMax') });
  expect(refusals[0]).toBe(`${limitLoopback ? 'websockets_of_address' : 'websockets'} 127.0.0.1`);
  await call('chain_getStatus');
  clients[0]!.socket.close();
  expect((await blocks(10_000)).value.next).toBe('0:1');
});

test('subscribe over HTTP fails with a hint to use a WebSocket', async () => {
  for (const [method, params] of [
    ['subscribe', ['blocks']],
    ['unsubscribe', [1]],
  ] as const)
    expect((await rpc.refused(method, params)).data).toMatchObject({ hint: expect.stringContaining('/ws') });
  expect((await fetch(`${rpc.url}/ws`)).status).toBe(404);
});

test('a subscription from a cursor within a block delivers the rest of the block, in order and once', async () => {
  const { call, notifications, socket } = await openSocket(rpc.url);
  const { subscription } = (await call('subscribe', ['events', {}, '0:0'])).result;
  await waitUntil(() => notifications.length === 2);
  expect(notifications.map(({ next, result }) => [next, result.height, result.index])).toEqual([
    ['1:1', 1, 0],
    ['1:2', 1, 1],
  ]);
  expect((await call('unsubscribe', { subscription })).result).toBe(true);
  expect((await call('unsubscribe', { subscription })).result).toBe(false);
  const { next } = notifications[0];
  await call('subscribe', { topic: 'events', from: next });
  await waitUntil(() => notifications.length === 3);
  expect(notifications[2].result).toEqual(notifications[1].result);
  socket.close();
});

test('the response to subscribe arrives before the first item, however long the rest of its batch takes', async () => {
  const { socket } = await openSocket(rpc.url);
  const messages: Json[] = [];
  socket.onmessage = ({ data }) => messages.push(JSON.parse(String(data)));
  const call = (method: string, params: unknown) => ({ jsonrpc: '2.0', id: method, method, params });
  socket.send(JSON.stringify([call('subscribe', ['blocks', {}, '0:0']), call('tx_wait', ['77'.repeat(32), 300])]));
  await waitUntil(() => messages.length === 4);
  expect(messages.map(each => each[0]?.id ?? each.params.next)).toEqual(['subscribe', '0:1', '1:1', '2:1']);
  socket.close();
});

test.each([
  ['sender', { sender: addressOf('alice') }, [0, 1]],
  ['another sender', { sender: addressOf('bob') }, []],
  ['the account that it concerns', { concerns: addressOf('alice') }, [0, 1]],
  ['the token that it concerns', { concerns: 'QRT' }, [0, 1]],
  ['the key that it concerns, as the API writes it', { concerns: publicKeyText(validators[0]!.key) }, [0, 1]],
  ['the key that it concerns, as the event contains it', { concerns: validators[0]!.key }, [0, 1]],
  ['another key', { concerns: publicKeyText(validators[1]!.key) }, []],
  ['something that no event names', { concerns: 'ABC' }, []],
  ['kind', { kind: 'tokens.transfer', succeeded: true }, [0, 1]],
  ['another kind', { kind: 'tokens.mint' }, []],
  ['refusal', { succeeded: false }, []],
])('filters transactions by %s', async (_what, filter, indexes) => {
  const { call, notifications, socket } = await openSocket(rpc.url);
  await call('subscribe', { topic: 'transactions', filter, from: '0:0' });
  await call('subscribe', { topic: 'blocks', from: '2:0' });
  // Subscriptions take turns: by the time the other one has delivered its blocks, this one has delivered everything.
  await waitUntil(() => notifications.some(each => each.result?.header) && notifications.length > indexes.length);
  expect(notifications.filter(each => each.subscription === 1 && each.result).map(each => each.result.index)).toEqual(
    indexes,
  );
  socket.close();
});

test.each([
  ['an unknown topic', { topic: 'news' }, 'one of blocks'],
  ['an invalid cursor', { topic: 'blocks', from: '7' }, 'height:index'],
  [
    'a filter that the topic does not support',
    { topic: 'blocks', filter: { kind: 'x' } },
    'cannot be filtered by kind',
  ],
  [
    'a mistyped address',
    { topic: 'events', filter: { concerns: `${addressOf('bob').slice(0, -1)}b` } },
    'filter.concerns is not a valid address',
  ],
  [
    'an event kind for operations',
    { topic: 'transactions', filter: { kind: 'tokens.transferred' } },
    'tokens.transfer?',
  ],
  ['an operation kind for events', { topic: 'events', filter: { kind: 'tokens.transfer' } }, 'tokens.transferred?'],
  ['a mistyped event kind', { topic: 'events', filter: { kind: 'token.transfered' } }, 'mean tokens.transferred?'],
  ['an unknown event kind', { topic: 'events', filter: { kind: 'news' } }, 'there is no event of the kind'],
  ['an unknown filter', { topic: 'events', filter: { token: 'QRT' } }, 'filter is wrong'],
])('subscribe refuses %s', async (_what, params, message) => {
  const { call, socket } = await openSocket(rpc.url);
  const { error } = await call('subscribe', params);
  expect([error.code, `${error.message}; ${error.data.hint}`]).toEqual([-32602, expect.stringContaining(message)]);
  socket.close();
});

test('subscribe returns PRUNED with the oldest height for pruned blocks, but delivers all headers', async () => {
  const harness = await rpcServer();
  Object.assign(harness.ledger.chain, { oldestHeight: 2 });
  const { call, notifications } = await openSocket(harness.url);
  const { error } = await call('subscribe', ['transactions', {}, '1:0']);
  expect(error.data).toMatchObject({ code: 'PRUNED', oldestHeight: 2 });
  await call('subscribe', ['blocks', {}, '0:0']);
  await waitUntil(() => notifications.length === 3);
  expect(notifications.map(each => each.result.header.height)).toEqual([0, 1, 2]);
});

test('a connection is closed when the next blocks have been pruned, and no more work is done for it', async () => {
  const harness = await rpcServer();
  const { call, closed } = await openSocket(harness.url);
  await call('subscribe', ['events']);
  let reads = 0;
  const get = () => {
    reads++;
    return 9;
  };
  Object.defineProperty(harness.ledger.chain, 'oldestHeight', { get });
  harness.ledger.record();
  expect((await closed).code).toBe(1012);
  expect(reads).toBeLessThan(10);
});

test('a connection is closed when a block is pruned while it is read', async () => {
  const harness = await rpcServer();
  const { chain } = harness.ledger;
  const { receipts } = chain;
  chain.receipts = height => {
    Object.assign(chain, { oldestHeight: height + 1 });
    return receipts(height);
  };
  const { call, closed, notifications } = await openSocket(harness.url);
  await call('subscribe', ['keys', {}, '1:0']);
  expect([(await closed).code, notifications]).toEqual([1012, []]);
});

test('a subscription without items gets notifications with its cursor', async () => {
  const { call, notifications, socket } = await openSocket(rpc.url);
  await call('subscribe', ['events', { kind: 'tokens.burnt' }, '0:0']);
  await waitUntil(() => notifications.length > 0);
  expect(notifications).toEqual([{ subscription: 1, next: '3:0' }]);
  socket.close();
});

test('a subscription that has skipped new blocks reports their cursor, and gets the item of a later one', async () => {
  const { url, ledger } = await rpcServer();
  const { call, notifications, socket } = await openSocket(url);
  const matching = ledger.chain.receipts(1)!.slice(0, 1);
  vi.spyOn(ledger.chain, 'receipts').mockImplementation(at => (at === 6 ? matching : []));
  await call('subscribe', ['events', { kind: matching[0]!.events[0]!.kind }]);
  for (const _ of [3, 4]) ledger.record();
  await waitUntil(() => notifications.at(-1)?.next === '5:0');
  for (const _ of [5, 6, 7]) ledger.record();
  await waitUntil(() => notifications.some(each => each.result));
  expect(notifications.filter(each => each.result).map(each => each.next)).toEqual(['6:1']);
  socket.close();
});

test('the number of subscriptions of a connection is limited', async () => {
  const { call, socket } = await openSocket(rpc.url);
  for (let i = 1; i <= SUBSCRIPTIONS_MAX; i++)
    expect((await call('subscribe', ['blocks'])).result.subscription).toBe(i);
  expect((await call('subscribe', ['blocks'])).error.data.code).toBe('TOO_MANY_SUBSCRIPTIONS');
  await call('unsubscribe', [1]);
  expect((await call('subscribe', ['blocks'])).result.subscription).toBe(SUBSCRIPTIONS_MAX + 1);
  socket.close();
});

test('a WebSocket is refused to pages of other origins and under unknown host names', async () => {
  const foreign = await shakeHands(rpc.url, { origin: 'http://evil.example' });
  expect([foreign.status, JSON.parse(foreign.text).error.data.code]).toEqual([403, 'ORIGIN_REFUSED']);
  const rebound = await shakeHands(rpc.url, { host: 'evil.example' });
  expect([rebound.status, JSON.parse(rebound.text).error.data.code]).toEqual([403, 'HOST_REFUSED']);
  const sameOrigin = await shakeHands(rpc.url, { origin: rpc.url });
  expect(sameOrigin.status).toBe(101);
  sameOrigin.stream!.destroy();
});

test('a client that offers an upgrade to HTTP/2 gets an ordinary response', async () => {
  const { status, text } = await shakeHands(rpc.url, { upgrade: 'h2c' });
  expect([status, JSON.parse(text).error.data.code]).toEqual([404, 'NO_SUCH_PAGE']);
});

test('invalid messages get an error or end the connection', async () => {
  const { socket, closed } = await openSocket(rpc.url);
  const answered = new Promise<Json>(resolve => {
    socket.onmessage = ({ data }) => resolve(JSON.parse(String(data)));
  });
  socket.send('{"jsonrpc":');
  expect((await answered).error.code).toBe(-32700);
  socket.send(Uint8Array.of(1, 2, 3));
  expect((await closed).code).toBe(1003);
  const long = await openSocket(rpc.url);
  long.socket.send('x'.repeat(WEBSOCKET_MESSAGE_BYTES_MAX + 1));
  expect((await long.closed).code).toBe(1009);
  const { stream } = await shakeHands(rpc.url);
  stream!.on('error', () => {}).resume();
  stream!.write(randomBytes(1_000));
  await once(stream!, 'close');
});

test('a message in too many fragments ends the connection, since each takes a hundred times its length in memory', async () => {
  const { stream } = await shakeHands(rpc.url);
  const fragment = (opcode: number) => Buffer.of(opcode, 0x81, 0, 0, 0, 0, 0x20);
  stream!.write(Buffer.concat([fragment(1), ...Array.from({ length: 1_000 }, () => fragment(0))]));
  const [closeFrame] = await once(stream!, 'data');
  expect([closeFrame[0], closeFrame.readUInt16BE(2)]).toEqual([0x88, 1008]);
  stream!.destroy();
});

test('a connection waits for a slice of time only once, however many calls it has sent', async () => {
  const { promise: turn, resolve: begin } = Promise.withResolvers<void>();
  const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockReturnValue(true);
  const nextSlice = vi.spyOn(callSlices(), 'nextSlice').mockReturnValue(turn);
  onTestFinished(() => void vi.restoreAllMocks());
  const { call, socket } = await openSocket(rpc.url);
  const calls = Array.from({ length: 10 }, () => call('chain_getStatus'));
  await waitUntil(() => nextSlice.mock.calls.length > 0);
  await sleep(50);
  expect(nextSlice).toHaveBeenCalledOnce();
  shouldYield.mockReturnValue(false);
  begin();
  await Promise.all(calls);
  socket.close();
});

test('a message is not parsed before its slice of time', async () => {
  const { socket } = await openSocket(rpc.url);
  const parse = vi.spyOn(JSON, 'parse');
  const { promise: turn, resolve: begin } = Promise.withResolvers<void>();
  const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockReturnValue(true);
  const nextSlice = vi.spyOn(callSlices(), 'nextSlice').mockReturnValue(turn);
  onTestFinished(() => void vi.restoreAllMocks());
  socket.send('garbage');
  await waitUntil(() => nextSlice.mock.calls.length > 0);
  expect(parse).not.toHaveBeenCalledWith('garbage');
  shouldYield.mockReturnValue(false);
  begin();
  await waitUntil(() => parse.mock.calls.some(([text]) => text === 'garbage'));
  socket.close();
});

test.each([
  ['large ones one after the other', 40_000, ['NOT_FINAL_YET', undefined]],
  ['small ones in parallel', 0, [undefined, 'NOT_FINAL_YET']],
])('executes calls: %s', async (_what, spaces, codes) => {
  const { socket } = await openSocket(rpc.url);
  const messages: Json[] = [];
  socket.onmessage = ({ data }) => messages.push(JSON.parse(String(data)));
  const ask = (method: string, params: unknown) =>
    socket.send(JSON.stringify({ jsonrpc: '2.0', id: 1, method, params }) + ' '.repeat(spaces));
  ask('tx_wait', ['77'.repeat(32), 300]);
  ask('chain_getStatus', []);
  await waitUntil(() => messages.length === 2);
  expect(messages.map(each => each.error?.data.code)).toEqual(codes);
  socket.close();
});

test('a closing server closes connections with code 1012, and does not wait for clients', async () => {
  const harness = await rpcServer();
  const polite = await openSocket(harness.url);
  await polite.call('subscribe', ['blocks', {}, '0:0']);
  const { stream } = await shakeHands(harness.url);
  await harness.server.close();
  expect((await polite.closed).code).toBe(1012);
  stream!.destroy();
});

test('a client that does not answer pings is disconnected', async () => {
  const harness = await rpcServer();
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const alive = await openSocket(harness.url);
  const { stream } = await shakeHands(harness.url);
  let pings = 0;
  stream!.on('error', () => {}).on('data', () => pings++);
  const closed = once(stream!, 'close');
  for (let i = 1; i <= 4; i++) {
    vi.advanceTimersByTime(30_000);
    if (i < 4) await waitUntil(() => pings === i);
    // When it has a response, its pong has arrived too.
    await alive.call('chain_getStatus');
  }
  await closed;
  expect((await alive.call('chain_getStatus')).result).toBeDefined();
  alive.socket.close();
});

test('blocks are only read as fast as the client receives them, and none is missed', async () => {
  const harness = await rpcServer();
  const height = 5_000;
  const read = longChain(harness.ledger, height);
  const { stream } = await shakeHands(harness.url);
  stream!.pause();
  stream!.write(frameOf('{"jsonrpc":"2.0","method":"subscribe","params":["blocks",{},"0:0"]}'));
  // Wait until the buffers of the operating system are full on both ends.
  let last = -1;
  await waitUntil(async () => {
    const before = last;
    last = read();
    await sleep(100);
    return last > 0 && last === before && read() === last;
  });
  expect(last).toBeLessThan(height / 2);
  let heights = 0;
  let text = '';
  stream!.on('data', part => {
    text += part.toString('latin1');
    const whole = text.split('"height":');
    heights += whole.length - 1;
    text = whole.at(-1)!.slice(-20);
  });
  stream!.resume();
  await waitUntil(() => heights === height + 1);
  stream!.destroy();
});

test('a block that is sent in parts arrives completely, in order and once', async () => {
  const harness = await rpcServer();
  const count = 20_000;
  const events = Array.from({ length: count }, (_, i) => ({
    kind: 'test.happened',
    attributes: { number: String(i) },
  }));
  const [receipt] = harness.ledger.chain.receipts(1)!;
  vi.spyOn(harness.ledger.chain, 'receipts').mockImplementation(at => (at === 1 ? [{ ...receipt!, events }] : []));
  const { call, notifications, socket } = await openSocket(harness.url);
  await call('subscribe', ['events', {}, '1:0']);
  // Notifications without an item can come in between.
  const items = () => notifications.filter(each => each.result);
  await waitUntil(() => items().length >= count);
  expect(items().map(each => each.result.attributes.number)).toEqual(events.map(each => each.attributes.number));
  socket.close();
});

/** Stops the clock, and holds all but the shortest pauses that subscriptions make for their rate limit. */
function holdPauses() {
  stopClock();
  return holdTimeouts(ms => ms > 100 && new Error().stack!.includes('pauseForDebt'));
}

test('a subscription waits for its rate limit, also if it is made again, and does not use up that of calls', async () => {
  const harness = await rpcServer({ limitLoopback: true, callsPerSecond: 10 });
  longChain(harness.ledger, 300, 0);
  const { call, notifications, socket } = await openSocket(harness.url);
  const pauses = holdPauses();
  const headers = () => notifications.filter(each => each.result).length;
  await call('subscribe', ['blocks', {}, '0:0']);
  // A hundred headers are free, and a hundred more each second. It pauses after every fifty.
  await waitUntil(() => pauses.delays().length > 0);
  expect(pauses.delays()[0]).toBeGreaterThan(450);
  await harness.call('chain_getStatus');
  expect(headers()).toBeLessThan(160);
  await call('unsubscribe', [1]);
  await call('subscribe', ['blocks', {}, '150:0']);
  await waitUntil(() => pauses.delays().length > 0);
  expect(pauses.delays()[0]).toBeGreaterThan(450);
  expect(headers()).toBeLessThan(160);
  pauses.fire();
  await waitUntil(() => pauses.delays().length > 0);
  expect(pauses.delays()[0], 'the debt grows while the clock stands still').toBeGreaterThan(950);
  socket.close();
});

test('more subscriptions than waiting places all get the next block', async () => {
  const harness = await rpcServer();
  const clients = await Promise.all([1, 2, 3].map(() => openSocket(harness.url)));
  const calls = clients.flatMap(({ call }) =>
    Array.from({ length: SUBSCRIPTIONS_MAX }, () => call('subscribe', ['blocks'])),
  );
  expect(calls.length).toBeGreaterThan(WAITERS_MAX);
  await Promise.all(calls);
  harness.ledger.record();
  const blocks = () => clients.flatMap(({ notifications }) => notifications.filter(each => each.result));
  await waitUntil(() => blocks().length === calls.length);
  for (const { socket } of clients) socket.close();
});

test.each([
  ['transactions that a subscription reads', 200, [], 2],
  ['transactions of an old block', 200, [], 20],
  ['bytes that a subscription sends', 1, [{ kind: 'kv.changed', attributes: { key: 'k'.repeat(200_000) } }], 2],
])('the %s count against the rate limit', async (_, length, events, height) => {
  const harness = await rpcServer({ limitLoopback: true, callsPerSecond: 10 });
  const { chain } = harness.ledger;
  longChain(harness.ledger, height, 0);
  const pauses = holdPauses();
  const [receipt] = chain.receipts(1)!;
  const costly = Array.from({ length }, () => ({ ...receipt!, events }));
  vi.spyOn(chain, 'receipts').mockImplementation(at => (at === 1 ? costly : [receipt!]));
  const { call, notifications, socket } = await openSocket(harness.url);
  await call('subscribe', ['events', {}, '1:0']);
  await waitUntil(() => pauses.delays().length > 0);
  expect(pauses.delays()[0], 'the pause for ten calls too many').toBeGreaterThanOrEqual(1_000);
  expect(notifications.length).toBeLessThanOrEqual(events.length);
  socket.close();
});

test('what an idle subscription reads before its first item counts against the rate limit', async () => {
  const { url, ledger } = await rpcServer({ limitLoopback: true, callsPerSecond: 10 });
  const receipt = ledger.chain.receipts(1)![0]!;
  const costly = [...Array(200).fill({ ...receipt, events: [] }), receipt];
  vi.spyOn(ledger.chain, 'receipts').mockImplementation(at => (at === 3 ? costly : [receipt]));
  const { call, notifications, socket } = await openSocket(url);
  await call('subscribe', ['events', { kind: receipt.events[0]!.kind }]);
  await waitUntil(() => ledger.condition.waits.waiting === 1);
  const pauses = holdPauses();
  for (const _ of [3, 4]) ledger.record();
  await waitUntil(() => pauses.delays().length > 0);
  expect(pauses.delays()[0], 'the pause for ten calls too many').toBeGreaterThan(500);
  expect(notifications.filter(each => each.result?.height === 4)).toEqual([]);
  socket.close();
});

test('a sender filter leaves out transactions that only name the account', async () => {
  const harness = await rpcServer();
  const { chain } = harness.ledger;
  const events = [{ kind: 'tokens.transferred', attributes: { to: addressOf('bob') } }];
  const receipts = chain.receipts(1)!.map(each => ({ ...each, events }));
  vi.spyOn(chain, 'receipts').mockImplementation(at => (at === 1 ? receipts : []));
  const { call, notifications, socket } = await openSocket(harness.url);
  // Subscriptions take turns, so the first has read the block when the second has.
  await call('subscribe', ['transactions', { sender: addressOf('bob') }, '1:0']);
  await call('subscribe', ['transactions', { concerns: addressOf('bob') }, '1:0']);
  const items = () => notifications.filter(each => each.result);
  await waitUntil(() => items().length >= receipts.length);
  expect(items().map(each => each.subscription)).toEqual(receipts.map(() => 2));
  socket.close();
});

test('only a few subscriptions read old blocks at a time, while the others get heartbeats and recent blocks', async () => {
  const harness = await rpcServer();
  longChain(harness.ledger, 1_000, 0);
  const { promise: turn, resolve: begin } = Promise.withResolvers<void>();
  const { nextSlice } = callSlices();
  const shouldYield = vi.spyOn(callSlices(), 'shouldYield').mockReturnValue(false);
  vi.spyOn(callSlices(), 'nextSlice').mockImplementation(waiter =>
    waiter?.isBackground && !waiter.caller ? turn : nextSlice(waiter),
  );
  onTestFinished(() => void vi.restoreAllMocks());
  const receipts = harness.ledger.chain.receipts(1);
  const heights = new Set<number>();
  vi.spyOn(harness.ledger.chain, 'receipts').mockImplementation(height => {
    // The slice of a subscription ends within its first block.
    if (!heights.has(height)) shouldYield.mockReturnValueOnce(true);
    heights.add(height);
    return receipts;
  });
  const clients = await Promise.all(Array.from({ length: 10 }, () => openSocket(harness.url)));
  for (const [i, { call }] of clients.entries()) await call('subscribe', ['events', {}, `${900 + i}:0`]);
  await waitUntil(() => clients.every(each => each.notifications.length > 0));
  expect([...heights]).toEqual([900, 901, 902, 903]);
  const last = clients.at(-1)!;
  await last.call('subscribe', ['events', { kind: 'tokens.burnt' }, '1000:0']);
  await waitUntil(() => heights.has(1_000));
  expect(callSlices().nextSlice).toHaveBeenCalledWith({ caller: expect.anything(), isBackground: true });
  begin();
  await waitUntil(() => clients.every(each => each.notifications.some(({ next }) => next === '1000:2')));
  expect(clients.map(each => each.notifications.filter(({ result }) => result).length)).toEqual(
    clients.map((_, i) => 2 * (101 - i)),
  );
});

test.each([
  [{ succeeded: false }, [1]],
  [{ succeeded: false, kind: 'tokens.transfer' }, [1]],
  [{ kind: 'tokens.mint' }, []],
])('only the first subscription with the filter %j reads all transactions of a block', (filter, indexes) => {
  const receipts = rpc.ledger.chain.receipts(1)!.map((each, i) => ({ ...each, succeeded: i === 0 }));
  const chain = { ...rpc.ledger.chain, receipts: () => receipts };
  const read = () => [...TOPICS.transactions.read(chain, 1, 0, filter, null)].map(each => each?.index ?? 'read');
  const matches = indexes.flatMap(index => ['read', index]);
  expect([read(), read()]).toEqual([['read', 'read', ...matches], matches]);
});
