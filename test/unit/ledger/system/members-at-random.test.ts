/**
 * Random changes of members, accounts, nodes and validators. Whatever is accepted, somebody can administer the network,
 * and every member with a validator can vote and connect.
 */
import { expect, it } from 'vitest';
import { below, rng } from '../../../../consensus/rng.ts';
import type { BlockState } from '../../../../ledger/block-state.ts';
import { ROLES } from '../../../../ledger/module/operation.ts';
import { accounts, senderOf } from '../../../../ledger/system/members/account.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../../ledger/system/members/add-node.ts';
import { moveAccount } from '../../../../ledger/system/members/move-account.ts';
import { NODE_ROLES, nodes } from '../../../../ledger/system/members/network-node.ts';
import { removeNode } from '../../../../ledger/system/members/remove-node.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { updateMember } from '../../../../ledger/system/members/update-member.ts';
import { activeSet } from '../../../../ledger/system/validators/active-set.ts';
import type { FirstChange as Change } from '../../../../ledger/system/validators/change.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import type { TransactionId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { applyAndDeclare } from '../declaring.ts';
import {
  alice,
  bob,
  clerk,
  createTestLedger,
  key,
  manager,
  member,
  op,
  stranger,
  testAccount,
  transaction,
} from '../fixtures.ts';

const RUNS = 20;
const STEPS = 150;
const PEOPLE = [alice, bob, clerk, manager, stranger, testAccount(1, 20), testAccount(1, 21)];
const MEMBERS = ['org0', 'org1', 'org2', 'org3'].map(member);
const NODES = [200, 201, 202, 203, 300, 301, 302, 303].map(key);
const VALIDATORS = [100, 101, 102, 103, 104, 105].map(key);

/** Derives from the accounts and nodes themselves what the ledger knows by counts. */
function expectUsable({ tree }: BlockState): void {
  const able = PEOPLE.flatMap(({ address }) => {
    const account = accounts.get(tree, address);
    return account === null ? [] : [senderOf(tree, address, account)];
  }).filter(({ roles }) => roles.includes('submit'));
  expect(able.some(({ roles }) => roles.includes('administer'))).toBe(true);
  for (const id of MEMBERS) {
    const validators = activeSet.get(tree)!.validators.filter(each => each.member === id);
    if (validators.length === 0) continue;
    expect(able.some(({ member, roles }) => member === id && roles.includes('validate'))).toBe(true);
    const connecting = NODES.map(each => nodes.get(tree, each)).filter(
      node => node?.member === id && node.role === 'validator',
    );
    expect(connecting.length).toBeGreaterThanOrEqual(validators.length);
  }
}

it('a network can always be administered, and its validators connect and have members that vote', () => {
  const random = rng(1n);
  const pick = <T>(of: readonly T[]): T => of[below(random, of.length)]!;
  const anyRoles = () => ROLES.filter(() => below(random, 4) > 0);
  const accepted = new Map<string, number>();

  const anyChange = (): Change =>
    pick<Change>([
      { type: 'add', key: pick(VALIDATORS), power: 1 + below(random, 15), member: pick(MEMBERS), name: 'new' },
      { type: 'power', key: pick(VALIDATORS), power: 1 + below(random, 15) },
      { type: 'remove', key: pick(VALIDATORS) },
      { type: 'administrator', account: pick(PEOPLE).address, administers: below(random, 2) === 0 },
    ]);
  const anyOperation = (): Operation => {
    const [id, roles, { address, threshold, keys }] = [pick(MEMBERS), anyRoles(), pick(PEOPLE)];
    return pick([
      () => op(addMember, { member: id, name: 'New', roles }),
      () => op(updateMember, { member: id, name: 'New', roles }),
      () => op(addAccount, { member: id, holders: { threshold, keys }, roles: roles.filter(r => r !== 'administer') }),
      () => op(updateAccount, { account: address, roles, suspended: below(random, 3) === 0 }),
      () => op(moveAccount, { account: address, member: id, roles, consents: [] }),
      () => op(addNode, { key: pick(NODES), name: 'new', member: id, role: pick(NODE_ROLES) }),
      () => op(removeNode, { key: pick(NODES) }),
    ])();
  };

  for (let run = 0; run < RUNS; run++) {
    const { rules, start } = createTestLedger();
    const proposals: TransactionId[] = [];
    for (let [step, state] = [0, start]; step < STEPS; step++) {
      const [proposal] = proposals.slice(-1 - below(random, 2));
      const operation = pick([
        anyOperation,
        () => op(propose, { change: anyChange() }),
        () => (proposal === undefined ? anyOperation() : op(vote, { proposal })),
      ])();
      const admitted = PEOPLE.filter(({ address }) => {
        const account = accounts.get(state.tree, address);
        return account !== null && senderOf(state.tree, address, account).roles.includes('submit');
      });
      const sent = transaction(pick(admitted), [operation]);
      const next = applyAndDeclare(rules, state, [sent], state.header.time + 100);
      expect(next.executed.failures).toEqual([]);
      if (!next.receipts[0]!.succeeded) continue;
      accepted.set(operation.kind, (accepted.get(operation.kind) ?? 0) + 1);
      if (operation.kind === propose.kind) proposals.push(sent.id);
      ({ state } = next);
      expectUsable(state);
    }
  }
  expect(accepted.size).toBe(9);
});
