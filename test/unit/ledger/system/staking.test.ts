import { describe, expect, it } from 'vitest';
import { validatorSetHash } from '../../../../ledger/crypto/ids.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { addNode } from '../../../../ledger/system/members/add-node.ts';
import { updateMember } from '../../../../ledger/system/members/update-member.ts';
import { bond } from '../../../../ledger/system/staking/bond.ts';
import { claim } from '../../../../ledger/system/staking/claim.ts';
import { UNUSED_MAX } from '../../../../ledger/system/staking/declare.ts';
import { MEMBER_VALIDATORS_MAX } from '../../../../ledger/system/staking/power.ts';
import { slash } from '../../../../ledger/system/staking/slash.ts';
import {
  BONDS_MAX,
  EARNED_UNIT,
  LEAVING_MAX,
  MEMBER_BONDS_MAX,
  OPEN_BONDS_MAX,
  stakes,
} from '../../../../ledger/system/staking/stake.ts';
import { unbond } from '../../../../ledger/system/staking/unbond.ts';
import { withdraw } from '../../../../ledger/system/staking/withdraw.ts';
import { balanceOf } from '../../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { VALIDATORS_MAX } from '../../../../ledger/types/validator.ts';
import {
  alice,
  board,
  bob,
  CHAIN_ID,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  manager,
  member,
  op,
  stranger,
  type TestAccount,
  testAccount,
  transaction,
} from '../fixtures.ts';
import {
  applyBlocks,
  blockOf,
  bondJson,
  bondOf,
  declaring,
  type PosJson,
  powers,
  stakeOf,
  stakingLedger,
  statement,
  supplyBreakdown,
  UNBONDING_BLOCKS,
  validator,
} from './staking-fixtures.ts';

const bonding = (i: number, amount: bigint): Operation => op(bond, { validator: validator(i), amount });
const unbonding = (i: number, amount: bigint): Operation => op(unbond, { validator: validator(i), amount });
const withdrawing = (i: number): Operation => op(withdraw, { validator: validator(i) });
const claiming = (i: number): Operation => op(claim, { validator: validator(i) });
const paying = (to: TestAccount, amount: bigint): Operation => op(transfer, { token: 'QRT', to: to.address, amount });
const evidence = (i: number, height = 1, phase: 'prepare' | 'commit' = 'prepare') => ({
  offender: validator(i),
  height,
  view: 0,
  phase,
  first: statement(i, phase, height, 0, blockOf(1)),
  second: statement(i, phase, height, 0, blockOf(2)),
});
const slashing = (i: number, height = 1): Operation => op(slash, evidence(i, height));
const by = (sender: TestAccount, ...operations: Operation[]) => [transaction(sender, operations)];

