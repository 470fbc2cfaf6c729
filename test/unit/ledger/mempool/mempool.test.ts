import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import type { SelectionResult } from '../../../../ledger/build.ts';
import { identify, pack } from '../../../../ledger/crypto/ids.ts';
import { HELD_REVIEWS_MAX } from '../../../../ledger/mempool/cleanup.ts';
import { MEMPOOL_LIMITS, type MempoolLimits } from '../../../../ledger/mempool/limits.ts';
import { createMempool, type Mempool } from '../../../../ledger/mempool/mempool.ts';
import { TURN_BYTES, TURN_WEIGHT } from '../../../../ledger/mempool/queues.ts';
import { moveAccount } from '../../../../ledger/system/members/move-account.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { ChainId, TransactionId } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { collectGarbage } from '../../../support/garbage-collection.ts';
import {
  alice,
  applyTransactions,
  board,
  bob,
  bulkyOperations,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  manager,
  member,
  type Options,
  op,
  stranger,
  type TestAccount,
  transaction,
} from '../fixtures.ts';

const net = createTestLedger();
const TIME = GENESIS_TIME + 1_000;
const context = createAdmissionContext(net.start, TIME);
const pay = (sender: TestAccount, options: Options = {}) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })], options);
const contextAfter = (...recorded: IdentifiedTransaction[]) =>
  createAdmissionContext(applyTransactions(net.rules, net.start, recorded).state, TIME);
const pool = (limits: Partial<MempoolLimits> = {}) => createMempool(net.rules, { ...MEMPOOL_LIMITS, ...limits });
const admit = (into: Mempool, each: IdentifiedTransaction, now = 0) => {
  const full = into.capacityRefusal(context, each);
  const result = into.admit(now, context, each);
  // `capacityRefusal` must return the same refusal, and null for refusals for other reasons.
  expect(full).toEqual(!result.ok && result.error.code.endsWith('_FULL') ? result.error : null);
  return result.ok ? 'ok' : result.error.code;
};
/** The ids of the transactions that a block with room for `room` transactions takes. */
function takenIds(from: Mempool, room = 1_000): TransactionId[] {
  const ids: TransactionId[] = [];
  const take = (each: IdentifiedTransaction): SelectionResult => {
    if (ids.length === room) return { type: 'full' };
    ids.push(each.id);
    return { type: 'taken' };
  };
  runToCompletion(from.selectTransactions(take));
  return ids;
}
const nothing = 'f'.repeat(64) as TransactionId;
const FULL: [string, string, Partial<MempoolLimits>, TestAccount[]][] = [
  ['the maximum', 'ok', { transactionsMax: 3 }, [alice, alice, alice]],
  ['too many transactions', 'POOL_FULL', { transactionsMax: 2 }, [alice, clerk, stranger]],
  ['too many bytes', 'POOL_FULL', { bytesMax: 2 * pay(alice).size }, [alice, clerk, stranger]],
  ['too many transactions of a sender', 'SENDER_FULL', { senderTransactionsMax: 2 }, [alice, alice, alice]],
  ['too many bytes of a sender', 'SENDER_FULL', { senderBytesMax: 2 * pay(alice).size }, [alice, alice, alice]],
  ['a first transaction above the limit of a sender', 'SENDER_FULL', { senderBytesMax: pay(alice).size - 1 }, [alice]],
  ['a first transaction above the limit of a member', 'MEMBER_FULL', { memberBytesMax: pay(alice).size - 1 }, [alice]],
  ['too many transactions of a member', 'MEMBER_FULL', { memberTransactionsMax: 2 }, [clerk, board, manager]],
  ['too many bytes of a member', 'MEMBER_FULL', { memberBytesMax: 2 * pay(clerk).size }, [clerk, manager, clerk]],
  ['another member while one has reached its limit', 'ok', { memberTransactionsMax: 2 }, [clerk, manager, alice]],
  ['another sender while one has reached its limit', 'ok', { senderTransactionsMax: 2 }, [alice, alice, clerk]],
];

