import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, vi } from 'vitest';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import type { FinalReceipt } from '../../../../ledger/types/receipt.ts';
import { encodeTransaction, type IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { createFinality, type FinalityPorts } from '../../../../node/agreement/finality.ts';
import { nextBlockTime } from '../../../../node/clock.ts';
import { createFinalityWaiters } from '../../../../node/intake/finality-waiters.ts';
import { Intake, type IntakePorts } from '../../../../node/intake/intake.ts';
import type { Admission } from '../../../../node/intake/outcomes.ts';
import { blockTimeRange, type SubmitterPorts, submitter } from '../../../../node/rpc/adapters.ts';
import { createVerifier } from '../../../../node/signatures/verifier.ts';
import type { Store } from '../../../../node/storage/store.ts';
import { outcomeOf } from '../../../support/modules.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { alice, bob, createTestLedger, key, op, transaction } from '../../ledger/fixtures.ts';
import { useFastClock } from '../fast-clock.ts';
import { unpaced } from './unpaced.ts';

/**
 * Creates a node, and a payment that it has never seen. The payment has expired by the node's clock, unless the clock
 * is set to `at`.
 */
function node(ports: Partial<IntakePorts> = {}, at?: Millis) {
  const { chain, rules, start } = createTestLedger();
  const { time } = start.header;
  const validUntil = time + rules.limits.windowMs;
  const late = transaction(alice, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })], { validUntil });
  const now = () => at ?? validUntil + 1;
  const pool = createMempool(rules);
  const intake = new Intake({
    outcomeOf,
    scheduler: testScheduler(),
    ...{
      rules,
      pool,
      verifier: createVerifier({ verifyEach: claims => claims.map(() => true) }),
      now,
      backlogMax: () => 100,
    },
    ...{
      admissionContext: () => createAdmissionContext(chain.final, nextBlockTime(chain.final, now)),
      finalReceipt: () => null,
      isSyncing: () => false,
    },
    blockTimeRange: () => ({ from: 0, until: chain.final.header.time }),
    broadcast() {},
    arrived() {},
    rejected() {},
    pacer: unpaced(),
    ...ports,
  });
  const waiters = createFinalityWaiters(100);
  const finality = createFinality({
    ...{
      chain,
      pool,
      finalityWaiters: waiters,
      now,
      succession: () => null,
      certified() {},
      applied() {},
      finalised() {},
    },
    store: { commit: async () => {} },
    fatal: (error: unknown) => expect.fail(String(error)),
  } satisfies FinalityPorts);
  /** Adds a block, and makes it final unless `isFinal` is false. */
  async function record(
    time: Millis,
    transactions: readonly IdentifiedTransaction[] = [],
    isFinal = true,
  ): Promise<void> {
    const { block } = chain.build(sourceOf(transactions), {
      parent: chain.head.id,
      time,
      proposer: key(100),
      seal: EMPTY,
    })!;
    await finality.adopt(block.id, isFinal ? block.header.height : chain.final.header.height, null);
  }
  const api = submitter({
    rules,
    chain,
    cache: { reads: 0 },
    pool,
    intake,
    waiters,
    now,
    scheduler: testScheduler(),
  } satisfies SubmitterPorts);
  return { rules, chain, pool, late, validUntil, time, record, api };
}

const codeOf = (answer: Admission): string => (answer.type === 'refused' ? answer.fault.code : answer.type);
const { late, validUntil, rules, time } = node();
/** The earliest time of a block that could contain the payment, as one that was signed offline. */
const EARLIEST = validUntil - rules.limits.offlineWindowMs;
const receipt = { transaction: late.id, succeeded: true, operation: 0, code: '', concerns: '', events: [] };
const FINAL: FinalReceipt = { receipt, height: 1, index: 0 };

/** Submits the payment to a node with final blocks of these times, and returns the answer. */
async function answerOf({ from = 0, until = validUntil, isSyncing = false }, final: FinalReceipt | null = null) {
  const { api } = node({
    finalReceipt: () => final,
    blockTimeRange: () => ({ from, until }),
    isSyncing: () => isSyncing,
  });
  const [answer] = await api.submit([encodeTransaction(late)], null);
  return codeOf(answer!);
}

