import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { BYZANTINE_COMMIT, CRASH_ACK } from '../../../../ledger/types/certificate.ts';
import type { NodeId } from '../../../../ledger/types/ids.ts';
import { type PausePorts, watchPauses } from '../../../../node/read-index/pause-watch.ts';
import { READ_TIMEOUT_MS } from '../../../../node/read-index/read-index.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => {
  vi.restoreAllMocks();
  vi.useRealTimers();
});

const id = (name: string): NodeId => name as NodeId;

/** Validators are small letters, and their nodes capitals. This node is at height 7. */
function setUp(validators: string, self: string | null, peers: string, rule: PausePorts['rule'] = CRASH_ACK) {
  const world = { height: 7, time: Date.now(), peers, heights: {} as Record<string, number> };
  const claims: string[] = [];
  const watch = watchPauses({
    rule,
    self: self === null ? null : id(self),
    final: () => ({ ...world, validators: [...validators].map(key => ({ key: id(key), power: 1 })) }),
    peers: () =>
      [...world.peers].map(key => ({
        key: id(key),
        validator: validators.includes(key.toLowerCase()) ? id(key.toLowerCase()) : null,
      })),
    askHeight: async peer => (world.peers.includes(peer) ? (world.heights[peer] ?? null) : null),
    claimHeight: (peer, height) => void claims.push(`${peer}${height}`),
    latestBlockTime: () => Date.now(),
  });
  onTestFinished(watch.stop);
  return { world, claims, watch };
}

/** Only the time of day moves on. */
const suspend = (ms: number): void => void vi.setSystemTime(Date.now() + ms);

it('notices a frozen process, before any timer has fired', () => {
  const { watch } = setUp('abc', 'a', 'BC');
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 30_000);
  expect(watch.isStale()).toBe(true);
});

it.for([
  ['a validator', 'abc', 'a', 'BC', CRASH_ACK],
  ['a validator beside one that was paused too', 'abcde', 'a', 'BCDE', CRASH_ACK],
  ['a validator that reaches no quorum directly', 'abcd', 'a', 'C', BYZANTINE_COMMIT],
  ['a miner beside one that was paused too', 'abc', 'a', 'BC', null],
  ['an observer of a lone validator', 'c', null, 'C', CRASH_ACK],
  ['an observer behind an observer', 'ab', null, 'C', CRASH_ACK],
] as const)('%s is stale until it has the blocks of its peers', async ([, validators, self, peers, rule]) => {
  const { world, claims, watch } = setUp(validators, self, peers, rule);
  world.heights = { B: validators === 'abc' && rule !== null ? 8 : 7, C: 8, D: 8, E: 8 };
  suspend(30_000);
  expect(watch.isStale()).toBe(true);
  await vi.advanceTimersByTimeAsync(10 * READ_TIMEOUT_MS);
  expect(watch.isStale()).toBe(true);
  expect(claims).toContain('C8');
  world.height = 8;
  watch.finalised();
  await vi.advanceTimersByTimeAsync(0);
  expect([watch.isStale(), watch.confirmation()]).toEqual([false, null]);
});

it('does not make do with the peers that are left after the pause', async () => {
  const { world, watch } = setUp('abcde', 'a', 'BCDE');
  suspend(30_000);
  Object.assign(world, { peers: 'B', heights: { B: 7 } });
  await vi.advanceTimersByTimeAsync(10 * READ_TIMEOUT_MS);
  expect(watch.isStale()).toBe(true);
  world.time = Date.now();
  watch.finalised();
  expect(watch.isStale()).toBe(false);
});

it('lets reads wait after each short pause, and stays ready, although one peer lies', async () => {
  const { world, watch } = setUp('abcd', 'a', 'BCD', BYZANTINE_COMMIT);
  world.heights = { B: 7, C: 7, D: 1_000 };
  const waits = [1, 2, 3].map(() => {
    suspend(2_000);
    expect(watch.isStale()).toBe(false);
    return watch.confirmation();
  });
  expect(await Promise.all(waits)).toEqual([true, true, true]);
  expect([watch.isStale(), watch.confirmation()]).toEqual([false, null]);
});

it('is stale after a short pause that nobody confirms', async () => {
  const { watch } = setUp('abc', 'a', 'BC');
  suspend(1_000);
  const wait = watch.confirmation();
  await vi.advanceTimersByTimeAsync(READ_TIMEOUT_MS);
  expect([await wait, watch.isStale(), watch.confirmation()]).toEqual([false, true, null]);
});

it.for([CRASH_ACK, null])('a lone validator is always current', rule => {
  const { watch } = setUp('a', 'a', 'X', rule);
  suspend(30_000);
  expect([watch.isStale(), watch.confirmation()]).toEqual([false, null]);
});