describe('a bond', () => {
  it('moves tokens from the balance to the stake, and gives power from the next height on', () => {
    const net = stakingLedger();
    const { state, receipt } = applyBlocks(net, net.start, by(alice, bonding(1, 55n)));
    expect(receipt.events.map(each => each.kind)).toEqual(['staking.bonded', 'staking.powerChanged']);
    expect([balanceOf(state.tree, 'QRT', alice.address), bondOf(state, 1, alice)]).toEqual([945n, [55n]]);
    expect([powers(net.start), powers(state)]).toEqual([
      [10, 10, 10, 10],
      [10, 15, 10, 10],
    ]);
    expect(state.header.nextValidatorsHash).toBe(validatorSetHash(CHAIN_ID, state.validators));
  });

  it('gives power for each whole unit of the total bonded on the validator', () => {
    const net = stakingLedger();
    const { state } = applyBlocks(net, net.start, by(alice, bonding(1, 15n)), by(clerk, bonding(1, 14n)));
    expect(powers(state)).toEqual([10, 12, 10, 10]);
    const same = applyBlocks(net, state, by(clerk, bonding(1, 1n)));
    expect(powers(same.state)).toEqual([10, 13, 10, 10]);
    const none = applyBlocks(net, same.state, by(clerk, bonding(1, 9n)));
    expect([none.receipt.events.length, none.state.header.nextValidatorsHash]).toEqual([
      1,
      same.state.header.nextValidatorsHash,
    ]);
  });

  it('adds a declared validator to the set, and unbonding everything removes it', () => {
    const net = stakingLedger();
    const joined = applyBlocks(net, net.start, by(alice, declaring(4)), by(alice, bonding(4, 100n)));
    expect(powers(joined.state, 5)).toEqual([10, 10, 10, 10, 10]);
    const left = applyBlocks(net, joined.state, by(alice, unbonding(4, 100n)));
    expect([powers(left.state, 5), bondOf(left.state, 4, alice)]).toEqual([
      [10, 10, 10, 10, 0],
      [0n, 100n],
    ]);
  });

  it('cannot add a validator of a member that cannot vote any more', () => {
    const net = stakingLedger(json => {
      const own = { threshold: 1, keys: stranger.keys.map(publicKeyText), roles: ['submit', 'validate'] };
      json.members.push({ ...json.members[2]!, id: 'org9', accounts: [own] });
    });
    const silenced = op(updateMember, { member: member('org9'), name: 'Nine', roles: ['submit'] });
    const blocks = [by(alice, paying(stranger, 100n)), by(stranger, declaring(4, stranger)), by(alice, silenced)];
    expect(applyBlocks(net, net.start, ...blocks, by(stranger, bonding(4, 100n))).verdict).toBe('MEMBER_LACKS_ROLE');
  });

  it("of another member gives power only while the validator's own member has one", () => {
    const net = stakingLedger();
    const others = applyBlocks(net, net.start, by(alice, bonding(2, 10n)), by(clerk, unbonding(2, 60n))).state;
    expect([powers(others), stakeOf(others, 2).status]).toEqual([[10, 10, 5, 10], 'open']);
    const { state, receipt } = applyBlocks(net, others, by(manager, unbonding(2, 40n)));
    expect([powers(state), stakeOf(state, 2).status]).toEqual([[10, 10, 0, 10], 'leftOut']);
    expect(receipt.events.map(each => each.kind)).toContain('validators.leftOut');
    expect(stakeOf(state, 2).bonds.find(each => each.account === alice.address)?.earned).toBe(20_000_000_000_000n);
    expect(applyBlocks(net, state, by(alice, unbonding(2, 10n))).verdict).toBe('ok');
  });

  it('cannot keep the retired keys of another member in the set', () => {
    const net = stakingLedger();
    let { state } = applyBlocks(net, net.start, by(alice, paying(bob, 100n)));
    for (let i = 4; i < 4 + MEMBER_VALIDATORS_MAX; i++) {
      const renewed = by(bob, declaring(i, bob), bonding(i, 10n));
      state = applyBlocks(net, state, renewed, by(alice, bonding(i, 10n)), by(bob, unbonding(i, 10n))).state;
      state = applyBlocks(net, state, by(alice, bonding(i, 10n))).state;
    }
    expect(applyBlocks(net, state, by(bob, declaring(20, bob), bonding(20, 10n))).verdict).toBe('ok');
    expect(state.validators).toHaveLength(4);
  });

  it('can be withdrawn exactly after the unbonding period', () => {
    const net = stakingLedger();
    const { state } = applyBlocks(net, net.start, by(alice, unbonding(0, 40n)));
    expect([powers(state), bondOf(state, 0, alice)]).toEqual([
      [6, 10, 10, 10],
      [60n, 40n],
    ]);
    const early = applyBlocks(net, state, UNBONDING_BLOCKS - 1, by(alice, withdrawing(0)));
    expect(early.verdict).toBe('NOTHING_RELEASED');
    const late = applyBlocks(net, state, UNBONDING_BLOCKS, by(alice, withdrawing(0)));
    expect([late.verdict, balanceOf(late.state.tree, 'QRT', alice.address), bondOf(late.state, 0, alice)]).toEqual([
      'ok',
      1040n,
      [60n],
    ]);
    expect(applyBlocks(net, late.state, by(alice, withdrawing(0))).verdict).toBe('NOTHING_RELEASED');
  });

  it('is withdrawn only as far as it has finished unbonding', () => {
    const net = stakingLedger();
    const two = [by(alice, unbonding(0, 10n)), by(alice, unbonding(0, 20n))];
    const { state } = applyBlocks(net, net.start, ...two, UNBONDING_BLOCKS - 1, by(alice, withdrawing(0)));
    expect([balanceOf(state.tree, 'QRT', alice.address), bondOf(state, 0, alice)]).toEqual([1010n, [70n, 20n]]);
  });

  it('earns exact rewards until the pool is exhausted', () => {
    const net = stakingLedger();
    // The reward is a thousandth a second, and there is a block each second. A bond of 100 has earned a whole base unit
    // at height 10, one of 60 at height 17.
    expect(applyBlocks(net, net.start, 8, by(alice, claiming(0))).verdict).toBe('NOTHING_EARNED');
    const first = applyBlocks(net, net.start, 9, by(alice, claiming(0)));
    expect([first.verdict, balanceOf(first.state.tree, 'QRT', alice.address)]).toEqual(['ok', 1001n]);
    expect(applyBlocks(net, net.start, 15, by(clerk, claiming(2))).verdict).toBe('NOTHING_EARNED');
    const odd = applyBlocks(net, net.start, 16, by(clerk, claiming(2)));
    expect(stakeOf(odd.state, 2).bonds.find(each => each.account === clerk.address)).toMatchObject({
      since: GENESIS_TIME + 17_000,
      earned: 20_000_000_000_000n,
    });
    const all = applyBlocks(net, net.start, 249, by(alice, claiming(0)));
    expect(supplyBreakdown(all.state, []).rewards).toBe(0n);
    expect(balanceOf(all.state.tree, 'QRT', alice.address)).toBe(1020n);
    expect(applyBlocks(net, all.state, by(bob, claiming(1))).verdict).toBe('REWARDS_EXHAUSTED');
    expect(applyBlocks(net, net.start, 250, by(bob, claiming(1))).verdict).toBe('ok');
    expect(stakeOf(all.state, 0).bonds[0]?.earned).toBe(5n * EARNED_UNIT);
  });

  it('earns rewards for each amount for the time that it was bonded', () => {
    const net = stakingLedger();
    const half = applyBlocks(net, net.start, 9, by(alice, bonding(0, 100n)), 4, by(alice, unbonding(0, 100n))).state;
    expect(stakeOf(half, 0).bonds[0]).toMatchObject({
      amount: 100n,
      since: GENESIS_TIME + 15_000,
      earned: 2_000_000_000_000_000n,
    });
    const { state } = applyBlocks(net, half, by(alice, unbonding(0, 100n)), 20);
    expect(stakeOf(state, 0).bonds[0]).toMatchObject({
      amount: 0n,
      since: GENESIS_TIME + 16_000,
      earned: 2_100_000_000_000_000n,
    });
    const paid = applyBlocks(net, state, by(alice, claiming(0)), by(alice, withdrawing(0)));
    expect(balanceOf(paid.state.tree, 'QRT', alice.address)).toBe(1102n);
    expect(stakeOf(paid.state, 0).bonds).toEqual([]);
  });

  it.each([
    ['20', 1102n, []],
    ['1', 1101n, ['1']],
  ])('ends with its last withdrawal, which also pays rewards from a pool of %s', (rewards, balance, unpaid) => {
    const net = stakingLedger(json => {
      json.modules.staking.rewards = rewards;
    });
    const parts = [by(alice, unbonding(0, 40n)), by(alice, unbonding(0, 60n))];
    const first = applyBlocks(net, net.start, 19, ...parts, UNBONDING_BLOCKS - 1, by(alice, withdrawing(0)));
    expect([balanceOf(first.state.tree, 'QRT', alice.address), bondOf(first.state, 0, alice)]).toEqual([
      1040n,
      [0n, 60n],
    ]);
    const { state, receipt } = applyBlocks(net, first.state, by(alice, withdrawing(0)));
    expect([balanceOf(state.tree, 'QRT', alice.address), bondOf(state, 0, alice)]).toEqual([balance, []]);
    const lost = receipt.events.filter(each => each.kind === 'staking.unpaid');
    expect(lost.map(({ attributes }) => attributes.amount)).toEqual(unpaid);
  });

  it('earns nothing after its validator was slashed, but keeps earlier rewards', () => {
    const net = stakingLedger();
    const { state } = applyBlocks(net, net.start, 9, by(bob, slashing(0, 10)), 50);
    const paid = applyBlocks(net, state, by(alice, claiming(0)));
    expect([paid.verdict, balanceOf(paid.state.tree, 'QRT', alice.address)]).toEqual(['ok', 1001n]);
    expect(applyBlocks(net, paid.state, 50, by(alice, claiming(0))).verdict).toBe('NOTHING_EARNED');
  });
});

