/** Copies final blocks into a database. After any outage it begins again at the cursors that the database has. */

import type { Table, TableSource } from '../../client/module-tables.ts';
import type { CallOptions, Rpc } from '../../client/rpc/rpc.ts';
import { pause } from '../../client/rpc/timer.ts';
import { type Genesis, genesisId as idOf } from '../../ledger/genesis/genesis.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { copyInBatches, type Pace, reconnecting } from '../follower/batches.ts';
import { Follower, type FollowerOptions } from '../follower/follower.ts';
import type { Progress } from '../follower/progress.ts';
import { Batch } from './batch.ts';
import { cursorTable, heightOf } from './cursors.ts';
import { type Database, type Target, UNAVAILABLE } from './database.ts';
import { indexName, migrate } from './migrate.ts';

export interface SqlProgress extends Progress {
  /** Those that this export has written. */
  readonly transactions: number;
}

export interface ExportOptions extends Pick<FollowerOptions, 'rpc' | 'follow' | 'signal' | 'onRetry'> {
  readonly target: Target;
  readonly genesis: Genesis;
  readonly tables: readonly Table[];
  /** Of further tables. */
  readonly source?: TableSource;
  /** Called once the cursors are read, and after each commit. */
  onProgress(progress: SqlProgress): void | Promise<void>;
}

export const ANEW = 'export it into another database or --schema';

export async function exportLedger(options: ExportOptions): Promise<SqlProgress> {
  const { rpc, target, genesis, source, onProgress } = options;
  const genesisId = idOf(genesis);
  const follower = await Follower.open({ ...options, genesisId, anew: ANEW });
  const { callOptions } = follower;
  let transactions = 0;

  async function copyWithPresentTables(db: Database, pace: Pace): Promise<SqlProgress> {
    const declared = source && (await declaredTables(rpc, source, options.tables, follower));
    const tables = [...options.tables, ...(declared?.tables ?? [])];
    const cursors = await migrate(db, {
      tables,
      genesisId,
      checkHistory: () => checkHistory(rpc, callOptions),
      parentOf: first => parentOf(rpc, first, callOptions),
    });
    let height = heightOf(cursors);
    const progress = (): SqlProgress => ({ height, finalHeight: follower.finalHeight, transactions });
    await onProgress(progress());

    async function commit(batch: Batch): Promise<void> {
      const atItsHeight = { ...callOptions, minHeight: heightOf(batch.cursors) };
      await declared?.check(atItsHeight);
      await batch.lookUp((method, params) => rpc.call(method, params, atItsHeight));
      await batch.write(db, pace.bytes);
      transactions += batch.transactions;
      height = heightOf(batch.cursors);
      await onProgress(progress());
    }

    // Each table has its own last block, which the batch checks.
    const from = { height: height + 1, index: 0, lastBlock: null };
    await copyInBatches(follower, from, {
      partsOf: block => [block],
      first: new Batch(tables, genesis, cursors),
      after: batch => new Batch(tables, genesis, batch.cursors),
      commit,
      pace,
    });
    return progress();
  }

  async function copyTo(db: Database, pace: Pace): Promise<SqlProgress> {
    for (;;) {
      try {
        return await copyWithPresentTables(db, pace);
      } catch (error) {
        if (!(error instanceof TablesChanged)) throw error;
      }
    }
  }

  return reconnecting(follower, { connect: () => target.connect(), outage: UNAVAILABLE }, copyTo);
}

async function parentOf(rpc: Rpc, height: number, options: CallOptions): Promise<string> {
  await checkHistory(rpc, options, height);
  // Nodes keep all headers.
  const { items } = unwrap(await rpc.call('chain_getBlocks', { from: height - 1, to: height - 1 }, options));
  return items[0]!.id;
}

async function checkHistory(rpc: Rpc, options: CallOptions, height = 1): Promise<void> {
  const first = await rpc.call('chain_getBlock', { height }, options);
  // A new network, or a new module, has no block yet.
  if (first.ok || first.error.code === 'NOT_FOUND') return;
  const start =
    height === 1 ? 'tables are filled from the first block' : `a table of a module is filled from block ${height}`;
  const hint = `${start} on: add a node to --rpc that keeps all blocks`;
  throw new FaultError(first.error.code === 'PRUNED' ? { ...first.error, hint } : first.error);
}

/** The tables that the ledger itself declares. */
interface DeclaredTables {
  readonly tables: readonly Table[];
  /** Throws {@link TablesChanged} unless they still hold for the blocks up to `minHeight`. */
  check(options: CallOptions & { readonly minHeight: number }): Promise<void>;
}

class TablesChanged extends Error {}

const RETRY_MS = 1_000;

/** Tables and indexes share their names in both databases. */
const namesOf = (tables: readonly Table[]): ReadonlySet<string> =>
  new Set(tables.flatMap(({ name, indexed = [] }) => [name, ...indexed.map(column => indexName(name, column))]));

async function readTables(
  rpc: Rpc,
  source: TableSource,
  fixed: readonly Table[],
  options: CallOptions,
): Promise<DeclaredTables> {
  const read = async (given: CallOptions): Promise<string | null> =>
    unwrap(await rpc.call('state_get', { key: source.stateKey }, given)).value;
  const value = await read(options);
  const taken = namesOf([...fixed, cursorTable]);
  return {
    tables: await source.tablesOf(value, (method, params) => rpc.call(method, params, options), taken),
    async check(given) {
      if ((await read(given)) !== value) throw new TablesChanged();
    },
  };
}

/** A node that lacks a bundle stops until it has it. An export that follows waits for that, as for any other outage. */
async function declaredTables(
  rpc: Rpc,
  source: TableSource,
  fixed: readonly Table[],
  { follows, callOptions }: Follower,
): Promise<DeclaredTables> {
  for (let options: CallOptions = callOptions; ; options = { ...callOptions, shouldSwitchNode: true }) {
    try {
      return await readTables(rpc, source, fixed, options);
    } catch (error) {
      if (!follows || !(error instanceof FaultError) || error.code !== 'MODULE_NOT_INSTALLED') throw error;
      callOptions.onRetry?.(error);
      await pause(RETRY_MS, callOptions.signal);
    }
  }
}
