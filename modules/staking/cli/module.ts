import type { ModuleCli } from '../../../cli/module.ts';

export const stakingCli: ModuleCli = {
  name: 'staking',
  commands: [{ word: 'staking', after: 'members', load: async () => (await import('./staking.ts')).registerStaking }],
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