describe('a vote', () => {
  const proposal = transaction(alice, [op(propose, { change: { type: 'remove', key: validator(1) } })]);
  const decided = () => {
    const net = stakingLedger();
    const left = op(updateMember, { member: member('org1'), name: 'gone', roles: ['validate'] });
    const votes = [transaction(clerk, [bonding(2, 10n)]), transaction(manager, [op(vote, { proposal: proposal.id })])];
    return { net, ...applyBlocks(net, net.start, by(alice, bonding(1, 10n)), by(bob, left), [proposal], votes) };
  };

  it('removes the validator of a member that has left, even if others bond to it', () => {
    const { state, verdict } = decided();
    expect([verdict, powers(state), stakeOf(state, 1).status]).toEqual(['ok', [10, 0, 11, 10], 'leftOut']);
  });

  it('permanently removes the power, and burns stake only if the validator is slashed', () => {
    const { net, state } = decided();
    expect(applyBlocks(net, state, by(alice, bonding(1, 10n))).verdict).toBe('VALIDATOR_CLOSED');
    const back = applyBlocks(net, state, by(alice, unbonding(1, 10n)), UNBONDING_BLOCKS, by(alice, withdrawing(1)));
    expect([back.verdict, balanceOf(back.state.tree, 'QRT', alice.address)]).toEqual(['ok', 1000n]);
    const slashed = applyBlocks(net, state, by(alice, slashing(1)));
    expect([slashed.verdict, bondOf(slashed.state, 1, alice), bondOf(slashed.state, 1, bob)]).toEqual([
      'ok',
      [9n],
      [90n],
    ]);
  });

  it('is refused if the validator has left the state since: UNKNOWN_VALIDATOR', () => {
    const net = stakingLedger();
    const leaving = transaction(manager, [op(propose, { change: { type: 'remove', key: validator(4) } })]);
    const newer = Array.from({ length: UNUSED_MAX }, (_, i) => declaring(5 + i));
    const { verdict } = applyBlocks(
      net,
      net.start,
      by(alice, declaring(4), bonding(4, 10n)),
      [leaving],
      by(alice, unbonding(4, 10n)),
      UNBONDING_BLOCKS,
      by(alice, withdrawing(4), ...newer),
      by(bob, op(vote, { proposal: leaving.id })),
    );
    expect(verdict).toBe('UNKNOWN_VALIDATOR');
  });
});

