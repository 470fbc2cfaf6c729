/** The composition of a stopped node, for commands that read or check its files. */

import { genesisId } from '../../ledger/genesis/genesis.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import type { HomeFiles } from '../home/home.ts';
import { stateCacheMb } from '../home/resources.ts';
import { MIB } from '../limits.ts';
import { indexesOf, loadModules, type NodeModules } from '../rpc/module-api.ts';
import { openStateCache, type StateCache } from '../state/state-cache.ts';
import type { Progress } from '../storage/migration.ts';
import { openStore, type Store } from '../storage/store.ts';

/**
 * Opens the store and the state cache for `use`, and closes them in any case. Rejects with the faults of
 * {@link openStore}, and if writing fails meanwhile. `progress` reports a migration.
 */
export async function withStore<T>(
  { path, config, genesis, dataDirectory }: HomeFiles,
  modules: NodeModules,
  use: (store: Store, cache: StateCache, rules: readonly LedgerModule[]) => Promise<T>,
  progress: Progress = () => {},
): Promise<T> {
  const rules = await loadModules(modules, path);
  const { promise: failure, reject } = Promise.withResolvers<never>();
  failure.catch(() => {});
  const store = await openStore(dataDirectory, {
    genesisId: genesisId(genesis),
    indexes: indexesOf(modules.apis),
    failed: reject,
    progress,
  });
  try {
    const cache = await openStateCache(dataDirectory, stateCacheMb(config) * MIB, reject);
    try {
      return await Promise.race([use(store, cache, rules), failure]);
    } finally {
      await cache.close();
    }
  } finally {
    await store.close();
  }
}
