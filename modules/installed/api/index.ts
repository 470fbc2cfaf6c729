import { ledgerModule } from '../../../ledger/module/module.ts';
import type { ModuleApi } from '../../../node/module.ts';
import { hostIn } from '../bundle/folder.ts';
import { createTrial } from '../bundle/upgrade-trial.ts';
import type { LoadedModule } from '../realm/load.ts';
import { type Installations, startInstallations } from './installations.ts';
import { installedKinds } from './kinds.ts';
import { queryMethod } from './query.ts';
import { pollMethod, versionMethods } from './versions.ts';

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