const ofPower = (i: number, amount: number) => (json: PosJson) => {
  json.validators[i]!.power = Math.floor(amount / 10);
  json.modules.staking.bonds = json.modules.staking.bonds.filter(
    each => each.validator !== publicKeyText(validator(i)),
  );
  json.modules.staking.bonds.push(bondJson(i, alice, amount));
};
const fewer = (count: number) => (json: PosJson) => {
  json.validators = json.validators.slice(0, count);
  json.modules.staking.bonds = json.modules.staking.bonds.filter(each =>
    json.validators.some(other => other.publicKey === each.validator),
  );
};
/** The clerk, who has an account, and new accounts. */
const bonders = [clerk, ...Array.from({ length: BONDS_MAX - 1 }, (_, i) => testAccount(1, 3000 + i))];
const withBonders = (count: number) => (json: PosJson) => {
  const accounts = bonders
    .slice(1)
    .map(each => ({ threshold: 1, keys: each.keys.map(publicKeyText), roles: ['submit'] }));
  json.members[0]!.accounts.push(...accounts);
  json.modules.staking.bonds = [1, 2, 3].map(i => bondJson(i, alice, 100));
  json.modules.staking.bonds.push(...bonders.slice(0, count).map(each => bondJson(0, each, 10)));
  json.validators[0]!.power = count;
};
/** Eight other accounts of the clerk's member have bonded on validator 1. */
const withColleagues = (json: PosJson) => {
  const colleagues = bonders.slice(1, 1 + MEMBER_BONDS_MAX);
  const roles = ['submit'];
  json.members[2]!.accounts.push(
    ...colleagues.map(each => ({ threshold: 1, keys: each.keys.map(publicKeyText), roles })),
  );
  json.modules.staking.bonds.push(...colleagues.map(each => bondJson(1, each, 10)));
  json.validators[1]!.power += MEMBER_BONDS_MAX;
};
const many = (count: number) => (json: PosJson) => {
  for (let i = json.validators.length; i < count; i++) {
    json.validators.push({ name: 'more', publicKey: publicKeyText(key(2000 + i)), power: 1, member: 'org0' });
    json.modules.staking.bonds.push({ ...bondJson(0, alice, 10), validator: publicKeyText(key(2000 + i)) });
    json.nodes.push({ name: 'more', nodeKey: publicKeyText(key(6000 + i)), member: 'org0', role: 'validator' });
  }
};
const poor = (json: PosJson) => {
  json.modules.staking.bonds.find(each => each.account === clerk.address)!.amount = '60';
};
const rich = (json: PosJson) => {
  json.modules.tokens[0]!.holders[0]!.amount = String(10n ** 20n);
};

