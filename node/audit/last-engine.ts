import { join } from 'node:path';
import { configAfter } from '../../ledger/chain-config.ts';
import type { Home } from '../home/home.ts';
import { loadImportedState } from '../home/imported-state.ts';
import { resumeChain } from '../state/resume.ts';
import { hasDatabase } from '../storage/level/level.ts';
import { withStore } from './stopped-node.ts';

/** Returns the engine that was in force when a node stopped. Throws the faults of opening its store. */
export async function lastEngineOf(home: Home): Promise<string> {
  const { genesis, dataDirectory } = home;
  // Opening the store would create one.
  if (!hasDatabase(join(dataDirectory, 'level'))) return genesis.consensus.engine;
  return withStore(home, async (store, cache, modules) => {
    const loadImported = () => loadImportedState(home.path, genesis);
    const { rules, head } = await resumeChain(genesis, modules, store, cache, () => {}, loadImported);
    return configAfter(rules, head).engine;
  });
}
