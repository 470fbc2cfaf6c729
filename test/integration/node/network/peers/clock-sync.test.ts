import { Worker } from 'node:worker_threads';
import { afterEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { engines } from '../../../../../consensus/registry.ts';
import type { NodeId } from '../../../../../ledger/types/ids.ts';
import { byzantineQuorum } from '../../../../../ledger/types/validator.ts';
import { createNetworkClock } from '../../../../../node/clock.ts';
import { type ClockPeers, clockPeersOf, startClockSync } from '../../../../../node/membership/clock-sync.ts';
import { answerSync } from '../../../../../node/sync/server.ts';
import { testScheduler } from '../../../../support/scheduler.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import { keyOf, startNode, stopAll } from '../../../../unit/node/network/nodes.ts';

afterEach(stopAll);

const HOUR_MS = 60 * 60 * 1_000;
const source = { blockBytes: () => null, certificate: () => null };

test('a node whose clock is an hour ahead adopts the time of the validators it is connected to', async () => {
  const handlers = {
    request: (question: Uint8Array, _from: unknown, signal: AbortSignal) =>
      answerSync(source, question, signal, testScheduler()),
  };
  const others = await Promise.all(['a', 'b', 'c'].map(name => startNode(name, { handlers })));
  const self = await startNode('self', { peers: others.map(each => each.address), handlers });
  await waitUntil(() => self.ups.length === others.length);
  const clock = createNetworkClock(
    { driftMs: 5_000 },
    byzantineQuorum,
    { info() {}, warn() {} },
    () => Date.now() + HOUR_MS,
  );
  const clockSync = startClockSync({
    ...{
      peers: clockPeersOf(self.network, expect.unreachable as () => never),
      clock,
      self: self.validator,
      rule: null,
    },
    params: { driftMs: 5_000, viewTimeoutMs: 1_000 },
    validators: () => [self, ...others].map(each => ({ key: each.validator, power: 1 })),
  });
  expect(clock.now() - Date.now()).toBeGreaterThan(HOUR_MS / 2);
  clockSync.syncNow();
  await waitUntil(() => Math.abs(clock.now() - Date.now()) < HOUR_MS / 2);
  clockSync.stop();
});

/** A connected node, whose clock is right unless `aheadMs` is set. `roundTripMs` is null if it does not answer. */
interface TestPeer {
  readonly validator: NodeId | null;
  aheadMs: number;
  roundTripMs: number | null;
  requests: number;
}

/** The node of the first of these validators, in fake time. An observer if `isObserver`. */
function startMachine({ engine = 'raft', powers = [1, 1, 1], aheadMs = 0, isObserver = false } = {}) {
  vi.useFakeTimers();
  const origin = Date.now() - performance.now();
  const trueTime = () => origin + performance.now();
  vi.setSystemTime(Date.now() + aheadMs);
  const set = powers.map((power, i) => ({ key: keyOf(`validator ${i}`), power }));
  const rule = engines.get(engine)!.spec.certificate;
  const clock = createNetworkClock({ driftMs: 500 }, rule?.quorum ?? byzantineQuorum, { info() {}, warn() {} });
  const connected: TestPeer[] = [];
  const peers: ClockPeers<TestPeer> = {
    all: () => connected,
    peerOf: key => connected.findLast(each => each.validator === key) ?? null,
    ask(peer, timeoutMs, answered) {
      peer.requests++;
      const { roundTripMs } = peer;
      const time = roundTripMs === null ? null : trueTime() + roundTripMs / 2 + peer.aheadMs;
      setTimeout(answered, roundTripMs ?? timeoutMs, time);
    },
  };
  const sync = startClockSync({
    peers,
    clock,
    rule,
    self: isObserver ? null : set[0]!.key,
    validators: () => set,
    params: { driftMs: 500, viewTimeoutMs: 1_000 },
  });
  onTestFinished(() => {
    sync.stop();
    vi.useRealTimers();
  });
  const errorMs = () => clock.now() - trueTime();
  /** The error of the clock at each start of the engine. */
  const starts: number[] = [];
  sync.whenChecked(() => starts.push(errorMs()));
  /** Connects the validator with this index, or an observer. */
  function connect(index: number | null, options: Partial<TestPeer> = {}): TestPeer {
    const peer = {
      validator: index === null ? null : set[index]!.key,
      aheadMs: 0,
      roundTripMs: 2,
      requests: 0,
      ...options,
    };
    connected.push(peer);
    sync.syncNow();
    return peer;
  }
  return { errorMs, starts, connect };
}

const pass = (ms: number): void => void vi.advanceTimersByTime(ms);

describe('a validator whose clock is an hour ahead', () => {
  test.each([
    ['a bare majority', {}, 1],
    ['a bare majority, most of whose power it has', { powers: [3, 2, 2, 1, 1] }, 1],
    ['too few validators for a quorum', { engine: 'pbft', powers: [1, 1, 1, 1] }, 1],
    ['an observer, if no validator is connected', {}, null],
  ])('waits while it is alone, and starts with the time of %s', (_with, options, index) => {
    const { starts, connect } = startMachine({ ...options, aheadMs: HOUR_MS });
    pass(600_000);
    expect(starts).toEqual([]);
    connect(index);
    pass(60_000);
    expect(starts).toEqual([0]);
  });

  test('starts over a slow line, behind the true time rather than ahead', () => {
    const { starts, connect, errorMs } = startMachine({ aheadMs: HOUR_MS });
    const peer = connect(1, { roundTripMs: 3_000 });
    pass(3_000);
    expect(starts).toEqual([-1_500]);
    peer.roundTripMs = 2;
    pass(31_000);
    expect(errorMs()).toBe(0);
  });

  test('asks again within a second after a reading has failed', () => {
    const { starts, connect } = startMachine({ aheadMs: HOUR_MS });
    const peer = connect(1, { roundTripMs: null });
    pass(4_000);
    expect(starts).toEqual([]);
    peer.roundTripMs = 2;
    pass(2_010);
    expect(starts).toEqual([0]);
  });

  test('does not wait for a silent validator if others answer', () => {
    const { starts, connect } = startMachine({ aheadMs: HOUR_MS });
    connect(1, { roundTripMs: null });
    connect(2);
    pass(2);
    expect(starts).toEqual([0]);
  });

  test('waits for the slow answer of another validator, although it could decide alone', () => {
    const { starts, connect } = startMachine({ powers: [3, 1], aheadMs: HOUR_MS });
    connect(1, { roundTripMs: 2_000 });
    pass(2_000);
    expect(starts).toEqual([-1_000]);
  });
});

describe('a node whose clock is right', () => {
  test.each([
    ['an observer', { isObserver: true }],
    ['a validator that is a quorum', { powers: [3, 1] }],
    ['a miner', { engine: 'pow' }],
  ])('starts without other validators after a view timeout, whatever observers say, if it is %s', (_what, options) => {
    const { starts, connect } = startMachine(options);
    connect(null, { aheadMs: -HOUR_MS });
    pass(1_000);
    expect(starts).toEqual([0]);
  });

  test('starts although no validator answers, if it decides alone', () => {
    const { starts, connect } = startMachine({ powers: [3, 1] });
    connect(1, { roundTripMs: null });
    pass(7_000);
    expect(starts).toEqual([0]);
  });

  test.each([0, HOUR_MS])('keeps its time over a slow line to a clock that is %d ms ahead', aheadMs => {
    const { starts, connect } = startMachine();
    connect(1, { roundTripMs: 4_000, aheadMs });
    pass(4_000);
    expect(starts).toEqual([0]);
  });

  test('is not set back without a quorum while any peer agrees with it', () => {
    const { starts, connect } = startMachine({ engine: 'pbft', powers: [1, 1, 1, 1, 1, 1, 1] });
    for (const index of [1, 2]) connect(index, { aheadMs: -HOUR_MS });
    connect(3);
    pass(1_000);
    expect(starts).toEqual([0]);
  });
});

test('an answer that is read after a long pause of the process does not count', () => {
  const { starts, connect } = startMachine({ aheadMs: 20_000 });
  connect(1, { roundTripMs: 60_000 });
  pass(60_000);
  expect(starts).toEqual([]);
});

test('a machine that was suspended has the right time a second later', () => {
  const { connect, errorMs } = startMachine({ isObserver: true, powers: [1] });
  const peer = connect(0);
  pass(10);
  // The monotonic clock has stood still for an hour.
  vi.setSystemTime(Date.now() + HOUR_MS);
  peer.aheadMs = HOUR_MS;
  expect(errorMs()).toBe(0);
  pass(1_000);
  expect(errorMs()).toBe(HOUR_MS);
});

test('a validator is asked again when it reconnects or the interval is over, but not when another one connects', () => {
  const { connect } = startMachine();
  const first = connect(1);
  pass(10);
  connect(2);
  pass(10);
  const again = connect(1);
  expect([first.requests, again.requests]).toEqual([1, 1]);
  pass(31_000);
  expect(again.requests).toBe(2);
});

test('nodes whose clocks differ by a day can connect with TLS', async () => {
  const self = await startNode('self', { network: { tls: true } });
  const other = new Worker(new URL('node-a-day-behind.ts', import.meta.url), { workerData: self.address });
  onTestFinished(async () => void (await other.terminate()));
  await waitUntil(() => self.ups.some(each => each.key === keyOf('behind')));
});
