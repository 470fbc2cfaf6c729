import { Worker } from 'node:worker_threads';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { encode } from '../../../../ledger/types/codec.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import { millis } from '../../../../ledger/types/ids.ts';
import { byzantineQuorum } from '../../../../ledger/types/validator.ts';
import { createNetworkClock } from '../../../../node/clock.ts';
import { type ClockSyncPorts, startClockSync } from '../../../../node/network/clock-sync.ts';
import { answerSync } from '../../../../node/network/sync-server.ts';
import { waitUntil } from '../../../wait-until.ts';
import { keyOf, startNode, stopAll } from './nodes.ts';

afterEach(stopAll);

const HOUR_MS = 60 * 60 * 1_000;
const source = { blockBytes: () => null, certificate: () => null };

test('a node whose clock is an hour ahead adopts the time of the validators it is connected to', async () => {
  const handlers = {
    request: (question: Uint8Array, _from: unknown, signal: AbortSignal) => answerSync(source, question, signal),
  };
  const others = await Promise.all(['a', 'b', 'c'].map(name => startNode(name, { handlers })));
  const self = await startNode('self', { peers: others.map(each => each.address), handlers });
  await waitUntil(() => self.ups.length === others.length);
  const clock = createNetworkClock(5_000, byzantineQuorum, { info() {}, warn() {} }, () => Date.now() + HOUR_MS);
  const clockSync = startClockSync({
    ...{ network: self.network, clock, self: self.validator, driftMs: 5_000 },
    validators: () => [self, ...others].map(each => ({ key: each.validator, power: 1 })),
  });
  expect(clock.now() - Date.now()).toBeGreaterThan(HOUR_MS / 2);
  clockSync.syncNow();
  await waitUntil(() => Math.abs(clock.now() - Date.now()) < HOUR_MS / 2);
  clockSync.stop();
});

/** An observer of one validator with the same clock. It reads the answers after `pauseMs`. */
async function startObserver(pauseMs: number) {
  vi.useFakeTimers();
  const clock = createNetworkClock(500, byzantineQuorum, { info() {}, warn() {} });
  const link = { peer: { key: keyOf('a') }, requests: 0 };
  const network = {
    peerOf: () => link.peer,
    async *request() {
      link.requests++;
      const answer = ok(encode(millis, Date.now()));
      vi.advanceTimersByTime(pauseMs);
      yield answer;
    },
  } as unknown as ClockSyncPorts['network'];
  const validators = () => [{ key: keyOf('a'), power: 1 }];
  const { syncNow, stop } = startClockSync({ network, clock, self: null, driftMs: 500, validators });
  onTestFinished(() => {
    stop();
    vi.useRealTimers();
  });
  syncNow();
  await vi.advanceTimersByTimeAsync(1);
  return { clock, link, syncNow };
}

test('an answer that is read after a pause of the process does not set the clock', async () => {
  const { clock } = await startObserver(4_000);
  expect(clock.now()).toBe(Date.now());
});

test('a machine that was suspended has the right time a second later', async () => {
  const { clock } = await startObserver(0);
  vi.setSystemTime(Date.now() + HOUR_MS);
  expect(clock.now()).toBe(Date.now() - HOUR_MS);
  await vi.advanceTimersByTimeAsync(1_000);
  expect(clock.now()).toBe(Date.now());
});

test('a validator is asked again when it reconnects or the interval is over, but not when another one connects', async () => {
  const { link, syncNow } = await startObserver(0);
  const requestsAfter = (ms: number) => vi.advanceTimersByTimeAsync(ms).then(() => link.requests);
  syncNow();
  expect(await requestsAfter(1)).toBe(1);
  link.peer = { ...link.peer };
  syncNow();
  expect([await requestsAfter(1), await requestsAfter(30_000)]).toEqual([2, 3]);
});

test('nodes whose clocks differ by a day can connect with TLS', async () => {
  const self = await startNode('self', { network: { tls: true } });
  const other = new Worker(new URL('node-a-day-behind.ts', import.meta.url), { workerData: self.address });
  onTestFinished(async () => void (await other.terminate()));
  await waitUntil(() => self.ups.some(each => each.key === keyOf('behind')));
});
