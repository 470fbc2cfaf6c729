import { describe, expect, it, vi } from 'vitest';
import { DIRECT_MESSAGE_BYTES_MAX } from '../../../../node/limits.ts';
import {
  createMessageThrottle,
  DIRECT_BURST_MAX,
  DIRECT_MESSAGES_PER_SECOND_MAX,
  DIRECT_RATE,
  DIRECT_VALIDATING_MAX,
  SHARED_TOKENS_MIN,
} from '../../../../node/network/message-throttle.ts';
import { DIRECT_BODY_BYTES_PER_TOKEN } from '../../../../node/network/session.ts';
import { TokenBucket } from '../../../../server/scheduling/limiter.ts';
import { stopClock } from '../../../support/timers.ts';
import { eventually } from '../../../support/wait-until.ts';
import { connected, keyOf, startNode, stopAll, wait } from '../../../unit/node/network/nodes.ts';

/**
 * A throttle over a fake stream. With `slow`, messages stay in processing until the test calls the functions in
 * `pending`.
 */
function setup(
  slow = false,
  bytesPerToken = Number.POSITIVE_INFINITY,
  shared = new TokenBucket({ perSecond: 1, burst: Number.POSITIVE_INFINITY }),
) {
  const clock = { now: 0 };
  const calls: string[] = [];
  const processed: number[] = [];
  const pending: (() => void)[] = [];
  const arrived: Uint8Array[] = [];
  const throttle = createMessageThrottle(
    { pause: () => void calls.push('pause'), resume: () => void calls.push('resume') },
    () => arrived.shift() ?? null,
    message => {
      processed.push(message[0]!);
      return slow ? new Promise<void>(resolve => pending.push(resolve)) : undefined;
    },
    () => clock.now,
    () => bytesPerToken,
    () => shared,
  );
  const push = (count: number): void => {
    for (let i = 0; i < count; i++) arrived.push(Uint8Array.of(i));
    throttle.pump();
  };
  return { clock, calls, processed, pending, arrived, throttle, push };
}

