/** Submissions that the intake must not take at face value: new signatures for a known id, and costly payloads. */

import { setImmediate } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, test, vi } from 'vitest';
import { engines } from '../../../../consensus/registry.ts';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { encodeTransaction, type IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { Intake } from '../../../../node/intake/intake.ts';
import { type OutcomePorts, RECEIPTS_LENGTH_MAX } from '../../../../node/intake/outcomes.ts';
import { SLICE_BYTES } from '../../../../node/intake/pipeline.ts';
import { SHARED_BYTES_MAX } from '../../../../node/intake/submissions.ts';
import { transactionBatch } from '../../../../node/intake/transaction-batches.ts';
import { canTrustMembers } from '../../../../node/signatures/client-signatures.ts';
import { createVerifier } from '../../../../node/signatures/verifier.ts';
import { outcomeOf } from '../../../support/modules.ts';
import { callSlices, testScheduler } from '../../../support/scheduler.ts';
import {
  alice,
  applyTransactions,
  board,
  bob,
  bulkyOperations,
  clerk,
  createTestLedger,
  key,
  op,
  transaction,
} from '../../ledger/fixtures.ts';
import { useFastClock } from '../fast-clock.ts';
import { unpaced } from './unpaced.ts';

const pay = [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })];

/** A node that does not lead, and takes every signature for valid. */
function node(engine = 'pbft', finalReceipt: OutcomePorts['finalReceipt'] = () => null) {
  const { rules, start } = createTestLedger();
  let state = start;
  const pool = createMempool(rules);
  const broadcasts: Bytes[] = [];
  const admissionContext = () => createAdmissionContext(state, state.header.time + 1);
  const ports = {
    rules,
    pool,
    admissionContext,
    verifier: createVerifier({ verifyEach: claims => claims.map(() => true) }),
    now: () => 0,
    arrived() {},
  };
  const pacer = unpaced();
  const clients = new Intake({
    outcomeOf,
    trustsMembers: canTrustMembers(engines.get(engine)!.spec.certificate),
    isLeader: () => false,
    repeated() {},
    scheduler: testScheduler(),
    ...ports,
    backlogMax: () => 1_000,
    pacer,
    rejected() {},
    isSyncing: () => false,
    finalReceipt,
    blockTimeRange: () => ({ from: 0, until: state.header.time }),
    broadcast: bytes => broadcasts.push(bytes),
  });
  return {
    pool,
    broadcasts,
    clients,
    pacer,
    verifier: ports.verifier,
    submit: (...all: IdentifiedTransaction[]) => clients.submit(all.map(encodeTransaction)),
    takeBatch: (each: IdentifiedTransaction) =>
      clients.takeBatch(encode(transactionBatch, [encodeTransaction(each)]), key(200)),
    /** Returns the ids that the pool drops. */
    record(each: IdentifiedTransaction) {
      ({ state } = applyTransactions(rules, state, [each]));
      return pool.onBlockFinal(0, admissionContext(), [each.id]);
    },
  };
}

describe('a waiting transaction that is signed again', () => {
  /** The pool checks only the oldest transaction after a block. */
  const older = transaction(alice, pay);
  const body = { salt: 1_000 };
  const [withOldKey, withNewKey] = [
    transaction(clerk, pay, body),
    transaction(clerk, pay, { ...body, keys: [key(77)] }),
  ];
  const rotation = transaction(clerk, [op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } })]);

  it('is replaced and sent on if the account has other keys by now', async () => {
    const { pool, broadcasts, submit, record } = node();
    await submit(older, withOldKey);
    record(rotation);
    expect(await submit(withOldKey)).toMatchObject([{ fault: { code: 'WRONG_KEYS' } }]);
    expect(await submit(withNewKey)).toEqual([{ type: 'admitted', id: withOldKey.id }]);
    expect(broadcasts).toEqual([older, withOldKey, withNewKey].map(encodeTransaction));
    expect(record(older)).toEqual([]);
    expect([pool.hasVerified(withNewKey), pool.ready, pool.bytes]).toEqual([true, 1, withNewKey.size]);
  });

  it.each(['pbft', 'raft'])('is then replaced by the other nodes too, under %s', async engine => {
    const { pool, submit, takeBatch, record } = node(engine);
    await submit(older, withOldKey);
    record(rotation);
    expect(await takeBatch(withNewKey)).toBe('accept');
    expect(await takeBatch(withOldKey)).toBe('ignore');
    expect(pool.hasVerified(withNewKey)).toBe(true);
  });

  it('stays as it is while its signatures are by the keys of the account', async () => {
    const { pool, broadcasts, submit, takeBatch } = node();
    const signedBy = (from: number) => transaction(board, pay, { ...body, keys: board.keys.slice(from, from + 2) });
    const [first, second] = [signedBy(0), signedBy(1)];
    await submit(first);
    expect(await submit(second)).toEqual([{ type: 'admitted', id: first.id }]);
    expect(await takeBatch(second)).toBe('ignore');
    expect([pool.hasVerified(first), broadcasts.length]).toEqual([true, 1]);
  });
});