describe('admission', () => {
  it.each<[string, IdentifiedTransaction]>([
    ['ok', pay(alice)],
    ['ok', pay(alice, { after: nothing })],
    ['WRONG_CHAIN', pay(alice, { chainId: 'other' as ChainId })],
    ['UNKNOWN_OPERATION', transaction(alice, [{ kind: 'tokens.steal', payload: new Uint8Array() }])],
    ['EXPIRED', pay(alice, { validUntil: TIME - 1 })],
    ['BEYOND_WINDOW', pay(alice, { validUntil: TIME + 31 * 24 * 3_600_000 })],
    ['UNKNOWN_SENDER', pay(stranger)],
    ['WRONG_KEYS', pay(alice, { keys: clerk.keys })],
  ])('%s', (expected, each) => {
    const waiting = pool();
    expect(admit(waiting, each)).toBe(expected);
    expect([waiting.has(each.id), waiting.transactions, waiting.bytes]).toEqual(
      expected === 'ok' ? [true, 1, each.size] : [false, 0, 0],
    );
    expect(waiting.get(each.id)).toBe(expected === 'ok' ? each : null);
  });

  it.each(FULL)('of %s: %s', (_, expected, limits, senders) => {
    const waiting = pool(limits);
    const verdicts = senders.map(sender => admit(waiting, pay(sender)));
    expect(verdicts).toEqual([...senders.slice(1).map(() => 'ok'), expected]);
  });

  it('limits held transactions to an eighth, so they do not keep others out', () => {
    const waiting = pool({ transactionsMax: 32, senderTransactionsMax: 16 });
    const orphans = [alice, alice, alice, clerk, clerk, bob].map(sender => pay(sender, { after: nothing }));
    const verdicts = orphans.map(each => admit(waiting, each));
    expect(verdicts).toEqual(['ok', 'ok', 'SENDER_FULL', 'ok', 'ok', 'POOL_FULL']);
    expect([waiting.transactions, waiting.ready]).toEqual([4, 0]);
    for (const sender of [alice, clerk, bob]) expect(admit(waiting, pay(sender))).toBe('ok');
    expect([waiting.transactions, waiting.ready]).toEqual([7, 3]);
    // Releasing or removing held transactions makes room for others.
    waiting.onBlockFinal(0, context, [nothing]);
    expect(waiting.ready).toBe(7);
    expect(admit(waiting, pay(alice, { after: 'e'.repeat(64) as TransactionId }))).toBe('ok');
  });

  it('limits the held transactions of all accounts of a member together', () => {
    const waiting = pool({ memberTransactionsMax: 16 });
    const verdicts = [clerk, manager, board, alice].map(sender => admit(waiting, pay(sender, { after: nothing })));
    expect(verdicts).toEqual(['ok', 'ok', 'MEMBER_FULL', 'ok']);
  });

  it.each([
    ['sends another', null],
    ['has one held', nothing],
  ])('counts the transactions of an account for its new member if it %s', (_, after) => {
    const waiting = pool();
    const before = [pay(clerk), pay(clerk, after === null ? {} : { after }), pay(manager)];
    for (const each of before) admit(waiting, each);
    const later = contextAfter(
      transaction(alice, [
        op(moveAccount, { account: clerk.address, member: member('org1'), roles: ['submit'], consents: [] }),
      ]),
    );
    if (after === null) waiting.capacityRefusal(later, pay(clerk));
    else waiting.onBlockFinal(0, later, []);
    const shares = () => ['org1', 'org2'].map(id => waiting.remainingShare(member(id), 100));
    expect([waiting.memberOf(clerk.address), ...shares()]).toEqual(['org1', 48, 49]);
    waiting.onBlockFinal(
      0,
      later,
      before.map(({ id }) => id),
    );
    expect([...shares(), waiting.bytes, takenIds(waiting)]).toEqual([100, 100, 0, []]);
  });

  it('limits the bytes of held transactions, and releases them again', () => {
    const orphan = (sender: TestAccount) => pay(sender, { after: nothing, validUntil: TIME + 5_000 });
    const { size } = orphan(alice);
    const waiting = pool({ bytesMax: 8 * 3 * size, senderBytesMax: 8 * 2 * size });
    for (let round = 0; round < 2; round++) {
      const verdicts = [alice, alice, alice, clerk, clerk].map(sender => admit(waiting, orphan(sender)));
      expect(verdicts).toEqual(['ok', 'ok', 'SENDER_FULL', 'ok', 'POOL_FULL']);
      waiting.onBlockFinal(0, { ...context, time: TIME + 6_001 }, []);
    }
  });

  it('counts only a limited number of transactions of one sender in the backlog', () => {
    const waiting = pool({ senderBacklogMax: 3 });
    const [mine, held] = [[1, 2, 3, 4, 5].map(() => pay(alice)), pay(alice, { after: nothing })];
    for (const each of [...mine, held, pay(clerk)]) expect(admit(waiting, each)).toBe('ok');
    expect([waiting.ready, waiting.backlog, waiting.costBySender(alice.address)]).toEqual([6, 4, 6]);
    const crowds = mine.map(({ id }) => {
      waiting.onBlockFinal(0, context, [id]);
      return waiting.backlog;
    });
    expect(crowds).toEqual([4, 4, 3, 2, 1]);
    waiting.onBlockFinal(0, context, [nothing]);
    expect([waiting.ready, waiting.backlog]).toEqual([2, 2]);
  });

  it('counts a transaction with two signatures twice, except while it is held', () => {
    const waiting = pool();
    const [ready, held] = [pay(board), pay(board, { after: nothing })];
    const figures = () => [
      ...[waiting.readyCost, waiting.backlog, waiting.costBySender(board.address)],
      waiting.remainingShare(member('org2'), 10),
    ];
    for (const each of [ready, held]) admit(waiting, each);
    expect(figures()).toEqual([2, 2, 3, 7]);
    waiting.onBlockFinal(0, context, [nothing]);
    expect(figures()).toEqual([4, 4, 4, 6]);
    waiting.onBlockFinal(0, context, [ready.id, held.id]);
    expect(figures()).toEqual([0, 0, 0, 10]);
  });

  it('takes no more memory than it counts, however large the payloads are when decoded', () => {
    const bulky = () => pack(transaction(alice, bulkyOperations()));
    const memory = () => {
      collectGarbage();
      return process.memoryUsage().heapUsed;
    };
    // Compiles the decoders.
    admit(pool(), bulky());
    const waiting = pool();
    const before = memory();
    for (let i = 0; i < 16; i++) expect(admit(waiting, bulky())).toBe('ok');
    expect(memory() - before).toBeLessThan(waiting.bytes);
  });

  it('determines whether it is full from a number of bytes', () => {
    const waiting = pool({ bytesMax: 1_000 });
    expect([waiting.isFull(1_000), waiting.isFull(1_001)]).toEqual([false, true]);
  });

  it('refuses duplicates of waiting and of recorded transactions', () => {
    const waiting = pool();
    const each = pay(alice);
    expect([admit(waiting, each), admit(waiting, each)]).toEqual(['ok', 'ALREADY_WAITING']);
    const { state } = applyTransactions(net.rules, net.start, [each]);
    const result = pool().admit(0, createAdmissionContext(state, state.header.time + 1), each);
    expect(result).toMatchObject({ ok: false, error: { code: 'DUPLICATE' } });
  });
});

