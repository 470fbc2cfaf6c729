import type { Command } from 'commander';
import { registerAgent } from './agent.ts';
import { registerRecords } from './records.ts';

export function registerCommit(program: Command): void {
  const group = program.command('commit').description("change several members' databases and the ledger, or nothing");
  for (const add of [registerAgent, registerRecords]) add(group);
}
