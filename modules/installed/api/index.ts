import { kindsIn } from '../../../client/reading/event-filter.ts';
import { ledgerModule } from '../../../ledger/module/module.ts';
import { activeModules, moduleVersions, scheduledModules } from '../../../ledger/system/validators/module-change.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { ModuleApi } from '../../../node/module.ts';
import { hostIn } from '../bundle/folder.ts';
import { createTrial } from '../bundle/upgrade-trial.ts';
import type { LoadedModule } from '../realm/load.ts';
import { type Installations, startInstallations } from './installations.ts';
import { pollMethod, queryMethod, versionMethods } from './versions.ts';

/** Tells subscriptions which kinds an installed module has, has had, or is scheduled to have. */
const installedKinds: NonNullable<ModuleApi['kindsOf']> = ({ state, services }, module, what, wanted) => {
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

const name = 'installed';

export const installedApi: ModuleApi = {
  name,
  rulesIn: home =>
    ledgerModule({ name, uses: [], operations: [], state: {}, events: {}, refusals: {}, host: hostIn(home) }),
  checkVersion: (module, next, running) => createTrial(module, next as LoadedModule, running as LoadedModule | null),
  kindsOf: installedKinds,
  start: startInstallations,
  methods({ chain, state, node, services }) {
    const ports = { chain, state, node, installations: () => services.get(name) as Installations };
    return [...versionMethods(ports), pollMethod(ports), queryMethod(ports)];
  },
};