const connecting = (i: number) =>
  op(addNode, { key: validator(i), name: 'box', member: member('org0'), role: 'observer' });

type Block = ReturnType<typeof by> | number;
/** Operations that are refused with `code`, and similar ones that are accepted, after the same blocks. */
type Pair = readonly [
  code: string,
  TestAccount,
  refused: Operation[],
  accepted: Operation[] | TestAccount,
  Block[],
  ((json: PosJson) => void)?,
];

const PAIRS: readonly Pair[] = [
  ['NOT_AUTHORISED', clerk, [declaring(4)], alice, []],
  ['VALIDATOR_EXISTS', alice, [declaring(3)], [declaring(4)], []],
  ['VALIDATOR_EXISTS', alice, [declaring(4)], [declaring(5)], [by(bob, declaring(4, bob))]],
  ['KEY_OF_NODE', alice, [declaring(100)], [declaring(4)], []],
  ['KEY_OF_VALIDATOR', alice, [connecting(4)], [connecting(5)], [by(alice, declaring(4))]],
  ['NOT_YOUR_KEY', bob, [declaring(4)], alice, []],
  ['UNKNOWN_VALIDATOR', alice, [bonding(4, 10n)], [bonding(3, 10n)], []],
  ['VALIDATOR_CLOSED', alice, [bonding(1, 10n)], [bonding(2, 10n)], [by(alice, slashing(1))]],
  ['NO_OWN_BOND', alice, [bonding(1, 10n)], [bonding(2, 10n)], [by(bob, unbonding(1, 100n))]],
  ['INSUFFICIENT_BALANCE', clerk, [bonding(1, 501n)], [bonding(1, 100n)], []],
  ['BOND_TOO_SMALL', clerk, [bonding(1, 9n)], [bonding(1, 10n)], []],
  ['BOND_TOO_SMALL', clerk, [bonding(1, 9n)], [bonding(2, 9n)], [], poor],
  ['TOO_MANY_BONDS', alice, [bonding(0, 10n)], clerk, [], withBonders(BONDS_MAX)],
  ['TOO_MANY_BONDS', board, [bonding(0, 10n)], alice, [], withBonders(OPEN_BONDS_MAX)],
  ['TOO_MANY_BONDS', clerk, [bonding(1, 10n)], [bonding(3, 10n)], [], withColleagues],
  ['TOO_MANY_VALIDATORS', alice, [bonding(4, 10n)], [bonding(3, 10n)], [by(alice, declaring(4))], many(VALIDATORS_MAX)],
  // Of the four initial validators, one belongs to Alice's member and two to the clerk's.
  [
    'TOO_MANY_VALIDATORS',
    alice,
    [bonding(4, 10n)],
    [bonding(5, 10n)],
    [by(alice, declaring(4), paying(bob, 10n)), by(bob, declaring(5, bob), bonding(5, 10n))],
    many(3 + MEMBER_VALIDATORS_MAX),
  ],
  ['TOO_MUCH_POWER', alice, [bonding(0, 10n * 2n ** 48n)], [bonding(0, 190n)], [], rich],
  ['MOVES_TOO_MUCH_POWER', alice, [bonding(0, 200n)], [bonding(0, 199n)], []],
  ['MOVES_TOO_MUCH_POWER', alice, [bonding(0, 100n), bonding(1, 100n)], [bonding(0, 100n), bonding(1, 99n)], []],
  ['MOVES_TOO_MUCH_POWER', alice, [unbonding(0, 150n)], [unbonding(0, 140n)], [], ofPower(0, 150)],
  ['LAST_VALIDATOR', alice, [unbonding(0, 100n)], [unbonding(0, 90n)], [], fewer(1)],
  ['UNKNOWN_VALIDATOR', alice, [unbonding(4, 10n)], [unbonding(0, 10n)], []],
  ['INSUFFICIENT_BOND', alice, [unbonding(0, 101n)], [unbonding(0, 100n)], []],
  ['INSUFFICIENT_BOND', alice, [unbonding(1, 10n)], bob, []],
  ['BOND_TOO_SMALL', clerk, [unbonding(2, 51n)], [unbonding(2, 50n)], []],
  ['BOND_TOO_SMALL', clerk, [unbonding(2, 59n)], [unbonding(2, 60n)], []],
  [
    'TOO_MANY_LEAVING',
    alice,
    [unbonding(0, 1n)],
    [unbonding(1, 1n)],
    [by(alice, bonding(1, 20n), ...Array.from({ length: LEAVING_MAX }, () => unbonding(0, 1n)))],
  ],
  ['UNKNOWN_VALIDATOR', alice, [withdrawing(4)], [withdrawing(0)], [by(alice, unbonding(0, 10n)), 5]],
  ['NOTHING_RELEASED', alice, [withdrawing(1)], [withdrawing(0)], [by(alice, unbonding(0, 10n)), 5]],
  ['UNKNOWN_VALIDATOR', alice, [claiming(4)], [claiming(0)], [10]],
  ['NOTHING_EARNED', alice, [claiming(1)], [claiming(0)], [10]],
];