describe('a client that submits an expired payment', () => {
  it.each([
    [
      'is told NOT_FINAL_YET while a block of its time may still become final',
      'NOT_FINAL_YET',
      { until: validUntil - 1 },
    ],
    [
      'is told SYNCING while this node has yet to fetch such a block',
      'SYNCING',
      { until: validUntil - 1, isSyncing: true },
    ],
    ['is told EXPIRED once a later block is final', 'EXPIRED', { until: validUntil, isSyncing: true }],
    ['is told PRUNED if a block that could contain it was deleted', 'PRUNED', { from: EARLIEST + 1 }],
    ['is told EXPIRED if the node has all blocks that could contain it', 'EXPIRED', { from: EARLIEST }],
  ])('%s', async (_what, code, blocks) => {
    expect(await answerOf(blocks)).toBe(code);
  });

  it('is told EXPIRED if it gave the time in seconds, by a node that has all blocks', async () => {
    const store = { oldest: 0, header: () => null } satisfies Partial<Store> as unknown as Store;
    const { api, chain } = node({ blockTimeRange: () => blockTimeRange(store, chain.final) });
    const operation = op(transfer, { token: 'QRT', to: bob.address, amount: 1n });
    const inSeconds = transaction(alice, [operation], { validUntil: Math.floor(validUntil / 1_000) });
    const [answer] = await api.submit([encodeTransaction(inSeconds)], null);
    expect(codeOf(answer!)).toBe('EXPIRED');
  });

  it('gets the receipt if the payment was recorded', async () => {
    expect(await answerOf({}, FINAL)).toBe('final');
  });

  it('is told EXPIRED while it waits, as soon as a later block is final', async () => {
    const { pool, chain, api, record } = node();
    expect(pool.admit(0, createAdmissionContext(chain.final, time + 1), late).ok).toBe(true);
    const waited = api.wait(late.id, 60_000, new AbortController().signal, null);
    await record(validUntil);
    expect(codeOf(await waited)).toBe('EXPIRED');
    // The node has dropped the transaction, and no longer knows until when it was valid.
    expect(codeOf(await api.wait(late.id, 1, new AbortController().signal, null))).toBe('admitted');
  });
});

it('a transaction that is waited for is looked up in the store only once it has left the pool', async () => {
  const finalReceipt = vi.fn(() => FINAL);
  const { api, record } = node({ finalReceipt }, time + 1);
  const wait = async () => codeOf(await api.wait(late.id, 1, new AbortController().signal, null));
  await api.submit([encodeTransaction(late)], null);
  expect(await wait()).toBe('admitted');
  expect(finalReceipt).not.toHaveBeenCalled();
  await record(time + 1, [late]);
  expect(await wait()).toBe('final');
});

