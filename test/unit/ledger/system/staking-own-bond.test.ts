import { expect, it } from 'vitest';
import { signConsent } from '../../../../client/wallet/consent.ts';
import { moveAccount } from '../../../../ledger/system/members/move-account.ts';
import { bond } from '../../../../ledger/system/staking/bond.ts';
import { unbond } from '../../../../ledger/system/staking/unbond.ts';
import { alice, bob, CHAIN_ID, clerk, GENESIS_TIME, manager, member, op, secretKey, transaction } from '../fixtures.ts';
import { applyBlocks, bondJson, bondOf, powers, stakeOf, stakingLedger, validator } from './staking-fixtures.ts';

const until = GENESIS_TIME + 60_000;
const consent = signConsent(secretKey(3), CHAIN_ID, { account: clerk.address, to: member('org1'), moves: 0, until });
const moving = (consents: readonly (typeof consent)[]) =>
  op(moveAccount, { account: clerk.address, member: member('org1'), roles: ['submit'], consents });
const moved = [transaction(bob, [moving([consent])])];
const movedWithoutConsent = [transaction(alice, [moving([])])];

/** Alice has bonded 10 on validator 2, and of its own member only the clerk has a bond. */
function lastBond() {
  const net = stakingLedger();
  const others = transaction(alice, [op(bond, { validator: validator(2), amount: 10n })]);
  const leaves = transaction(manager, [op(unbond, { validator: validator(2), amount: 40n })]);
  return { net, state: applyBlocks(net, net.start, [others, leaves]).state };
}

it('a validator is left out when the account with the last bond of its own member moves to another member', () => {
  const { net, state } = lastBond();
  const { verdict, state: after, receipt } = applyBlocks(net, state, moved);
  expect([verdict, powers(state), powers(after)]).toEqual(['ok', [10, 10, 7, 10], [10, 10, 0, 10]]);
  expect(stakeOf(after, 2).status).toBe('leftOut');
  expect(receipt.events.map(each => each.kind)).toContain('validators.leftOut');
  const back = applyBlocks(net, after, [transaction(clerk, [op(unbond, { validator: validator(2), amount: 60n })])]);
  expect([back.verdict, bondOf(back.state, 2, clerk)]).toEqual(['ok', [0n, 60n]]);
});

it('a validator keeps its power when another account of its member still has a bond', () => {
  const net = stakingLedger();
  const { verdict, state } = applyBlocks(net, net.start, movedWithoutConsent);
  expect([verdict, powers(state)]).toEqual(['ok', [10, 10, 10, 10]]);
});

it('an administrator cannot take the validator of another member out of the set by moving an account', () => {
  const { net, state } = lastBond();
  expect(applyBlocks(net, state, movedWithoutConsent).verdict).toBe('MEMBER_HAS_VALIDATOR');
});

it('a member can take back its last bond, however much others have bonded on its validator', () => {
  const net = stakingLedger(json => {
    json.modules.staking.bonds.push(bondJson(1, alice, 500));
    json.validators[1]!.power = 60;
  });
  const leaves = [transaction(bob, [op(unbond, { validator: validator(1), amount: 100n })])];
  const { verdict, state } = applyBlocks(net, net.start, leaves);
  expect([verdict, powers(state), stakeOf(state, 1).status]).toEqual(['ok', [10, 0, 10, 10], 'leftOut']);
});
