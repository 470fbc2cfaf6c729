import { describe, expect, it } from 'vitest';
import type { BlockState } from '../../../../ledger/block-state.ts';
import { validatorSetHash } from '../../../../ledger/crypto/ids.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { READINESS_DECLARED } from '../../../../ledger/rules-version.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../../ledger/system/members/add-node.ts';
import { nodes } from '../../../../ledger/system/members/network-node.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import type { RoleSet } from '../../../../ledger/system/roles.ts';
import { activeSet } from '../../../../ledger/system/validators/active-set.ts';
import type { FirstChange as Change } from '../../../../ledger/system/validators/change.ts';
import { OPEN_PROPOSALS_MAX, PROPOSAL_LIFETIME_MS, proposals } from '../../../../ledger/system/validators/proposal.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { proposeReplacement } from '../../../../ledger/system/validators/propose-replacement.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { withdraw } from '../../../../ledger/system/validators/withdraw.ts';
import type { TransactionId } from '../../../../ledger/types/ids.ts';
import { byzantineQuorum, totalPower, VALIDATORS_MAX } from '../../../../ledger/types/validator.ts';
import { applyAndDeclare } from '../declaring.ts';
import {
  addSpareNodes,
  alice,
  bob,
  CHAIN_ID,
  clerk,
  GENESIS_TIME,
  type GenesisJson,
  key,
  listNodes,
  manager,
  member,
  createTestLedger as networkOf,
  op,
  stranger,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../fixtures.ts';
import { stakingLedger } from './staking-fixtures.ts';

const network = (change?: (json: GenesisJson) => void, rulesVersion?: number) =>
  networkOf(json => {
    addSpareNodes(json);
    change?.(json);
  }, rulesVersion);

/** Under these rules, the deciding vote makes the change. */
const AT_ONCE = READINESS_DECLARED - 1;

const add = (seed = 110, power = 10, id = 'org0'): Change => ({
  type: 'add',
  key: key(seed),
  power,
  member: member(id),
  name: 'new',
});
const setPower = (i: number, power: number): Change => ({ type: 'power', key: key(100 + i), power });
const remove = (i: number): Change => ({ type: 'remove', key: key(100 + i) });
const administrator = ({ address }: TestAccount, administers = true): Change => ({
  type: 'administrator',
  account: address,
  administers,
});
const proposing = (sender: TestAccount, change: Change, validUntil = GENESIS_TIME + 60_000) =>
  transaction(sender, [op(propose, { change })], { validUntil });
const voting = (sender: TestAccount, proposal: TransactionId, validUntil = GENESIS_TIME + 60_000) =>
  transaction(sender, [op(vote, { proposal })], { validUntil });

/** Org0 has one validator with a power of 10, org1 one, and org2 two. A quorum of the total of 40 is 27. */
const fewValidators = (count: number) => (json: GenesisJson) => {
  json.validators = json.validators.slice(0, count);
};
const fullSet = (json: GenesisJson) => {
  const [first] = json.validators;
  json.validators = Array.from({ length: VALIDATORS_MAX }, (_, i) => ({
    ...first!,
    publicKey: publicKeyText(key(2_000 + i)),
  }));
  listNodes(json);
};
const ofOne = (json: GenesisJson) => {
  for (const each of json.validators) each.member = 'org0';
};
const keys = (state: BlockState) => state.validators.map(each => each.key);

const replacing = (sender: TestAccount, i: number, seed = 110) =>
  transaction(sender, [op(proposeReplacement, { key: key(100 + i), newKey: key(seed) })]);

describe('a proposal for a new key of a validator', () => {
  const codeOf = (proposal: ReturnType<typeof replacing>, change?: (json: GenesisJson) => void) => {
    const net = network(change);
    return verdict(applyAndDeclare(net.rules, net.start, [proposal]).receipts[0]!);
  };

  it('leaves its member, name and power, and never takes away the vote of its member', () => {
    const net = network();
    const proposal = replacing(alice, 0);
    const proposed = applyAndDeclare(net.rules, net.start, [proposal, voting(bob, proposal.id)]).state;
    const { state, receipts } = applyAndDeclare(net.rules, proposed, [voting(manager, proposal.id)]);
    expect(receipts[0]!.events.at(-1)!.attributes).toMatchObject({ change: 'replace', concerns: key(100) });
    const set = (of: BlockState) => activeSet.get(of.tree)!.validators;
    const [before] = set(net.start).filter(each => each.key === key(100));
    expect(set(state).find(each => each.key === key(110))).toEqual({ ...before, key: key(110) });
    expect(keys(state)).toHaveLength(4);
    expect(keys(state)).not.toContain(key(100));
    const next = proposing(alice, setPower(1, 9));
    expect(verdict(applyAndDeclare(net.rules, state, [next]).receipts[0]!)).toBe('ok');
  });

  it.each<[string, ReturnType<typeof replacing>, ((json: GenesisJson) => void)?]>([
    ['ok', replacing(alice, 0)],
    // Otherwise another member could pass its own key off as the new one.
    ['NOT_YOUR_VALIDATOR', replacing(alice, 1)],
    ['NOT_AUTHORISED', replacing(clerk, 2)],
    ['UNKNOWN_VALIDATOR', replacing(alice, 9)],
    ['NOTHING_TO_CHANGE', replacing(alice, 0, 100)],
    ['VALIDATOR_EXISTS', replacing(alice, 0, 101)],
    ['KEY_OF_NODE', replacing(alice, 0, 200)],
    // The other two could make no block before the new key is in use.
    ['MOVES_TOO_MUCH_POWER', replacing(alice, 0), fewValidators(3)],
    ['ok', replacing(alice, 0), fewValidators(1)],
  ])('%s', (code, proposal, change) => {
    expect(codeOf(proposal, change)).toBe(code);
  });

  it('is closed when the new key was a validator since, and was voted out', () => {
    const net = network();
    const run = (state: BlockState, ...block: ReturnType<typeof replacing>[]) =>
      applyAndDeclare(net.rules, state, block);
    const pass = (state: BlockState, change: Change) => {
      const proposal = proposing(alice, change);
      return run(state, proposal, ...[bob, manager].map(each => voting(each, proposal.id))).state;
    };
    const proposal = replacing(bob, 1);
    const after = pass(pass(run(net.start, proposal).state, add()), { type: 'remove', key: key(110) });
    expect(verdict(run(after, voting(alice, proposal.id)).receipts[0]!)).toBe('UNKNOWN_PROPOSAL');
  });

  it('is refused with staking', () => {
    const { rules, start } = stakingLedger();
    expect(verdict(applyAndDeclare(rules, start, [replacing(alice, 0)]).receipts[0]!)).toBe('STAKING_ON');
  });
});

describe('a proposal', () => {
  it('changes the set for the next height when more than two thirds of the power are in favour', () => {
    const net = network(undefined, AT_ONCE);
    const proposal = proposing(alice, add());
    const { state: proposed, receipts: first } = applyAndDeclare(net.rules, net.start, [proposal]);
    expect(first[0]?.events[1]?.attributes).toMatchObject({ member: 'org0', inFavour: '10', needed: '27' });
    expect(proposed.header.nextValidatorsHash).toBe(net.start.header.nextValidatorsHash);
    const second = applyAndDeclare(net.rules, proposed, [voting(bob, proposal.id)]).state;
    expect(keys(second)).toEqual(keys(net.start));
    const { state, receipts } = applyAndDeclare(net.rules, second, [voting(manager, proposal.id)]);
    expect(receipts[0]?.events.map(each => each.kind)).toEqual(['validators.voted', 'validators.changed']);
    expect(keys(state)).toEqual([...keys(net.start), key(110)].sort((a, b) => (a < b ? -1 : 1)));
    expect(state.header.nextValidatorsHash).toBe(validatorSetHash(CHAIN_ID, state.validators));
    expect(applyAndDeclare(net.rules, state, []).state.header.nextValidatorsHash).toBe(state.header.nextValidatorsHash);
    expect(verdict(applyAndDeclare(net.rules, state, [voting(manager, proposal.id)]).receipts[0]!)).toBe(
      'UNKNOWN_PROPOSAL',
    );
  });

  it('does not pass with exactly two thirds of the power', () => {
    const net = network(fewValidators(3));
    const proposal = proposing(alice, setPower(0, 11));
    const { state } = applyAndDeclare(net.rules, net.start, [proposal, voting(bob, proposal.id)]);
    expect(state.validators).toEqual(net.start.validators);
  });

  it.each(['raft', 'paxos'])(
    'passes with more than half of the power under %s, so two of three can remove a lost validator',
    engine => {
      const net = network(json => {
        fewValidators(3)(json);
        json.consensus.engine = engine;
      });
      const proposal = proposing(alice, remove(2));
      const proposed = applyAndDeclare(net.rules, net.start, [proposal]).state;
      expect(proposed.validators).toHaveLength(3);
      expect(applyAndDeclare(net.rules, proposed, [voting(bob, proposal.id)]).state.validators).toHaveLength(2);
    },
  );

  it('passes immediately in a network of one member, because proposing includes a vote', () => {
    const net = network(ofOne);
    expect(applyAndDeclare(net.rules, net.start, [proposing(alice, remove(3))]).state.validators).toHaveLength(3);
  });

  it('does not count a withdrawn vote until it is cast again', () => {
    const net = network();
    const proposal = proposing(alice, add());
    const back = () => transaction(bob, [op(withdraw, { proposal: proposal.id })]);
    const { state, receipts } = applyAndDeclare(net.rules, net.start, [
      proposal,
      voting(bob, proposal.id),
      back(),
      back(),
    ]);
    expect(receipts.map(verdict)).toEqual(['ok', 'ok', 'ok', 'NOT_VOTED']);
    expect(proposals.get(state.tree, proposal.id)?.votes).toEqual(['org0']);
    const again = [voting(bob, proposal.id), voting(manager, proposal.id)];
    expect(applyAndDeclare(net.rules, state, again).state.validators).toHaveLength(5);
  });

  it('is closed when another proposal has changed its target', () => {
    const net = network();
    const [first, second] = [proposing(alice, remove(1)), proposing(manager, remove(1))];
    const proposed = applyAndDeclare(net.rules, net.start, [first, second]).state;
    const back = proposing(alice, add(101, 10, 'org1'));
    const removed = applyAndDeclare(net.rules, proposed, [voting(manager, first.id)]).state;
    const { state } = applyAndDeclare(net.rules, removed, [back, voting(manager, back.id)]);
    expect([removed, state].map(each => each.validators.length)).toEqual([3, 4]);
    const { receipts } = applyAndDeclare(net.rules, state, [voting(alice, second.id)]);
    expect(receipts.map(verdict)).toEqual(['UNKNOWN_PROPOSAL']);
  });

  it('adds a validator although another member has registered its key for a node since, and removes that node', () => {
    const net = network();
    const proposal = proposing(alice, add());
    const taken = op(addNode, { key: key(110), name: 'box', member: member('org2'), role: 'validator' });
    const votes = [bob, manager].map(each => voting(each, proposal.id));
    const { state } = applyAndDeclare(net.rules, net.start, [proposal, transaction(manager, [taken]), ...votes]);
    expect([nodes.get(state.tree, key(110)), keys(state).includes(key(110))]).toEqual([null, true]);
  });

  it('is closed when an administrator changes who represents the member that would get a validator', () => {
    const net = network();
    const roles: RoleSet = ['submit', 'validate', 'manage'];
    const intruder = testAccount(1, 50);
    const newAccount = ({ threshold, keys }: TestAccount, of: RoleSet) =>
      op(addAccount, { member: member('org9'), holders: { threshold, keys }, roles: of });
    const admitted = [
      op(addMember, { member: member('org9'), name: 'Nine', roles }),
      op(addNode, { key: key(210), name: 'nine', member: member('org9'), role: 'validator' }),
      newAccount(stranger, roles),
    ];
    const proposal = proposing(bob, add(110, 10, 'org9'));
    const start = applyAndDeclare(net.rules, net.start, [transaction(alice, admitted), proposal]).state;
    const decide = (sender: TestAccount, of: RoleSet) => {
      const changed = transaction(sender, [newAccount(intruder, of)]);
      return applyAndDeclare(net.rules, start, [changed, voting(manager, proposal.id)]).receipts.map(verdict);
    };
    expect(decide(alice, roles)).toEqual(['ok', 'UNKNOWN_PROPOSAL']);
    expect(decide(alice, ['submit'])).toEqual(['ok', 'ok']);
    expect(decide(stranger, roles)).toEqual(['ok', 'ok']);
  });

  it('expires after its lifetime', () => {
    const net = network();
    const proposal = proposing(alice, add());
    const proposed = applyAndDeclare(net.rules, net.start, [proposal]).state;
    const end = proposed.header.time + PROPOSAL_LIFETIME_MS;
    const verdictAt = (time: number) =>
      verdict(applyAndDeclare(net.rules, proposed, [voting(bob, proposal.id, time + 1_000)], time).receipts[0]!);
    expect([verdictAt(end), verdictAt(end + 1)]).toEqual(['ok', 'UNKNOWN_PROPOSAL']);
  });

  it('is deleted from the state once it has expired and its member proposes again', () => {
    const net = network();
    const proposal = proposing(alice, add());
    const proposed = applyAndDeclare(net.rules, net.start, [proposal]).state;
    const later = proposed.header.time + PROPOSAL_LIFETIME_MS + 1;
    const { state } = applyAndDeclare(net.rules, proposed, [proposing(alice, add(), later)], later);
    expect(state.tree.get(`validators/proposal/${proposal.id}`)).toBeNull();
  });
});

const refusedProposals: readonly [string, string, TestAccount, Change, ((json: GenesisJson) => void)?][] = [
  ['without the role `validate`', 'NOT_AUTHORISED', clerk, remove(9)],
  ['adding an existing validator', 'VALIDATOR_EXISTS', alice, add(100, 2 ** 48, 'org9')],
  ['adding a validator with the connection key of a node', 'KEY_OF_NODE', alice, add(200, 2 ** 48, 'org9')],
  ['adding a validator of an unknown member', 'UNKNOWN_MEMBER', alice, add(110, 2 ** 48, 'org9')],
  [
    'adding a validator of a member without the role to vote',
    'MEMBER_LACKS_ROLE',
    alice,
    add(110, 2 ** 48, 'org9'),
    json => {
      json.members.push({ ...json.members[2]!, id: 'org9', roles: ['submit', 'manage'], accounts: [] });
    },
  ],
  [
    'adding a validator for which its member has no node',
    'NODE_NEEDED',
    alice,
    add(),
    json => {
      json.nodes = json.nodes.slice(0, 4);
    },
  ],
  [
    'adding a validator of a member without an account that can vote',
    'MEMBER_LACKS_ROLE',
    alice,
    add(110, 2 ** 48, 'org9'),
    json => {
      json.members.push({ ...json.members[2]!, id: 'org9', accounts: [] });
    },
  ],
  ['adding a validator to a full set', 'TOO_MANY_VALIDATORS', alice, add(110, 2 ** 48), fullSet],
  ['changing the power of an unknown validator', 'UNKNOWN_VALIDATOR', alice, setPower(9, 2 ** 48)],
  ['setting the same power', 'NOTHING_TO_CHANGE', alice, setPower(0, 10)],
  ['removing an unknown validator', 'UNKNOWN_VALIDATOR', alice, remove(9)],
  ['removing the last validator', 'LAST_VALIDATOR', alice, remove(0), fewValidators(1)],
  ['appointing an unknown account as administrator', 'UNKNOWN_ACCOUNT', alice, administrator(stranger)],
  ['appointing an administrator again', 'NOTHING_TO_CHANGE', alice, administrator(bob)],
  ['removing an administrator who is none', 'NOTHING_TO_CHANGE', alice, administrator(clerk, false)],
  ['a total power that is too large', 'TOO_MUCH_POWER', alice, add(110, 2 ** 48)],
  ['adding a third of the power', 'MOVES_TOO_MUCH_POWER', alice, add(110, 20)],
  ['raising the power by a third', 'MOVES_TOO_MUCH_POWER', alice, setPower(0, 30)],
  [
    'removing a third of the power',
    'MOVES_TOO_MUCH_POWER',
    alice,
    remove(0),
    json => {
      json.validators[0]!.power = 15;
    },
  ],
];

describe('a proposal is refused', () => {
  it.each(refusedProposals)('%s: %s', (_, expected, sender, change, genesis) => {
    const net = network(genesis);
    expect(verdict(applyAndDeclare(net.rules, net.start, [proposing(sender, change)]).receipts[0]!)).toBe(expected);
  });

  it.each<[string, Change, (json: GenesisJson) => void]>([
    ['less than a third of the larger total power', add(110, 19), () => {}],
    ['a set of one by adding a second validator', add(110, 10), fewValidators(1)],
    ['a set of two by removing one', remove(0), fewValidators(2)],
  ])('but not for changing %s', (_, change, genesis) => {
    const net = network(genesis);
    expect(verdict(applyAndDeclare(net.rules, net.start, [proposing(alice, change)]).receipts[0]!)).toBe('ok');
  });

  it('exactly if the network would stop until the new validator runs', () => {
    const net = network();
    const running = totalPower(net.start.validators);
    for (let power = 1; power <= 2 * running; power++) {
      const { receipts } = applyAndDeclare(net.rules, net.start, [proposing(alice, add(110, power))]);
      const goesOn = running >= byzantineQuorum(running + power);
      expect(verdict(receipts[0]!), `power ${power}`).toBe(goesOn ? 'ok' : 'MOVES_TOO_MUCH_POWER');
    }
  });

  it('if it is the second in a transaction, or the fifth open one of a member', () => {
    const net = network();
    const twice = transaction(alice, [op(propose, { change: add() }), op(propose, { change: add() })]);
    expect(applyAndDeclare(net.rules, net.start, [twice]).receipts[0]).toMatchObject({
      code: 'ALREADY_PROPOSED',
      operation: 1,
    });
    const many = Array.from({ length: OPEN_PROPOSALS_MAX + 1 }, (_, i) => proposing(alice, add(110 + i)));
    const verdicts = applyAndDeclare(net.rules, net.start, [...many, proposing(bob, add())]).receipts.map(verdict);
    expect(verdicts).toEqual(['ok', 'ok', 'ok', 'ok', 'TOO_MANY_PROPOSALS', 'ok']);
  });

  it('while its member has the same proposal open, which only that member can withdraw', () => {
    const net = network();
    const [first, again, anew] = [proposing(alice, add()), proposing(alice, add()), proposing(alice, add())];
    const withdrawing = (sender: TestAccount) => transaction(sender, [op(withdraw, { proposal: first.id })]);
    const steps = [first, again, ...[clerk, bob, alice, alice].map(withdrawing), anew];
    const { receipts } = applyAndDeclare(net.rules, net.start, steps);
    expect(receipts[1]).toMatchObject({ code: 'ALREADY_PROPOSED', concerns: first.id });
    const after = ['NOT_AUTHORISED', 'NOT_VOTED', 'ok', 'UNKNOWN_PROPOSAL', 'ok'];
    expect(receipts.slice(2).map(verdict)).toEqual(after);
  });
});

describe('a vote is refused', () => {
  it('without the role, for an unknown proposal, if repeated, and without voting power', () => {
    const net = network(json => {
      json.validators[1]!.member = 'org0';
    });
    const proposal = proposing(alice, add());
    const { receipts } = applyAndDeclare(net.rules, net.start, [
      proposal,
      voting(clerk, 'f'.repeat(64) as TransactionId),
      voting(alice, 'f'.repeat(64) as TransactionId),
      voting(alice, proposal.id),
      voting(bob, proposal.id),
    ]);
    expect(receipts.map(verdict)).toEqual([
      'ok',
      'NOT_AUTHORISED',
      'UNKNOWN_PROPOSAL',
      'ALREADY_VOTED',
      'NO_VOTING_POWER',
    ]);
  });

  it('if it would cause a second change in one block, and can be repeated in the next', () => {
    const net = network(ofOne, AT_ONCE);
    const [first, second] = [proposing(alice, remove(3)), proposing(alice, remove(2))];
    const { state, receipts } = applyAndDeclare(net.rules, net.start, [first, second]);
    expect(receipts.map(verdict)).toEqual(['ok', 'ALREADY_CHANGED']);
    expect(applyAndDeclare(net.rules, state, [proposing(alice, remove(2))]).state.validators).toHaveLength(2);
  });

  it('if it would add a validator of a member whose only voter was suspended since', () => {
    const net = network();
    const roles: RoleSet = ['submit', 'validate'];
    const admitted = op(addMember, { member: member('org9'), name: 'Nine', roles });
    const connected = op(addNode, { key: key(210), name: 'nine', member: member('org9'), role: 'validator' });
    const voter = op(addAccount, { member: member('org9'), holders: { threshold: 1, keys: stranger.keys }, roles });
    const silenced = op(updateAccount, { account: stranger.address, roles, suspended: true });
    const proposal = proposing(bob, add(110, 10, 'org9'));
    const { receipts } = applyAndDeclare(net.rules, net.start, [
      ...[transaction(alice, [admitted, connected, voter]), proposal, transaction(alice, [silenced])],
      voting(manager, proposal.id),
    ]);
    expect(receipts.map(verdict)).toEqual(['ok', 'ok', 'ok', 'MEMBER_LACKS_ROLE']);
  });

  it('if the proposed change has become impossible', () => {
    const net = network(undefined, AT_ONCE);
    const [a, b] = [proposing(alice, remove(3)), proposing(bob, remove(3))];
    const first = applyAndDeclare(net.rules, net.start, [
      a,
      b,
      voting(bob, a.id),
      voting(alice, b.id),
      voting(manager, a.id),
    ]).state;
    expect(verdict(applyAndDeclare(net.rules, first, [voting(manager, b.id)]).receipts[0]!)).toBe('UNKNOWN_VALIDATOR');
  });
});

describe('an administrator', () => {
  /** Alice is the only administrator. Bob can only vote. */
  const ofAlice = (json: GenesisJson) => {
    json.members[1]!.roles = ['submit', 'validate'];
  };
  const admits = (sender: TestAccount) =>
    transaction(sender, [op(addMember, { member: member('org9'), name: 'Nine', roles: [] })]);

  it.each([
    ['', network(ofAlice)],
    [' also in a staking network', stakingLedger(ofAlice)],
  ])('is appointed and removed by a quorum%s, except for the last one', (_, net) => {
    const [made, unmade] = [proposing(bob, administrator(bob)), proposing(bob, administrator(alice, false))];
    const { receipts } = applyAndDeclare(net.rules, net.start, [
      ...[admits(bob), unmade, made],
      ...[unmade, made, unmade].map(each => voting(manager, each.id)),
      ...[admits(alice), admits(bob)],
    ]);
    const votes = ['LAST_ADMINISTRATOR', 'ok', 'ok'];
    expect(receipts.map(verdict)).toEqual(['NOT_AUTHORISED', 'ok', 'ok', ...votes, 'NOT_AUTHORISED', 'ok']);
  });
});

describe('a tally', () => {
  it('is repeated when a member votes again after the set has shrunk, so the proposal can still pass', () => {
    const net = network(json => {
      for (const each of json.validators.slice(0, 2)) each.power = 12;
    });
    const first = proposing(alice, setPower(0, 13));
    const removing = [3, 2].map(i => proposing(alice, remove(i)));
    const [one, two] = removing.map(({ id }) => [voting(bob, id), voting(manager, id)]);
    const open = applyAndDeclare(net.rules, net.start, [first, voting(bob, first.id), ...removing]).state;
    const alone = applyAndDeclare(net.rules, applyAndDeclare(net.rules, open, one!).state, two!).state;
    expect(alone.validators).toHaveLength(2);
    const { receipts, state } = applyAndDeclare(net.rules, alone, [voting(bob, first.id)]);
    expect(receipts.map(verdict)).toEqual(['ok']);
    expect(state.validators.map(each => each.power).sort()).toEqual([12, 13]);
  });

  it('does not count members that have lost their validators since they voted', () => {
    const net = network(undefined, AT_ONCE);
    const [proposal, leaving] = [proposing(bob, setPower(0, 11)), proposing(alice, remove(1))];
    const { state, receipts } = applyAndDeclare(net.rules, net.start, [
      ...[proposal, leaving],
      ...[voting(bob, leaving.id), voting(manager, leaving.id)],
      voting(alice, proposal.id),
    ]);
    expect(receipts.map(verdict)).toEqual(['ok', 'ok', 'ok', 'ok', 'ok']);
    expect(proposals.get(state.tree, proposal.id)?.votes).toEqual(['org0']);
  });

  it('uses the current power of the members, and only counts votes of accounts with the role', () => {
    const net = network(undefined, AT_ONCE);
    const clerkVotes = op(updateAccount, { account: clerk.address, roles: ['submit', 'validate'], suspended: false });
    const proposal = proposing(bob, add());
    const { receipts } = applyAndDeclare(net.rules, net.start, [
      proposal,
      transaction(manager, [clerkVotes]),
      voting(clerk, proposal.id),
      voting(manager, proposal.id),
      transaction(alice, [op(addMember, { member: member('org9'), name: 'Nine', roles: ['validate'] })]),
    ]);
    // The clerk's vote decides: a power of 10 of org1 and 20 of org2.
    expect(receipts.map(verdict)).toEqual(['ok', 'ok', 'ok', 'UNKNOWN_PROPOSAL', 'ok']);
  });
});
