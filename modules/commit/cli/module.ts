import type { ModuleCli } from '../../../cli/module.ts';
import { PROVABLE } from './records.ts';
import { commitOption, simulateCommit } from './simulate.ts';

export const commitCli: ModuleCli = {
  name: 'commit',
  commands: [{ word: 'commit', after: 'deal', load: async () => (await import('./commands.ts')).registerCommit }],
  hints: {
    UNKNOWN_COMMIT: 'see quorate commit list',
    ALREADY_DECIDED: 'quorate commit show has the outcome',
    BEFORE_DEADLINE: 'try again after the deadline',
  },
  // What users have named is shown as it is, also if it looks like a public key.
  showField: (_kind, name, text) => (name === 'name' ? text : null),
  provable: [PROVABLE],
  simulation: { option: commitOption, run: simulateCommit },
};
