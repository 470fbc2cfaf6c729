/** The limits on the weight of a transaction and of a block: docs/protocol/transactions.md, "Limits on effects". */
import { afterEach, describe, expect, it, vi } from 'vitest';
import { sourceOf } from '../../../ledger/build.ts';
import { BlockExecution, executeBlock } from '../../../ledger/execute.ts';
import { type Context, done, refuse, weigh } from '../../../ledger/module/operation.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { treeFrom } from '../../../ledger/state/tree.ts';
import { check } from '../../../ledger/system/kv/check.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { ABSENT, VALUE_BYTES_MAX } from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { moveAccount } from '../../../ledger/system/members/move-account.ts';
import { AMOUNT_MAX, holdings } from '../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { bytes, uint } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { REMOTE_PROOF_BYTES_MAX } from '../../../modules/deals/rules/remote-ledgers.ts';
import { settle } from '../../../modules/deals/rules/settle.ts';
import { trust } from '../../../modules/deals/rules/trust.ts';
import { findOperation, operationKinds } from '../../support/modules.ts';
import {
  alice,
  applyTransactions,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  member,
  type Options,
  op,
  transaction,
  verdict,
} from './fixtures.ts';

const time = GENESIS_TIME + 1_000;
const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const pay = (options: Options = {}) =>
  transaction(clerk, [op(transfer, { token: 'QRT', to: alice.address, amount: 1n })], options);

afterEach(() => vi.restoreAllMocks());

describe('the weight of accesses', () => {
  const base = treeFrom([127, 128, 1_000].map(length => [String(length), new Uint8Array(length)] as const));
  it.each<[string, number, (state: Overlay) => unknown]>([
    ['a read of nothing', 1, state => state.get('absent')],
    ['a read of 127 bytes', 1, state => state.get('127')],
    ['a read of 128 bytes', 2, state => state.get('128')],
    ['a read that is repeated', 16, state => times(2, () => state.get('1000'))],
    ['a write of 127 bytes over 127', 8, state => state.set('127', new Uint8Array(127))],
    ['a write of 256 bytes over 1,000', 17, state => state.set('1000', new Uint8Array(256))],
    ['a deletion of 1,000 bytes', 15, state => state.set('1000', null)],
    ['a lazy write over 128 bytes', 9, state => state.writeLazily(uint(), '128', 1)],
    ['a write on trial, which first reads the value', 23, state => new Overlay(state).set('1000', null)],
  ])('%s: %i', (_, weight, access) => {
    const state = new Overlay(base);
    access(state);
    expect(state.meter.weight).toBe(weight);
  });

  it('does not depend on when a value is encoded: the longest balance may be written lazily, a long value may not', () => {
    const state = new Overlay(treeFrom([]));
    const longest = { amount: AMOUNT_MAX, frozen: true, setAside: AMOUNT_MAX, staked: AMOUNT_MAX };
    holdings.set(state, longest, 'QRT', alice.address);
    expect(state.writes().size).toBe(1);
    state.writeLazily(bytes(200), 'long', new Uint8Array(127));
    expect(() => state.writes()).toThrow(/weight/);
  });

  it('does not include admission, which reads the sender only if it is not cached', () => {
    const { rules, start } = createTestLedger();
    const execution = new BlockExecution(rules, start, time);
    expect(times(2, () => execution.applyTransaction(pay()).ok && execution.lastWork().weight)).toEqual([19, 19]);
  });

  it('includes keeping the id of an offline transaction, and deleting those that have expired', () => {
    const { rules, start } = createTestLedger();
    const offline = (at: number) => pay({ validUntil: at + 2 * rules.limits.windowMs });
    const { state } = applyTransactions(
      rules,
      start,
      times(3, () => offline(time)),
      time,
    );
    const later = time + 3 * rules.limits.windowMs;
    const execution = new BlockExecution(rules, state, later);
    execution.applyTransaction(offline(later));
    expect(execution.lastWork()).toMatchObject({ accesses: 5, weight: 19 + 1 + 8 + 8 + 3 * 8 });
  });
});

describe('the weight of signatures in a payload', () => {
  it('applies to the operations that the protocol names', () => {
    expect(
      operationKinds()
        .filter(kind => findOperation(kind)!.verifiesSignatures)
        .sort(),
    ).toEqual([
      ...['deals.checkpoint', 'deals.report', 'deals.setAside', 'deals.settle'],
      ...['members.moveAccount', 'staking.declare', 'staking.slash'],
    ]);
  });

  it('is 2 for each byte, up to the operation that is refused', () => {
    const { rules, start } = createTestLedger();
    const settling = op(settle, { ledger: 'other' as ChainId, proof: new Uint8Array(1_000), deal: start.id });
    const execution = new BlockExecution(rules, start, time);
    execution.applyTransaction(transaction(clerk, [settling, settling]));
    const { weight, accesses } = execution.lastWork();
    expect(weight - accesses).toBe(2 * settling.payload.length);
  });
});

