import { describe, expect, it } from 'vitest';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { burn } from '../../../../ledger/system/tokens/burn.ts';
import { create } from '../../../../ledger/system/tokens/create.ts';
import { createWithTerms } from '../../../../ledger/system/tokens/create-with-terms.ts';
import { forceTransfer } from '../../../../ledger/system/tokens/force-transfer.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { mint } from '../../../../ledger/system/tokens/mint.ts';
import { setAdmins } from '../../../../ledger/system/tokens/set-admins.ts';
import { setMembers } from '../../../../ledger/system/tokens/set-members.ts';
import { balanceOf, type TokenTerm, tokens } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { unfreeze } from '../../../../ledger/system/tokens/unfreeze.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { open } from '../../../../modules/deals/rules/open.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import {
  alice,
  bob,
  CHAIN_ID,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  manager,
  member,
  op,
  runTransactions,
  stranger,
  type TestAccount,
  transaction,
} from '../fixtures.ts';

const pay = (amount: bigint, to: TestAccount = alice, token = 'QRT') => op(transfer, { token, to: to.address, amount });
const appointing = (...admins: TestAccount[]) =>
  op(setAdmins, { token: 'QRT', admins: admins.map(each => each.address) });
const freezing = (of: TestAccount) => op(freeze, { token: 'QRT', account: of.address });
const thawing = (of: TestAccount) => op(unfreeze, { token: 'QRT', account: of.address });
const minting = (amount: bigint, token = 'QRT', to: TestAccount = clerk) => op(mint, { token, to: to.address, amount });
const creating = (token: string, admin = alice) =>
  op(create, { token, name: 'New', decimals: 0, admins: [admin.address] });
const burning = (amount: bigint, token = 'QRT') => op(burn, { token, amount });
const creatingWithTerms = (token: string, admin = alice, ...terms: readonly TokenTerm[]) =>
  op(createWithTerms, {
    token,
    name: 'New',
    decimals: 0,
    admins: [admin.address],
    terms: ['forcedTransfers', ...terms],
  });
const forcing = (amount: bigint, to: TestAccount = alice, token = 'BOND') =>
  op(forceTransfer, { token, from: clerk.address, to: to.address, amount, reason: 'Order 7/26 of the court' });

/** A token whose admin, Alice, can force transfers. The clerk has 500. */
const BOND = [
  [alice, creatingWithTerms('BOND')],
  [alice, minting(500n, 'BOND')],
] as const;
const listing = (token: string, ...ids: string[]) => op(setMembers, { token, members: ids.map(member) });
/** Only the clerk, who has 500, and other accounts of org2 can receive it. */
const LISTED = [
  [alice, creatingWithTerms('BOND', alice, 'listedMembersOnly')],
  [alice, listing('BOND', 'org2')],
  [alice, minting(500n, 'BOND')],
] as const;
const FOR_MEMBERS = [
  [alice, creatingWithTerms('BOND', alice, 'membersOnly')],
  [alice, minting(500n, 'BOND')],
] as const;
/** The stranger has an account of a member that has left. */
const LEFT = [
  [alice, op(addMember, { member: member('org9'), name: 'Former member', roles: [] })],
  [alice, op(addAccount, { member: member('org9'), holders: stranger, roles: [] })],
] as const;
const freezingBond = (of: TestAccount) => op(freeze, { token: 'BOND', account: of.address });

/**
 * Each operation with every refusal. Where possible, the later reasons for a refusal apply as well, to test the order
 * of checks.
 */
