import { amount, described, html, type ModulePages, validatorLink } from '../../explorer/module.ts';

export const stakingPages: ModulePages = {
  balances: [{ name: 'Staked', amountOf: balance => balance.staked }],
  operations: {
    'staking.declare': described<{ validator: string; name: string }>(
      ({ validator, name }, names) => html`Declaration of the validator ${name}, ${validatorLink(names, validator)}`,
    ),
    'staking.bond': described<{ validator: string; amount: string }>(
      ({ validator, amount: units }, names) =>
        html`Stake of ${amount(names, units, names.bonded)} on ${validatorLink(names, validator)}`,
    ),
    'staking.unbond': described<{ validator: string; amount: string }>(
      ({ validator, amount: units }, names) =>
        html`Release of ${amount(names, units, names.bonded)} staked on ${validatorLink(names, validator)}`,
    ),
    'staking.withdraw': described<{ validator: string }>(
      ({ validator }, names) => html`Withdrawal of released stake on ${validatorLink(names, validator)}`,
    ),
    'staking.claim': described<{ validator: string }>(
      ({ validator }, names) => html`Claim of rewards for stake on ${validatorLink(names, validator)}`,
    ),
    'staking.slash': described<{ offender: string; height: number }>(
      ({ offender, height }, names) =>
        html`Evidence that ${validatorLink(names, offender)} signed two blocks at height ${height}`,
    ),
  },
};