describe('a transaction that names a recorded one as `after`', () => {
  const { windowMs } = rules.limits;
  const RECORDED_AT = time + 1;
  const FORGOTTEN_AT = RECORDED_AT + windowMs + 1;
  const payment = op(transfer, { token: 'QRT', to: bob.address, amount: 1n });
  const following = (after: IdentifiedTransaction) =>
    transaction(alice, [payment], { after: after.id, validUntil: FORGOTTEN_AT + 3 * windowMs });
  const next = following(late);
  const bytes = encodeTransaction(next);
  const fault = { code: 'EXPIRED', hint: expect.stringContaining('without `after`'), data: { after: late.id } };

  /** A node that has recorded the first transaction, and by whose clock the ledger has just forgotten that. */
  async function later(ports: Partial<IntakePorts> = {}) {
    const instance = node({ finalReceipt: id => (id === late.id ? FINAL : null), ...ports }, FORGOTTEN_AT);
    await instance.record(RECORDED_AT, [late]);
    return instance;
  }

  it('is refused with EXPIRED once the ledger has forgotten that one, and is not passed on', async () => {
    const broadcast = vi.fn();
    const { api, pool, record } = await later({ broadcast });
    await record(FORGOTTEN_AT);
    expect(await api.submit([bytes], null)).toMatchObject([{ fault }]);
    expect(await api.simulate(bytes, null)).toMatchObject({ error: fault });
    expect(pool.transactions).toBe(0);
    expect(broadcast).not.toHaveBeenCalled();
  });

  it('is pending while a block with an earlier time may record it, and EXPIRED after that', async () => {
    const { api, record } = await later();
    const answers = async () => [
      ...(await api.submit([bytes], null)),
      await api.wait(next.id, 1, new AbortController().signal, null),
    ];
    await record(FORGOTTEN_AT - 1);
    expect((await answers()).map(codeOf)).toEqual(['admitted', 'admitted']);
    await record(FORGOTTEN_AT);
    expect(await answers()).toMatchObject([{ fault }, { fault }]);
  });

  it('is not told EXPIRED if it is recorded itself while its signatures are verified', async () => {
    const verifier = createVerifier({ verifyEach: claims => claims.map(() => true) });
    const { api, record } = await later({ verifier });
    const { verify } = verifier;
    vi.spyOn(verifier, 'verify').mockImplementation(async (...all) => {
      await record(FORGOTTEN_AT - 1, [next]);
      await record(FORGOTTEN_AT);
      return verify(...all);
    });
    expect((await api.submit([bytes], null)).map(codeOf)).toEqual(['PRUNED']);
  });

  it('is pending on a node that does not have the block of that one', async () => {
    const { api, record } = await later({ finalReceipt: () => null });
    await record(FORGOTTEN_AT);
    expect((await api.submit([bytes], null)).map(codeOf)).toEqual(['admitted']);
  });

  it('causes no lookup in the store if that one is recent, in the pool or just before it in the request', async () => {
    const finalReceipt = vi.fn(() => null);
    const { api } = await later({ finalReceipt });
    const third = following(next);
    const answers = [
      ...(await api.submit([next, third].map(encodeTransaction), null)),
      ...(await api.submit([encodeTransaction(following(third))], null)),
    ];
    expect(answers.map(codeOf)).toEqual(['admitted', 'admitted', 'admitted']);
    expect(finalReceipt).not.toHaveBeenCalled();
  });
});

describe('a recorded transaction', () => {
  /** Returns the answers to submitting the transaction, waiting for it and simulating it. */
  const answersOf = async ({ api }: ReturnType<typeof node>) => {
    const bytes = encodeTransaction(late);
    const [sent] = await api.submit([bytes], null);
    const tried = await api.simulate(bytes, null);
    return [
      sent!,
      await api.wait(late.id, 1, new AbortController().signal, null),
      { type: 'refused', fault: !tried.ok && tried.error },
    ];
  };

  it.each([1, 1 + rules.limits.windowMs])(
    'in a block that this node does not have is answered with PRUNED, %i ms later',
    async ms => {
      const instance = node({}, time + ms);
      await instance.record(time + 1, [late]);
      const fault = {
        code: 'PRUNED',
        hint: expect.stringContaining('do not sign a new transaction'),
        data: { id: late.id },
      };
      expect(await answersOf(instance)).toMatchObject([0, 1, 2].map(() => ({ type: 'refused', fault })));
    },
  );

  it('is answered with its receipt in every case', async () => {
    const instance = node({ finalReceipt: () => FINAL }, time + 1);
    await instance.record(time + 1, [late]);
    const fault = { code: 'DUPLICATE', data: { receipt: { transaction: late.id, height: 1 } } };
    expect(await answersOf(instance)).toMatchObject([{ final: FINAL }, { final: FINAL }, { fault }]);
  });

  it('in a block that is not final is answered with NOT_FINAL_YET when it is simulated', async () => {
    const instance = node({}, time + 1);
    await instance.record(time + 1, [late], false);
    expect(await instance.api.simulate(encodeTransaction(late), null)).toMatchObject({
      error: { code: 'NOT_FINAL_YET' },
    });
  });
});

it('lets other work run while it answers the calls that waited for dropped transactions', async () => {
  const finalReceipt = vi.fn(() => null);
  const { api, late, record } = node({ finalReceipt }, time);
  await api.submit([encodeTransaction(late)], null);
  const waits = Array.from({ length: 50 }, () => api.wait(late.id, 60_000, new AbortController().signal, null));
  const since = performance.now();
  useFastClock(() => since + 10 * finalReceipt.mock.calls.length);
  await record(validUntil + 2_000);
  await setImmediate();
  expect(finalReceipt.mock.calls.length).toBeLessThan(10);
  expect(new Set((await Promise.all(waits)).map(codeOf))).toEqual(new Set(['EXPIRED']));
});
