import type { FinalBlock } from '../../ledger/chain.ts';
import { loadImportedState } from '../home/imported-state.ts';
import { stateCacheMb } from '../home/resources.ts';
import { MIB, SNAPSHOT_AGE_MS_MAX } from '../limits.ts';
import { watchDisk } from '../monitoring/disk-watch.ts';
import { stateReader } from '../rpc/adapters.ts';
import { indexesOf } from '../rpc/module-api.ts';
import { inForceOn } from '../state/in-force.ts';
import { type OpenStateIndex, openStateIndex, type StateIndex } from '../state/ordered/state-index.ts';
import { applySuccessions, progressLog, resumeChain } from '../state/resume.ts';
import { openStateCache } from '../state/state-cache.ts';
import { stateVersions } from '../state/state-versions.ts';
import { createTokenNames } from '../state/token-names.ts';
import { openStore } from '../storage/store.ts';
import type { Context } from './context.ts';

export type Ledger = Awaited<ReturnType<typeof openLedger>>;

/** Opens the database, and restores from it the chain, the state and their indexes. */
export async function openLedger(context: Context) {
  const { home, networkId, module, log, metrics, requestFaults, scheduler, onStop, fatal } = context;
  const { genesis, dataDirectory } = home;
  const { accountHistory, retention } = home.config.storage;
  // Recent transaction ids are read from these blocks, for deduplication: by the next start, and by nodes that download
  // a snapshot.
  const keptMs = Math.max(retention, SNAPSHOT_AGE_MS_MAX + 2 * genesis.limits.windowMs);
  const indexes = indexesOf(context.modules.apis);
  const progress = progressLog(log);
  const store = await openStore(dataDirectory, {
    progress,
    genesisId: networkId,
    indexes,
    accountHistory,
    retention: { keptMs },
    keyHome: home.validator && home.path,
    failed: fatal,
    synced: metrics.synced,
    damaged: error => requestFaults.record('database', error),
  });
  onStop(() => store.close());
  const disk = watchDisk(dataDirectory, log);
  onStop(() => disk.stop());
  const cache = await openStateCache(dataDirectory, stateCacheMb(home.config) * MIB, fatal);
  onStop(() => cache.close());
  if (genesis.evm?.state && store.recovered.final === null)
    log.info({}, 'the node is building block 0 from genesis.state');
  const loadImported = () => loadImportedState(home.path, genesis);
  const chain = await resumeChain(genesis, context.modules.rules, store, cache, progress, loadImported);
  await applySuccessions(chain, module.spec.certificate, store);
  // Otherwise the node would start, and stop at the next block. A new node may yet skip that block with a snapshot.
  if (store.hasCaughtUp || store.oldest > 0) for (const version of chain.final.voted.modules) chain.rules.host(version);
  const stateIndexes = new Map<StateIndex, OpenStateIndex>();
  for (const index of indexes.state) {
    const opened = await openStateIndex(index, chain, store, cache.keyPages, read => progress(index.name, read));
    stateIndexes.set(index, opened);
  }
  const tokenNames = await createTokenNames(store);
  const versions = stateVersions(chain, store, scheduler);

  function updateIndexes({ changes, undo }: FinalBlock): void {
    for (const index of stateIndexes.values()) index.apply(changes);
    tokenNames.apply(changes);
    versions.prune(undo);
  }

  const state = stateReader(versions, store, tokenNames, stateIndexes);
  return { store, disk, cache, chain, inForce: inForceOn(chain), versions, state, updateIndexes };
}