describe('a transaction', () => {
  function run(version: number, operations: Operation[], options: Options = {}) {
    const { rules, start } = createTestLedger(undefined, version);
    const execution = new BlockExecution(rules, start, time);
    const receipt = execution.applyTransaction(transaction(alice, operations, options));
    return { code: receipt.ok && verdict(receipt.value), weight: execution.lastWork().weight };
  }
  /** An operation that does this. */
  function doing(apply: (context: Context) => unknown): Operation {
    vi.spyOn(check, 'apply').mockImplementation(context => {
      apply(context);
      return done;
    });
    return op(check, { key: 'a', condition: ABSENT });
  }

  it.each([
    [6, 125_000, { code: 'ok', weight: 250_000 }],
    [6, 125_001, { code: 'TOO_MUCH_WORK', weight: 250_000 }],
    [5, 125_001, { code: 'ok', weight: 0 }],
  ])('under version %i with two operations that weigh %i', (version, weight, expected) => {
    const half = doing(context => weigh(context, weight));
    expect(run(version, [half, half])).toEqual(expected);
  });

  it('may have the whole weight beside that of keeping its id', () => {
    const whole = doing(context => weigh(context, 250_000));
    expect(run(6, [whole], { validUntil: time + 24 * 3_600_000 })).toEqual({ code: 'ok', weight: 250_017 });
  });

  it.each([
    [120_000, 'ok'],
    [120_001, 'TOO_MUCH_WORK'],
  ])('with %i reads: %s', (reads, code) => {
    expect(run(6, [doing(({ state }) => times(reads, () => state.get('absent')))]).code).toBe(code);
  });

  it.each([
    [5, 1_000, 1],
    [6, 127, 1],
    [6, 128, 2],
    [6, 1_000, 8],
  ])('under version %i, a read with a key of %i characters weighs %i', (version, length, weight) => {
    expect(run(version, [doing(({ state }) => state.get('k'.repeat(length)))]).weight).toBe(weight);
  });

  it('pays 32 for each byte by which new keys exceed 256, beyond its payload and what it replaces', () => {
    let value = 0;
    const writing = doing(({ state }) => state.set('k'.repeat(356), Uint8Array.of(value++)));
    const added = 8 + 2 + 32 * (100 - writing.payload.length);
    expect(run(6, [writing]).weight).toBe(added);
    expect(run(6, [writing, writing]).weight).toBe(added + 8 + 2);
  });

  it('has room for the longest proof of a deal', () => {
    const proof = new Uint8Array(REMOTE_PROOF_BYTES_MAX);
    const { code, weight } = run(6, [op(settle, { ledger: 'other' as ChainId, proof, deal: 'a'.repeat(64) as never })]);
    expect(code).toBe('NOTHING_SET_ASIDE');
    expect(weight).toBeLessThan(246_000);
  });

  it('pays for each consent, and for the genesis of another ledger', () => {
    const consents = [{ key: alice.keys[0]!, until: time, signature: new Uint8Array(64) }];
    const moving = op(moveAccount, { account: alice.address, member: member('org0'), roles: [], consents });
    const trusting = op(trust, {
      ledger: 'other' as ChainId,
      genesis: { encoding: new Uint8Array(1_000), successions: [] },
    });
    expect([moving, trusting].map(each => run(6, [each]).weight - run(5, [each]).weight)).toEqual([512, 1_000]);
  });
});

describe('a block', () => {
  /** A transaction with exactly this weight, which then fails if `weight` is negative. */
  function weighing(weight: number) {
    vi.spyOn(check, 'apply').mockImplementation(({ state }, { key }) => {
      for (let i = Math.abs(Number(key)); i > 0; i--) state.get('absent');
      return Number(key) < 0 ? refuse('CONDITION_FAILED') : done;
    });
    return transaction(clerk, [op(check, { key: String(weight), condition: ABSENT })]);
  }

  it.each([
    ['just below the limit takes one more, however heavy', 4, [100_000, 99_999, 200_000], 'ok'],
    ['at the limit takes no more, however light', 4, [100_000, 100_000, 0], 'BLOCK_FULL'],
    ['counts failed transactions', 4, [-100_000, -100_000, 0], 'BLOCK_FULL'],
    ['counts a transaction that was stopped', 4, [300_000, 0], 'BLOCK_FULL'],
    ['has no limit under earlier rules', 3, [200_000, 200_000, 0], 'ok'],
  ])('%s', (_, version, weights, expected) => {
    const { rules, start } = createTestLedger(undefined, version);
    const transactions = weights.map(weighing);
    const executed = runToCompletion(executeBlock(rules, start, { time, transactions }));
    expect(executed.ok ? 'ok' : executed.error.code).toBe(expected);
    if (!executed.ok) expect(executed.error.transaction).toBe(transactions.at(-1)!.id);
  });

  it('of deletions keeps a bounded amount of old values, and its proposer leaves the rest for the next', () => {
    const { rules, start, chain } = createTestLedger();
    const value = new Uint8Array(VALUE_BYTES_MAX);
    const keys = times(160, i => times(25, j => `${i}-${j}`));
    let state = start;
    const putting = (key: string) => op(put, { key, value, ttlMs: null, condition: null });
    for (let at = 0; at < keys.length; at += 20) {
      const puts = keys.slice(at, at + 20).map(some => transaction(clerk, some.map(putting)));
      const next = applyTransactions(rules, state, puts, state.header.time + 1);
      state = next.state;
      chain.validate(next.block);
    }
    const deleting = (key: string) => op(remove, { key, condition: null });
    const deletions = keys.map(some => transaction(clerk, some.map(deleting)));
    expect(() => applyTransactions(rules, state, deletions)).toThrow('BLOCK_FULL');

    const attributes = { proposer: state.validators[0]!.key, seal: EMPTY };
    const first = chain.build(sourceOf(deletions), { ...attributes, parent: state.id, time })!;
    expect(first.undo.size * VALUE_BYTES_MAX).toBeLessThan(11e6);
    expect(applyTransactions(rules, state, first.block.transactions, time).state.id).toBe(first.block.id);
    const rest = deletions.slice(first.block.transactions.length);
    const second = chain.build(sourceOf(rest), { ...attributes, parent: first.block.id, time: time + 1 })!;
    expect(second.block.transactions).toEqual(rest);
  });
});