describe('an unverified transaction', () => {
  /** The same transaction with another signature. */
  const signedOtherwise = ({ body, signatures }: IdentifiedTransaction) =>
    identify({
      body,
      signatures: signatures.map(({ key: by }) => ({ key: by, signature: new Uint8Array(64).fill(1) })),
    });

  it('is offered like others, and marked as unverified until its signatures are checked', () => {
    const waiting = pool({ transactionsMax: 2 });
    const [unverified, verified] = [pay(alice), pay(clerk)];
    expect(waiting.admitUnverified(0, context, unverified).ok).toBe(true);
    expect(waiting.admitUnverified(0, context, unverified)).toMatchObject({
      ok: false,
      error: { code: 'ALREADY_WAITING' },
    });
    admit(waiting, verified);
    expect(waiting.admitUnverified(0, context, pay(board))).toMatchObject({ ok: false, error: { code: 'POOL_FULL' } });
    expect(takenIds(waiting)).toEqual([unverified.id, verified.id]);
    expect([unverified.id, verified.id, nothing].map(id => waiting.isSigned(context, id))).toEqual([
      false,
      true,
      false,
    ]);
    expect([unverified, verified, signedOtherwise(verified), pay(board)].map(waiting.hasVerified)).toEqual([
      false,
      true,
      false,
      false,
    ]);
    waiting.applySignatureVerdict(pay(board), true);
    waiting.applySignatureVerdict(unverified, true);
    expect(waiting.hasVerified(unverified)).toBe(true);
  });

  it('is dropped if its signatures are invalid, but a verified one never is', () => {
    const waiting = pool();
    const [unverified, verified] = [pay(alice), pay(clerk)];
    waiting.admitUnverified(0, context, unverified);
    admit(waiting, verified);
    waiting.applySignatureVerdict(signedOtherwise(unverified), false);
    waiting.applySignatureVerdict(verified, false);
    expect(waiting.transactions).toBe(2);
    waiting.applySignatureVerdict(unverified, false);
    expect([waiting.has(unverified.id), waiting.transactions, waiting.bytes]).toEqual([false, 1, verified.size]);
  });

  it('is replaced by a verified one with the same id, and keeps its position if the signatures are equal', () => {
    const waiting = pool({ senderTransactionsMax: 2 });
    const [first, second] = [pay(alice), pay(alice)];
    for (const each of [first, second]) waiting.admitUnverified(0, context, each);
    expect(admit(waiting, first)).toBe('ok');
    expect([first, second].map(waiting.hasVerified)).toEqual([true, false]);
    expect(takenIds(waiting)).toEqual([first.id, second.id]);
    const genuine = signedOtherwise(second);
    expect(admit(waiting, genuine)).toBe('ok');
    expect([waiting.get(second.id), waiting.hasVerified(genuine)]).toEqual([genuine, true]);
    expect([waiting.transactions, waiting.bytes]).toEqual([2, first.size + genuine.size]);
    expect(admit(waiting, second)).toBe('ALREADY_WAITING');
  });
});

