/** Tells subscriptions which kinds an installed module has, has had, or is scheduled to have. */
import { kindsIn } from '../../../client/reading/event-filter.ts';
import { moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import type { ModuleApi } from '../../../node/module.ts';
import type { Installations } from './installations.ts';

export const installedKinds: NonNullable<ModuleApi['kindsOf']> = ({ state, services }, module, what) => {
  const view = state.newest();
  const scheduled = scheduledModules.get(view)?.filter(({ name }) => name === module) ?? [];
  const installations = services.get('installed') as Installations;
  const versions = [...(moduleVersions.get(view, module) ?? []), ...scheduled];
  return kindsIn(
    versions.map(({ hash }) => installations.find(hash)?.declarations ?? null),
    what,
  );
};
