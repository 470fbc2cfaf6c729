/** The rules keep who is confirmed from version 7 on, and a node derives the same from the blocks of version 6. */
import { describe, expect, it } from 'vitest';
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../../ledger/system/members/add-node.ts';
import { formerAccounts, hasBelongedTo, unconfirmed } from '../../../../ledger/system/members/confirmation.ts';
import { moveAccount } from '../../../../ledger/system/members/move-account.ts';
import { removeNode } from '../../../../ledger/system/members/remove-node.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import type { RoleSet } from '../../../../ledger/system/roles.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { PublicKey } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { followGenesis, followTransaction, intruders } from '../../../../modules/collections/api/early-blocks.ts';
import { formerMembers } from '../../../../modules/collections/rules/collection.ts';
import { consent, create } from '../../../../modules/collections/rules/membership.ts';
import {
  alice,
  applyTransactions,
  clerk,
  createTestLedger,
  genesisJson,
  key,
  manager,
  member,
  op,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';

const [founder, planted, accomplice] = [20, 21, 22].map(seed => testAccount(1, seed)) as [
  TestAccount,
  TestAccount,
  TestAccount,
];
const MANAGING: RoleSet = ['submit', 'manage'];

const adding = ({ threshold, keys }: TestAccount, to: string, roles: RoleSet = ['submit']): Operation =>
  op(addAccount, { member: member(to), holders: { threshold, keys }, roles });
const updating = ({ address }: TestAccount, roles: RoleSet, suspended = false): Operation =>
  op(updateAccount, { account: address, roles, suspended });
const addingNode = op(addNode, { key: key(30), name: 'node', member: member('org3'), role: 'observer' });
const creating = (id: string): Operation =>
  op(create, { name: 'prices', members: [member(id)], writeQuorum: 'one', readQuorum: 'one' });
const changing = (id: string, joins: boolean): Operation => op(consent, { name: 'prices', member: member(id), joins });

/** The administrator has founded org3, which has no validator. */
function start(rulesVersion: number) {
  const { rules, start } = createTestLedger(undefined, rulesVersion);
  let state = start;
  const derived = new Overlay({ get: () => null });
  followGenesis(derived, unwrap(parseGenesis(utf8(JSON.stringify(genesisJson())))));
  function attempt(sender: TestAccount, ...operations: Operation[]): string {
    const applied = applyTransactions(rules, state, [transaction(sender, operations)]);
    const receipt = applied.receipts[0]!;
    const kinds = operations.map(({ kind }) => kind);
    state = applied.state;
    followTransaction(derived, state.tree, { sender: sender.address, kinds, events: receipt.events });
    return verdict(receipt);
  }
  const send = (sender: TestAccount, ...operations: Operation[]): void =>
    expect(attempt(sender, ...operations)).toBe('ok');
  send(alice, op(addMember, { member: member('org3'), name: 'Three', roles: MANAGING }));
  const registrar = (subject: Address | PublicKey): string | null =>
    unconfirmed.get(rulesVersion < 7 ? derived : state.tree, subject);
  return { attempt, send, registrar, derived, tree: () => state.tree };
}

describe.each([6, 7])('under version %i, a member', rulesVersion => {
  it('owns its first manager, and has to confirm what others add later', () => {
    const { send, registrar, tree } = start(rulesVersion);
    send(alice, adding(founder, 'org3', MANAGING));
    send(alice, adding(planted, 'org3'), addingNode);
    expect([founder.address, planted.address, key(30)].map(registrar)).toEqual([null, 'org0', 'org0']);
    expect(unconfirmed.get(tree(), planted.address) !== null).toBe(rulesVersion === 7);
    send(founder, updating(planted, ['submit']), op(removeNode, { key: key(30) }), addingNode);
    expect([planted.address, key(30)].map(registrar)).toEqual([null, null]);
  });

  it('is not spoken for by a manager that others have added', () => {
    const { send, registrar } = start(rulesVersion);
    send(alice, adding(founder, 'org3', MANAGING), adding(planted, 'org3', MANAGING));
    send(planted, adding(accomplice, 'org3'), updating(planted, MANAGING), addingNode);
    send(planted, op(rotateKeys, { holders: { threshold: 1, keys: [key(31)] } }));
    send(alice, updating(accomplice, MANAGING));
    expect([planted.address, accomplice.address, key(30)].map(registrar)).toEqual(['org0', 'org0', 'org0']);
  });

  it('that is in a collection has to confirm even its first manager', () => {
    const { send, registrar } = start(rulesVersion);
    send(manager, creating('org2'), changing('org3', true));
    send(alice, adding(planted, 'org3', MANAGING));
    expect(registrar(planted.address)).toBe('org0');
  });

  it('has to confirm an account that is moved to it, or that others reactivate', () => {
    const { send, registrar } = start(rulesVersion);
    send(alice, adding(planted, 'org0'));
    send(alice, op(moveAccount, { account: planted.address, member: member('org2'), roles: ['submit'], consents: [] }));
    send(manager, updating(clerk, ['submit'], true), adding(accomplice, 'org2', ['commission']));
    send(alice, updating(clerk, ['submit']), updating(accomplice, ['submit']));
    expect([planted.address, clerk.address, accomplice.address].map(registrar)).toEqual(['org0', 'org2', 'org2']);
  });

  it('keeps an account whose roles others change', () => {
    const { send, registrar } = start(rulesVersion);
    send(alice, updating(clerk, ['submit'], true), updating(clerk, ['submit', 'commission']));
    expect(registrar(clerk.address)).toBeNull();
  });
});

describe('an account has belonged to', () => {
  const moving = ({ address }: TestAccount, to: string): Operation =>
    op(moveAccount, { account: address, member: member(to), roles: ['submit'], consents: [] });

  function startFollowing() {
    const ledger = start(7);
    const membersOf = ({ address }: TestAccount): string[] =>
      ['org0', 'org1', 'org2'].filter(id => hasBelongedTo(ledger.tree(), address, member(id)));
    return { ...ledger, membersOf };
  }

  it('each member that has confirmed it, also after it was suspended or moved', () => {
    const { send, membersOf } = startFollowing();
    send(manager, adding(accomplice, 'org2'), updating(clerk, ['submit'], true));
    send(alice, moving(accomplice, 'org1'));
    expect([clerk, accomplice].map(membersOf)).toEqual([['org2'], ['org2']]);
    send(alice, moving(accomplice, 'org0'), moving(accomplice, 'org2'));
    expect(membersOf(accomplice)).toEqual(['org0', 'org2']);
  });

  it('no member that has only suspended it, or from which it was moved unconfirmed', () => {
    const { send, membersOf } = startFollowing();
    send(alice, adding(planted, 'org2'));
    send(manager, updating(planted, ['submit'], true));
    expect(membersOf(planted)).toEqual([]);
    send(alice, moving(planted, 'org1'));
    expect(membersOf(planted)).toEqual([]);
  });

  it('no former member under version 6', () => {
    const { send, tree } = start(6);
    send(alice, moving(clerk, 'org1'));
    expect(formerAccounts.get(tree(), member('org2'), clerk.address)).toBeNull();
  });
});

describe('a manager that its member has not confirmed', () => {
  function withCollection(rulesVersion: number): ReturnType<typeof start> {
    const ledger = start(rulesVersion);
    ledger.send(alice, adding(founder, 'org3', MANAGING), adding(planted, 'org3', MANAGING));
    ledger.send(founder, creating('org3'));
    return ledger;
  }

  it('can neither create a collection nor consent', () => {
    const { attempt, send, tree } = withCollection(7);
    expect(attempt(planted, creating('org3'))).toBe('NOT_CONFIRMED');
    expect(attempt(planted, changing('org0', true))).toBe('NOT_CONFIRMED');
    send(founder, updating(planted, MANAGING));
    send(planted, changing('org0', true), changing('org3', false));
    expect(formerMembers.get(tree(), 'prices', member('org3'))).toBe(true);
  });

  it('admits under version 6 only members that the nodes do not serve', () => {
    const { send, derived } = withCollection(6);
    send(founder, changing('org2', true));
    send(planted, changing('org0', true));
    send(manager, changing('org0', true));
    expect(intruders.get(derived, 'prices')).toEqual(['org0']);
    for (const joins of [false, true]) for (const each of [founder, manager]) send(each, changing('org0', joins));
    expect(intruders.get(derived, 'prices')).toBeNull();
  });
});
