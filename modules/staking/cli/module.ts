import type { ModuleCli } from '../../../cli/module.ts';
import { registerStaking } from './staking.ts';

export const stakingCli: ModuleCli = {
  name: 'staking',
  commands: [{ after: 'members', register: registerStaking }],
  eventText({ kind, attributes: { amount, validator } }, sign) {
    const texts: Readonly<Record<string, string>> =
      sign === 0
        ? { 'staking.burnt': `${amount} burnt of the stake on ${validator}` }
        : {
            'staking.bonded': `staked on ${validator}`,
            'staking.withdrawn': `back from ${validator}`,
            'staking.claimed': `earned with ${validator}`,
          };
    return texts[kind];
  },
};
