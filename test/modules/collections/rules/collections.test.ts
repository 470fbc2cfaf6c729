import { describe, expect, it } from 'vitest';
import { formerKeys } from '../../../../ledger/system/members/account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { updateMember } from '../../../../ledger/system/members/update-member.ts';
import { balanceOf } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { AHEAD_MS_MAX, mayBeFromAbsence } from '../../../../modules/collections/protocol/versions.ts';
import { anchor } from '../../../../modules/collections/rules/anchor.ts';
import { collections } from '../../../../modules/collections/rules/collection.ts';
import { hasFolders } from '../../../../modules/collections/rules/folders.ts';
import { consent, create, createWithFolders } from '../../../../modules/collections/rules/membership.ts';
import {
  alice,
  applyTransactions,
  bob,
  clerk,
  createTestLedger,
  key,
  manager,
  member,
  op,
  type TestAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';

function start(rulesVersion?: number) {
  const { rules, start } = createTestLedger(undefined, rulesVersion);
  const ledger = {
    state: start,
    send(sender: TestAccount, ...operations: Operation[]): string {
      const { state, receipts } = applyTransactions(rules, ledger.state, [transaction(sender, operations)]);
      ledger.state = state;
      return verdict(receipts[0]!);
    },
    members: () => collections.get(ledger.state.tree, 'prices')!.members.join(),
  };
  return ledger;
}

const creating = (members: string, name = 'prices', writeQuorum = 'majority', how = create) =>
  op(how, { name, members: members.split(',').map(member), writeQuorum, readQuorum: 'one' });
const adding = (id: string, name = 'prices') => op(consent, { name, member: member(id), joins: true });
const removing = (id: string) => op(consent, { name: 'prices', member: member(id), joins: false });

describe('collections.create', () => {
  it('is for a manager of one of the members', () => {
    const { send, members } = start();
    expect(send(clerk, creating('org2'))).toBe('NOT_AUTHORISED');
    expect(send(alice, creating('org1,org2'))).toBe('NOT_IN_COLLECTION');
    expect(send(alice, creating('nobody,org0'))).toBe('UNKNOWN_MEMBER');
    expect(send(alice, creating('org0,org1', 'prices', '3'))).toBe('QUORUM_TOO_LARGE');
    expect([send(alice, creating('org0,org1')), members()]).toEqual(['ok', 'org0,org1']);
    expect(send(bob, creating('org1'))).toBe('COLLECTION_EXISTS');
  });

  it('is limited for each member', () => {
    const { send } = start();
    for (const group of 'abcd')
      expect(send(alice, ...Array.from({ length: 64 }, (_, i) => creating('org0', `${group}${i}`)))).toBe('ok');
    expect([send(alice, creating('org0')), send(bob, creating('org0,org1'))]).toEqual(['TOO_MANY_COLLECTIONS', 'ok']);
  });
});

describe('collections.createWithFolders', () => {
  const withFolders = (members: string, name = 'prices', quorum = 'one') =>
    creating(members, name, quorum, createWithFolders);

  it('creates a collection that keeps its folders when its members change', () => {
    const ledger = start();
    expect(ledger.send(alice, withFolders('org0'), adding('org1'))).toBe('ok');
    expect([ledger.members(), hasFolders(ledger.state.tree, 'prices')]).toEqual(['org0,org1', true]);
  });

  it('refuses what collections.create does, and gives no folders to a collection that exists', () => {
    const ledger = start();
    expect(ledger.send(clerk, withFolders('org2'))).toBe('NOT_AUTHORISED');
    expect(ledger.send(alice, withFolders('org1'))).toBe('NOT_IN_COLLECTION');
    expect(ledger.send(alice, withFolders('nobody,org0'))).toBe('UNKNOWN_MEMBER');
    expect(ledger.send(alice, withFolders('org0', 'prices', '2'))).toBe('QUORUM_TOO_LARGE');
    ledger.send(alice, creating('org0'));
    expect(ledger.send(alice, withFolders('org0'))).toBe('COLLECTION_EXISTS');
    expect(hasFolders(ledger.state.tree, 'prices')).toBe(false);
  });

  it('does not exist under version 6', () => {
    expect(() => start(6).send(alice, withFolders('org0'))).toThrow('UNKNOWN_OPERATION');
  });
});

describe('collections.consent', () => {
  it('adds a member once all have consented, whatever an administrator wants', () => {
    const { send, members } = start();
    send(manager, creating('org1,org2'));
    expect([send(alice, adding('org0')), send(clerk, adding('org0'))]).toEqual(['NOT_IN_COLLECTION', 'NOT_AUTHORISED']);
    expect([send(bob, adding('nobody')), send(bob, adding('org2'))]).toEqual([
      'UNKNOWN_MEMBER',
      'ALREADY_IN_COLLECTION',
    ]);
    expect(send(bob, adding('org0', 'other'))).toBe('UNKNOWN_COLLECTION');
    expect([send(bob, adding('org0'), adding('org0')), members()]).toEqual(['ok', 'org1,org2']);
    expect([send(manager, adding('org0')), members()]).toEqual(['ok', 'org0,org1,org2']);
  });

  it('can be withdrawn', () => {
    const { send, members } = start();
    send(manager, creating('org1,org2'));
    expect(send(bob, adding('org0'), removing('org0'))).toBe('ok');
    expect([send(manager, adding('org0')), members()]).toEqual(['ok', 'org1,org2']);
    expect(send(bob, removing('org0'))).toBe('NOT_IN_COLLECTION');
  });

  it('removes one that all others name, but not one of two', () => {
    const { send, members } = start();
    send(alice, creating('org0,org1,org2'));
    expect([send(alice, removing('org2')), members()]).toEqual(['ok', 'org0,org1,org2']);
    expect([send(bob, removing('org2')), members()]).toEqual(['ok', 'org0,org1']);
    expect(send(bob, removing('org2'))).toBe('NOT_IN_COLLECTION');
    expect([send(alice, removing('org1')), members()]).toEqual(['ok', 'org0,org1']);
    expect([send(bob, removing('org1')), members()]).toEqual(['ok', 'org0']);
    expect(send(alice, removing('org0'))).toBe('COLLECTION_SIZE');
  });

  it.each([
    [7, 'org0,org3', removing('org3'), 'org0,org3'],
    [8, 'org0,org3', removing('org3'), 'org0'],
    [7, 'org0,org1,org3', removing('org1'), 'org0,org1,org3'],
    [8, 'org0,org1,org3', removing('org1'), 'org0,org3'],
    [8, 'org0,org3', adding('org1'), 'org0,org3'],
  ])('under version %i, what a member without roles holds up in %s (%#)', (version, created, change, left) => {
    const { send, members } = start(version);
    const three = { member: member('org3'), name: 'Three' };
    const steps = [
      op(addMember, { ...three, roles: ['submit'] }),
      creating(created),
      op(updateMember, { ...three, roles: [] }),
    ];
    expect([send(alice, ...steps, change), members()]).toEqual(['ok', left]);
  });

  it.each([
    [7, false],
    [8, true],
  ])('under version %i, a purge from the absence of a member outlasts its return: %s', (version, outlasts) => {
    const ledger = start(version);
    const isValid = (time: number): boolean => mayBeFromAbsence(ledger.state.tree, 'prices', member('org1'), time);
    ledger.send(alice, creating('org0,org1'));
    expect(isValid(0)).toBe(false);
    ledger.send(bob, removing('org1'));
    const { time } = ledger.state.header;
    expect(isValid(time)).toBe(true);
    ledger.send(alice, adding('org1'));
    expect([isValid(time), isValid(ledger.state.header.time + AHEAD_MS_MAX + 1)]).toEqual([outlasts, false]);
  });

  it('counts only for the members that the collection had then', () => {
    const { send, members } = start();
    send(
      alice,
      creating('org0,org1,org2'),
      op(addMember, { member: member('org3'), name: 'Three', roles: ['submit'] }),
    );
    send(alice, adding('org3'));
    send(manager, removing('org2'));
    expect([send(bob, adding('org3')), members()]).toEqual(['ok', 'org0,org1']);
  });
});

it('collections.anchor is for members, and pays once', () => {
  const ledger = start();
  const anchoring = op(anchor, { name: 'prices', version: 'ab'.repeat(32) as Hash });
  const paying = op(transfer, { token: 'QRT', to: bob.address, amount: 5n });
  expect(ledger.send(alice, anchoring)).toBe('UNKNOWN_COLLECTION');
  ledger.send(alice, creating('org0,org1'));
  expect([ledger.send(clerk, anchoring), ledger.send(bob, anchoring)]).toEqual(['NOT_IN_COLLECTION', 'ok']);
  expect([1, 2].map(() => ledger.send(alice, paying, anchoring))).toEqual(['ok', 'ALREADY_ANCHORED']);
  expect(balanceOf(ledger.state.tree, 'QRT', bob.address)).toBe(5n);
});

it.each([
  [5, null],
  [6, true],
])('under version %i, a replaced key is kept as a former one: %s', (version, kept) => {
  const ledger = start(version);
  ledger.send(clerk, op(rotateKeys, { holders: { threshold: 1, keys: [key(77)] } }));
  expect(formerKeys.get(ledger.state.tree, clerk.address, clerk.keys[0]!)).toBe(kept);
});
