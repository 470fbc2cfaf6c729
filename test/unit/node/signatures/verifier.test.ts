import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf, sign } from '#crypto';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { costOfSignature } from '../../../../ledger/types/signature-cost.ts';
import { checkClaims } from '../../../../node/signatures/claims.ts';
import {
  BATCHED_COST,
  CLIENT_WAIT_MS_MAX,
  createVerifier,
  type Priority,
  type SignatureClaim,
  SUSPECTED_MS,
  VERIFY_BACKLOG,
  VERIFY_JOB_COST,
  VERIFY_QUEUE_MAX,
  VERIFY_SLICE,
  VERIFY_SLICE_SHORT,
} from '../../../../node/signatures/verifier.ts';
import { pauseForShortSteps } from '../../../../server/scheduling/scheduler.ts';
import { keyOf, secretOf } from '../network/nodes.ts';

const claim = (text: string, good = true): SignatureClaim => ({
  key: keyOf('signer'),
  message: utf8(text),
  signature: sign(secretOf(good ? 'signer' : 'forger'), utf8(text)),
});
const SAME = claim('same');
const SLOW = { ...SAME, key: publicKeyOf({ ...secretOf('signer'), type: 'secp256k1' }) };
const many = (count: number): SignatureClaim[] => new Array(count).fill(SAME);