describe('the order in which transactions are offered', () => {
  const paymentsOf = (...senders: TestAccount[]) => senders.map(sender => [pay(sender), pay(sender), pay(sender)]);
  /** For each id, the index of the list that has it. */
  const sendersOf = (ids: readonly TransactionId[], lists: readonly IdentifiedTransaction[][]) =>
    ids.map(id => lists.findIndex(list => list.some(each => each.id === id)));

  it('is round robin between members, then between their senders, and by arrival for each sender', () => {
    const waiting = pool();
    const lists = paymentsOf(clerk, manager, alice);
    for (const each of lists.flat()) admit(waiting, each);
    const ids = takenIds(waiting);
    expect(sendersOf(ids, lists)).toEqual([0, 2, 1, 2, 0, 2, 1, 0, 1]);
    expect([ids[0], ids[4], ids[7]]).toEqual(lists[0]!.map(({ id }) => id));
    expect(takenIds(waiting, 2)).toEqual(ids.slice(0, 2));
  });

  it('starts with those whose last turn was longest ago, so that small blocks serve everyone', () => {
    const waiting = pool();
    const lists = paymentsOf(clerk, manager, alice);
    for (const each of lists.flat()) admit(waiting, each);
    const served = lists.flat().map(() => {
      const ids = takenIds(waiting, 1);
      waiting.onBlockFinal(0, context, ids);
      return ids[0]!;
    });
    expect(sendersOf(served, lists)).toEqual([0, 2, 1, 2, 0, 2, 1, 0, 1]);
  });

  it('gives a member fewer turns if its transactions are large', () => {
    const waiting = pool();
    const large = () => transaction(clerk, Array(20).fill(pay(clerk).body.operations[0]));
    expect(Math.floor(large().size / TURN_BYTES)).toBe(2);
    const lists = [[large(), large(), large()], paymentsOf(alice, alice).flat()];
    for (const each of lists.flat()) admit(waiting, each);
    expect(sendersOf(takenIds(waiting), lists)).toEqual([0, 1, 1, 1, 0, 1, 1, 1, 0]);
  });

  it('gives a member fewer turns if its transactions are heavy', () => {
    const waiting = pool();
    const lists = [paymentsOf(clerk).flat(), paymentsOf(alice, alice).flat()];
    for (const each of lists.flat()) admit(waiting, each);
    const ids: TransactionId[] = [];
    runToCompletion(
      waiting.selectTransactions(each => {
        ids.push(each.id);
        const weight = lists[0]!.includes(each) ? 2 * TURN_WEIGHT : TURN_WEIGHT - 1;
        return { type: 'taken', work: { accesses: 1, weight, changes: 0 } };
      }),
    );
    expect(sendersOf(ids, lists)).toEqual([0, 1, 1, 1, 0, 1, 1, 1, 0]);
  });

  it.each([
    ['its sender', clerk],
    ['its member', manager],
  ])('starts with the oldest one that did not fit, even if %s has had a turn since', (_, sender) => {
    const waiting = pool();
    const [other, older, newer, small] = [pay(alice), pay(clerk), pay(bob), pay(sender)];
    [other, older, newer, small].forEach((each, now) => void admit(waiting, each, now));
    const take = (each: IdentifiedTransaction): SelectionResult =>
      each === older || each === newer
        ? { type: 'skipped', reason: { code: 'BLOCK_FULL', concerns: '', transaction: each.id } }
        : { type: 'taken' };
    runToCompletion(waiting.selectTransactions(take));
    waiting.onBlockFinal(9, context, [small.id]);
    expect(takenIds(waiting)).toEqual([older.id, other.id, newer.id]);
    waiting.onBlockFinal(9, context, [older.id]);
    expect(takenIds(waiting)).toEqual([other.id, newer.id]);
  });

  it('stops offering transactions of a sender that has reached its limit, or whose transactions are invalid', () => {
    const waiting = pool();
    for (let i = 0; i < 100; i++) for (const sender of [alice, clerk]) admit(waiting, pay(sender));
    const offers = new Map<string, number>();
    const skip =
      (code: 'SENDER_SHARE_EXCEEDED' | 'WRONG_KEYS') =>
      (each: IdentifiedTransaction): SelectionResult => {
        offers.set(each.body.sender, (offers.get(each.body.sender) ?? 0) + 1);
        if (each.body.sender === clerk.address) return { type: 'taken' };
        return { type: 'skipped', reason: { code, concerns: '', transaction: each.id } };
      };
    runToCompletion(waiting.selectTransactions(skip('SENDER_SHARE_EXCEEDED')));
    expect([...offers.values()]).toEqual([1, 100]);
    offers.clear();
    runToCompletion(waiting.selectTransactions(skip('WRONG_KEYS')));
    expect([...offers.values()]).toEqual([8, 100]);
  });

  it('keeps the order of a sender whose first transaction is postponed', () => {
    const waiting = pool();
    const [first, second, other] = [pay(clerk), pay(clerk), pay(manager)];
    for (const each of [first, second, other]) admit(waiting, each);
    const offered: IdentifiedTransaction[] = [];
    runToCompletion(waiting.selectTransactions(each => ({ type: offered.push(each) === 1 ? 'postponed' : 'taken' })));
    expect(offered).toEqual([first, other]);
  });
});

