/** Which clients are refused when more transactions wait than the network will record soon. */

import { describe, expect, it } from 'vitest';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { MEMPOOL_LIMITS } from '../../../../ledger/mempool/limits.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { encodeTransaction, type IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { URGENT_COST_MAX } from '../../../../node/intake/capacity.ts';
import { Intake } from '../../../../node/intake/intake.ts';
import { createVerifier } from '../../../../node/signatures/verifier.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import {
  alice,
  applyTransactions,
  board,
  bob,
  clerk,
  createTestLedger,
  manager,
  member,
  op,
  type TestAccount,
  testAccount,
  transaction,
} from '../../ledger/fixtures.ts';
import { unpaced } from './unpaced.ts';

const SENDER_CROWD_MAX = 10;
const ALLOWANCE = 4 * SENDER_CROWD_MAX;

/** More accounts of org2, besides its clerk, its manager and its board. */
const extraAccounts = [300, 301, 302, 303, 304].map(seed => testAccount(1, seed));
const { rules, start } = createTestLedger();
/** Accounts of org2 whose transactions need {@link SENDER_CROWD_MAX} signatures. */
const committees = [400, 420, 440, 460, 480].map(first =>
  testAccount(SENDER_CROWD_MAX, ...Array.from({ length: SENDER_CROWD_MAX }, (_, i) => first + i)),
);
const admissions = [...extraAccounts, ...committees].map(({ threshold, keys }) =>
  op(addAccount, { member: member('org2'), holders: { threshold, keys }, roles: ['submit'] }),
);
const { state } = applyTransactions(rules, start, [transaction(manager, admissions)]);
const context = createAdmissionContext(state, state.header.time + 1_000);

const pay = (sender: TestAccount) => transaction(sender, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })]);
const times = (count: number, sender: TestAccount) => Array.from({ length: count }, () => sender);

/**
 * Creates a node on which payments of the senders in `waiting` wait. Returns a function that submits transactions, or
 * payments of accounts, and returns the answers.
 */
function node(waiting: readonly TestAccount[]) {
  const pool = createMempool(rules, { ...MEMPOOL_LIMITS, senderBacklogMax: SENDER_CROWD_MAX });
  for (const sender of waiting) pool.admit(0, context, pay(sender));
  const intake = new Intake({
    scheduler: testScheduler(),
    rules,
    pool,
    verifier: createVerifier({ verifyEach: claims => claims.map(() => true) }),
    now: () => context.time,
    backlogMax: () => ALLOWANCE,
    admissionContext: () => context,
    finalReceipt: () => null,
    blockTimeRange: () => ({ from: 0, until: context.time }),
    isSyncing: () => false,
    broadcast() {},
    arrived() {},
    rejected() {},
    pacer: unpaced(),
  });
  return async (...all: (TestAccount | IdentifiedTransaction)[]) => {
    const answers = await intake.submit(all.map(each => encodeTransaction('id' in each ? each : pay(each))));
    return answers.map(each => (each.type === 'refused' ? each.fault.code : 'ok'));
  };
}

describe('a member that floods the pool with many accounts', () => {
  const flood = extraAccounts.flatMap(each => times(SENDER_CROWD_MAX, each));

  it('is refused, and other members are not', async () => {
    const submit = node(flood);
    expect(await submit(clerk, clerk)).toEqual(['BUSY', 'BUSY']);
    expect(await submit(alice, clerk, bob)).toEqual(['ok', 'BUSY', 'ok']);
  });

  it('leaves other members their share if it stays just below the limit', async () => {
    const submit = node(flood.slice(0, ALLOWANCE - 1));
    const answers = await Promise.all(times(5, alice).map(each => submit(each, each)));
    expect(new Set(answers.flat())).toEqual(new Set(['ok']));
  });

  const suspension = op(updateAccount, { account: extraAccounts[0]!.address, roles: [], suspended: true });

  it('can still suspend a few accounts at a time', async () => {
    const submit = node(flood);
    for (let i = 0; i < URGENT_COST_MAX; i++) expect(await submit(transaction(manager, [suspension]))).toEqual(['ok']);
    expect(await submit(transaction(manager, [suspension]))).toEqual(['BUSY']);
  });

  it('gets no exception for suspensions behind a transaction of another member', async () => {
    expect(await node(flood)(alice, transaction(manager, [suspension]))).toEqual(['ok', 'BUSY']);
  });

  it.each([
    ['a payment of its manager', pay(manager)],
    ['a suspension by an account without the role', transaction(clerk, [suspension])],
    ['a suspension with other operations', transaction(manager, [suspension, ...pay(manager).body.operations])],
  ])('gets no exception for %s', async (_, each) => {
    expect(await node(flood)(each)).toEqual(['BUSY']);
  });

  it('leaves every other member an equal share', async () => {
    const submit = node([...flood, ...times(ALLOWANCE / 2, alice)]);
    expect([await submit(alice), await submit(bob)]).toEqual([['BUSY'], ['ok']]);
  });

  it('leaves an account of another member more than one of its own accounts', async () => {
    const few = [clerk, manager, board].flatMap(each => times(2 * SENDER_CROWD_MAX, each));
    const submit = node([...few, ...times(ALLOWANCE / 4 + 1, alice)]);
    expect([await submit(alice), await submit(clerk)]).toEqual([['ok'], ['BUSY']]);
  });
});

describe('transactions with many signatures', () => {
  it('fill the pool for their member, although they are few', async () => {
    const submit = node(committees);
    expect([await submit(clerk), await submit(alice)]).toEqual([['BUSY'], ['ok']]);
  });

  it('fill the share of their sender', async () => {
    const submit = node([...times(5, committees[0]!), clerk]);
    expect(await submit(committees[0]!, clerk)).toEqual(['BUSY', 'ok']);
  });

  it('are not all accepted from one request', async () => {
    const answers = await node([])(...times(7, committees[0]!));
    expect(answers).toEqual(['ok', 'ok', 'ok', 'ok', 'ok', 'BUSY', 'BUSY']);
  });
});

it('a long request of transactions with one signature is accepted whole', async () => {
  expect(new Set(await node([])(...times(2 * ALLOWANCE, clerk)))).toEqual(new Set(['ok']));
});

it('a member that is the only one to send transactions gets no more than the limit', async () => {
  const submit = node(extraAccounts.slice(1).flatMap(each => times(SENDER_CROWD_MAX, each)));
  expect([await submit(clerk), await submit(clerk), await submit(clerk)]).toEqual([['ok'], ['BUSY'], ['BUSY']]);
});

it('a call without transactions returns no answers, however much is waiting', async () => {
  expect(await node(extraAccounts.flatMap(each => times(SENDER_CROWD_MAX, each)))()).toEqual([]);
});