describe('the message throttle', () => {
  it('never pauses a peer within the rate', () => {
    const { clock, calls, processed, push } = setup();
    push(DIRECT_BURST_MAX);
    for (let second = 0; second < 10; second++) {
      clock.now += 1_000;
      push(DIRECT_MESSAGES_PER_SECOND_MAX);
    }
    expect(calls).toEqual([]);
    expect(processed).toHaveLength(DIRECT_BURST_MAX + 10 * DIRECT_MESSAGES_PER_SECOND_MAX);
  });

  it('processes a limited number of messages concurrently, in order, and pauses the stream meanwhile', async () => {
    const { calls, processed, pending, push } = setup(true);
    push(DIRECT_VALIDATING_MAX + 5);
    expect([calls, processed.length]).toEqual([['pause'], DIRECT_VALIDATING_MAX]);
    pending.shift()!();
    await wait(1);
    expect([calls, processed.length]).toEqual([['pause'], DIRECT_VALIDATING_MAX + 1]);
    for (const done of pending.splice(0, 4)) done();
    await wait(1);
    expect([calls, processed.length]).toEqual([['pause', 'resume'], DIRECT_VALIDATING_MAX + 5]);
    expect(processed).toEqual(Array.from({ length: DIRECT_VALIDATING_MAX + 5 }, (_, i) => i));
  });

  it('processes no more than the rate allows, however many messages arrive at once', async () => {
    const { clock, calls, processed, push } = setup();
    const tenth = DIRECT_MESSAGES_PER_SECOND_MAX / 10;
    push(DIRECT_BURST_MAX + 2 * tenth);
    expect([calls, processed.length]).toEqual([['pause'], DIRECT_BURST_MAX]);
    clock.now += 100;
    await eventually('the messages of a tenth of a second are processed', () => processed.length > DIRECT_BURST_MAX);
    await wait(50);
    expect([calls, processed.length]).toEqual([['pause'], DIRECT_BURST_MAX + tenth]);
    clock.now += 100;
    await eventually('the remaining messages are processed', () => calls.length === 2);
    expect(processed).toHaveLength(DIRECT_BURST_MAX + 2 * tenth);
  });

  it('counts a long message as several', () => {
    const { clock, processed, arrived, throttle } = setup(false, 100);
    const lengths = [100 * DIRECT_BURST_MAX, 1, 150, 1];
    arrived.push(...lengths.map(length => new Uint8Array(length)));
    throttle.pump();
    expect(processed).toHaveLength(1);
    const passed = [0, 1, 2, 3, 4].map(count => {
      clock.now = (count * 1_000) / DIRECT_MESSAGES_PER_SECOND_MAX;
      throttle.pump();
      return processed.length;
    });
    expect(passed).toEqual([1, 2, 3, 3, 4]);
  });

  it('shares a rate among peers, of which short messages take less', () => {
    const shared = new TokenBucket(DIRECT_RATE, () => 0);
    const peers = Array.from({ length: 8 }, () => setup(false, Number.POSITIVE_INFINITY, shared));
    for (const { push, throttle } of peers) {
      push(DIRECT_BURST_MAX);
      throttle.close();
    }
    expect(peers.flatMap(each => each.processed)).toHaveLength((DIRECT_BURST_MAX - 1) / SHARED_TOKENS_MIN + 1);
  });

  it('gives the nodes of a member one rate, and its validator another', async () => {
    const clock = stopClock();
    const peerGroupOf = () => ({ name: 'member', reserved: 0 });
    const a = await startNode('a', { network: { peerGroupOf, validators: () => [keyOf('d validator')] } });
    const [b, c, d] = await Promise.all(['b', 'c', 'd'].map(name => startNode(name, { peers: [a.address] })));
    await eventually('connected', () => [b, c, d].every(each => connected(a, each!)));
    const senders = () => a.direct.map(each => each.from);
    b!.network.sendTo(a.key, 'vote', new Uint8Array(DIRECT_MESSAGE_BYTES_MAX));
    await vi.waitFor(() => expect(senders()).toEqual([b!.key]), 10_000);
    const received = a.network.counters.bytesReceived;
    c!.network.sendTo(a.key, 'vote', new Uint8Array(100));
    await vi.waitFor(() => expect(a.network.counters.bytesReceived).toBeGreaterThan(received + 100), 10_000);
    d!.network.sendTo(a.key, 'vote', new Uint8Array(100));
    await vi.waitFor(() => expect(senders()).toEqual([b!.key, d!.key]), 10_000);
    clock.resume();
    await eventually('the message that waited is processed', () => senders().includes(c!.key));
    await stopAll();
  });

  it('processes nothing after close', async () => {
    const { clock, calls, processed, throttle, push } = setup();
    push(DIRECT_BURST_MAX + 2);
    throttle.close();
    clock.now += 1_000;
    await wait(30);
    expect([calls, processed.length]).toEqual([['pause'], DIRECT_BURST_MAX]);
  });

  const withValidator = (name: string, trustsValidators: boolean) => ({
    network: { trustsValidators, validators: () => [keyOf(`${name} validator`)] },
  });

  it.each([
    ['transactions', 'a validator that is not trusted', withValidator('b', false)],
    ['transactions', 'a node that only claims to be a trusted validator', withValidator('c', true)],
    ['blocks', 'any node', {}],
  ] as const)('throttles a flood of long messages on the %s channel from %s', async (channel, _, options) => {
    const a = await startNode('a', options);
    const b = await startNode('b', { peers: [a.address] });
    await eventually('connected', () => connected(a, b));
    const size = DIRECT_MESSAGE_BYTES_MAX;
    const atOnce = Math.ceil((DIRECT_BURST_MAX * DIRECT_BODY_BYTES_PER_TOKEN) / size);
    const clock = stopClock();
    const before = a.network.counters.bytesReceived;
    for (let sent = 1; sent <= atOnce + 1; sent++) {
      b.network.sendTo(a.key, channel, new Uint8Array(size));
      await eventually('the message has arrived', () => a.network.counters.bytesReceived - before >= sent * size);
    }
    await wait(30);
    expect(a.direct.length).toBe(atOnce);
    clock.resume();
    await eventually('the message that waited is processed', () => a.direct.length === atOnce + 1);
    await stopAll();
  });

  it('takes more bytes from a trusted validator', async () => {
    stopClock();
    const a = await startNode('a', withValidator('b', true));
    const b = await startNode('b', { peers: [a.address] });
    await eventually('connected', () => connected(a, b));
    const size = DIRECT_MESSAGE_BYTES_MAX;
    for (let sent = 1; sent * size < 2 * DIRECT_BURST_MAX * DIRECT_BODY_BYTES_PER_TOKEN; sent++) {
      b.network.sendTo(a.key, 'transactions', new Uint8Array(size));
      await vi.waitFor(() => expect(a.direct.length).toBe(sent), 10_000);
    }
    await stopAll();
  });

  it('throttles a flood on a real connection without losing messages', async () => {
    const a = await startNode('a');
    const b = await startNode('b', { peers: [a.address] });
    await eventually('connected', () => connected(a, b));
    const count = DIRECT_BURST_MAX + DIRECT_MESSAGES_PER_SECOND_MAX;
    const clock = stopClock();
    for (let i = 0; i < count; i++) {
      b.network.sendTo(a.key, 'vote', Uint8Array.of(i >> 8, i));
      // Send in several chunks, so that the stream can be paused between them.
      if (i % 50 === 0) await wait(1);
    }
    await eventually('the burst has arrived', () => a.direct.length >= DIRECT_BURST_MAX);
    await wait(30);
    expect(a.direct.length).toBe(DIRECT_BURST_MAX);
    clock.resume();
    await eventually('all have arrived', () => a.direct.length === count);
    expect(a.direct.map(({ bytes }) => (bytes[0]! << 8) | bytes[1]!)).toEqual(
      Array.from({ length: count }, (_, i) => i),
    );
    await stopAll();
  });
});
