/** Copies final blocks into a database. After any outage it begins again at the cursors that the database has. */

import type { Table } from '../../client/module-tables.ts';
import type { CallOptions, Rpc } from '../../client/rpc/rpc.ts';
import { type Genesis, genesisId as idOf } from '../../ledger/genesis/genesis.ts';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import { copyInBatches, reconnecting } from '../follower/batches.ts';
import { Follower } from '../follower/follower.ts';
import type { Progress } from '../follower/progress.ts';
import { Batch } from './batch.ts';
import { heightOf } from './cursors.ts';
import { type Database, type Target, UNAVAILABLE } from './database.ts';
import { migrate } from './migrate.ts';

export interface SqlProgress extends Progress {
  /** Those that this export has written. */
  readonly transactions: number;
}

export interface ExportOptions {
  readonly rpc: Rpc;
  readonly target: Target;
  readonly genesis: Genesis;
  readonly tables: readonly Table[];
  /** Without it, the export ends at the block that was final when it began. */
  readonly follow: boolean;
  readonly signal: AbortSignal;
  /** Called once the cursors are read, and after each commit. */
  onProgress(progress: SqlProgress): void | Promise<void>;
  onRetry(fault: Fault): void;
}

export async function exportLedger(options: ExportOptions): Promise<SqlProgress> {
  const { rpc, target, genesis, tables, onProgress } = options;
  const genesisId = idOf(genesis);
  const follower = await Follower.open({ ...options, genesisId, anew: 'export it into another database or --schema' });
  const { callOptions } = follower;
  let transactions = 0;

  async function copyTo(db: Database): Promise<SqlProgress> {
    const cursors = await migrate(db, { tables, genesisId, checkHistory: () => checkHistory(rpc, callOptions) });
    let height = heightOf(cursors);
    const progress = (): SqlProgress => ({ height, finalHeight: follower.finalHeight, transactions });
    await onProgress(progress());

    async function commit(batch: Batch): Promise<void> {
      const atItsHeight = { ...callOptions, minHeight: heightOf(batch.cursors) };
      await batch.lookUp((method, params) => rpc.call(method, params, atItsHeight));
      await batch.write(db);
      transactions += batch.transactions;
      height = heightOf(batch.cursors);
      await onProgress(progress());
    }

    // Each table has its own last block, which the batch checks.
    const from = { height: height + 1, index: 0, lastBlock: null };
    await copyInBatches(follower, from, {
      first: new Batch(tables, genesis, cursors),
      after: batch => new Batch(tables, genesis, batch.cursors),
      commit,
    });
    return progress();
  }

  return reconnecting(follower, { connect: () => target.connect(), outage: UNAVAILABLE }, copyTo);
}

async function checkHistory(rpc: Rpc, options: CallOptions): Promise<void> {
  const first = await rpc.call('chain_getBlock', { height: 1 }, options);
  // A new network has no block yet.
  if (first.ok || first.error.code === 'NOT_FOUND') return;
  const hint = 'tables are filled from the first block on: add a node to --rpc that keeps all blocks';
  throw new FaultError(first.error.code === 'PRUNED' ? { ...first.error, hint } : first.error);
}
