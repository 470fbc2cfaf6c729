/** Tells subscriptions which kinds an installed module has, has had, or is scheduled to have. */
import { moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import type { ModuleApi } from '../../../node/module.ts';
import type { Installations } from './installations.ts';

export const installedKinds: NonNullable<ModuleApi['kindsOf']> = ({ state, services }, module, what) => {
  const view = state.newest();
  const scheduled = scheduledModules.get(view)?.filter(({ name }) => name === module) ?? [];
  const kinds = new Set<string>();
  for (const { hash } of [...(moduleVersions.get(view, module) ?? []), ...scheduled]) {
    const declared = (services.get('installed') as Installations).find(hash)?.declarations;
    if (declared === undefined) return null;
    const own = what === 'event' ? Object.keys(declared.events) : declared.operations.map(({ kind }) => kind);
    for (const kind of own) kinds.add(kind);
  }
  return [...kinds];
};
