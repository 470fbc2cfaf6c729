import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { checkAgainstState, createAdmissionContext } from '../../../ledger/admission.ts';
import type { BlockState } from '../../../ledger/block-state.ts';
import { packTransactions } from '../../../ledger/crypto/ids.ts';
import { BlockExecution, executeBlock } from '../../../ledger/execute.ts';
import type { Role } from '../../../ledger/module/operation.ts';
import { ROLES } from '../../../ledger/module/operation.ts';
import {
  cachedSenderState,
  createSenderCache,
  memberOfNode,
  senderCacheAfter,
  senderStateOf,
} from '../../../ledger/sender-cache.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { addAccount } from '../../../ledger/system/members/add-account.ts';
import { nodes } from '../../../ledger/system/members/network-node.ts';
import { rotateKeys } from '../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import { updateMember } from '../../../ledger/system/members/update-member.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { ok, unwrap } from '../../../ledger/types/errors.ts';
import type { Millis } from '../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import type { IdentifiedTransaction, Operation } from '../../../ledger/types/transaction.ts';
import { encodeTransaction } from '../../../ledger/types/transaction.ts';
import { type SubmitterPorts, submitter } from '../../../node/rpc/adapters.ts';
import { testScheduler } from '../../support/scheduler.ts';
import {
  alice,
  applyTransactions,
  bob,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  manager,
  member,
  op,
  stranger,
  type TestAccount,
  transaction,
} from './fixtures.ts';

const net = createTestLedger(json => {
  json.limits = { offlineTransactionsMax: 2 };
  // Others cannot change the roles of a member that has a validator.
  json.validators = json.validators.filter(each => each.member !== 'org2');
});
const SENDERS = [alice, clerk, manager, stranger];
const DAY = 24 * 3_600_000;
const roles = (...of: Role[]) => of;
const pay = (amount = 1n) => op(transfer, { token: 'QRT', to: bob.address, amount });
const rotate = () => op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } });
const setMemberRoles = (to: readonly Role[]) =>
  op(updateMember, { member: member('org2'), name: 'Changed', roles: to });
const addStranger = () =>
  op(addAccount, { member: member('org2'), holders: { threshold: 1, keys: stranger.keys }, roles: roles('submit') });
const OPERATIONS: readonly (() => Operation)[] = [
  pay,
  () => pay(10_000n),
  rotate,
  addStranger,
  () => op(rotateKeys, { holders: { threshold: 1, keys: clerk.keys } }),
  () => op(updateAccount, { account: clerk.address, roles: roles('submit'), suspended: true }),
  () => op(updateAccount, { account: clerk.address, roles: roles('submit'), suspended: false }),
  () => setMemberRoles([]),
  () => setMemberRoles(ROLES),
];

interface Step {
  readonly sender: TestAccount;
  readonly keys: TestAccount;
  readonly operations: readonly Operation[];
  readonly days: number;
  /** Whether the transaction is in the same block as the previous one. */
  readonly together: boolean;
}

const step: fc.Arbitrary<Step> = fc
  .record({
    sender: fc.constantFrom(...SENDERS),
    keys: fc.constantFrom<TestAccount | null>(null, null, null, { ...stranger, keys: [key(77)] }),
    operations: fc
      .array(fc.constantFrom(...OPERATIONS), { minLength: 1, maxLength: 2 })
      .map(all => all.map(each => each())),
    days: fc.constantFrom(0, 1),
    together: fc.boolean(),
  })
  .map(each => ({ ...each, keys: each.keys ?? each.sender }));

const signed = ({ sender, keys, operations, days }: Step) =>
  transaction(sender, operations, { keys: keys.keys.slice(0, 1), validUntil: GENESIS_TIME + 60_000 + days * DAY });

/** The same state with an empty cache. */
const withEmptyCache = (state: BlockState): BlockState => ({ ...state, senders: createSenderCache() });

/** The same state with a cache that has enough other records to be worth keeping. */
function withBusyCache(state: BlockState): BlockState {
  const senders = createSenderCache();
  for (let i = 0; i < 50; i++) cachedSenderState(senders, state.tree, `qr1${i}` as Address);
  return { ...state, senders };
}

const cachedStates = ({ senders, tree }: BlockState) =>
  SENDERS.map(({ address }) => cachedSenderState(senders, tree, address));

const contentsOf = (state: BlockState) => cachedStates(state).map(record => record && { ...record, epoch: 0 });

const offline = (sender: TestAccount) => transaction(sender, [pay()], { validUntil: GENESIS_TIME + DAY });

function refusalAt(time: Millis, state: BlockState, sent: IdentifiedTransaction): string | null {
  const result = checkAgainstState(net.rules, createAdmissionContext(state, time), sent);
  return result.ok ? null : result.error.code;
}