/** The first of each list, then the second of each, and so on. */
function interleave<T>(lists: readonly (readonly T[])[]): T[] {
  const longest = Math.max(0, ...lists.map(each => each.length));
  return Array.from({ length: longest }, (_, round) => lists.flatMap(each => each.slice(round, round + 1))).flat();
}

/** A reference implementation of the order of short transactions. Maps keep members and senders in line. */
function referenceOrder() {
  const members = new Map<boolean, Map<string, TransactionId[]>>();
  function put<K, V>(line: Map<K, V>, key: K, value: V, isLast: boolean, isEmpty: boolean): void {
    if (isLast || isEmpty) line.delete(key);
    if (!isEmpty) line.set(key, value);
  }
  function change({ body: { sender } }: IdentifiedTransaction, to: (ids: TransactionId[]) => TransactionId[]): void {
    // All other senders belong to one member.
    const owner = sender === alice.address;
    const senders = members.get(owner) ?? new Map<string, TransactionId[]>();
    const before = senders.get(sender) ?? [];
    const ids = to(before);
    const wasServed = ids.length < before.length;
    put(senders, sender, ids, wasServed, ids.length === 0);
    put(members, owner, senders, wasServed, senders.size === 0);
  }
  return {
    add: (each: IdentifiedTransaction) => change(each, ids => [...ids, each.id]),
    remove: (each: IdentifiedTransaction) => change(each, ids => ids.filter(id => id !== each.id)),
    takenIds: (room: number) =>
      interleave([...members.values()].map(senders => interleave([...senders.values()]))).slice(0, room),
  };
}

