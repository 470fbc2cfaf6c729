import { setImmediate } from 'node:timers/promises';
import * as fc from 'fast-check';
import { afterAll, afterEach, beforeAll, describe, expect, it, test, vi } from 'vitest';
import { sign, verify, verifyEach } from '#crypto';
import { identify, transactionSigningBytes } from '../../../../ledger/crypto/ids.ts';
import { RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import type { FaultError } from '../../../../ledger/types/errors.ts';
import type { PublicKey } from '../../../../ledger/types/ids.ts';
import { verificationWorkers } from '../../../../node/home/config.ts';
import { verifyTransactions } from '../../../../node/signatures/client-signatures.ts';
import {
  startVerificationPool,
  VERIFY_BATCHES_PER_WORKER,
  type VerificationPool,
} from '../../../../node/signatures/verification-pool.ts';
import {
  createVerifier,
  type Priority,
  type SignatureClaim,
  VERIFY_QUEUE_MAX,
  VERIFY_SLICE,
  type Verifier,
} from '../../../../node/signatures/verifier.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import { alice, bob, createTestLedger, op, transaction } from '../../../unit/ledger/fixtures.ts';
import { keyOf, secretOf } from '../../../unit/node/network/nodes.ts';

const WORKERS = 2;
const PRIORITIES: readonly Priority[] = ['vote', 'proposal', 'peer', 'client'];
const HANDED_OVER = PRIORITIES.slice(1);

const good = (text: string): SignatureClaim => ({
  key: keyOf('signer'),
  message: utf8(text),
  signature: sign(secretOf('signer'), utf8(text)),
});
const KINDS = {
  good,
  forged: text => ({ ...good(text), signature: sign(secretOf('forger'), utf8(text)) }),
  misplaced: text => ({ ...good(text), message: utf8(`not ${text}`) }),
  'too short': text => ({ ...good(text), signature: good(text).signature.subarray(1) }),
  empty: text => ({ ...good(text), message: utf8(''), signature: utf8('') }),
  'of no key': text => ({ ...good(text), key: 'nobody' as PublicKey }),
  'of no point': text => ({ ...good(text), key: `02${'02'.padEnd(66, 'f')}` as PublicKey }),
} satisfies Record<string, (text: string) => SignatureClaim>;
const CLAIMS = Object.values(KINDS).flatMap((make: (text: string) => SignatureClaim) =>
  Array.from({ length: 8 }, (_, i) => make(`message ${i}`)),
);
const direct = ({ key, message, signature }: SignatureClaim): boolean => verify(key, message, signature);
const many = (count: number): SignatureClaim[] => new Array(count).fill(CLAIMS[0]);

const jobs = fc.array(
  fc.record({
    priority: fc.constantFrom(...PRIORITIES),
    claims: fc.array(fc.constantFrom(...CLAIMS), { maxLength: 3 * VERIFY_SLICE }),
  }),
  { maxLength: 12 },
);

let pool: VerificationPool;
beforeAll(async () => {
  pool = await startVerificationPool(WORKERS, fault => expect.fail(String(fault)));
});
afterAll(() => pool.stop());

/** Waits until the threads have answered everything. */
const idle = () => waitUntil(() => pool.freeSlots() === WORKERS * VERIFY_BATCHES_PER_WORKER);

describe.each([
  ['on this thread', () => createVerifier()],
  ['on other threads', () => createVerifier({ pool })],
])('a verifier that checks %s', (_where, create: () => Verifier) => {
  afterEach(idle);

  test.each(Object.entries(KINDS))(
    'gives the same verdict as the crypto port for a signature that is %s',
    async (_kind, make) => {
      for (const priority of PRIORITIES)
        expect(await create().verify([make('a')], priority)).toEqual([direct(make('a'))]);
    },
  );

  it('returns every verdict at the index of its claim, also for concurrent calls', async () => {
    const property = fc.property(jobs, async all => {
      const verifier = create();
      const verdicts = await Promise.all(all.map(({ claims, priority }) => verifier.verify(claims, priority)));
      expect(verdicts).toEqual(all.map(({ claims }) => claims.map(direct)));
      expect(verifier.waiting()).toBe(0);
    });
    await fc.assert(property, { numRuns: 25 });
  });

  it('returns correct verdicts or null when it is stopped meanwhile', async () => {
    const property = fc.property(jobs, fc.nat(12), async (all, turns) => {
      const verifier = create();
      const pending = all.map(({ claims, priority }) => verifier.verify(claims, priority));
      for (let i = 0; i < turns; i++) await setImmediate();
      verifier.stop();
      for (const [i, verdicts] of (await Promise.all(pending)).entries())
        if (verdicts !== null) expect(verdicts).toEqual(all[i]!.claims.map(direct));
      expect(verifier.waiting()).toBe(0);
      expect(await verifier.verify([CLAIMS[0]!], 'client')).toBeNull();
      await idle();
    });
    await fc.assert(property, { numRuns: 25 });
  });

  it('verifies each transaction with its own message, although all messages share a buffer', async () => {
    const secret = { type: 'ed25519' as const, secret: new Uint8Array(32).fill(1).fill(0, 0, 1) };
    const payments = Array.from({ length: 3 * VERIFY_SLICE }, (_, i) => {
      const operation = op(transfer, { token: 'QRT', to: bob.address, amount: BigInt(i + 1) });
      const { body, id } = transaction(alice, [operation]);
      const signature = sign(secret, transactionSigningBytes(body.chainId, id));
      return identify({ body, signatures: [{ key: alice.keys[0]!, signature }] });
    });
    const swapped = payments.with(5, identify({ ...payments[5]!, signatures: payments[6]!.signatures }));
    expect(
      await verifyTransactions(create(), createTestLedger().rules, swapped, {
        priority: 'peer',
        rulesVersion: RULES_VERSION_MAX,
      }),
    ).toEqual(swapped.map((_, i) => i !== 5));
  });

  it('returns null while its queue is full', async () => {
    const verifier = create();
    const first = verifier.verify(many(VERIFY_QUEUE_MAX + VERIFY_SLICE), 'proposal');
    expect(await verifier.verify(many(1), 'proposal')).toBeNull();
    verifier.stop();
    expect(await first).toBeNull();
  });
});

describe('signatures for verification threads', () => {
  afterEach(idle);

  it('are never verified on this thread, while votes always are', async () => {
    let localChecks = 0;
    const verifier = createVerifier({
      pool,
      verifyEach(claims) {
        localChecks += claims.length;
        return verifyEach(claims);
      },
    });
    for (const priority of HANDED_OVER) await verifier.verify(many(40), priority);
    expect(localChecks).toBe(0);
    const flood = verifier.verify(many(2_000), 'client');
    await setImmediate();
    expect(pool.freeSlots()).toBe(0);
    const vote = verifier.verify(many(3), 'vote');
    expect(localChecks).toBe(3);
    expect(await vote).toEqual([true, true, true]);
    expect((await flood)?.length).toBe(2_000);
  });

  it('count as waiting while a thread verifies them', async () => {
    const verifier = createVerifier({ pool });
    const pending = verifier.verify(many(10), 'peer');
    await setImmediate();
    expect(pool.freeSlots()).toBe(WORKERS * VERIFY_BATCHES_PER_WORKER - 1);
    expect(verifier.waiting('peer')).toBe(10);
    await pending;
    expect(verifier.waiting('peer')).toBe(0);
  });

  it('overtake less urgent ones that no thread has yet', async () => {
    const verifier = createVerifier({ pool });
    const order: string[] = [];
    const check = (priority: Priority, count: number): Promise<unknown> =>
      verifier.verify(many(count), priority).then(() => order.push(priority));
    const all = [check('client', 3_000), check('peer', 1_500)];
    await setImmediate();
    const left = verifier.waiting();
    all.push(check('proposal', VERIFY_SLICE));
    expect(left).toBe(4_500);
    await Promise.all(all);
    expect(order).toEqual(['proposal', 'peer', 'client']);
  });
});

/** A thread that reports that it is ready, and runs `then` on the first batch. */
const thread = (then: string): URL =>
  new URL(
    `data:text/javascript,${encodeURIComponent(`
      import { parentPort } from 'node:worker_threads';
      parentPort.once('message', batch => { ${then} });
      parentPort.postMessage([]);`)}`,
  );

describe('a thread that fails', () => {
  it.each([
    ['throws', `throw new Error('broken')`, 'Error: broken'],
    ['ends', 'process.exit(0)', 'it ended with 0'],
    ['returns too few verdicts', 'parentPort.postMessage([true])', '1 verdicts on 2 signatures'],
    ['returns too many verdicts', 'parentPort.postMessage([true, true, true])', '3 verdicts on 2 signatures'],
    [
      'answers twice',
      'for (let i = 0; i < 2; i++) parentPort.postMessage([true, true])',
      '2 verdicts on no signatures',
    ],
  ])('because it %s stops the node without a verdict', async (what, then, reason) => {
    const { promise: failed, resolve } = Promise.withResolvers<FaultError>();
    const faulty = await startVerificationPool(1, resolve, thread(then));
    const verifier = createVerifier({ pool: faulty });
    const settled = vi.fn();
    const pending = verifier.verify(many(2), 'client').then(verdicts => {
      settled(verdicts);
      return verdicts;
    });
    expect(await failed).toMatchObject({ code: 'VERIFICATION_FAILED', data: { reason } });
    expect(faulty.freeSlots()).toBe(0);
    const late = verifier.verify(many(2), 'proposal');
    await setImmediate();
    if (what !== 'answers twice') expect(settled).not.toHaveBeenCalled();
    verifier.stop();
    expect(await pending).toEqual(what === 'answers twice' ? [true, true] : null);
    expect(await late).toBeNull();
    await faulty.stop();
  });

  it.each([
    ['is missing', new URL('file:///nowhere/verification-worker.js')],
    ['throws', new URL(`data:text/javascript,throw new Error('broken')`)],
    ['ends', new URL('data:text/javascript,process.exit(0)')],
  ])('at the start because it %s keeps the node from starting', async (_what, file) => {
    const failed = vi.fn();
    await expect(startVerificationPool(WORKERS, failed, file)).rejects.toMatchObject({ code: 'VERIFICATION_FAILED' });
    expect(failed).not.toHaveBeenCalled();
  });

  it('is not reported after the pool was stopped', async () => {
    const failed = vi.fn();
    const ending = await startVerificationPool(1, failed);
    const judged = vi.fn();
    ending.verify(many(VERIFY_SLICE), judged);
    await ending.stop();
    expect(ending.freeSlots()).toBe(0);
    expect(failed).not.toHaveBeenCalled();
    expect(judged).not.toHaveBeenCalled();
  });
});

test.each([
  [1, 0],
  [2, 0],
  [3, 1],
  [4, 2],
  [6, 4],
  [64, 4],
])('on %i cores there are %i verification threads by default', (cores, workers) => {
  expect(verificationWorkers(cores)).toBe(workers);
});
