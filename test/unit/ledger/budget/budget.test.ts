import { describe, expect, test } from 'vitest';
import { checkAgainstState, createAdmissionContext } from '../../../../ledger/admission.ts';
import type { BlockState } from '../../../../ledger/block-state.ts';
import {
  ACCOUNT_RESERVE_BYTES,
  DailyUse,
  hasReserveLeft,
  MEMBER_RESERVE_BYTES,
  memberUses,
} from '../../../../ledger/budget/use.ts';
import { buildBlock, sourceOf } from '../../../../ledger/build.ts';
import { configAfter } from '../../../../ledger/chain-config.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import type { Role } from '../../../../ledger/module/operation.ts';
import { idempotencyKey } from '../../../../ledger/system/kv/idempotency.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { proposeParameters } from '../../../../ledger/system/validators/propose-parameters.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction, Operation } from '../../../../ledger/types/transaction.ts';
import {
  alice,
  applyTransactions,
  board,
  bob,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  manager,
  member,
  op,
  type TestAccount,
  transaction,
  verdict,
} from '../fixtures.ts';

const BUDGET = 100_000;
const MIDNIGHT = Date.UTC(2026, 1, 1);

const store = (key: string, bytes: number): Operation =>
  op(put, { key, value: new Uint8Array(bytes), ttlMs: null, condition: null });
const pay = (amount = 1n): Operation => op(transfer, { token: 'QRT', to: bob.address, amount });
const keepKeys = ({ threshold, keys }: TestAccount): Operation => op(rotateKeys, { holders: { threshold, keys } });
const suspend = ({ address }: TestAccount): Operation =>
  op(updateAccount, { account: address, roles: ['submit'], suspended: true });
const setBudget = (value: number): Operation =>
  op(proposeParameters, { values: [{ name: 'budget.bytesPerDay', value }], from: 0 });

/** A ledger that moves on with each block. Clerk, manager and board belong to org2. */
function createLedger(rulesVersion = 7) {
  const { rules, start } = createTestLedger(undefined, rulesVersion);
  let state: BlockState = start;
  const ledger = {
    rules,
    state: () => state,
    record(transactions: IdentifiedTransaction[], time = state.header.time + 100): string[] {
      const next = applyTransactions(rules, state, transactions, time);
      state = next.state;
      return next.receipts.map(verdict);
    },
    send: (sender: TestAccount, ...operations: Operation[]) => ledger.record([transaction(sender, operations)])[0],
    context: (time = state.header.time + 1) => createAdmissionContext(state, time),
    admits(sender: TestAccount, ...operations: Operation[]): string {
      const checked = checkAgainstState(rules, ledger.context(), transaction(sender, operations));
      return checked.ok ? 'ok' : checked.error.code;
    },
    useOf: (id: string) => memberUses.get(state.tree, member(id)),
    vote(value: number): void {
      const proposal = transaction(manager, [setBudget(value)]);
      expect(ledger.record([proposal, transaction(alice, [op(vote, { proposal: proposal.id })])])).toEqual([
        'ok',
        'ok',
      ]);
      expect(configAfter(rules, state).budget.bytesPerDay).toBe(value);
    },
  };
  return ledger;
}

function createSpentLedger() {
  const ledger = createLedger();
  ledger.vote(BUDGET);
  while (ledger.useOf('org2')!.bytes < BUDGET) expect(ledger.send(clerk, store('flood', 4_000))).toBe('ok');
  return ledger;
}