const action = fc.oneof(
  { weight: 2, arbitrary: fc.record({ type: fc.constant('admit' as const), sender: fc.nat(2) }) },
  {
    weight: 1,
    arbitrary: fc.record({ type: fc.constant('settle' as const), which: fc.array(fc.nat(20), { maxLength: 4 }) }),
  },
  { weight: 1, arbitrary: fc.record({ type: fc.constant('offer' as const), room: fc.nat(12) }) },
);

it('offers transactions in the same order as the reference implementation', async () => {
  await fc.assert(
    fc.property(fc.array(action, { maxLength: 60 }), actions => {
      const waiting = pool();
      const reference = referenceOrder();
      const admitted: IdentifiedTransaction[] = [];
      for (const each of actions) {
        if (each.type === 'admit') {
          const next = pay([alice, clerk, board][each.sender]!);
          expect(admit(waiting, next)).toBe('ok');
          reference.add(next);
          admitted.push(next);
        } else if (each.type === 'settle') {
          const recorded = [...new Set(each.which.flatMap(index => admitted[index] ?? []))];
          waiting.onBlockFinal(
            0,
            context,
            recorded.map(({ id }) => id),
          );
          for (const settled of recorded) reference.remove(settled);
        } else expect(takenIds(waiting, each.room)).toEqual(reference.takenIds(each.room));
      }
      expect(takenIds(waiting)).toEqual(reference.takenIds(1_000));
    }),
    { numRuns: 200 },
  );
});

describe('a transaction that depends on another', () => {
  it('is held back until that one is recorded, and does not trigger blocks', () => {
    const waiting = pool();
    const first = pay(alice);
    const second = pay(clerk, { after: first.id });
    admit(waiting, second, 10);
    expect([waiting.oldestWaitingSince(), takenIds(waiting)]).toEqual([null, []]);
    const { state } = applyTransactions(net.rules, net.start, [first]);
    waiting.onBlockFinal(50, createAdmissionContext(state, state.header.time), [first.id]);
    expect([waiting.oldestWaitingSince(), takenIds(waiting)]).toEqual([50, [second.id]]);
  });

  it('can go into the same block after that one', () => {
    const waiting = pool();
    const first = pay(alice);
    const second = pay(clerk, { after: first.id });
    const third = pay(alice, { after: second.id });
    const fourth = pay(board, { after: second.id });
    for (const each of [fourth, third, second, first]) admit(waiting, each);
    expect(takenIds(waiting)).toEqual([first.id, second.id, fourth.id, third.id]);
    expect(takenIds(waiting, 2)).toEqual([first.id, second.id]);
  });

  it('is ready immediately if that one is recorded already', () => {
    const first = pay(alice);
    const second = pay(clerk, { after: first.id });
    const { state } = applyTransactions(net.rules, net.start, [first]);
    const waiting = pool();
    waiting.admit(0, createAdmissionContext(state, state.header.time + 1), second);
    expect(takenIds(waiting)).toEqual([second.id]);
  });

  it('is dropped if its sender is suspended, however many others are held before it', () => {
    const waiting = pool();
    const orphans = (count: number, sender: TestAccount) =>
      Array.from({ length: count }, () => pay(sender, { after: nothing }));
    const suspended = orphans(3 * HELD_REVIEWS_MAX, clerk);
    for (const each of [...orphans(HELD_REVIEWS_MAX, alice), ...suspended]) admit(waiting, each);
    const later = contextAfter(
      transaction(manager, [op(updateAccount, { account: clerk.address, roles: [], suspended: true })]),
    );
    const dropped = [1, 2, 3].map(() => waiting.onBlockFinal(0, later, []));
    expect(dropped).toEqual([[], suspended.map(({ id }) => id), []]);
    expect(waiting.transactions).toBe(HELD_REVIEWS_MAX);
  });

  it('expires like others, and releases all memory', () => {
    const waiting = pool();
    const second = pay(clerk, { after: nothing, validUntil: TIME + 5_000 });
    admit(waiting, second);
    expect(waiting.onBlockFinal(0, { ...context, time: TIME + 4_000 }, [])).toEqual([]);
    expect(waiting.onBlockFinal(0, { ...context, time: TIME + 6_001 }, [])).toEqual([second.id]);
    expect([waiting.transactions, waiting.bytes]).toEqual([0, 0]);
    waiting.onBlockFinal(0, context, [nothing]);
    expect(waiting.oldestWaitingSince()).toBeNull();
  });
});

