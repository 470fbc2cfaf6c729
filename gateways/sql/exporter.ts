/** Copies final blocks into a database. After any outage it begins again at the cursors that the database has. */

import type { Table } from '../../client/module-tables.ts';
import { blocksFrom } from '../../client/reading/block-stream.ts';
import { otherNetworkFault } from '../../client/rpc/node-faults.ts';
import { type CallOptions, RETRY_TIMEOUT_MS, type Rpc } from '../../client/rpc/rpc.ts';
import { pause } from '../../client/rpc/timer.ts';
import { type Genesis, genesisId as idOf } from '../../ledger/genesis/genesis.ts';
import { RULES_VERSION_MAX } from '../../ledger/rules-version.ts';
import { checkRulesKnown } from '../../ledger/system/validators/rules.ts';
import { type Fault, FaultError, unwrap } from '../../ledger/types/errors.ts';
import { Batch } from './batch.ts';
import { heightOf } from './cursors.ts';
import { type Database, type Target, UNAVAILABLE } from './database.ts';
import { migrate } from './migrate.ts';

export interface Progress {
  /** The last block that all tables contain. */
  readonly height: number;
  /** The last final block that is known. */
  readonly finalHeight: number;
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
  onProgress(progress: Progress): void | Promise<void>;
  onRetry(fault: Fault): void;
}

const RECONNECT_MS = 500;

/**
 * Waits for nodes and a database that are down. Unless it follows, it gives up on those that have never answered: their
 * address may be wrong.
 */
export async function exportLedger(options: ExportOptions): Promise<Progress> {
  const { rpc, target, genesis, tables, follow, signal, onProgress, onRetry } = options;
  const genesisId = idOf(genesis);
  const patiently: CallOptions = { retryTimeoutMs: Number.POSITIVE_INFINITY, onRetry, signal };
  let finalHeight = await fetchFinalHeight(rpc, genesisId, follow ? patiently : { signal });
  let transactions = 0;

  async function copyTo(db: Database): Promise<Progress> {
    const cursors = await migrate(db, { tables, genesisId, checkHistory: () => checkHistory(rpc, patiently) });
    let progress: Progress = { height: heightOf(cursors), finalHeight, transactions };
    await onProgress(progress);
    if (!follow && progress.height >= finalHeight) return progress;

    async function commit(batch: Batch): Promise<void> {
      const atItsHeight = { ...patiently, minHeight: heightOf(batch.cursors) };
      await batch.lookUp((method, params) => rpc.call(method, params, atItsHeight));
      await batch.write(db);
      transactions += batch.transactions;
      progress = { height: heightOf(batch.cursors), finalHeight, transactions };
      await onProgress(progress);
    }

    // The next batch is read while one is written. A failed write ends the reading, which may be waiting for a block.
    const failed = new AbortController();
    const reading = { ...patiently, signal: AbortSignal.any([signal, failed.signal]) };
    let writing = Promise.resolve();
    let batch = new Batch(tables, genesis, cursors);
    try {
      for await (const block of blocksFrom(rpc, progress.height + 1, { ...reading, genesisId })) {
        const { height } = block.header;
        if (height > finalHeight)
          finalHeight = await fetchFinalHeight(rpc, genesisId, { ...reading, minHeight: height });
        batch.add(block);
        if (height < finalHeight && !batch.isDue) continue;
        await writing;
        failed.signal.throwIfAborted();
        writing = commit(batch).catch(error => failed.abort(error));
        if (!follow && height >= finalHeight) break;
        batch = new Batch(tables, genesis, batch.cursors);
      }
    } catch (error) {
      if (!failed.signal.aborted) throw error;
    } finally {
      await writing;
    }
    failed.signal.throwIfAborted();
    return progress;
  }

  let givesUpAt = follow ? Number.POSITIVE_INFINITY : performance.now() + RETRY_TIMEOUT_MS;
  for (; ; await pause(RECONNECT_MS, signal)) {
    let db: Database | undefined;
    try {
      db = await target.connect();
      givesUpAt = Number.POSITIVE_INFINITY;
      return await copyTo(db);
    } catch (error) {
      if (!(error instanceof FaultError) || error.code !== UNAVAILABLE || performance.now() > givesUpAt) throw error;
      onRetry(error);
    } finally {
      await db?.close();
    }
  }
}

/** Throws unless the node is of this network, and this release knows its rules: later ones may move tokens unseen. */
async function fetchFinalHeight(rpc: Rpc, genesisId: string, options: CallOptions): Promise<number> {
  const status = unwrap(await rpc.call('chain_getStatus', {}, options));
  if (status.genesisId !== genesisId)
    throw new FaultError({
      ...otherNetworkFault('the node that answers', genesisId, status.genesisId),
      hint: 'give --rpc and --genesis of the same network',
    });
  unwrap(checkRulesKnown(status.rulesVersion, RULES_VERSION_MAX));
  // A node that is behind or cut off tells its status, but not its newest block.
  return unwrap(await rpc.call('chain_getBlock', {}, options)).header.height;
}

async function checkHistory(rpc: Rpc, options: CallOptions): Promise<void> {
  const first = await rpc.call('chain_getBlock', { height: 1 }, options);
  // A new network has no block yet.
  if (first.ok || first.error.code === 'NOT_FOUND') return;
  const hint = 'tables are filled from the first block on: add a node to --rpc that keeps all blocks';
  throw new FaultError(first.error.code === 'PRUNED' ? { ...first.error, hint } : first.error);
}
