/** The files beside the data that it takes to execute the blocks of a backup again. */
import { codeFileOf, isModuleFault, type ModuleVersion } from '../../ledger/module/installed.ts';
import type { LedgerModule } from '../../ledger/module/module.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../ledger/system/validators/module-change.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import type { HomeFiles } from '../home/home.ts';
import { loadImportedState, STATE_FILE } from '../home/imported-state.ts';
import { resumeChain } from '../state/resume.ts';
import type { StateCache } from '../state/state-cache.ts';
import { PAGE_ENTRIES_MAX } from '../storage/level/level.ts';
import type { Store } from '../storage/store.ts';

/** The versions of each module, the oldest first. */
type Histories = readonly (readonly ModuleVersion[])[];

async function storedHistories(store: Store): Promise<Histories> {
  const entries = await store.listState(moduleVersions.path(''), null, PAGE_ENTRIES_MAX);
  return entries.map(([, value]) => decodeTrusted(moduleVersions.codec, value));
}

/** Whether the blocks that only the log has may put a version in force. */
async function mayActivate(store: Store): Promise<boolean> {
  const blocks = store.recovered.replay.map(({ block }) => block);
  if (blocks.length === 0) return false;
  const [scheduled] = await store.listState(scheduledModules.path(), null, 1);
  const operations = blocks.flatMap(({ transactions }) => transactions.flatMap(({ body }) => body.operations));
  const due = scheduled?.[0] === scheduledModules.path() ? decodeTrusted(scheduledModules.codec, scheduled[1]) : [];
  return (
    due.some(({ from }) => from <= blocks.at(-1)!.header.height + 1) ||
    operations.some(({ kind }) => kind.startsWith('validators.'))
  );
}

/** Returns paths below the home. `store` must be a copy, and is not given any block. */
export async function neededFiles(
  { path, genesis }: HomeFiles,
  store: Store,
  cache: StateCache,
  modules: readonly LedgerModule[],
): Promise<string[]> {
  const hashes: Hash[] = [];
  let histories = await storedHistories(store);
  // That loads the whole state, so it is done only where the database cannot tell.
  if (await mayActivate(store))
    try {
      const readOnly = { ...store, commit: async () => {} };
      const loadImported = () => loadImportedState(path, genesis);
      const { tree } = (await resumeChain(genesis, modules, readOnly, cache, () => {}, loadImported)).final;
      histories = (activeModules.get(tree) ?? []).map(({ name }) => moduleVersions.get(tree, name)!);
    } catch (error) {
      if (!(error instanceof FaultError && isModuleFault(error) && error.data?.hash)) throw error;
      hashes.push(error.data.hash as Hash);
    }
  // Without the first blocks, execution begins after the state in the database.
  const first = store.oldest === 0 ? 0 : store.recovered.final!.height + 1;
  for (const versions of histories)
    for (const [i, { hash }] of versions.entries()) if ((versions[i + 1]?.from ?? Infinity) > first) hashes.push(hash);
  const state = genesis.evm?.state && first === 0 ? [STATE_FILE] : [];
  return [...state, ...new Set(hashes.map(codeFileOf))];
}

export const incomplete = (file: string, lacking: readonly string[]): FaultError =>
  new FaultError({
    code: 'BACKUP_INCOMPLETE',
    message: `the blocks in ${file} cannot be executed again without these files, which are missing or changed: ${lacking.join(', ')}`,
    hint:
      `get them from another node (quorate module get and quorate module install for a bundle, a copy of ${STATE_FILE}), ` +
      'and make a new backup; keep this one until then: it can be restored',
    data: { file, lacking },
  });
