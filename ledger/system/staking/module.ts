import { ledgerModule } from '../../module/module.ts';
import { bond } from './bond.ts';
import { claim } from './claim.ts';
import { declare, declared } from './declare.ts';
import { rewardPool, stakingParams } from './params.ts';
import { movement } from './power.ts';
import { slash } from './slash.ts';
import { stakes } from './stake.ts';
import { unbond } from './unbond.ts';
import { withdraw } from './withdraw.ts';

/**
 * Proof of stake: voting power is determined by bonded tokens, and equivocation burns part of them. Balances, bonds and
 * rewards always add up to the supply.
 */
export const staking = ledgerModule({
  name: 'staking',
  uses: ['members', 'validators', 'tokens'],
  operations: [declare, bond, unbond, withdraw, claim, slash],
  state: {
    'staking/params': { entry: stakingParams, text: 'The terms of staking. Absent if the network does not stake.' },
    'staking/rewards': { entry: rewardPool, text: 'The rewards that are left. Absent if none.' },
    'staking/stake/<public key>': {
      entry: stakes,
      text:
        'A validator with its bonds by account. `earned` is counted up to `since`, in 10^-15 base units. Leaving ' +
        'amounts are above zero.',
    },
    'staking/declared/<member>': { entry: declared, text: 'The latest validators that the member has declared.' },
    'staking/movement': {
      entry: movement,
      text:
        'The last block in which bonds or a vote moved power: the size of the set before it, and the power moved ' +
        'in it.',
    },
  },
  events: {
    'staking.bonded': { validator: 'publicKey', account: 'address', amount: 'amount' },
    'staking.burnt': { validator: 'publicKey', account: 'address', amount: 'amount' },
    'staking.claimed': { validator: 'publicKey', account: 'address', amount: 'amount' },
    'staking.declared': { validator: 'publicKey', member: 'member', name: 'text' },
    'staking.powerChanged': { validator: 'publicKey', power: 'number' },
    'staking.slashed': { validator: 'publicKey', height: 'height', burnt: 'amount' },
    'staking.unbonded': { validator: 'publicKey', account: 'address', amount: 'amount', until: 'time' },
    'staking.unpaid': { validator: 'publicKey', account: 'address', amount: 'amount' },
    'staking.withdrawn': { validator: 'publicKey', account: 'address', amount: 'amount' },
  },
  refusals: {
    STAKING_OFF: { text: 'this network does not use staking', concerns: 'nothing' },
    STAKING_ON: {
      text: 'the validators of this network change by stake: votes can only remove one',
      concerns: 'nothing',
    },
    NOT_YOUR_VALIDATOR: {
      text: 'only the member that runs the validator can propose a new key for it',
      concerns: "the validator's key",
    },
    NOT_YOUR_KEY: {
      text: 'the validator has not signed that this account may declare it',
      concerns: "the validator's key",
    },
    BOND_TOO_SMALL: {
      text: 'the stake was less than one unit of voting power',
      concerns: 'the unit',
      meaning: 'amount',
    },
    INSUFFICIENT_BOND: {
      text: 'the account had staked less than that',
      concerns: 'the bonded amount; 0 if there is none',
      meaning: 'amount',
    },
    TOO_MANY_BONDS: {
      text: 'the validator has the maximum number of stakers, in total or from this member',
      concerns: 'the maximum number',
    },
    TOO_MANY_LEAVING: { text: 'the account has too many pending withdrawals', concerns: 'the maximum number' },
    NOTHING_RELEASED: { text: 'no stake could be withdrawn yet', concerns: "the validator's key" },
    NOTHING_EARNED: { text: 'there were no new rewards', concerns: "the validator's key" },
    REWARDS_EXHAUSTED: { text: 'the network has no rewards left', concerns: "the token's symbol" },
    BAD_EVIDENCE: { text: 'the evidence is not valid', concerns: "the validator's key" },
    SAME_STATEMENT: { text: 'the evidence contains the same statement twice', concerns: 'the block id' },
    ALREADY_SLASHED: { text: 'the validator was already slashed for that', concerns: "the validator's key" },
  },
});
