import { expect, it } from 'vitest';
import { engines } from '../../../../consensus/registry.ts';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { select } from '../../../../node/proposer/selection.ts';
import { signatureBudgetRule } from '../../../../node/proposer/signature-budget.ts';
import {
  alice,
  applyTransactions,
  clerk,
  createTestLedger,
  manager,
  member,
  op,
  type TestAccount,
  testAccount,
  transaction,
} from '../../ledger/fixtures.ts';
import { untimed } from './untimed.ts';

/** Each of these accounts has an extra cost of 1. */
const crowd = Array.from({ length: 10 }, (_, i) => testAccount(2, 300, 301 + i));
const ofOtherMember = testAccount(2, 400, 401);
/** A budget of 6. */
const params = { viewTimeoutMs: 7, blockIntervalMinMs: 3 };

const register = (id: string, accounts: readonly TestAccount[]) =>
  accounts.map(({ threshold, keys }) =>
    op(addAccount, { member: member(id), holders: { threshold, keys }, roles: ['submit'] }),
  );
const { rules, start } = createTestLedger();
const { state } = applyTransactions(rules, start, [
  transaction(manager, register('org2', crowd)),
  transaction(alice, register('org0', [ofOtherMember])),
]);
const pay = (sender: TestAccount) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: alice.address, amount: 1n })]);

/** Returns the transactions that get into a block. The first `expired` ones turn out to be invalid. */
function selected(engine: string, waiting: readonly IdentifiedTransaction[], { isVerified = true, expired = 0 } = {}) {
  const pool = createMempool(rules);
  const context = createAdmissionContext(state, state.header.time + 1);
  for (const each of waiting) expect(pool[isVerified ? 'admit' : 'admitUnverified'](0, context, each).ok).toBe(true);
  const { certificate } = engines.get(engine)!.spec;
  const taken: IdentifiedTransaction[] = [];
  runToCompletion(
    select(pool, [signatureBudgetRule(pool, { params, certificate })], untimed, each => {
      if (waiting.indexOf(each) < expired)
        return { type: 'skipped', reason: { code: 'EXPIRED', concerns: '', transaction: each.id } };
      taken.push(each);
      return { type: 'taken' };
    }),
  );
  return taken;
}

it.each([
  ['pbft', true, 6],
  ['pos', true, 6],
  ['raft', true, 10],
  ['raft', false, 6],
  ['paxos', true, 10],
  ['pow', true, 10],
])('under %s (verified: %s), a block takes %d of 10 costly transactions', (engine, isVerified, count) => {
  expect(selected(engine, crowd.map(pay), { isVerified })).toHaveLength(count);
});

it('still takes cheap transactions, and costly ones within the share of another member', () => {
  const [flood, cheap, others] = [crowd.map(pay), pay(clerk), crowd.map(() => pay(ofOtherMember))];
  const taken = selected('pbft', [...flood, cheap, ...others]);
  expect(new Set(taken)).toEqual(new Set([...flood.slice(0, 3), cheap, ...others.slice(0, 3)]));
});

it('does not count transactions that are left out', () => {
  const waiting = crowd.map(pay);
  expect(selected('pbft', waiting, { expired: 2 })).toEqual(waiting.slice(2, 8));
});