const TABLE: readonly [string, string, TestAccount, Operation, ...(readonly [TestAccount, Operation])[]][] = [
  ['transfer', 'ok', clerk, pay(500n)],
  ['transfer to an address without an account', 'ok', clerk, pay(1n, stranger)],
  ['transfer', 'UNKNOWN_TOKEN', clerk, pay(10_000n, alice, 'qrt')],
  ['transfer from a frozen account', 'ACCOUNT_FROZEN', clerk, pay(10_000n), [alice, freezing(clerk)]],
  ['transfer to a frozen account', 'ACCOUNT_FROZEN', clerk, pay(10_000n), [alice, freezing(alice)]],
  ['transfer after unfreezing', 'ok', clerk, pay(500n), [alice, freezing(clerk)], [alice, thawing(clerk)]],
  ['transfer', 'INSUFFICIENT_BALANCE', clerk, pay(501n)],
  ['create', 'ok', alice, creating('NEW')],
  ['create a symbol that differs only in case', 'ok', alice, creating('qrt')],
  ['create', 'NOT_AUTHORISED', clerk, creating('QRT')],
  ['create', 'TOKEN_EXISTS', alice, creating('QRT', stranger)],
  ['create', 'UNKNOWN_ACCOUNT', alice, creating('NEW', stranger)],
  ['create with terms', 'ok', alice, creatingWithTerms('NEW')],
  ['create with terms', 'NOT_AUTHORISED', clerk, creatingWithTerms('QRT')],
  ['create with terms', 'TOKEN_EXISTS', alice, creatingWithTerms('QRT', stranger)],
  ['create with terms', 'UNKNOWN_ACCOUNT', alice, creatingWithTerms('NEW', stranger)],
  ['force a transfer', 'ok', alice, forcing(500n), ...BOND],
  ['force a transfer to an address without an account', 'ok', alice, forcing(1n, stranger), ...BOND],
  ['force a transfer from a frozen account', 'ok', alice, forcing(1n), ...BOND, [alice, freezingBond(clerk)]],
  ['force a transfer', 'UNKNOWN_TOKEN', clerk, forcing(501n, alice, 'NEW')],
  ['force a transfer', 'NOT_AUTHORISED', clerk, forcing(501n, alice, 'QRT')],
  ['force a transfer', 'NO_FORCED_TRANSFERS', alice, forcing(501n, alice, 'QRT'), [alice, freezing(alice)]],
  ['force a transfer', 'ACCOUNT_FROZEN', alice, forcing(501n), ...BOND, [alice, freezingBond(alice)]],
  ['force a transfer', 'INSUFFICIENT_BALANCE', alice, forcing(501n), ...BOND],
  ['pay a member', 'ok', clerk, pay(500n, bob, 'BOND'), ...FOR_MEMBERS],
  ['pay a stranger', 'MAY_NOT_HOLD', clerk, pay(501n, stranger, 'BOND'), ...FOR_MEMBERS],
  ['pay a member that has left', 'MAY_NOT_HOLD', clerk, pay(501n, stranger, 'BOND'), ...FOR_MEMBERS, ...LEFT],
  [
    'pay a listed member that has left',
    'MAY_NOT_HOLD',
    clerk,
    pay(501n, stranger, 'BOND'),
    ...LISTED,
    ...LEFT,
    [alice, listing('BOND', 'org9')],
  ],
  ['pay a listed member', 'ok', clerk, pay(500n, manager, 'BOND'), ...LISTED],
  ['pay a member that is not listed', 'MAY_NOT_HOLD', clerk, pay(501n, bob, 'BOND'), ...LISTED],
  [
    'pay oneself after one was listed',
    'MAY_NOT_HOLD',
    clerk,
    pay(1n, clerk, 'BOND'),
    ...LISTED,
    [alice, listing('BOND')],
  ],
  ['pay with what one had', 'ok', clerk, pay(500n, bob, 'BOND'), ...LISTED, [alice, listing('BOND', 'org1')]],
  ['pay a frozen account', 'ACCOUNT_FROZEN', clerk, pay(1n, bob, 'BOND'), ...LISTED, [alice, freezingBond(bob)]],
  ['mint for a member that is not listed', 'MAY_NOT_HOLD', alice, minting(2n ** 128n - 1n, 'BOND', bob), ...LISTED],
  ['force a transfer to one', 'MAY_NOT_HOLD', alice, forcing(501n, bob), ...LISTED],
  ['list members', 'ok', alice, listing('BOND', 'org0', 'org1'), ...LISTED],
  ['list members', 'UNKNOWN_TOKEN', clerk, listing('NEW', 'org9')],
  ['list members', 'NOT_AUTHORISED', clerk, listing('QRT', 'org9')],
  ['list members', 'NO_MEMBER_LIST', alice, listing('BOND', 'org9'), ...FOR_MEMBERS],
  ['list members', 'UNKNOWN_MEMBER', alice, listing('BOND', 'org0', 'org9'), ...LISTED],
  ['appoint admins', 'ok', alice, appointing(clerk)],
  ['appoint nobody', 'ok', alice, appointing()],
  ['appoint admins', 'UNKNOWN_TOKEN', clerk, op(setAdmins, { token: 'NEW', admins: [stranger.address] })],
  ['appoint admins', 'NOT_AUTHORISED', clerk, appointing(stranger)],
  ['appoint admins', 'UNKNOWN_ACCOUNT', alice, appointing(stranger)],
  ['mint as a new admin', 'ok', clerk, minting(1n), [alice, appointing(clerk)]],
  ['mint as a former admin', 'NOT_AUTHORISED', alice, minting(1n), [alice, appointing(clerk)]],
  ['mint', 'ok', alice, minting(2n ** 128n - 1_801n)],
  ['mint', 'UNKNOWN_TOKEN', clerk, minting(2n ** 128n - 1n, 'NEW')],
  ['mint', 'NOT_AUTHORISED', clerk, minting(2n ** 128n - 1n)],
  ['mint', 'ACCOUNT_FROZEN', alice, minting(2n ** 128n - 1n), [alice, freezing(clerk)]],
  ['mint', 'SUPPLY_TOO_LARGE', alice, minting(2n ** 128n - 1_800n)],
  ['burn', 'ok', clerk, burning(500n)],
  ['burn', 'UNKNOWN_TOKEN', clerk, burning(501n, 'NEW')],
  ['burn', 'ACCOUNT_FROZEN', clerk, burning(501n), [alice, freezing(clerk)]],
  ['burn', 'INSUFFICIENT_BALANCE', clerk, burning(501n)],
  ['freeze', 'ok', alice, freezing(clerk)],
  ['freeze', 'UNKNOWN_TOKEN', clerk, op(freeze, { token: 'NEW', account: clerk.address })],
  ['freeze', 'NOT_AUTHORISED', clerk, freezing(clerk)],
  ['freeze', 'ACCOUNT_FROZEN', alice, freezing(clerk), [alice, freezing(clerk)]],
  ['unfreeze', 'ok', alice, thawing(clerk), [alice, freezing(clerk)]],
  ['unfreeze', 'UNKNOWN_TOKEN', clerk, op(unfreeze, { token: 'NEW', account: clerk.address })],
  ['unfreeze', 'NOT_AUTHORISED', clerk, thawing(clerk)],
  ['unfreeze', 'ACCOUNT_NOT_FROZEN', alice, thawing(clerk)],
];