describe('the charge', () => {
  test('is the transaction, its receipt, and each entry that it writes, once', () => {
    const ledger = createLedger();
    const sent = transaction(clerk, [pay(), pay()]);
    ledger.record([sent]);
    const event = `tokens.transferredtokenQRTfrom${clerk.address}to${bob.address}amount1`.length;
    const entry = `tokens/balance/QRT/${bob.address}`.length + 64;
    const index = `tokens/held/${bob.address}/QRT`.length + 64;
    const day = Math.floor(GENESIS_TIME / 86_400_000);
    expect(ledger.useOf('org2')).toEqual({
      day,
      bytes: sent.size + 32 + 2 * event + 2 * entry + index,
      reserveBytes: 0,
    });
    expect(ledger.useOf('org1')).toBeNull();
  });

  test('of a failed transaction leaves out what was undone', () => {
    const ledger = createLedger();
    const sent = transaction(clerk, [store('undone', 4_000), pay(501n)]);
    expect(ledger.record([sent])).toEqual(['INSUFFICIENT_BALANCE']);
    expect(ledger.useOf('org2')!.bytes).toBe(sent.size + 32 + 'INSUFFICIENT_BALANCE500'.length);
  });

  test('is the same whether transactions share a block or not', () => {
    const sent = [clerk, board, clerk].map(sender => transaction(sender, [pay(), store('shared', 300)]));
    const together = createLedger();
    together.record(sent);
    const apart = createLedger();
    for (const each of sent) apart.record([each]);
    expect(together.useOf('org2')).toEqual(apart.useOf('org2'));
  });

  test('does not exist under version 6', () => {
    const ledger = createLedger(6);
    const rules = { ...ledger.rules, budget: { bytesPerDay: 1 } };
    const { state } = applyTransactions(rules, ledger.state(), [transaction(clerk, [pay()])]);
    expect(memberUses.get(state.tree, member('org2'))).toBeNull();
    expect(applyTransactions(rules, state, [transaction(clerk, [pay()])]).receipts.map(verdict)).toEqual(['ok']);
  });
});

describe('a spent budget', () => {
  test('stops every account of the member, and no other member', () => {
    const ledger = createSpentLedger();
    expect([clerk, board, alice].map(sender => ledger.admits(sender, pay()))).toEqual([
      'OVER_BUDGET',
      'OVER_BUDGET',
      'ok',
    ]);
    expect(() => ledger.send(clerk, pay())).toThrow(`OVER_BUDGET ${MIDNIGHT}`);
  });

  test('counts within a block: a builder leaves the rest out, and a block with it is invalid', () => {
    const ledger = createLedger();
    ledger.vote(BUDGET);
    const flood = Array.from({ length: 16 }, () => transaction(clerk, [store('flood', 4_000)]));
    const other = transaction(alice, [pay()]);
    const { id, header, validators } = ledger.state();
    const request = { parent: id, time: header.time + 1, proposer: validators[0]!.key, seal: EMPTY };
    const built = runToCompletion(buildBlock(ledger.rules, ledger.state(), sourceOf([...flood, other]), request));
    expect(built.block.transactions).toEqual([...flood.slice(0, 12), other]);
    expect(() => ledger.record(flood.slice(0, 13))).toThrow('OVER_BUDGET');
  });

  test('ends with the day', () => {
    const ledger = createSpentLedger();
    const sent = transaction(clerk, [pay()], { validUntil: MIDNIGHT + 1_000 });
    expect(() => ledger.record([sent], MIDNIGHT - 1)).toThrow('OVER_BUDGET');
    expect(ledger.record([sent], MIDNIGHT)).toEqual(['ok']);
    expect(ledger.useOf('org2')).toMatchObject({ day: MIDNIGHT / 86_400_000, reserveBytes: 0 });
    expect(ledger.useOf('org2')!.bytes).toBeLessThan(1_000);
  });

  test('ends with a vote for a larger one, in which the member takes part', () => {
    const ledger = createSpentLedger();
    ledger.vote(10 * BUDGET);
    expect(ledger.send(clerk, pay())).toBe('ok');
  });
});

