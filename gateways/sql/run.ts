/** Runs the export for the command line: reads its options, and shows its progress. */

import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Context } from '../../cli/context.ts';
import { usageError } from '../../cli/fault.ts';
import { pinExport } from '../../cli/gateway/network.ts';
import { readGenesis } from '../../cli/ledger/chain-info.ts';
import { keepTrying } from '../../cli/ledger/keep-trying.ts';
import { printable } from '../../cli/output/layout.ts';
import { abortOnTerminationSignal } from '../../cli/termination-signals.ts';
import type { ModuleTables } from '../../client/module-tables.ts';
import { type Genesis, genesisId } from '../../ledger/genesis/genesis.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { progressReporter } from '../follower/progress.ts';
import type { Target } from './database.ts';
import { ANEW, exportLedger } from './exporter.ts';

export interface RunOptions {
  readonly to: string;
  readonly follow?: true;
  readonly genesis?: string;
  readonly schema?: string;
}

const TO_HINT = 'give sqlite:FILE, or postgres://USER@HOST:PORT/DATABASE';

export async function runExport(options: RunOptions, context: Context, tables: ModuleTables): Promise<void> {
  const { follow = false } = options;
  const target = await targetOf(options);
  const genesis = genesisOf(options, context.home);
  const { rpc, output } = await pinExport(context, { genesis: genesisId(genesis) }, ANEW);
  const { onRetry } = keepTrying(output);
  const to = target.name;
  const onProgress = progressReporter(output, to, follow);

  // Closing the database also leaves SQLite's in one file.
  const done = await abortOnTerminationSignal(signal =>
    exportLedger({ rpc, target, genesis, ...tables, follow, signal, onProgress, onRetry }),
  );
  const added = `${done.transactions} transaction${done.transactions === 1 ? '' : 's'} added`;
  output.answer({ to, ...done }, () => `${printable(to)} has the ledger up to block ${done.height}; ${added}`);
}

/** Errors never repeat `to`, which may have a password. Each driver is loaded on demand. */
async function targetOf({ to, schema }: RunOptions): Promise<Target> {
  const file = /^sqlite:(?:\/\/)?(.*)$/is.exec(to)?.[1];
  if (file === '') throw usageError('--to names no file', TO_HINT);
  if (file !== undefined) {
    if (schema !== undefined) throw usageError('SQLite has no schemas', 'leave out --schema, and use another file');
    const { sqliteAt } = await import('./sqlite.ts');
    return sqliteAt(resolve(file));
  }
  if (!/^postgres(ql)?:\/\//i.test(to)) throw usageError('--to names neither SQLite nor PostgreSQL', TO_HINT);
  if (schema !== undefined && !/^[a-z_][a-z0-9_]{0,62}$/.test(schema))
    throw usageError('--schema is not a plain name', 'give up to 63 of a-z, 0-9 and _, not beginning with a digit');
  const { postgresAt } = await import('./postgres.ts');
  try {
    return postgresAt(to, schema ?? 'quorate');
  } catch (error) {
    // The options of TLS are wrong, or a certificate cannot be read.
    if (error instanceof FaultError || (error as NodeJS.ErrnoException).path !== undefined) throw error;
    throw usageError('--to is not a valid URL', `${TO_HINT}, with the password in PGPASSWORD`);
  }
}

function genesisOf({ genesis }: RunOptions, home: string): Genesis {
  const path = genesis ?? join(home, 'genesis.json');
  if (genesis !== undefined || existsSync(path)) return readGenesis(path);
  throw usageError(
    `the first balances are in the genesis, and there is no ${path}`,
    'give the genesis.json of the network with --genesis; every node has it in its directory',
  );
}
