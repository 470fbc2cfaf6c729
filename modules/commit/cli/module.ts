import type { Command } from 'commander';
import type { ModuleCli } from '../../../cli/module.ts';
import { registerAgent } from './agent.ts';
import { PROVABLE, registerRecords } from './records.ts';
import { commitOption, simulateCommit } from './simulate.ts';

function register(program: Command): void {
  const group = program.command('commit').description("change several members' databases and the ledger, or nothing");
  for (const add of [registerAgent, registerRecords]) add(group);
}

export const commitCli: ModuleCli = {
  name: 'commit',
  commands: [{ after: 'deal', register }],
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