describe('the reserve', () => {
  test('serves suspending and replacing keys, also under an idempotency key', () => {
    const ledger = createSpentLedger();
    const { bytes } = ledger.useOf('org2')!;
    expect(ledger.send(board, keepKeys(board))).toBe('ok');
    expect(ledger.send(manager, store(idempotencyKey(manager.address, 'a'), 32), suspend(clerk))).toBe('ok');
    expect(ledger.useOf('org2')!.bytes).toBe(bytes);
    expect(ledger.useOf('org2')!.reserveBytes).toBeGreaterThan(0);
  });

  test('carries nothing else', () => {
    const ledger = createSpentLedger();
    const once = idempotencyKey(clerk.address, 'a');
    for (const operations of [
      [keepKeys(clerk), pay()],
      [pay(), keepKeys(clerk)],
      [store(once, 32)],
      [store(once, 33), keepKeys(clerk)],
      [store('other', 1), keepKeys(clerk)],
      [store(once, 1), store(once, 1), keepKeys(clerk)],
    ])
      expect(ledger.admits(clerk, ...operations)).toBe('OVER_BUDGET');
  });

  test('of one account runs out alone, until the next day', () => {
    const ledger = createSpentLedger();
    const rotations = Array(50).fill(keepKeys(clerk));
    while (ledger.useOf('org2')!.reserveBytes < ACCOUNT_RESERVE_BYTES) ledger.send(clerk, ...rotations);
    expect(ledger.admits(clerk, keepKeys(clerk))).toBe('OVER_BUDGET');
    expect(ledger.context(MIDNIGHT).use.reserveBytesOf(clerk.address)).toBe(0);
    expect(ledger.send(manager, suspend(clerk))).toBe('ok');
  });

  test('is not used up for managers by ordinary accounts, nor for administrators by managers', () => {
    const use = new DailyUse(createLedger().state().tree, GENESIS_TIME);
    const senderOf = ({ address }: TestAccount, ...roles: Role[]) => ({ address, member: member('org2'), roles });
    const left = () =>
      (['submit', 'validate', 'manage', 'administer'] as const).filter(role =>
        hasReserveLeft(use, senderOf(manager, role)),
      );
    use.charge(senderOf(clerk), MEMBER_RESERVE_BYTES / 2 - 1, 0);
    expect(left()).toHaveLength(4);
    use.charge(senderOf(clerk), 1, 0);
    expect(left()).toEqual(['validate', 'manage', 'administer']);
    use.charge(senderOf(clerk), MEMBER_RESERVE_BYTES / 2, 0);
    expect(left()).toEqual(['administer']);
  });
});

describe('the pool', () => {
  function fillPool(validUntil: number) {
    const ledger = createLedger();
    ledger.vote(BUDGET);
    const pool = createMempool(ledger.rules);
    const kept = [transaction(alice, [pay()], { validUntil }), transaction(manager, [suspend(clerk)], { validUntil })];
    const flood = [clerk, board, clerk].map(sender => transaction(sender, [pay()], { validUntil }));
    for (const each of [...kept, ...flood]) expect(pool.admit(GENESIS_TIME, ledger.context(), each).ok).toBe(true);
    while (ledger.useOf('org2')!.bytes < BUDGET) ledger.send(clerk, store('flood', 4_000));
    return { ledger, pool, flood };
  }

  test('drops at once what a spent budget keeps out, and takes no more', () => {
    const { ledger, pool, flood } = fillPool(GENESIS_TIME + 60_000);
    expect(pool.onBlockFinal(GENESIS_TIME, ledger.context(), [])).toEqual(flood.map(({ id }) => id));
    expect(pool.transactions).toBe(2);
    expect(pool.droppedForBudgetOf(flood[0]!.id)).toBe('org2');
    expect(pool.admit(GENESIS_TIME, ledger.context(), flood[0]!)).toMatchObject({ error: { code: 'OVER_BUDGET' } });
  });

  test('forgets what it has dropped once the member can go on', () => {
    const { ledger, pool, flood } = fillPool(GENESIS_TIME + 60_000);
    pool.onBlockFinal(GENESIS_TIME, ledger.context(), []);
    ledger.vote(10 * BUDGET);
    pool.onBlockFinal(GENESIS_TIME, ledger.context(), []);
    expect(pool.droppedForBudgetOf(flood[0]!.id)).toBeNull();
    expect(pool.admit(GENESIS_TIME, ledger.context(), flood[0]!).ok).toBe(true);
  });

  test('drops nothing for the budget of a day that is over', () => {
    const { ledger, pool } = fillPool(MIDNIGHT + 60_000);
    expect(pool.onBlockFinal(MIDNIGHT, ledger.context(), [])).toEqual([]);
  });
});