describe('token operations', () => {
  it.each(TABLE)('%s: %s', (_, expected, sender, operation, ...before) => {
    const prior = before.map(([holder, each]) => transaction(holder, [each]));
    const result = runTransactions(createTestLedger(), ...prior, transaction(sender, [operation]));
    expect(result.verdict).toBe(expected);
  });

  it('does not change the balance in a transfer to oneself', () => {
    const { state } = runTransactions(createTestLedger(), transaction(clerk, [pay(500n, clerk)]));
    expect(balanceOf(state.tree, 'QRT', clerk.address)).toBe(500n);
    const bond = BOND.map(([sender, each]) => transaction(sender, [each]));
    const forced = runTransactions(createTestLedger(), ...bond, transaction(alice, [forcing(500n, clerk)]));
    expect(balanceOf(forced.state.tree, 'BOND', clerk.address)).toBe(500n);
  });

  it('records who created a token, and on which terms, from version 2 of the rules on', () => {
    const created = (version: number, operation: Operation) => {
      const net = createTestLedger(undefined, version);
      return tokens.get(runTransactions(net, transaction(alice, [operation])).state.tree, 'NEW');
    };
    expect(created(1, creating('NEW'))).toMatchObject({ creator: null, terms: [] });
    expect(created(2, creating('NEW'))).toMatchObject({ creator: alice.address, terms: [] });
    expect(created(2, creatingWithTerms('NEW'))).toMatchObject({ creator: alice.address, terms: ['forcedTransfers'] });
    expect(() => created(1, creatingWithTerms('NEW'))).toThrow('UNKNOWN_OPERATION');
  });

  it('keeps the creator and the terms of a token, whatever its admins do', () => {
    const admins = [clerk.address];
    const after = [op(setAdmins, { token: 'BOND', admins }), minting(1n, 'BOND')];
    const { state } = runTransactions(
      createTestLedger(),
      ...[creatingWithTerms('BOND'), ...after.toReversed()].map(each => transaction(alice, [each])),
    );
    expect(tokens.get(state.tree, 'BOND')).toMatchObject({
      supply: 1n,
      admins,
      creator: alice.address,
      terms: ['forcedTransfers'],
    });
  });

  it('tells which members were added to the list of a token, and which removed', () => {
    const before = LISTED.map(([sender, each]) => transaction(sender, [each]));
    const { receipt } = runTransactions(
      createTestLedger(),
      ...before,
      transaction(alice, [listing('BOND', 'org0', 'org1')]),
    );
    expect(receipt.events.map(each => [each.kind, each.attributes])).toEqual([
      ['tokens.memberListed', { token: 'BOND', member: 'org0' }],
      ['tokens.memberListed', { token: 'BOND', member: 'org1' }],
      ['tokens.memberUnlisted', { token: 'BOND', member: 'org2' }],
    ]);
  });

  it('cannot force away what is set aside for a deal', () => {
    const terms = { ledger: CHAIN_ID, from: clerk.address, to: bob.address, token: 'BOND', amount: 400n };
    const payments = [terms, { ...terms, from: bob.address, to: clerk.address, token: 'QRT', amount: 1n }];
    const opens = op(open, { payments, until: GENESIS_TIME + 60_000 });
    const sets = op(setAside, { which: { type: 'here', deal: null }, payment: 0 });
    const before = [...BOND.map(([sender, each]) => transaction(sender, [each])), transaction(clerk, [opens, sets])];
    const { verdict, receipt } = runTransactions(createTestLedger(), ...before, transaction(alice, [forcing(101n)]));
    expect([verdict, receipt.concerns]).toEqual(['INSUFFICIENT_BALANCE', '100']);
  });

  it('rolls back the operations before a refused one, and reports its index', () => {
    const { state, receipt } = runTransactions(createTestLedger(), transaction(clerk, [pay(400n), pay(101n)]));
    expect(receipt).toMatchObject({
      succeeded: false,
      operation: 1,
      code: 'INSUFFICIENT_BALANCE',
      concerns: '100',
      events: [],
    });
    expect(balanceOf(state.tree, 'QRT', clerk.address)).toBe(500n);
  });

  it('maintains an index of the tokens that an account holds', () => {
    const net = createTestLedger();
    const held = (state: typeof net.start, of: TestAccount) => state.tree.get(`tokens/held/${of.address}/QRT`) !== null;
    expect([held(net.start, clerk), held(net.start, stranger)]).toEqual([true, false]);
    const { state } = runTransactions(net, transaction(clerk, [pay(500n, stranger)]));
    expect([held(state, clerk), held(state, stranger)]).toEqual([false, true]);
    expect(state.tree.get(`tokens/balance/QRT/${clerk.address}`)).toBeNull();
  });
});
