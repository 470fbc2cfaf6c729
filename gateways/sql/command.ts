/** `quorate export sql`. */

import type { Command } from 'commander';
import { contextOf } from '../../cli/context.ts';
import { paragraph } from '../../cli/output/help.ts';
import type { ModuleTables } from '../../client/module-tables.ts';
import type { RunOptions } from './run.ts';

export function addSqlCommand(parent: Command, loadTables: () => Promise<ModuleTables>): void {
  parent
    .command('sql')
    .description('copy the ledger into SQLite or PostgreSQL, or continue an earlier copy')
    .requiredOption('--to <database>', 'sqlite:FILE, or postgres://USER@HOST:PORT/DATABASE')
    .option('--follow', 'keep copying new blocks, until Ctrl-C')
    .option('--genesis <file>', 'the genesis.json of the network, for the first balances (default: that in --home)')
    .option('--schema <name>', 'in PostgreSQL, the schema of the tables (default: quorate)')
    .addHelpText(
      'after',
      paragraph('Put the password of PostgreSQL into PGPASSWORD. docs/reference/sql.md describes the tables.'),
    )
    .addHelpText('after', '\nExample:\n  quorate export sql --to sqlite:ledger.db --genesis net/genesis.json')
    .action(async (options: RunOptions, command: Command) => {
      const { runExport } = await import('./run.ts');
      await runExport(options, contextOf(command), await loadTables());
    });
}
