/** `quorate export`. */

import type { Command } from 'commander';
import type { ModuleCli } from '../cli/module-cli.ts';
import type { ModuleTables } from '../client/module-tables.ts';
import { addKafkaCommand } from './kafka/command.ts';
import { addSqlCommand } from './sql/command.ts';
import { addWebhookCommand } from './webhook/command.ts';

function register(program: Command, loadTables: () => Promise<ModuleTables>): void {
  const parent = program.command('export').description('copy the ledger into a database, or send its events elsewhere');
  addSqlCommand(parent, loadTables);
  addKafkaCommand(parent);
  addWebhookCommand(parent);
}

export const exportCli = (loadTables: () => Promise<ModuleTables>): ModuleCli => ({
  name: 'export',
  commands: [{ word: 'export', after: 'block', load: async () => program => register(program, loadTables) }],
});
