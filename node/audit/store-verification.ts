/**
 * Verifies the store of a stopped node by executing every block again. It trusts nothing but the genesis, and reports
 * findings without repairing them.
 */

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { engines } from '../../consensus/registry.ts';
import { rulesOf } from '../../ledger/genesis/genesis.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import { type Home, loadHomeFiles } from '../home/home.ts';
import { loadImportedState } from '../home/imported-state.ts';
import { checkDirectoryOwner } from '../home/owner.ts';
import type { NodeModules } from '../rpc/module-api.ts';
import { startVerificationPool, type VerificationPool } from '../signatures/verification-pool.ts';
import { applySuccessions, resumeChain } from '../state/resume.ts';
import { hasDatabase } from '../storage/level/level.ts';
import type { Progress } from '../storage/migration.ts';
import { withTemporaryCopy } from '../storage/temporary-copy.ts';
import { auditChain, startAudit, type Verification } from './chain-audit.ts';
import { createSignatureAudit } from './signature-audit.ts';
import { withStore } from './stopped-node.ts';

/** So many threads verify ed25519 signatures about as fast as one executes their transactions. */
const THREADS_MAX = 2;

/**
 * Verifies the store of a stopped node: hash links, roots, signatures, certificates or work, and what the database has
 * derived from the blocks. It needs no key, and leaves the record of votes alone. Rejects with the faults of opening
 * the store, NO_DATA, PRUNED or UNKNOWN_SUCCESSION.
 */
export async function verifyStore(
  home: string,
  modules: NodeModules,
  onProgress: (height: Height, total: Height) => void,
  onMigration?: Progress,
): Promise<Verification> {
  const opened = loadHomeFiles(home, process.env);
  const { genesis, dataDirectory } = opened;
  checkDirectoryOwner(dataDirectory);
  // Opening the store would create one.
  if (!hasDatabase(join(dataDirectory, 'level'))) throw noData(dataDirectory);
  return withStore(
    opened,
    modules,
    async (store, cache, ledgerModules) => {
      if (store.recovered.final === null && store.recovered.replay.length === 0) throw noData(dataDirectory);
      if (store.oldest > 0) throw pruned(store.oldest);
      const rules = rulesOf(genesis, ledgerModules);
      const start = startAudit(genesis, loadImportedState(opened.path, genesis), rules, cache);
      const pool = await startThreads();
      const signatures = createSignatureAudit(rules, pool);
      return auditChain(start, store, signatures, onProgress).finally(pool?.stop);
    },
    onMigration,
  );
}

/** Returns null on a single core, or if no thread can be started. A thread that fails later only costs time. */
async function startThreads(): Promise<VerificationPool | null> {
  const count = Math.min(availableParallelism() - 1, THREADS_MAX);
  return count === 0 ? null : startVerificationPool(count, () => {}).catch(() => null);
}

/** Thrown to end a dry run whose time is up. */
const TIME_UP = Symbol();

/**
 * Runs the start of a node on a temporary copy of its data, for at most `forMs`. Changes nothing, and rejects with the
 * fault with which the start would fail. Resolves with `part` when the time was up first, and with `no room` when the
 * copy cannot be written to the directory for temporary files. `look` gets the final state, if the start gets so far,
 * and whether the log has a record of votes.
 */
export async function dryRunStart(
  home: Home,
  modules: NodeModules,
  forMs: Millis,
  look: (state: StateReader, hasRecord: boolean) => void,
): Promise<'whole' | 'part' | 'no room'> {
  const { genesis, dataDirectory } = home;
  const until = performance.now() + forMs;
  const progress = (): void => {
    if (performance.now() > until) throw TIME_UP;
  };
  try {
    await withTemporaryCopy(dataDirectory, replica =>
      withStore(
        { ...home, dataDirectory: replica },
        modules,
        async (store, cache, ledgerModules) => {
          const readOnlyStore = { ...store, commit: async () => {} };
          const loadImported = () => loadImportedState(home.path, genesis);
          const chain = await resumeChain(genesis, ledgerModules, readOnlyStore, cache, progress, loadImported);
          await applySuccessions(chain, engines.get(genesis.consensus.engine)!.spec.certificate, readOnlyStore);
          look(chain.final.tree, store.recovered.records.size > 0);
        },
        progress,
      ),
    );
    return 'whole';
  } catch (error) {
    if (error === TIME_UP) return 'part';
    const { code = '', syscall } = error as NodeJS.ErrnoException;
    if (syscall === 'mkdtemp' || ['ENOSPC', 'DISK_FULL'].includes(code)) return 'no room';
    throw error;
  }
}

const pruned = (oldest: Height): FaultError =>
  new FaultError({
    code: 'PRUNED',
    message:
      `this node has no blocks below height ${oldest}, and verification executes every block: the node ` +
      'started from a snapshot, or deletes old blocks',
    hint: 'verify a node that has the whole chain',
    data: { oldestHeight: oldest },
  });

const noData = (path: string): FaultError =>
  new FaultError({
    code: 'NO_DATA',
    message: `${path} has no database with blocks, so there is nothing to verify`,
    hint: 'check --home, and that the disk with the data is mounted; a new node gets its blocks when it is started',
    data: { path },
  });
