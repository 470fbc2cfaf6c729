/** Tells subscriptions which kinds an installed module has, has had, or is scheduled to have. */
import { kindsIn } from '../../../client/reading/event-filter.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { ModuleApi } from '../../../node/module.ts';
import type { Installations } from './installations.ts';

export const installedKinds: NonNullable<ModuleApi['kindsOf']> = ({ state, services }, module, what, wanted) => {
  const view = state.newest();
  const scheduled = scheduledModules.get(view)?.filter(({ name }) => name === module) ?? [];
  const installations = services.get('installed') as Installations;
  const kindsOf = (versions: readonly { readonly hash: Hash }[]): readonly string[] | null =>
    kindsIn(
      versions.map(({ hash }) => installations.find(hash)?.declarations ?? null),
      what,
    );
  // Earlier versions are loaded only for a kind that the running one lacks.
  const running = kindsOf(activeModules.get(view)?.filter(({ name }) => name === module) ?? []);
  return running?.includes(wanted) ? running : kindsOf([...(moduleVersions.get(view, module) ?? []), ...scheduled]);
};
