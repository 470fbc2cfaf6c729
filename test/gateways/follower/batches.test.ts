import { afterEach, expect, it, vi } from 'vitest';
import { copyInBatches, reconnecting } from '../../../gateways/follower/batches.ts';
import type { Follower } from '../../../gateways/follower/follower.ts';
import { FaultError } from '../../../ledger/types/errors.ts';

const PART_BYTES = 600;
const OUTAGE = 'TARGET_UNAVAILABLE';

afterEach(() => void vi.useRealTimers());

/** Copies one block into a target that fails whenever `takes` returns false. */
function copy(partCount: number, takes: (bytes: number) => boolean) {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
  const parts = Array.from({ length: partCount }, (_, i) => i);
  const state = { parts, stored: [] as number[], readings: 0, failures: 0 };
  const follower = {
    follows: true,
    finalHeight: 1,
    callOptions: { signal: new AbortController().signal, onRetry: () => state.failures++ },
    async *blocks() {
      state.readings++;
      yield { header: { height: 1 } };
    },
  } as unknown as Follower;
  function emptyBatch() {
    const added: number[] = [];
    return {
      added,
      add: (part: number) => added.push(part),
      get bytes() {
        return added.length * PART_BYTES;
      },
    };
  }
  async function commit({ added, bytes }: ReturnType<typeof emptyBatch>): Promise<void> {
    if (!takes(bytes)) throw new FaultError({ code: OUTAGE, message: 'no answer in time', hint: '' });
    state.stored.push(...added);
  }
  const target = { connect: async () => ({ close: async () => {} }), outage: OUTAGE };
  const done = reconnecting(follower, target, (_, pace) => {
    const batches = { partsOf: () => parts.slice(state.stored.length), first: emptyBatch(), after: emptyBatch };
    return copyInBatches(follower, { height: 1, index: 0, lastBlock: null }, { ...batches, commit, pace });
  });
  return { state, done };
}

it.each([1, 7, 150])('divides a block for a target that takes %i parts at a time, and rarely fails', async count => {
  const { state, done } = copy(300 * count, bytes => bytes <= count * PART_BYTES);
  await vi.runAllTimersAsync();
  await done;
  expect(state.stored).toEqual(state.parts);
  expect(state.failures).toBeLessThan(40);
});

it('reads ever more rarely while nothing is taken, and returns to large batches afterwards', async () => {
  let isFull = true;
  let bytesMax = 0;
  const { state, done } = copy(200_000, bytes => {
    if (!isFull) bytesMax = Math.max(bytesMax, bytes);
    return !isFull;
  });
  await vi.advanceTimersByTimeAsync(120_000);
  expect(state.readings).toBeLessThan(10);
  isFull = false;
  await vi.runAllTimersAsync();
  await done;
  expect(state.stored).toHaveLength(state.parts.length);
  expect(bytesMax).toBeGreaterThan(4_000_000);
});
