import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { check } from '../../../../ledger/system/kv/check.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { ABSENT, type Condition, isKey, TTL_MS_MAX, valueAt } from '../../../../ledger/system/kv/key-value.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import {
  alice,
  applyTransactions,
  bob,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  manager,
  op,
  runTransactions,
  type TestAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';

const putting = (key: string, text = 'x', condition: Condition | null = null, ttlMs: number | null = null) =>
  op(put, { key, value: utf8(text), ttlMs, condition });
const removing = (key: string, condition: Condition | null = null) => op(remove, { key, condition });
const checking = (key: string, condition: Condition) => op(check, { key, condition });
const created = (revision: number): Condition => ({ type: 'created', revision });
const changed = (revision: number): Condition => ({ type: 'changed', revision });

/**
 * The clerk and the manager belong to org2, Alice to org0, and Bob to org1. Alice and Bob are administrators. Blocks
 * are 100 ms apart.
 */
const TABLE: readonly [string, string, TestAccount, Operation, ...(readonly [TestAccount, Operation])[]][] = [
  ['put', 'ok', clerk, putting('dock')],
  ['put over the own value', 'ok', clerk, putting('dock'), [clerk, putting('dock')]],
  ['put over the value of an account of the same member', 'ok', clerk, putting('dock'), [manager, putting('dock')]],
  ['put over the value of another member', 'KEY_HELD', clerk, putting('dock'), [alice, putting('dock')]],
  ['put over any value as administrator', 'ok', alice, putting('dock'), [clerk, putting('dock')]],
  ['put under the name of the own member', 'ok', clerk, putting('org2/price')],
  ['put under the name of another member', 'KEY_RESERVED', clerk, putting('org1/price')],
  ['put under the name of an unknown member', 'ok', clerk, putting('org9/price')],
  ['put under a key that equals a member’s id but has no slash', 'ok', clerk, putting('org1')],
  [
    'put over the value of another member under the own name',
    'ok',
    clerk,
    putting('org2/price'),
    [alice, putting('org2/price')],
  ],
  ['put under the own address', 'ok', clerk, putting(`${clerk.address}/once/rent`)],
  [
    'put under the address of another account of the same member',
    'KEY_RESERVED',
    manager,
    putting(`${clerk.address}/once/rent`),
  ],
  [
    'put an idempotency key of another account as administrator',
    'KEY_RESERVED',
    alice,
    putting(`${clerk.address}/once/rent`),
  ],
  ['put under the address of another account as administrator', 'ok', alice, putting(`${clerk.address}/note`)],
  ['put an absent key if absent', 'ok', clerk, putting('dock', 'x', ABSENT)],
  ['put an existing key if absent', 'CONDITION_FAILED', clerk, putting('dock', 'x', ABSENT), [clerk, putting('dock')]],
  [
    'put a deleted key if absent',
    'ok',
    clerk,
    putting('dock', 'x', ABSENT),
    [clerk, putting('dock')],
    [clerk, removing('dock')],
  ],
  ['put if the revision is unchanged', 'ok', clerk, putting('dock', 'x', changed(1)), [clerk, putting('dock')]],
  [
    'put if the revision is unchanged, after another change',
    'CONDITION_FAILED',
    clerk,
    putting('dock', 'x', changed(1)),
    [clerk, putting('dock')],
    [clerk, putting('dock')],
  ],
  [
    'put if the key was created at a revision, after another change',
    'ok',
    clerk,
    putting('dock', 'x', created(1)),
    [clerk, putting('dock')],
    [clerk, putting('dock')],
  ],
  ['put an absent key if it was created at a revision', 'CONDITION_FAILED', clerk, putting('dock', 'x', created(1))],
  [
    'put if absent over the value of another member',
    'CONDITION_FAILED',
    clerk,
    putting('dock', 'x', ABSENT),
    [alice, putting('dock')],
  ],
  [
    'put over the value of another member in its last millisecond',
    'KEY_HELD',
    clerk,
    putting('dock'),
    [alice, putting('dock', 'x', null, 100)],
  ],
  [
    'put over an expired value of another member',
    'ok',
    clerk,
    putting('dock', 'x', ABSENT),
    [alice, putting('dock', 'x', null, 99)],
  ],
  ['delete', 'ok', clerk, removing('dock'), [clerk, putting('dock')]],
  ['delete an absent key', 'UNKNOWN_KEY', clerk, removing('dock')],
  ['delete the value of another member', 'KEY_HELD', clerk, removing('dock'), [alice, putting('dock')]],
  [
    'delete under the name of another member',
    'KEY_RESERVED',
    clerk,
    removing('org1/price'),
    [bob, putting('org1/price')],
  ],
  [
    'delete under the address of another account of the same member',
    'KEY_RESERVED',
    manager,
    removing(`${clerk.address}/once/rent`),
    [clerk, putting(`${clerk.address}/once/rent`)],
  ],
  [
    'delete if the key was created at a revision, after it was created again',
    'CONDITION_FAILED',
    clerk,
    removing('dock', created(1)),
    [clerk, putting('dock')],
    [clerk, removing('dock')],
    [clerk, putting('dock')],
  ],
  [
    'delete an expired value of another member',
    'ok',
    clerk,
    removing('org1/price'),
    [bob, putting('org1/price', 'x', null, 99)],
  ],
  [
    'delete an expired key if it was created at a revision',
    'CONDITION_FAILED',
    clerk,
    removing('dock', created(1)),
    [clerk, putting('dock', 'x', null, 99)],
  ],
  ['check', 'ok', clerk, checking('dock', created(1)), [alice, putting('dock')]],
  ['check that an absent key is absent', 'ok', clerk, checking('dock', ABSENT)],
  [
    'check that an existing key is absent',
    'CONDITION_FAILED',
    clerk,
    checking('dock', ABSENT),
    [alice, putting('dock')],
  ],
  [
    'check when an expired key was created',
    'CONDITION_FAILED',
    clerk,
    checking('dock', created(1)),
    [clerk, putting('dock', 'x', null, 99)],
  ],
];

describe('operations on keys', () => {
  it.each(TABLE)('%s: %s', (_, expected, sender, operation, ...before) => {
    const prior = before.map(([holder, each]) => transaction(holder, [each]));
    expect(runTransactions(createTestLedger(), ...prior, transaction(sender, [operation])).verdict).toBe(expected);
  });

  it('emit events with revisions that are never reused', () => {
    const net = createTestLedger();
    const { receipts } = applyTransactions(
      net.rules,
      net.start,
      [putting('a'), putting('a', 'y', null, 500), removing('a'), putting('a')].map(each => transaction(clerk, [each])),
    );
    expect(
      receipts.flatMap(({ events }) => events.map(each => [each.kind, ...Object.values(each.attributes)])),
    ).toEqual([
      ['kv.changed', 'a', '1', '1', ''],
      ['kv.changed', 'a', '2', '1', String(GENESIS_TIME + 1_500)],
      ['kv.deleted', 'a', '3', '1'],
      ['kv.changed', 'a', '4', '4', ''],
    ]);
  });

  it('report the current revision when a condition fails', () => {
    const { receipt } = runTransactions(
      createTestLedger(),
      transaction(clerk, [putting('a')]),
      transaction(clerk, [putting('a', 'x', ABSENT)]),
    );
    expect(receipt).toMatchObject({ code: 'CONDITION_FAILED', concerns: '1' });
  });

  it('fence off a client that has lost its lock, with a check', () => {
    const pay = op(transfer, { token: 'QRT', to: alice.address, amount: 1n });
    const held = (revision: number) => transaction(clerk, [checking('lock', created(revision)), pay]);
    const locked = [transaction(clerk, [putting('lock', 'a', ABSENT, 250)]), held(1)];
    expect(runTransactions(createTestLedger(), ...locked).verdict).toBe('ok');
    // The block of the second payment is 300 ms after that of the lock. In between, someone else has taken the lock.
    const taken = [transaction(bob, [checking('lock', created(1))]), transaction(bob, [putting('lock', 'b', ABSENT)])];
    expect(runTransactions(createTestLedger(), ...locked, ...taken, held(1)).receipt).toMatchObject({
      code: 'CONDITION_FAILED',
      operation: 0,
    });
  });

  it.each([
    ['a', true],
    ['org0/a~b:c', true],
    ['k'.repeat(200), true],
    ['', false],
    ['k'.repeat(201), false],
    ['a b', false],
    ['ä', false],
    ['a\n', false],
  ])('accept %j as a key: %s', (text, expected) => {
    expect(isKey(text)).toBe(expected);
  });
});

describe.each([
  ['an account', `${clerk.address}/once/rent`],
  ['a lock', 'org2/nightly/once/monday'],
])('an idempotency key below %s', (_, key) => {
  const claim = (ttlMs: number | null) => op(put, { key, value: new Uint8Array(32), ttlMs, condition: ABSENT });

  /** The verdict on an operation more than a year after the key was written. */
  function later(rulesVersion: number, ttlMs: number | null, sender: TestAccount, operation: Operation): string {
    const net = createTestLedger(undefined, rulesVersion);
    const { state } = runTransactions(net, transaction(clerk, [claim(ttlMs)]));
    const time = GENESIS_TIME + TTL_MS_MAX + 1_000;
    const repeated = transaction(sender, [operation], { validUntil: time });
    return verdict(applyTransactions(net.rules, state, [repeated], time).receipts[0]!);
  }

  it.each([
    [7, TTL_MS_MAX, 'ok'],
    [7, null, 'CONDITION_FAILED'],
    [8, TTL_MS_MAX, 'CONDITION_FAILED'],
  ])('is claimed again or pruned under rules %d, with the time to live %s: %s', (version, ttlMs, expected) => {
    expect(later(version, ttlMs, clerk, claim(null))).toBe(expected);
    expect(later(version, ttlMs, bob, removing(key, ABSENT))).toBe(expected);
  });

  it('counts under rules 8 although earlier rules have stored an expiry', () => {
    const { state } = runTransactions(createTestLedger(undefined, 7), transaction(clerk, [claim(1)]));
    const found = [7, 8].map(version => valueAt(state.tree, key, GENESIS_TIME + 1_000, version) !== null);
    expect(found).toEqual([false, true]);
  });
});

it('refuses a lease that looks like an idempotency key, and lets any other expire', () => {
  const lease = (text: string) => transaction(clerk, [putting('org2/once/job', text, ABSENT, 1)]);
  expect(runTransactions(createTestLedger(), lease('x'.repeat(32))).verdict).toBe('CANNOT_EXPIRE');
  expect(runTransactions(createTestLedger(), lease('x'), lease('x')).verdict).toBe('ok');
});

/** An entry of the reference implementation. */
interface ReferenceEntry {
  readonly text: string;
  readonly member: string;
  readonly created: number;
  readonly changed: number;
  readonly until: number;
}
const MEMBERS = new Map([
  [clerk, 'org2'],
  [bob, 'org1'],
]);
const revision = fc.integer({ min: 1, max: 12 });
const anyCondition = fc.option(fc.oneof(fc.constant(ABSENT), revision.map(created), revision.map(changed)), {
  freq: 2,
});
const step = fc.record({
  // An administrator may change everything. Bob is one, the clerk is not.
  sender: fc.constantFrom(clerk, bob),
  key: fc.constantFrom('a', 'b'),
  text: fc.option(fc.constantFrom('x', 'y'), { freq: 3 }),
  condition: anyCondition,
  ttlMs: fc.option(fc.integer({ min: 0, max: 400 }), { freq: 1 }),
});

describe('keys under random operations', () => {
  it('have the same values as in a reference implementation', async () => {
    const net = createTestLedger();
    const outcomes = new Map<string, number>();
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 14 }), steps => {
        const table = new Map<string, ReferenceEntry>();
        let revisions = 0;
        let { start: state } = net;
        for (const { sender, key, text, condition, ttlMs } of steps) {
          const time = state.header.time + 100;
          const operation = text === null ? removing(key, condition) : putting(key, text, condition, ttlMs);
          const next = applyTransactions(net.rules, state, [transaction(sender, [operation])], time);
          state = next.state;

          const entry = table.get(key);
          const live = entry !== undefined && entry.until >= time ? entry : null;
          const holds =
            condition === null ||
            (condition.type === 'absent'
              ? live === null
              : live !== null && live[condition.type] === condition.revision);
          const mayChange = live === null || sender === bob || live.member === MEMBERS.get(sender);
          let expected = 'ok';
          if (text === null && entry === undefined) expected = 'UNKNOWN_KEY';
          else if (!holds) expected = 'CONDITION_FAILED';
          else if (!mayChange) expected = 'KEY_HELD';
          else if (text === null) {
            revisions++;
            table.delete(key);
          } else {
            const changed = ++revisions;
            const until = ttlMs === null ? Number.POSITIVE_INFINITY : time + ttlMs;
            const member = MEMBERS.get(sender)!;
            const created = live?.member === member ? live.created : changed;
            table.set(key, { text, member, created, changed, until });
          }
          expect(verdict(next.receipts[0]!)).toBe(expected);
          outcomes.set(expected, (outcomes.get(expected) ?? 0) + 1);

          for (const each of ['a', 'b']) {
            const known = table.get(each);
            const found = valueAt(state.tree, each, time);
            const seen = found && {
              ...found,
              text: fromUtf8(found.value),
              until: found.until ?? Number.POSITIVE_INFINITY,
            };
            if (known === undefined || known.until < time) expect(seen).toBeNull();
            else expect(seen).toMatchObject(known);
          }
        }
      }),
      { numRuns: 300 },
    );
    expect(outcomes.size).toBe(4);
    expect(Math.min(...outcomes.values())).toBeGreaterThan(20);
  });
});
