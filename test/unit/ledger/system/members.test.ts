import { describe, expect, it } from 'vitest';
import { signConsent } from '../../../../client/wallet/consent.ts';
import type { BlockState } from '../../../../ledger/block-state.ts';
import { ROLES, type Role } from '../../../../ledger/module/operation.ts';
import { update } from '../../../../ledger/state/tree.ts';
import { accounts } from '../../../../ledger/system/members/account.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../../ledger/system/members/add-node.ts';
import { addPrefix } from '../../../../ledger/system/members/add-prefix.ts';
import { formerAccounts, unconfirmed } from '../../../../ledger/system/members/confirmation.ts';
import type { Consent } from '../../../../ledger/system/members/consent.ts';
import { delegate } from '../../../../ledger/system/members/delegate.ts';
import { memberExists, members } from '../../../../ledger/system/members/member.ts';
import { moveAccount } from '../../../../ledger/system/members/move-account.ts';
import { MEMBER_NODES_MAX, type NodeRole } from '../../../../ledger/system/members/network-node.ts';
import { mayIssue, prefixOwner } from '../../../../ledger/system/members/prefixes.ts';
import { removeNode } from '../../../../ledger/system/members/remove-node.ts';
import { removePrefix } from '../../../../ledger/system/members/remove-prefix.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { updateMember } from '../../../../ledger/system/members/update-member.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { applyAndDeclare } from '../declaring.ts';
import {
  account,
  alice,
  applyTransactions,
  board,
  bob,
  CHAIN_ID,
  clerk,
  GENESIS_TIME,
  type GenesisJson,
  key,
  manager,
  member,
  createTestLedger as networkOf,
  op,
  rootOfOperations,
  runTransactions,
  secretKey,
  stranger,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../fixtures.ts';

/** Organisations 0 and 1 have another account that can vote, besides their only administrators. */
const network = (change: (json: GenesisJson) => void = () => {}) =>
  networkOf(json => {
    for (const i of [0, 1]) json.members[i]!.accounts.push(account(testAccount(1, 80 + i), 'submit', 'validate'));
    change(json);
  });

const EVERY: readonly Role[] = ROLES;
const newMember = (id: string) => op(addMember, { member: member(id), name: 'New', roles: EVERY });
const withRoles = (id: string, ...roles: Role[]) => op(updateMember, { member: member(id), name: 'Changed', roles });
const newAccount = (id: string, of: TestAccount, ...roles: Role[]) =>
  op(addAccount, { member: member(id), holders: { threshold: of.threshold, keys: of.keys }, roles });
const accountRoles = (of: TestAccount, suspended: boolean, ...roles: Role[]) =>
  op(updateAccount, { account: of.address, roles, suspended });
/** Lets the administrator of organisation 0 step down. */
const successor = () => transaction(alice, [accountRoles(testAccount(1, 80), false, 'submit', 'validate', 'manage')]);
const moved = (of: TestAccount, to: string, ...roles: Role[]) =>
  op(moveAccount, { account: of.address, member: member(to), roles, consents: [] });
const newPrefix = (id: string, digits: string) => op(addPrefix, { member: member(id), digits });
const oldPrefix = (digits: string) => op(removePrefix, { digits });
const delegating = (digits: string, to: string, until = GENESIS_TIME + 5_000) =>
  op(delegate, { digits, to: member(to), until });
const newNode = (id: string, seed: number, role: NodeRole = 'observer') =>
  op(addNode, { key: key(seed), name: 'box', member: member(id), role });
const oldNode = (seed: number) => op(removeNode, { key: key(seed) });
const manyNodes = Array.from({ length: MEMBER_NODES_MAX }, (_, i) => newNode('org2', 1_000 + i));

/**
 * Each operation with every refusal. Where possible, the later reasons for a refusal apply as well, to test the order
 * of checks.
 */
const TABLE: readonly [string, string, TestAccount, Operation, ...(readonly [TestAccount, Operation])[]][] = [
  ['addMember', 'ok', alice, newMember('org9')],
  ['addMember', 'NOT_AUTHORISED', manager, newMember('org0')],
  ['addMember', 'MEMBER_EXISTS', alice, newMember('org0')],
  ['updateMember', 'ok', alice, withRoles('org0', 'submit', 'validate')],
  ['updateMember', 'NOT_AUTHORISED', manager, withRoles('org9')],
  ['updateMember', 'UNKNOWN_MEMBER', alice, withRoles('org9')],
  [
    'updateMember',
    'LAST_ADMINISTRATOR',
    alice,
    withRoles('org0', 'validate', 'administer'),
    [bob, withRoles('org1', 'submit', 'validate')],
  ],
  ['updateMember of one that has a validator', 'MEMBER_HAS_VALIDATOR', alice, withRoles('org2', 'submit', 'manage')],
  [
    'updateMember that gives one that has a validator the role `manage`',
    'MEMBER_HAS_VALIDATOR',
    alice,
    withRoles('org1', 'submit', 'validate', 'manage'),
    [bob, withRoles('org1', 'submit', 'validate')],
  ],
  [
    'updateMember that takes only the role `commission`',
    'ok',
    alice,
    withRoles('org2', 'submit', 'validate', 'manage'),
  ],
  ['updateMember that leaves a validator without a voter', 'MEMBER_HAS_VALIDATOR', alice, withRoles('org0', 'submit')],
  ['updateAccount of the only manager', 'LAST_MANAGER', manager, accountRoles(manager, false, 'submit', 'validate')],
  [
    'updateAccount of a manager that has appointed another',
    'ok',
    manager,
    accountRoles(manager, false, 'submit', 'validate'),
    [manager, accountRoles(clerk, false, 'submit', 'manage')],
  ],
  [
    'updateAccount of the second of two managers that step down',
    'LAST_MANAGER',
    clerk,
    accountRoles(clerk, false, 'submit'),
    [manager, accountRoles(clerk, false, 'submit', 'manage')],
    [manager, accountRoles(manager, false, 'submit', 'validate')],
  ],
  ['updateAccount of the only voter', 'MEMBER_HAS_VALIDATOR', manager, accountRoles(manager, false, 'submit')],
  [
    'updateMember with another administrator left',
    'ok',
    alice,
    withRoles('org0', 'submit', 'validate'),
    [alice, newMember('org9')],
  ],
  ['addAccount by an administrator', 'ok', alice, newAccount('org1', stranger, 'submit', 'commission')],
  ['addAccount by the manager', 'ok', manager, newAccount('org2', stranger, 'submit', 'manage')],
  ['addAccount by a clerk', 'NOT_AUTHORISED', clerk, newAccount('org2', clerk, 'submit')],
  ['addAccount to another member', 'NOT_AUTHORISED', manager, newAccount('org9', clerk, 'submit')],
  ['addAccount of an administrator', 'VOTE_NEEDED', alice, newAccount('org9', clerk, 'administer')],
  [
    'addAccount that could vote for another member',
    'MEMBER_HAS_VALIDATOR',
    alice,
    newAccount('org1', stranger, 'validate'),
  ],
  [
    'addAccount that could manage another member',
    'MEMBER_HAS_VALIDATOR',
    alice,
    newAccount('org1', stranger, 'manage'),
  ],
  ['addAccount', 'UNKNOWN_MEMBER', alice, newAccount('org9', clerk, 'submit')],
  [
    'addAccount with a role that its member lacks',
    'MEMBER_LACKS_ROLE',
    bob,
    newAccount('org1', clerk, 'manage'),
    [bob, withRoles('org1', 'submit', 'validate', 'administer')],
  ],
  ['addAccount', 'ACCOUNT_EXISTS', alice, newAccount('org1', clerk, 'submit')],
  ['updateAccount', 'ok', manager, accountRoles(clerk, true)],
  ['updateAccount', 'UNKNOWN_ACCOUNT', clerk, accountRoles(stranger, true)],
  ['updateAccount by a clerk', 'NOT_AUTHORISED', clerk, accountRoles(clerk, false, ...EVERY)],
  [
    'updateAccount of another member',
    'NOT_AUTHORISED',
    manager,
    accountRoles(stranger, true),
    [alice, newAccount('org1', stranger, 'submit')],
  ],
  [
    'updateAccount to a role that its member lacks',
    'MEMBER_LACKS_ROLE',
    alice,
    accountRoles(alice, false, 'submit', 'manage'),
    [alice, withRoles('org0', 'submit', 'validate', 'administer')],
  ],
  [
    'updateAccount to a role that its member has got since',
    'ok',
    manager,
    accountRoles(clerk, false, 'submit', 'commission'),
    [alice, withRoles('org2', 'submit', 'manage', 'validate')],
    [alice, withRoles('org2', 'submit', 'manage', 'validate', 'commission')],
  ],
  ['updateAccount to an administrator', 'VOTE_NEEDED', alice, accountRoles(clerk, false, 'administer')],
  ['updateAccount of an ordinary account of another member', 'ok', alice, accountRoles(clerk, true, 'submit')],
  ['updateAccount to represent another member', 'MEMBER_HAS_VALIDATOR', alice, accountRoles(clerk, false, 'validate')],
  [
    'updateAccount of a representative of another member',
    'MEMBER_HAS_VALIDATOR',
    alice,
    accountRoles(manager, false, 'submit'),
  ],
  [
    'updateAccount of an administrator',
    'NOT_AUTHORISED',
    stranger,
    accountRoles(bob, true),
    [bob, newAccount('org1', stranger, 'submit', 'manage')],
  ],
  [
    'updateAccount',
    'LAST_ADMINISTRATOR',
    alice,
    accountRoles(alice, true, ...EVERY),
    [bob, accountRoles(testAccount(1, 81), false, 'submit', 'validate', 'manage')],
    [bob, accountRoles(bob, false, 'administer')],
  ],
  [
    'updateAccount without submit',
    'LAST_ADMINISTRATOR',
    alice,
    accountRoles(alice, false, 'administer'),
    [bob, withRoles('org1', 'submit', 'validate', 'manage')],
  ],
  ['moveAccount', 'ok', alice, moved(clerk, 'org1', 'submit')],
  ['moveAccount by a manager', 'NOT_AUTHORISED', manager, moved(stranger, 'org9')],
  ['moveAccount', 'UNKNOWN_ACCOUNT', alice, moved(stranger, 'org9')],
  ['moveAccount', 'UNKNOWN_MEMBER', alice, moved(clerk, 'org9')],
  ['moveAccount of an administrator', 'ok', alice, moved(alice, 'org1', 'submit')],
  [
    'moveAccount without administer',
    'LAST_ADMINISTRATOR',
    alice,
    moved(alice, 'org1', 'submit'),
    [bob, accountRoles(testAccount(1, 81), false, 'submit', 'validate', 'manage')],
    [bob, accountRoles(bob, false, 'submit')],
  ],
  [
    'moveAccount to a member that does not administer',
    'MEMBER_LACKS_ROLE',
    alice,
    moved(alice, 'org9', ...EVERY),
    [alice, op(addMember, { member: member('org9'), name: 'New', roles: ['submit'] })],
  ],
  [
    'moveAccount to a member that administers',
    'ok',
    alice,
    moved(alice, 'org9', ...EVERY),
    [bob, accountRoles(bob, false, 'submit')],
    [alice, newMember('org9')],
  ],
  ['moveAccount to an administrator', 'VOTE_NEEDED', alice, moved(clerk, 'org0', 'administer')],
  [
    'moveAccount of a representative of another member',
    'MEMBER_HAS_VALIDATOR',
    alice,
    moved(manager, 'org0', 'submit'),
  ],
  ['moveAccount to represent another member', 'MEMBER_HAS_VALIDATOR', alice, moved(alice, 'org1', 'validate')],
  ['rotateKeys', 'ok', clerk, op(rotateKeys, { holders: { threshold: 1, keys: [key(33)] } })],
  ['addPrefix', 'ok', alice, newPrefix('org2', '9501')],
  ['addPrefix', 'NOT_AUTHORISED', manager, newPrefix('org9', '4012345')],
  ['addPrefix', 'UNKNOWN_MEMBER', alice, newPrefix('org9', '4012345')],
  ['addPrefix again', 'PREFIX_OVERLAP', alice, newPrefix('org0', '4012345')],
  ['addPrefix that is longer', 'PREFIX_OVERLAP', alice, newPrefix('org0', '40123456')],
  ['addPrefix that is shorter', 'PREFIX_OVERLAP', alice, newPrefix('org2', '4012')],
  ['addPrefix next to another', 'ok', alice, newPrefix('org2', '4012346')],
  ['addPrefix after removal', 'ok', alice, newPrefix('org2', '4012'), [alice, oldPrefix('4012345')]],
  ['removePrefix', 'ok', alice, oldPrefix('4012345')],
  ['removePrefix', 'NOT_AUTHORISED', manager, oldPrefix('401234')],
  ['removePrefix that is only the start of one', 'UNKNOWN_PREFIX', alice, oldPrefix('401234')],
  ['delegate by the owner', 'ok', bob, delegating('0614141', 'org2')],
  ['delegate part of a prefix', 'ok', bob, delegating('0614141123457', 'org2')],
  ['delegate', 'UNKNOWN_PREFIX', clerk, delegating('061414', 'org9')],
  ['delegate by a clerk', 'NOT_AUTHORISED', clerk, delegating('0614141', 'org9')],
  ['delegate', 'UNKNOWN_MEMBER', bob, delegating('0614141', 'org9')],
  ['delegate to the owner', 'ALREADY_OWNER', bob, delegating('0614141', 'org1')],
  ['addNode', 'ok', manager, newNode('org2', 300)],
  ['addNode for another member', 'NOT_AUTHORISED', manager, newNode('org9', 200)],
  ['addNode', 'UNKNOWN_MEMBER', alice, newNode('org9', 200)],
  ['addNode for one that has a validator', 'MEMBER_HAS_VALIDATOR', alice, newNode('org2', 200)],
  ['addNode', 'NODE_EXISTS', alice, newNode('org0', 200)],
  ['addNode with the key of a validator', 'KEY_OF_VALIDATOR', alice, newNode('org0', 100)],
  ['addNode', 'TOO_MANY_NODES', manager, newNode('org2', 300), ...manyNodes.map(each => [manager, each] as const)],
  ['removeNode of an observer', 'ok', bob, oldNode(300), [bob, newNode('org1', 300)]],
  ['removeNode', 'UNKNOWN_NODE', clerk, oldNode(300)],
  ['removeNode of another member', 'NOT_AUTHORISED', manager, oldNode(201)],
  ['removeNode of a validator', 'NODE_NEEDED', bob, oldNode(201)],
  ['removeNode of another’s validator', 'MEMBER_HAS_VALIDATOR', alice, oldNode(201)],
  ['removeNode of one of two validators', 'NODE_NEEDED', manager, oldNode(202)],
  ['removeNode with an observer left', 'NODE_NEEDED', bob, oldNode(201), [bob, newNode('org1', 300)]],
  ['removeNode after its replacement was added', 'ok', bob, oldNode(201), [bob, newNode('org1', 300, 'validator')]],
];

describe('member operations', () => {
  it.each(TABLE)('%s: %s', (_, expected, sender, operation, ...before) => {
    const prior = before.map(([holder, each]) => transaction(holder, [each]));
    expect(runTransactions(network(), successor(), ...prior, transaction(sender, [operation])).verdict).toBe(expected);
  });
});

describe('moving an account with the consent of its keys', () => {
  /** The consents of the keys for `seeds`. */
  const consenting = (of: TestAccount, to: string, { moves = 0, until = GENESIS_TIME + 5_000, seeds = [9] } = {}) => {
    const move = { account: of.address, to: member(to), moves, until };
    return seeds.map(each => signConsent(secretKey(each), CHAIN_ID, move)).sort((a, b) => (a.key < b.key ? -1 : 1));
  };
  const brought = (of: TestAccount, consents: readonly Consent[], ...roles: Role[]) =>
    op(moveAccount, { account: of.address, member: member('org2'), roles, consents });
  const taken = [bob, newAccount('org1', stranger, 'validate')] as const;
  const gone = (to: string) =>
    transaction(alice, [op(moveAccount, { account: stranger.address, member: member(to), roles: [], consents: [] })]);

  it.each<[string, string, Operation, ...(readonly [TestAccount, Operation])[]]>([
    ['a representative of another member', 'ok', brought(stranger, consenting(stranger, 'org2'), 'submit'), taken],
    [
      'a suspended account',
      'NOT_AUTHORISED',
      brought(stranger, consenting(stranger, 'org2'), 'submit'),
      taken,
      [bob, accountRoles(stranger, true)],
    ],
    ['without consent', 'NO_CONSENT', brought(stranger, [], 'submit'), taken],
    [
      'with a consent to another member',
      'NO_CONSENT',
      brought(stranger, consenting(stranger, 'org0'), 'submit'),
      taken,
    ],
    [
      'with an expired consent',
      'NO_CONSENT',
      brought(stranger, consenting(stranger, 'org2', { until: GENESIS_TIME })),
      taken,
    ],
    [
      'with a consent of another key',
      'NO_CONSENT',
      brought(stranger, consenting(stranger, 'org2', { seeds: [8] })),
      taken,
    ],
    ['with a consent for another account', 'NO_CONSENT', brought(stranger, consenting(clerk, 'org2')), taken],
    ['with consents of two keys out of three', 'ok', brought(board, consenting(board, 'org2', { seeds: [5, 7] }))],
    ['with more consents than the threshold', 'ok', brought(board, consenting(board, 'org2', { seeds: [5, 6, 7] }))],
    ['with fewer consents than the threshold', 'NO_CONSENT', brought(board, consenting(board, 'org2', { seeds: [5] }))],
    ['an administrator', 'ok', brought(alice, consenting(alice, 'org2', { seeds: [1] }), 'submit')],
    [
      'an administrator that keeps its role',
      'VOTE_NEEDED',
      brought(alice, consenting(alice, 'org2', { seeds: [1] }), 'administer'),
    ],
  ])('by a manager, %s: %s', (_, expected, operation, ...before) => {
    const prior = before.map(([holder, each]) => transaction(holder, [each]));
    expect(runTransactions(network(), successor(), ...prior, transaction(manager, [operation])).verdict).toBe(expected);
  });

  it('a consent is valid only once, even after the account has moved back', () => {
    const first = transaction(manager, [brought(stranger, consenting(stranger, 'org2'))]);
    const again = (moves: number) =>
      transaction(manager, [brought(stranger, consenting(stranger, 'org2', { moves }), 'submit')]);
    const prior = [transaction(bob, [newAccount('org1', stranger, 'submit')]), first, gone('org1')];
    expect(runTransactions(network(), ...prior, again(0)).verdict).toBe('NO_CONSENT');
    expect(runTransactions(network(), ...prior, again(2)).verdict).toBe('ok');
  });

  it('an administrator can move a representative of another member', () => {
    const move = (consents: readonly Consent[]) => transaction(alice, [brought(stranger, consents, 'submit')]);
    const prior = transaction(bob, [taken[1]]);
    expect(runTransactions(network(), prior, move([])).verdict).toBe('MEMBER_HAS_VALIDATOR');
    expect(runTransactions(network(), prior, move(consenting(stranger, 'org2'))).verdict).toBe('ok');
  });
});

describe('the representatives of a member', () => {
  const votedOut = (seed: number) => {
    const leaving = transaction(alice, [op(propose, { change: { type: 'remove', key: key(seed) } })]);
    return [leaving, ...[bob, manager].map(each => transaction(each, [op(vote, { proposal: leaving.id })]))];
  };

  it('can be changed by an administrator only after the validator of the member is voted out', () => {
    const steps = [newAccount('org1', stranger, 'submit', 'manage'), accountRoles(bob, true), withRoles('org1')];
    for (const each of steps) {
      expect(runTransactions(network(), transaction(alice, [each])).verdict).toBe('MEMBER_HAS_VALIDATOR');
      const net = network();
      const start = applyAndDeclare(net.rules, net.start, votedOut(101)).state;
      expect(runTransactions({ ...net, start }, transaction(alice, [each])).verdict).toBe('ok');
    }
  });

  it('cannot be changed by an administrator that moves to the member in the same transaction', () => {
    const { receipt } = runTransactions(
      network(),
      successor(),
      transaction(alice, [moved(alice, 'org1', 'submit'), newAccount('org1', stranger, 'manage')]),
    );
    expect(receipt).toMatchObject({ code: 'MEMBER_HAS_VALIDATOR', operation: 1 });
  });
});

it('a member can remove its last validator node as soon as its validator is voted out', () => {
  const { rules, start } = network();
  const leaving = transaction(alice, [op(propose, { change: { type: 'remove', key: key(101) } })]);
  const agreeing = (sender: TestAccount) => transaction(sender, [op(vote, { proposal: leaving.id })]);
  const removing = () => transaction(bob, [oldNode(201)]);
  const voted = applyAndDeclare(rules, start, [leaving, agreeing(bob), agreeing(manager), removing()]);
  const { state, receipts } = applyTransactions(rules, voted.state, [removing()]);
  expect([...voted.receipts, ...receipts].map(verdict)).toEqual(['ok', 'ok', 'ok', 'NODE_NEEDED', 'ok']);
  expect(members.get(state.tree, member('org1'))).toMatchObject({ nodes: 0, validatorNodes: 0 });
});

describe('keys', () => {
  const next = testAccount(2, 40, 41);
  const rotation = op(rotateKeys, { holders: { threshold: next.threshold, keys: next.keys } });

  it('can be replaced without changing the address, effective from the next transaction in the same block', () => {
    const net = network();
    const newKeys = { ...clerk, threshold: next.threshold, keys: next.keys };
    const { state } = applyTransactions(net.rules, net.start, [
      transaction(clerk, [rotation]),
      transaction(newKeys, [newNode('org2', 1)], {}),
    ]);
    expect(accounts.get(state.tree, clerk.address)).toMatchObject({ member: 'org2', threshold: 2, keys: next.keys });
    expect(() => applyTransactions(net.rules, state, [transaction(clerk, [rotation])])).toThrow('WRONG_KEYS');
  });

  it('must sign in exactly the number of the threshold, in any combination', () => {
    const net = network();
    const rotate = (...keys: (typeof board.keys)[number][]) =>
      transaction(board, [op(rotateKeys, { holders: { threshold: board.threshold, keys: board.keys } })], { keys });
    const [a, b, c] = board.keys as [never, never, never];
    for (const pair of [
      [a, b],
      [a, c],
      [b, c],
    ] as const)
      expect(runTransactions(net, rotate(...pair)).verdict).toBe('ok');
    for (const wrong of [[a], [a, b, c], [key(1), key(2)], []]) {
      const keys = wrong.toSorted((x, y) => (x < y ? -1 : 1));
      expect(() => runTransactions(net, rotate(...keys))).toThrow('WRONG_KEYS');
    }
  });
});

describe('an account or node that a manager of another member has registered', () => {
  it('can be used by its owner once an administrator has moved the account', () => {
    const net = network();
    const taken = applyTransactions(net.rules, net.start, [transaction(manager, [newAccount('org2', stranger)])]).state;
    const works = () => transaction(stranger, [newNode('org1', 300)]);
    expect(
      runTransactions({ ...net, start: taken }, transaction(bob, [newAccount('org1', stranger, 'submit')])).verdict,
    ).toBe('ACCOUNT_EXISTS');
    expect(() => applyTransactions(net.rules, taken, [works()])).toThrow('NOT_AUTHORISED');
    const repair = transaction(alice, [moved(stranger, 'org1', 'submit')]);
    const { state, receipts } = applyTransactions(net.rules, taken, [
      repair,
      transaction(manager, [accountRoles(stranger, true)]),
      transaction(bob, [accountRoles(stranger, false, 'submit', 'manage')]),
      works(),
    ]);
    expect(receipts.map(each => each.code)).toEqual(['', 'NOT_AUTHORISED', '', '']);
    expect(accounts.get(state.tree, stranger.address)).toMatchObject({ member: 'org1', suspended: false });
  });

  it('can be added by its owner once an administrator has removed the node', () => {
    const steps = [
      transaction(manager, [newNode('org2', 300)]),
      transaction(alice, [oldNode(300)]),
      transaction(bob, [newNode('org1', 300)]),
    ];
    expect(runTransactions(network(), ...steps).verdict).toBe('ok');
  });

  it('is only counted, remembered, and no longer confirmed, after an administrator has moved it there and back', () => {
    const net = network();
    const { state } = runTransactions(
      net,
      transaction(alice, [moved(clerk, 'org1', 'submit'), moved(clerk, 'org2', 'submit')]),
    );
    expect(unconfirmed.get(state.tree, clerk.address)).toBe('org0');
    const counted = new Map(
      [
        `members/moves/${clerk.address}`,
        unconfirmed.path(clerk.address),
        formerAccounts.path(member('org2'), clerk.address),
      ].map(key => [key, null]),
    );
    expect(rootOfOperations(update(state.tree, counted))).toBe(net.start.header.stateRoot);
  });
});

describe('roles', () => {
  it('are lost by all accounts when the member loses them, effective from the next transaction', () => {
    const net = network(json => {
      json.validators = json.validators.filter(each => each.member !== 'org1');
    });
    const leaves = transaction(bob, [withRoles('org1', 'commission', 'validate')]);
    expect(() => applyTransactions(net.rules, net.start, [leaves, transaction(bob, [newNode('org1', 1)])])).toThrow(
      'NOT_AUTHORISED',
    );
  });

  it('are lost while the account is suspended', () => {
    const net = network();
    const pay = () => transaction(clerk, [newNode('org2', 1)]);
    const suspended = applyTransactions(net.rules, net.start, [
      transaction(manager, [accountRoles(clerk, true, 'submit')]),
    ]).state;
    expect(() => applyTransactions(net.rules, suspended, [pay()])).toThrow('NOT_AUTHORISED');
    const back = applyTransactions(net.rules, suspended, [
      transaction(manager, [accountRoles(clerk, false, 'submit')]),
    ]).state;
    expect(applyTransactions(net.rules, back, [pay()]).receipts[0]).toMatchObject({
      code: 'NOT_AUTHORISED',
      succeeded: false,
    });
  });
});

describe('prefixes', () => {
  const time = GENESIS_TIME + 5_000;
  const owners = (state: BlockState, ...digits: string[]) => digits.map(each => prefixOwner(state.tree, each));

  it('belong to a member with all keys that start with them', () => {
    const { start } = network();
    expect(owners(start, '4012345', '4012345999994', '401234', '9999', '', '0614141999996')).toEqual([
      'org0',
      'org0',
      null,
      null,
      null,
      'org1',
    ]);
    expect([memberExists(start.tree, member('org0')), memberExists(start.tree, member('org9'))]).toEqual([true, false]);
  });

  it('allow their owner to issue keys, and a delegate until the delegation expires', () => {
    const { state } = runTransactions(network(), transaction(bob, [delegating('06141411', 'org2', time)]));
    const may = (id: string, digits: string, at = time) => mayIssue(state.tree, member(id), digits, at);
    expect(may('org1', '0614141999996')).toBe(true);
    expect(may('org2', '0614141199999')).toBe(true);
    expect(may('org2', '0614141199999', time + 1)).toBe(false);
    expect(may('org2', '0614141999996')).toBe(false);
    expect(may('org0', '0614141199999')).toBe(false);
    expect(may('org2', '9999999999999')).toBe(false);
  });

  it('lose their delegations when their owner changes', () => {
    const { state } = runTransactions(
      network(),
      transaction(bob, [delegating('0614141', 'org2')]),
      transaction(alice, [oldPrefix('0614141'), newPrefix('org0', '0614141')]),
    );
    expect(mayIssue(state.tree, member('org2'), '0614141999996', time)).toBe(false);
  });

  it('can have their delegation revoked', () => {
    const back = delegating('0614141', 'org2', 0);
    const { state } = runTransactions(
      network(),
      transaction(bob, [delegating('0614141', 'org2')]),
      transaction(bob, [back]),
    );
    expect(mayIssue(state.tree, member('org2'), '0614141999996', GENESIS_TIME)).toBe(false);
  });

  it('leave no trace in the state once they are removed', () => {
    const net = network();
    const { state } = runTransactions(
      net,
      transaction(alice, [newPrefix('org2', '95012345678'), newPrefix('org2', '950123457')]),
      transaction(alice, [oldPrefix('950123457'), oldPrefix('95012345678')]),
    );
    expect(rootOfOperations(state.tree)).toBe(net.start.header.stateRoot);
  });
});