test.each(['before', 'during'])(
  'copies of a transaction that became final %s a request get a bounded length of receipts',
  async when => {
    const [copy, fresh] = [transaction(clerk, pay), transaction(alice, pay)];
    const events = [{ kind: 'kv.put', attributes: { key: 'x'.repeat(RECEIPTS_LENGTH_MAX / 2) } }];
    const receipt = { transaction: copy.id, succeeded: true, operation: 0, code: '', concerns: '', events };
    const finalReceipt = vi.fn(() => ({ receipt, height: 1, index: 0 }));
    const { submit, record } = node('pbft', finalReceipt);
    if (when === 'before') record(copy);
    const answers = submit(copy, copy, copy, fresh, copy);
    if (when === 'during') record(copy);
    const [final, busy] = [{ type: 'final' }, { fault: { code: 'BUSY' } }];
    expect(await answers).toMatchObject([final, final, busy, { type: 'admitted', id: fresh.id }, busy]);
    expect(finalReceipt).toHaveBeenCalledTimes(2);
    expect(await submit(copy)).toMatchObject([final]);
  },
);

test('a late refusal that needs no receipt does not wait for other callers', async () => {
  const { submit, record } = node();
  const shouldYield = vi.spyOn(callSlices(), 'shouldYield');
  onTestFinished(() => shouldYield.mockRestore());
  const answers = submit(transaction(clerk, pay));
  // By now it was checked, and waits for its signature.
  await Promise.resolve();
  record(transaction(clerk, [op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } })]));
  expect(await answers).toMatchObject([{ fault: { code: 'WRONG_KEYS' } }]);
  expect(shouldYield).not.toHaveBeenCalled();
});

test('the payloads of a large request are decoded in slices, between which other work runs', async () => {
  const { pool, submit } = node();
  const request = Array.from({ length: 15 }, () => transaction(clerk, bulkyOperations()));
  const decoded = vi.spyOn(pool, 'capacityRefusal');
  // Each transaction takes ten milliseconds.
  const start = performance.now();
  useFastClock(() => start + 10 * decoded.mock.calls.length);
  const answers = submit(...request);
  const counts = new Set([decoded.mock.calls.length]);
  for (let turn = 0; turn < 5; turn++) counts.add(await setImmediate().then(() => decoded.mock.calls.length));
  const inSlice = Math.ceil(SLICE_BYTES / request[0]!.size);
  expect([...counts]).toEqual([inSlice, 2 * inSlice, request.length]);
  expect(await answers).toEqual(request.map(({ id }) => ({ type: 'admitted', id })));
});

test('a small request lets other work run too, if its senders have to be read from a slow disk', async () => {
  const { pool, submit } = node();
  const request = Array.from({ length: 40 }, () => transaction(clerk, bulkyOperations().slice(0, 1)));
  const checked = vi.spyOn(pool, 'capacityRefusal');
  const start = performance.now();
  useFastClock(() => start + 4 * checked.mock.calls.length);
  const answers = submit(...request);
  expect(checked.mock.calls.length).toBeLessThan(20);
  expect(await answers).toEqual(request.map(({ id }) => ({ type: 'admitted', id })));
});

test('other work runs between the look-ups of unknown predecessors', async () => {
  const finalReceipt = vi.fn(() => null);
  const { submit } = node('pbft', finalReceipt);
  const request = Array.from({ length: 40 }, () => transaction(clerk, pay, { after: transaction(alice, pay).id }));
  const start = performance.now();
  useFastClock(() => start + 10 * finalReceipt.mock.calls.length);
  const answers = submit(...request);
  await setImmediate();
  expect(finalReceipt.mock.calls.length).toBeLessThan(request.length / 2);
  expect(await answers).toEqual(request.map(({ id }) => ({ type: 'admitted', id })));
});

test('requests that pause while they are checked count against the backlog', async () => {
  const { pool, submit } = node();
  const payments = (count: number) => Array.from({ length: count }, () => transaction(clerk, pay));
  const checked = vi.spyOn(pool, 'capacityRefusal');
  const start = performance.now();
  useFastClock(() => start + checked.mock.calls.length);
  const paused = [submit(...payments(600)), submit(...payments(600))];
  expect(await submit(...payments(1))).toMatchObject([{ fault: { code: 'BUSY' } }]);
  await Promise.all(paused);
  expect(pool.ready).toBe(1_200);
});