describe('after a block has become final', () => {
  it('each transaction expires once, within a second, unless it was recorded', () => {
    const waiting = pool();
    const oldest = pay(alice);
    const [late, first, recorded, second] = [5_000, 1_000, 1_500, 2_000].map(ms =>
      pay(clerk, { validUntil: TIME + ms }),
    );
    for (const each of [oldest, late!, first!, recorded!, second!]) admit(waiting, each);
    waiting.onBlockFinal(0, context, [recorded!.id]);
    const expiredAt = (ms: number) => waiting.onBlockFinal(0, { ...context, time: TIME + ms }, []);
    expect([1_000, 2_000, 2_000, 3_000, 5_000, 6_000].map(expiredAt)).toEqual([
      [],
      [first!.id],
      [],
      [second!.id],
      [],
      [late!.id],
    ]);
  });

  it('a skipped transaction is kept if the one that it depends on may still be recorded', () => {
    const waiting = pool();
    const first = pay(alice);
    const second = pay(clerk, { after: first.id });
    for (const each of [first, second]) admit(waiting, each);
    const left: SelectionResult = {
      type: 'skipped',
      reason: { code: 'BLOCK_FULL', concerns: '1', transaction: second.id },
    };
    runToCompletion(waiting.selectTransactions(each => (each.id === first.id ? { type: 'taken' } : left)));
    // Another block becomes final instead of that one.
    const { state } = applyTransactions(net.rules, net.start, []);
    expect(waiting.onBlockFinal(0, createAdmissionContext(state, state.header.time + 1), [])).toEqual([]);
    expect(takenIds(waiting)).toEqual([first.id, second.id]);
  });

  it('a transaction is kept if only its `validUntil` was too far ahead of that block', () => {
    const waiting = pool();
    const late = pay(alice, { validUntil: TIME + net.rules.limits.offlineWindowMs });
    expect(admit(waiting, late)).toBe('ok');
    expect(waiting.onBlockFinal(0, createAdmissionContext(net.start, TIME - 50), [])).toEqual([]);
    expect(waiting.has(late.id)).toBe(true);
  });

  it('a transaction is kept if it counts as an offline one only at the time of that block', () => {
    const waiting = pool();
    const { windowMs, offlineTransactionsMax } = net.rules.limits;
    const now = TIME + 6 * windowMs;
    const offline = () => pay(alice, { validUntil: now + 2 * windowMs });
    const [ordinary, excess] = [pay(alice, { validUntil: now + 1_000 }), offline()];
    for (const each of [excess, ordinary]) admit(waiting, each);
    const full = contextAfter(...Array.from({ length: offlineTransactionsMax }, offline));
    expect(waiting.onBlockFinal(now, full, [])).toEqual([excess.id]);
  });

  it('recorded transactions are dropped', () => {
    const waiting = pool();
    const [mine, theirs] = [pay(alice), pay(alice)];
    admit(waiting, mine, 5);
    admit(waiting, theirs, 7);
    expect(waiting.oldestWaitingSince()).toBe(5);
    expect(waiting.onBlockFinal(9, context, [mine.id, nothing])).toEqual([]);
    expect([waiting.oldestWaitingSince(), waiting.has(mine.id), waiting.transactions]).toEqual([7, false, 1]);
  });

  it('transactions that no block can record any more are dropped if they are the oldest or were skipped', () => {
    const waiting = pool();
    const old = [pay(clerk), pay(clerk), pay(clerk)];
    for (const each of [old[0]!, pay(alice), old[1]!, old[2]!]) admit(waiting, each, 5);
    const rotation = transaction(clerk, [op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } })]);
    const { state } = applyTransactions(net.rules, net.start, [rotation]);
    const later = createAdmissionContext(state, state.header.time);
    expect(waiting.onBlockFinal(9, later, [rotation.id])).toEqual([old[0]!.id]);
    const take = (each: IdentifiedTransaction): SelectionResult =>
      each.id === old[2]!.id || each.id === old[1]!.id
        ? { type: 'skipped', reason: { code: 'WRONG_KEYS', concerns: '', transaction: each.id } }
        : { type: 'taken' };
    runToCompletion(waiting.selectTransactions(take));
    expect(waiting.onBlockFinal(9, later, [])).toEqual([old[1]!.id, old[2]!.id]);
    expect(waiting.transactions).toBe(1);
  });

  it('transactions that were dropped while a block was built are not checked again', () => {
    const waiting = pool();
    const payments = [pay(alice), pay(alice)];
    for (const each of payments) admit(waiting, each);
    const skip = ({ id: transaction }: IdentifiedTransaction): SelectionResult => {
      return { type: 'skipped', reason: { code: 'WRONG_KEYS', concerns: '', transaction } };
    };
    const offers = waiting.selectTransactions(skip);
    offers.next();
    const recorded = payments.map(({ id }) => id);
    waiting.onBlockFinal(0, context, recorded);
    runToCompletion(offers);
    expect(waiting.onBlockFinal(0, context, [])).toEqual([]);
  });

  it('a recorded transaction is not reported as dropped, even if a block had skipped it', () => {
    const waiting = pool();
    const each = pay(alice, { validUntil: TIME + 5_000 });
    admit(waiting, each);
    const reason = { code: 'BLOCK_FULL', concerns: '1', transaction: each.id } as const;
    runToCompletion(waiting.selectTransactions(() => ({ type: 'skipped', reason })));
    expect(waiting.onBlockFinal(0, context, [each.id])).toEqual([]);
    expect(waiting.onBlockFinal(0, { ...context, time: TIME + 6_001 }, [])).toEqual([]);
  });

  it('a sender can add a transaction for each one that was recorded', () => {
    const waiting = pool({ senderTransactionsMax: 2, senderBytesMax: 2 * pay(alice).size });
    const all = Array.from({ length: 6 }, () => pay(alice));
    all.forEach((each, i) => {
      expect(admit(waiting, each)).toBe('ok');
      waiting.onBlockFinal(
        0,
        context,
        all.slice(i - 1, i).map(({ id }) => id),
      );
    });
  });

  it('all counters are back at zero when the pool is empty', () => {
    const waiting = pool({ transactionsMax: 10, memberTransactionsMax: 5, senderTransactionsMax: 5 });
    for (let round = 0; round < 20; round++) {
      const all = Array.from({ length: 10 }, (_, i) => pay(i % 2 === 0 ? alice : clerk));
      expect(all.map(each => admit(waiting, each))).toEqual(all.map(() => 'ok'));
      expect(admit(waiting, pay(board))).toBe('POOL_FULL');
      waiting.onBlockFinal(
        0,
        context,
        all.map(each => each.id),
      );
      expect([waiting.transactions, waiting.bytes, waiting.oldestWaitingSince()]).toEqual([0, 0, null]);
    }
  });
});