/** At a time when only the state can remember the id of the transaction. */
const laterRefusal = (state: BlockState, sent: IdentifiedTransaction) => refusalAt(GENESIS_TIME + DAY, state, sent);

describe('the sender cache', () => {
  it('always matches the state, whatever transactions were executed in one or several blocks', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 12 }), steps => {
        let state = withEmptyCache(net.start);
        let block: ReturnType<typeof signed>[] = [];
        for (const each of steps) {
          if (!each.together) {
            if (block.length > 0) state = applyTransactions(net.rules, state, block, state.header.time + 100).state;
            block = [];
          }
          expect(contentsOf(state)).toEqual(contentsOf(withEmptyCache(state)));
          const time = state.header.time + 100;
          const next = signed(each);
          const known = runToCompletion(executeBlock(net.rules, state, { time, transactions: [...block, next] }));
          // The reference: each transaction in its own block, so that all earlier changes are in the tree.
          let uncached = withEmptyCache(state);
          for (const [i, before] of block.entries())
            uncached = withEmptyCache(applyTransactions(net.rules, uncached, [before], time - 50 + i).state);
          const reference = runToCompletion(executeBlock(net.rules, uncached, { time, transactions: [next] }));
          expect(known.ok ? known.value.receipts.at(-1) : known.error).toEqual(
            reference.ok ? reference.value.receipts.at(-1) : reference.error,
          );
          if (known.ok) block.push(next);
        }
      }),
      { numRuns: 150 },
    );
  });

  it('has the owner of a node in each state, and remembers no unknown nodes', () => {
    const ownedBy = (owner: string) => {
      const state = new Overlay(net.start.tree);
      nodes.set(state, { name: 'Node', member: member(owner), role: 'observer' }, key(50));
      return state;
    };
    const before = createSenderCache();
    expect(memberOfNode(before, ownedBy('org1'), key(51))).toBe(key(51));
    expect(before.nodeOwners.size).toBe(0);
    expect(memberOfNode(before, ownedBy('org1'), key(50))).toBe('org1');
    // Two members that swap nodes within a block leave their own records as they were.
    const after = senderCacheAfter(before, [nodes.path(key(50))]);
    expect(memberOfNode(after, ownedBy('org2'), key(50))).toBe('org2');
    expect(memberOfNode(before, { get: () => expect.unreachable() }, key(50))).toBe('org1');
  });

  it('forgets only the oldest record for each one beyond its bound', () => {
    const cache = createSenderCache();
    const [first, second] = [alice, clerk].map(({ address }) => cachedSenderState(cache, net.start.tree, address));
    for (let i = 1; i < 65_536; i++) cachedSenderState(cache, net.start.tree, `qr1${i}` as Address);
    expect(cache.records.size).toBe(65_536);
    expect(cachedSenderState(cache, { get: () => expect.unreachable() }, clerk.address)).toBe(second);
    expect(cachedSenderState(cache, net.start.tree, alice.address)).not.toBe(first);
  });

  it('has the accounts and roles of each state, whichever branches were executed or abandoned', async () => {
    const branch = fc.record({ parent: fc.nat(), steps: fc.array(step, { maxLength: 4 }), isKept: fc.boolean() });
    const recordsOf = (state: BlockState) => cachedStates(state).map(each => [each?.account, each?.sender]);
    await fc.assert(
      fc.property(fc.array(branch, { maxLength: 8 }), branches => {
        const states = [withBusyCache(net.start)];
        for (const { parent, steps, isKept } of branches) {
          const state = states[parent % states.length]!;
          const time = state.header.time + 100;
          const execution = new BlockExecution(net.rules, state, time);
          const valid = steps.map(signed).filter(each => execution.applyTransaction(each).ok);
          if (isKept) states.unshift(applyTransactions(net.rules, state, valid, time).state);
          for (const each of states) expect(recordsOf(each)).toEqual(recordsOf(withEmptyCache(each)));
        }
      }),
      { numRuns: 150 },
    );
  });

  it('keeps the records of others when accounts are added or changed', () => {
    const start = withBusyCache(net.start);
    const [ofAlice] = cachedStates(start);
    const block = [
      transaction(clerk, [rotate()]),
      transaction(manager, [addStranger()]),
      transaction(stranger, [pay()]),
    ];
    const { state } = applyTransactions(net.rules, start, block);
    expect(cachedStates(state)[0]).toBe(ofAlice);
    const keysOf = (each: BlockState) => cachedStates(each).map(record => record?.account.keys);
    expect(keysOf(state)).toEqual([alice.keys, [key(77)], manager.keys, stranger.keys]);
    expect(keysOf(start)).toEqual([alice.keys, clerk.keys, manager.keys, undefined]);
  });

  it('refuses the accounts of a member that has left, from the next transaction on and only on that branch', () => {
    const start = withBusyCache(net.start);
    const [leaving, sent] = [transaction(alice, [setMemberRoles([])]), transaction(clerk, [pay()])];
    cachedStates(start);
    expect(() => applyTransactions(net.rules, start, [leaving, sent])).toThrow('NOT_AUTHORISED');
    const { state } = applyTransactions(net.rules, start, [leaving]);
    expect([state, start].map(each => refusalAt(state.header.time + 1, each, sent))).toEqual(['NOT_AUTHORISED', null]);
  });

  it('gives a transaction the record that it carries, until an account changes or the cache is another', () => {
    const start = withBusyCache(net.start);
    const [sent] = unwrap(packTransactions([encodeTransaction(transaction(clerk, [pay()]))]));
    const verdictAfter = (block: IdentifiedTransaction[]) => {
      expect(refusalAt(GENESIS_TIME + 100, start, sent)).toBeNull();
      const { state } = applyTransactions(net.rules, start, block);
      return refusalAt(GENESIS_TIME + 100, state, sent);
    };
    const carried = senderStateOf(start.senders, start.tree, sent);
    start.senders.records.delete(clerk.address);
    expect(senderStateOf(start.senders, { get: () => expect.unreachable() }, sent)).toBe(carried);
    expect(verdictAfter([transaction(alice, [setMemberRoles([])])])).toBe('NOT_AUTHORISED');
    expect(verdictAfter([transaction(clerk, [rotate()])])).toBe('WRONG_KEYS');
    expect(verdictAfter([])).toBeNull();
  });

  it('holds a changed account again once that was read more often than there are records', () => {
    const { state } = applyTransactions(net.rules, withBusyCache(net.start), [transaction(clerk, [rotate()])]);
    const read = ({ senders, tree }: BlockState) => cachedSenderState(senders, tree, clerk.address);
    for (let i = 0; i < state.senders.records.size; i++) read(state);
    expect(applyTransactions(net.rules, state, []).state.senders).toBe(state.senders);
    read(state);
    const next = applyTransactions(net.rules, state, []).state;
    expect(read(next)).toBe(read(next));
  });

  it('is not affected by a simulation', async () => {
    const head = withEmptyCache(net.start);
    const intake = { check: async () => ok(transaction(clerk, [rotate()])) };
    const ports = { rules: net.rules, chain: { head }, cache: { reads: 0 }, intake, now: () => GENESIS_TIME + 100 };
    const simulated = await submitter({ ...ports, scheduler: testScheduler() } as unknown as SubmitterPorts).simulate(
      new Uint8Array(),
      null,
    );
    expect(simulated).toMatchObject(ok({ succeeded: true }));
    expect(head.senders.changedAccounts.size).toBe(0);
  });

  it('does not grow with the accounts that abandoned blocks have changed', () => {
    const cache = createSenderCache();
    for (let i = 0; i < 25_000; i++) senderCacheAfter(cache, [accounts.path(`qr1${i}` as Address)]);
    expect(cache.changedAccounts.size).toBe(20_000);
  });

  it('stays shared after an offline transaction, which is a duplicate only on its own branch', () => {
    const start = withEmptyCache(net.start);
    const sent = offline(alice);
    const sibling = applyTransactions(net.rules, start, [transaction(alice, [pay()])]).state;
    const { state } = applyTransactions(net.rules, start, [sent]);
    expect(state.senders).toBe(start.senders);
    expect(laterRefusal(state, sent)).toBe('DUPLICATE');
    for (const first of [start, sibling, state]) {
      start.senders.records.clear();
      cachedStates(first);
      expect([start, sibling, state].map(each => laterRefusal(each, sent))).toEqual([null, null, 'DUPLICATE']);
    }
  });

  it('does not hide an offline transaction from the rest of its own block', () => {
    const sent = offline(alice);
    expect(() => applyTransactions(net.rules, withEmptyCache(net.start), [sent, sent])).toThrow('DUPLICATE');
  });

  it('does not keep an account full of offline transactions once they have expired', () => {
    const { state } = applyTransactions(net.rules, withEmptyCache(net.start), [offline(alice), offline(alice)]);
    const next = transaction(alice, [pay()], { validUntil: GENESIS_TIME + 2 * DAY });
    expect([0, 1].map(ms => refusalAt(GENESIS_TIME + DAY + ms, state, next))).toEqual(['OFFLINE_FULL', null]);
  });

  it('is replaced when it is full of offline senders, and finds their ids in state then', () => {
    const sent = offline(alice);
    const full = applyTransactions(net.rules, withEmptyCache(net.start), [sent]).state;
    for (let i = 0; i < 20_000; i++) full.senders.offlineSenders.add(`qr1${i}` as Address);
    const { state } = applyTransactions(net.rules, full, []);
    expect(state.senders.offlineSenders.size).toBe(0);
    expect(laterRefusal(state, sent)).toBe('DUPLICATE');
  });
});