describe('single transactions that arrive together', () => {
  const payments = (count: number, from = 0) =>
    Array.from({ length: count }, (_, i) => transaction(alice, pay, { salt: 5_000 + from + i }));
  const admitted = ({ id }) => [{ type: 'admitted', id }];

  function setUp(finalReceipt?) {
    const own = node('pbft', finalReceipt);
    const verify = vi.spyOn(own.verifier, 'verify');
    return {
      ...own,
      verify,
      single: (each, caller) => own.clients.submit([encodeTransaction(each)], caller),
      /** The caller and the number of signatures of each verification. */
      jobs: () =>
        verify.mock.calls.map(([claims, , caller]) => [typeof caller === 'symbol' ? 'shared' : caller, claims.length]),
    };
  }

  it('are verified together, and each caller gets its own answer', async () => {
    const { clients, single, verify, jobs, pool } = setUp();
    const [first, forged, last] = payments(3);
    verify.mockResolvedValueOnce([true, false, true]);
    const answers = [
      single(first, 'a'),
      clients.submit([Uint8Array.of(1)], 'b'),
      single(forged, 'c'),
      single(last, 'd'),
    ];
    expect(await Promise.all(answers)).toMatchObject([
      admitted(first),
      [{ fault: { code: 'MALFORMED_TRANSACTION' } }],
      [{ fault: { code: 'BAD_SIGNATURE', data: { id: forged.id } } }],
      admitted(last),
    ]);
    expect(jobs()[0]).toEqual(['shared', 3]);
    expect(pool.transactions).toBe(2);
  });

  it('queue as those of their caller if it sends several, or a large one, or one with several signatures', async () => {
    const { single, jobs } = setUp();
    const large = transaction(alice, Array(SHARED_BYTES_MAX / 32).fill(pay[0]));
    const all = [...payments(5), large, transaction(board, pay, { keys: board.keys.slice(0, 2) })];
    const callers = ['a', 'many', 'many', 'b', 'many', 'large', 'board'];
    expect(await Promise.all(all.map((each, i) => single(each, callers[i])))).toEqual(all.map(admitted));
    expect(jobs()).toEqual([
      ['shared', 2],
      ['many', 3],
      ['large', 1],
      ['board', 2],
    ]);
  });

  it('leave a caller one place in the shared queue, which its later ones do not overtake', async () => {
    const { single, clients, verify, jobs, broadcasts } = setUp();
    const all = payments(5);
    const verdicts = Promise.withResolvers();
    verify.mockReturnValueOnce(verdicts.promise);
    const waiting = [single(all[0], 'a')];
    await setImmediate();
    waiting.push(single(all[1], 'a'));
    await setImmediate();
    waiting.push(clients.submit(all.slice(2, 4).map(encodeTransaction), 'a'));
    await setImmediate();
    verdicts.resolve([true]);
    await Promise.all(waiting);
    await single(all[4], 'a');
    expect(jobs().map(([caller]) => caller)).toEqual(['shared', 'a', 'a', 'shared']);
    expect(broadcasts).toEqual(all.map(encodeTransaction));
  });

  it('stay in order with the batches of their caller', async () => {
    const { single, clients, broadcasts } = setUp();
    const all = payments(4);
    await Promise.all([
      single(all[0], 'a'),
      clients.submit(all.slice(1, 3).map(encodeTransaction), 'a'),
      single(all[3], 'a'),
    ]);
    expect(broadcasts).toEqual(all.map(encodeTransaction));
  });

  it('share no queue while the link is full', async () => {
    const { single, pacer, jobs } = setUp();
    vi.spyOn(pacer, 'isFull').mockReturnValue(true);
    await Promise.all(payments(2).map((each, caller) => single(each, caller)));
    expect(jobs().map(([caller]) => caller)).toEqual([0, 1]);
  });

  it('each get their receipt, however long those of the others are', async () => {
    const [copy] = payments(1);
    const events = [{ kind: 'kv.put', attributes: { key: 'x'.repeat(RECEIPTS_LENGTH_MAX) } }];
    const receipt = { transaction: copy.id, succeeded: true, operation: 0, code: '', concerns: '', events };
    const { single, record } = setUp(() => ({ receipt, height: 1, index: 0 }));
    record(copy);
    const answers = await Promise.all(['a', 'b', 'c'].map(caller => single(copy, caller)));
    expect(answers.flat().map(({ type }) => type)).toEqual(['final', 'final', 'final']);
  });

  it('all fail if the node does, and leave nothing counted', async () => {
    const { single, verify, jobs } = setUp();
    verify.mockRejectedValueOnce(new Error('broken'));
    const results = await Promise.allSettled(payments(2).map((each, caller) => single(each, caller)));
    expect(results.map(({ status }) => status)).toEqual(['rejected', 'rejected']);
    await single(payments(1, 2)[0], 0);
    expect(jobs().at(-1)).toEqual(['shared', 1]);
  });
});