describe('verifier', () => {
  it('keeps a caller out of batches for a while after an invalid signature, and nobody else', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    let slices: SignatureClaim[][] = [];
    const verifier = createVerifier({
      verifyEach(claims) {
        slices.push([...claims]);
        return checkClaims(claims);
      },
    });
    async function firstSliceOf(caller: string) {
      slices = [];
      const claims = new Array(VERIFY_SLICE / BATCHED_COST).fill({ ...SAME, isCofactored: true });
      expect(await verifier.verify(claims, 'client', caller)).not.toContain(false);
      await setImmediate();
      return [slices[0]!.length, slices[0]![0]!.isCofactored === true];
    }
    await verifier.verify([{ ...claim('forged', false), isCofactored: true }], 'client', 'forger');
    expect(await firstSliceOf('forger')).toEqual([VERIFY_SLICE, false]);
    expect(await firstSliceOf('honest')).toEqual([VERIFY_SLICE / BATCHED_COST, true]);
    clock.mockReturnValue(SUSPECTED_MS);
    expect(await firstSliceOf('forger')).toEqual([VERIFY_SLICE / BATCHED_COST, true]);
  });

  it('gives a verdict for each claim, in order', async () => {
    const claims = Array.from({ length: 100 }, (_, i) => claim(`message ${i}`, i % 3 !== 0));
    expect(await createVerifier().verify(claims, 'peer')).toEqual(claims.map((_, i) => i % 3 !== 0));
    expect(await createVerifier().verify([], 'vote')).toEqual([]);
  });

  it('verifies in order of priority, and a late vote before everything that is waiting', async () => {
    const order: string[] = [];
    const verifier = createVerifier();
    const check = (priority: Priority, count: number, name = priority as string): Promise<unknown> =>
      verifier.verify(many(count), priority).then(() => order.push(name));
    const all = [
      check('peer', VERIFY_SLICE_SHORT),
      check('client', 200),
      check('proposal', 100),
      check('peer', 64, 'peer again'),
    ];
    await setImmediate();
    all.push(check('vote', 3));
    await Promise.all(all);
    // The first call found an empty queue and was verified at once.
    expect(order).toEqual(['peer', 'vote', 'proposal', 'peer again', 'client']);
  });

  it('goes on during the pause that follows a long slice of a client', async () => {
    const verifier = createVerifier();
    void verifier.verify(many(4 * VERIFY_SLICE_SHORT), 'peer');
    await pauseForShortSteps(Number.POSITIVE_INFINITY);
    expect(verifier.waiting()).toBe(0);
  });

  it('verifies the latest proposal first', async () => {
    const order: string[] = [];
    const verifier = createVerifier();
    const check = (name: string) => verifier.verify(many(100), 'proposal').then(() => order.push(name));
    await Promise.all(['first', 'second', 'third'].map(check));
    expect(order).toEqual(['third', 'second', 'first']);
  });

  it('makes progress with all priorities during an endless flood of votes', async () => {
    const verifier = createVerifier();
    let ended = false;
    const flood = async (): Promise<void> => {
      while (!ended) await verifier.verify(many(VERIFY_SLICE), 'vote');
    };
    const floods = [flood(), flood(), flood()];
    const others = (['proposal', 'client', 'peer'] as const).map(priority => verifier.verify(many(40), priority));
    expect((await Promise.all(others)).flat()).toEqual(new Array(120).fill(true));
    ended = true;
    await Promise.all(floods);
  });

  it.each([
    [VERIFY_SLICE_SHORT, 'few', VERIFY_BACKLOG],
    [VERIFY_SLICE, 'many', VERIFY_BACKLOG + 1],
  ])('lets the event loop run after %i signatures while %s wait', async (slice, _, waiting) => {
    let calls = 0;
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => ++calls > 0) });
    const done = verifier.verify(many(waiting), 'client');
    expect(calls).toBe(slice);
    // A second caller in the same turn does not get a slice of its own.
    const second = verifier.verify(many(4), 'vote');
    expect(calls).toBe(slice);
    const counts: number[] = [];
    while (calls < waiting + 4) {
      const before = calls;
      await setImmediate();
      counts.push(calls - before);
    }
    expect(Math.max(...counts)).toBeLessThanOrEqual(slice);
    await Promise.all([done, second]);
  });

  it('counts a slow signature with its cost, in slices and in queues', async () => {
    let calls = 0;
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => ++calls > 0) });
    const cost = costOfSignature(SLOW.key);
    const [count, slice] = [Math.ceil(VERIFY_QUEUE_MAX / cost), Math.ceil(VERIFY_SLICE / cost)];
    const verdicts = verifier.verify(Array(count + slice).fill(SLOW), 'peer');
    expect([calls, verifier.waiting()]).toEqual([slice, count * cost]);
    expect(await verifier.verify(many(1), 'peer')).toBeNull();
    expect((await verdicts)?.length).toBe(count + slice);
    expect(verifier.waiting()).toBe(0);
  });

  it('gives slow signatures of a low priority no more than their share', async () => {
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    const urgent = verifier.verify(many(7_000), 'proposal');
    void verifier.verify(Array(1_000).fill(SLOW), 'client');
    const before = verifier.waiting('client');
    await urgent;
    expect((before - verifier.waiting('client')) / 1_000).toBeCloseTo(1, 1);
    verifier.stop();
  });

  it('lets callers with cheaper signatures overtake a job only for a while', async () => {
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    let overtaking = 0;
    const callers = Array.from({ length: 64 }, async (_, caller) => {
      while (overtaking < 10_000 && (await verifier.verify([SAME], 'client', caller))) overtaking++;
    });
    expect(await verifier.verify([SLOW], 'client', 'slow')).toEqual([true]);
    expect(overtaking).toBeLessThan(3 * costOfSignature(SLOW.key) * callers.length);
    verifier.stop();
  });

  it('lets others in between when a large call has become due', async () => {
    let [run, longestRun] = [0, 0];
    const verifier = createVerifier({
      verifyEach: claims =>
        claims.map(each => {
          run = each === SLOW ? run + costOfSignature(each.key) : 0;
          longestRun = Math.max(longestRun, run);
          return true;
        }),
    });
    const stream = async () => {
      while (await verifier.verify(many(VERIFY_SLICE), 'peer', 'small'));
    };
    const streams = [stream(), stream(), stream()];
    await verifier.verify(Array(500).fill(SLOW), 'peer', 'large');
    verifier.stop();
    await Promise.all(streams);
    expect(longestRun).toBeLessThanOrEqual(2 * VERIFY_JOB_COST);
  });

  it('keeps the order of a caller that has been served ahead of its turn', async () => {
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    const order: number[] = [];
    const verify = (count: number) => verifier.verify(many(count), 'client', 'a').then(() => order.push(count));
    const [first, second] = [verify(1_000), verify(100)];
    await first;
    await Promise.all([second, verify(1)]);
    expect(order).toEqual([1_000, 100, 1]);
  });

  it('gives up each job of a client when it has waited too long, and no others', async () => {
    const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
    onTestFinished(() => clock.mockRestore());
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    const first = verifier.verify(many(2_000), 'client', 'a');
    const ofPeer = verifier.verify(many(1_000), 'peer');
    clock.mockReturnValue(10);
    const second = verifier.verify(many(1_000), 'client', 'b');
    clock.mockReturnValue(CLIENT_WAIT_MS_MAX);
    expect(new Set(await first)).toEqual(new Set([true, null]));
    expect(verifier.waiting('client')).toBeGreaterThan(900);
    clock.mockReturnValue(CLIENT_WAIT_MS_MAX + 10);
    expect((await second)?.at(-1)).toBeNull();
    expect(new Set(await ofPeer)).toEqual(new Set([true]));
    expect(verifier.waiting()).toBe(0);
  });

  it('skips claims that are stale when their turn comes, with null as the verdict', async () => {
    let calls = 0;
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => ++calls > 0) });
    const isStale = vi.fn(() => true);
    const stale: SignatureClaim = {
      ...SAME,
      get isStale() {
        return isStale();
      },
    };
    const verdicts = verifier.verify([...many(VERIFY_SLICE_SHORT), stale, SAME, stale], 'peer');
    expect(isStale).not.toHaveBeenCalled();
    expect((await verdicts)?.slice(VERIFY_SLICE_SHORT)).toEqual([null, true, null]);
    expect([calls, verifier.waiting()]).toEqual([VERIFY_SLICE_SHORT + 1, 0]);
    expect(await verifier.verify([stale], 'peer')).toEqual([null]);
  });

  it.each(['peer', 'client'] as const)(
    'delays only the caller that sends thousands of %s signatures',
    async priority => {
      const order: string[] = [];
      const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
      const check = (count: number, caller: string) =>
        verifier.verify(many(count), priority, caller).then(verdicts => order.push(`${caller} ${verdicts?.length}`));
      const flood = check(VERIFY_QUEUE_MAX + VERIFY_SLICE, 'hostile');
      const others = [check(VERIFY_SLICE, 'hostile'), check(2 * VERIFY_SLICE, 'a'), check(VERIFY_SLICE, 'b')];
      await Promise.all([flood, ...others]);
      expect(order).toEqual(['hostile undefined', 'b 32', 'a 64', `hostile ${VERIFY_QUEUE_MAX + VERIFY_SLICE}`]);
    },
  );

  it('returns null while the queue of a priority is full, and serves the others', async () => {
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    // A whole block is accepted at once, even if it is larger than the limit.
    const first = verifier.verify(many(VERIFY_QUEUE_MAX + VERIFY_SLICE), 'proposal');
    expect(verifier.waiting('proposal')).toBe(VERIFY_QUEUE_MAX);
    expect(await verifier.verify(many(1), 'proposal')).toBeNull();
    expect(await verifier.verify(many(2), 'vote')).toEqual([true, true]);
    expect((await first)?.length).toBe(VERIFY_QUEUE_MAX + VERIFY_SLICE);
    expect(verifier.waiting()).toBe(0);
  });

  it('resolves all waiting calls with null when it is stopped', async () => {
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    const waiting = verifier.verify(many(1_000), 'client');
    verifier.stop();
    expect(await waiting).toBeNull();
    expect(await verifier.verify(many(1), 'vote')).toBeNull();
  });
});
