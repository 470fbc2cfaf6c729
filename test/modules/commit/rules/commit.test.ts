import { describe, expect, test } from 'vitest';
import { createWithTerms } from '../../../../ledger/system/tokens/create-with-terms.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { holdingOf } from '../../../../ledger/system/tokens/token.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { ChainId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { expire } from '../../../../modules/commit/rules/expire.ts';
import { records } from '../../../../modules/commit/rules/record.ts';
import { report } from '../../../../modules/commit/rules/report.ts';
import { COMMIT_MS_MAX, commitId, type Payment, type Terms } from '../../../../modules/commit/rules/terms.ts';
import { vote } from '../../../../modules/commit/rules/vote.ts';
import { callOff } from '../../../../modules/deals/rules/call-off.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { settle } from '../../../../modules/deals/rules/settle.ts';
import {
  alice,
  applyTransactions,
  bob,
  CHAIN_ID,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  manager,
  op,
  stranger,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';

const UNTIL = GENESIS_TIME + 60_000;
const pay = (from: TestAccount, to: TestAccount, amount: bigint, token = 'QRT'): Payment => ({
  from: from.address,
  to: to.address,
  token,
  amount,
});

function start(changes: Partial<Terms> = {}) {
  const { rules, start } = createTestLedger();
  let [state, time] = [start, GENESIS_TIME];
  const terms: Terms = {
    ledger: CHAIN_ID,
    protocol: '2pc',
    name: 'order-1',
    participants: [alice.address, bob.address, clerk.address],
    payments: [pay(alice, bob, 100n), pay(clerk, bob, 20n)],
    until: UNTIL,
    salt: '00'.repeat(16),
    ...changes,
  };
  const id = commitId(terms);
  function send(sender: TestAccount, operation: Operation): string {
    const applied = applyTransactions(rules, state, [transaction(sender, [operation], { validUntil: ++time })], time);
    state = applied.state;
    return verdict(applied.receipts[0]!);
  }
  return {
    id,
    terms,
    send,
    vote: (sender: TestAccount, yes = true) => send(sender, op(vote, { terms, yes })),
    record: () => records.get(state.tree, id),
    /** What alice, bob and the clerk have, and have set aside. */
    money: () =>
      [alice, bob, clerk]
        .map(({ address }) => holdingOf(state.tree, 'QRT', address))
        .map(({ amount, setAside }) => `${amount}+${setAside}`)
        .join(' '),
    nextBlockAt(next: number): void {
      time = next - 1;
    },
  };
}
const UNTOUCHED = '1000+0 0+0 500+0';

describe('2pc', () => {
  test('the last yes commits, and makes the payments', () => {
    const ledger = start();
    expect([ledger.vote(clerk), ledger.vote(alice), ledger.vote(alice), ledger.vote(alice, false)]).toEqual([
      'ok',
      'ok',
      'PARTICIPANT_VOTED',
      'PARTICIPANT_VOTED',
    ]);
    expect([ledger.record()!.outcome, ledger.money()]).toEqual([null, '900+100 0+0 480+20']);
    ledger.nextBlockAt(UNTIL);
    expect(ledger.vote(bob)).toBe('ok');
    expect(ledger.record()).toMatchObject({ outcome: 'committed', signers: [2, 0, 1], decidedBy: expect.any(String) });
    expect(ledger.money()).toBe('900+0 120+0 480+0');
    expect(ledger.send(bob, op(expire, { id: ledger.id }))).toBe('ALREADY_DECIDED');
  });

  test.each(['no', 'late yes', 'expiry'])('a %s aborts for good, and returns the payments', how => {
    const ledger = start();
    ledger.vote(alice);
    if (how !== 'no') ledger.nextBlockAt(UNTIL + 1);
    const sent =
      how === 'expiry' ? ledger.send(manager, op(expire, { id: ledger.id })) : ledger.vote(clerk, how !== 'no');
    expect([sent, ledger.record()!.outcome, ledger.money()]).toEqual(['ok', 'aborted', UNTOUCHED]);
    expect(ledger.vote(bob)).toBe('ALREADY_DECIDED');
  });

  test('nobody can end it early, not through the operations of deals either', () => {
    const ledger = start();
    const { id, send } = ledger;
    expect(send(alice, op(expire, { id }))).toBe('UNKNOWN_COMMIT');
    ledger.vote(alice);
    expect(send(alice, op(callOff, { deal: id }))).toBe('DECIDED_ELSEWHERE');
    expect(send(alice, op(settle, { deal: id, ledger: CHAIN_ID, proof: EMPTY }))).toBe('UNKNOWN_LEDGER');
    expect(send(clerk, op(setAside, { which: { type: 'here', deal: id }, payment: 1 }))).toBe('UNKNOWN_DEAL');
    expect(ledger.vote(manager, false)).toBe('NOT_A_PARTICIPANT');
    ledger.nextBlockAt(UNTIL);
    expect(send(alice, op(expire, { id }))).toBe('BEFORE_DEADLINE');
    expect(ledger.money()).toBe('900+100 0+0 500+0');
  });

  test('votes on different terms do not add up', () => {
    const ledger = start();
    ledger.vote(alice);
    ledger.vote(clerk);
    expect(ledger.send(bob, op(vote, { terms: { ...ledger.terms, name: 'order-2' }, yes: true }))).toBe('ok');
    expect(ledger.record()!.outcome).toBeNull();
  });

  test.each<[string, Partial<Terms>]>([
    ['DEADLINE_TOO_FAR', { until: UNTIL + COMMIT_MS_MAX }],
    ['INSUFFICIENT_BALANCE', { payments: [pay(alice, bob, 600n), pay(alice, clerk, 401n)] }],
    ['UNKNOWN_TOKEN', { payments: [pay(alice, bob, 1n, 'NONE')] }],
    ['MAY_NOT_HOLD', { payments: [pay(alice, stranger, 1n, 'CLUB')] }],
  ])('a participant whose yes is refused with %s can vote no', (code, changes) => {
    const ledger = start(changes);
    const club = {
      token: 'CLUB',
      name: 'Club',
      decimals: 0,
      admins: [alice.address],
      terms: ['membersOnly'],
      members: [],
    } as const;
    expect(ledger.send(alice, op(createWithTerms, club))).toBe('ok');
    expect([ledger.vote(alice), ledger.record(), ledger.vote(alice, false)]).toEqual([code, null, 'ok']);
    expect([ledger.record()!.outcome, ledger.money()]).toEqual(['aborted', UNTOUCHED]);
  });

  test('it does not commit if a payer was frozen after its vote', () => {
    const ledger = start();
    ledger.vote(alice);
    ledger.vote(clerk);
    expect(ledger.send(alice, op(freeze, { token: 'QRT', account: clerk.address }))).toBe('ok');
    expect([ledger.vote(bob), ledger.vote(bob, false), ledger.money()]).toEqual(['ACCOUNT_FROZEN', 'ok', UNTOUCHED]);
  });

  test.each<Partial<Terms>>([
    { ledger: 'other' as ChainId },
    { protocol: '3pc', payments: [] },
    { participants: [], payments: [] },
    { participants: [alice.address, alice.address], payments: [] },
    { payments: [pay(manager, bob, 1n)] },
  ])('invalid terms are refused: %#', changes => {
    expect(start(changes).vote(alice)).toBe('BAD_TERMS');
  });

  test('the largest terms fit into a transaction', () => {
    const others = Array.from({ length: 15 }, (_, i) => testAccount(1, 300 + i));
    const participants = [alice, ...others].map(({ address }) => address);
    const payments = others.slice(0, 8).map(other => pay(alice, other, 1n));
    const ledger = start({ name: 'x'.repeat(128), participants, payments });
    expect(ledger.vote(alice)).toBe('ok');
    ledger.nextBlockAt(UNTIL + 1);
    expect([ledger.send(bob, op(expire, { id: ledger.id })), ledger.money()]).toEqual(['ok', UNTOUCHED]);
  });
});

describe('3pc', () => {
  test('the ledger keeps the first outcome, and who has reported it', () => {
    const { terms, send, record, nextBlockAt } = start({ protocol: '3pc', payments: [] });
    const reporting = (sender: TestAccount, outcome: 'committed' | 'aborted') =>
      send(sender, op(report, { terms, outcome }));
    nextBlockAt(UNTIL + COMMIT_MS_MAX);
    expect(reporting(bob, 'committed')).toBe('ok');
    const { decidedBy } = record()!;
    expect(reporting(bob, 'committed')).toBe('PARTICIPANT_VOTED');
    expect(reporting(alice, 'aborted')).toBe('OTHER_OUTCOME');
    expect(reporting(manager, 'committed')).toBe('NOT_A_PARTICIPANT');
    expect(reporting(alice, 'committed')).toBe('ok');
    expect(record()).toMatchObject({ outcome: 'committed', signers: [1, 0], decidedBy });
  });

  test.each<Partial<Terms>>([{}, { protocol: '3pc' }])('a report decides neither 2pc nor payments: %#', changes => {
    const { terms, send } = start(changes);
    expect(send(alice, op(report, { terms, outcome: 'committed' }))).toBe('BAD_TERMS');
  });
});