describe('staking refuses', () => {
  it.each(PAIRS.map(pair => [pair[0], pair] as const))('%s', (code, pair) => {
    const [, sender, refused, accepted, before, genesis] = pair;
    const net = stakingLedger(genesis);
    const start =
      before.length === 0
        ? net.start
        : applyBlocks(net, net.start, ...before, 1, [transaction(alice, [declaring(99)])]).state;
    expect(applyBlocks(net, start, by(sender, ...refused)).verdict).toBe(code);
    const other = 'address' in accepted ? by(accepted, ...refused) : by(sender, ...accepted);
    expect(applyBlocks(net, start, other).verdict).toBe('ok');
  });

  it.each<[string, Operation]>([
    ['declare', declaring(4)],
    ['bond', bonding(0, 10n)],
    ['unbond', unbonding(0, 10n)],
    ['withdraw', withdrawing(0)],
    ['claim', claiming(0)],
    ['slash', slashing(0)],
  ])('to %s in a network without staking', (_, operation) => {
    const net = createTestLedger(json => {
      json.consensus.engine = 'pos';
    });
    expect(applyBlocks(net, net.start, by(alice, operation)).verdict).toBe('STAKING_OFF');
  });

  it('to vote on the power of a validator', () => {
    const change = { type: 'power', key: validator(3), power: 11 } as const;
    const [without, net] = [createTestLedger(), stakingLedger()];
    expect(applyBlocks(without, without.start, by(alice, op(propose, { change }))).verdict).toBe('ok');
    expect(applyBlocks(net, net.start, by(alice, op(propose, { change }))).verdict).toBe('STAKING_ON');
  });

  it('to change a third of the power in one block by several transactions, but allows the rest in the next block', () => {
    const net = stakingLedger();
    const less = [transaction(alice, [bonding(0, 100n)]), transaction(alice, [bonding(1, 90n)])];
    const { state, verdict } = applyBlocks(net, net.start, [...less, transaction(clerk, [bonding(2, 10n)])]);
    expect([verdict, powers(state)]).toEqual(['MOVES_TOO_MUCH_POWER', [20, 19, 10, 10]]);
    expect(applyBlocks(net, state, by(clerk, bonding(2, 10n))).verdict).toBe('ok');
  });
});

it('a member has at most eight declared validators without bonds', () => {
  const net = stakingLedger();
  const first = by(alice, declaring(4), declaring(5), bonding(4, 10n));
  const others = Array.from({ length: UNUSED_MAX }, (_, i) => declaring(6 + i));
  const { state } = applyBlocks(net, net.start, first, by(alice, ...others));
  const declared = Array.from({ length: 6 + UNUSED_MAX }, (_, i) => stakes.get(state.tree, validator(i)) !== null);
  expect(declared.flatMap((each, i) => (each ? [] : [i]))).toEqual([5]);
  expect(applyBlocks(net, state, by(alice, declaring(5))).verdict).toBe('ok');
});

it('a member can declare a validator whose key another member has registered as a node', () => {
  const net = stakingLedger();
  const { state, receipt } = applyBlocks(net, net.start, by(alice, connecting(4)), by(bob, declaring(4, bob)));
  expect(receipt.events.map(each => each.kind)).toEqual(['members.nodeRemoved', 'staking.declared']);
  expect(stakeOf(state, 4).member).toBe('org1');
});
