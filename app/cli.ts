/** The modules and gateways of the command line. One that places its commands after another's comes later. */

import type { ModuleCli, Modules } from '../cli/module-cli.ts';
import { exportCli } from '../gateways/export.ts';
import { httpGatewayCli } from '../gateways/http/command.ts';
import { collectionsCli } from '../modules/collections/cli/module.ts';
import { commitCli } from '../modules/commit/cli/module.ts';
import { coordinationCli } from '../modules/coordination/cli/module.ts';
import { gatewayCli } from '../modules/coordination/gateway/command.ts';
import { dealsCli } from '../modules/deals/cli/module.ts';
import { evmCli } from '../modules/evm/cli/module.ts';
import { installedCli } from '../modules/installed/cli/module.ts';
import { kvCli } from '../modules/kv/cli/module.ts';
import { membersCli } from '../modules/members/cli/module.ts';
import { sourcesCli } from '../modules/sources/cli/module.ts';
import { fetchPublishedAbi } from '../modules/sources/client/published-abi.ts';
import { stakingCli } from '../modules/staking/cli/module.ts';
import { supplyCli } from '../modules/supply/cli/module.ts';
import { epcisGatewayCli } from '../modules/supply/gateway/command.ts';
import { tokensCli } from '../modules/tokens/cli/module.ts';
import { validatorsCli } from '../modules/validators/cli/module.ts';
import { MODULE_CLIENTS } from './client.ts';
import { MODULES } from './rules.ts';

const MODULE_CLIS: readonly ModuleCli[] = [
  exportCli(() => import('./tables.ts').then(({ MODULE_TABLES }) => MODULE_TABLES)),
  validatorsCli,
  installedCli,
  membersCli,
  tokensCli,
  stakingCli,
  kvCli,
  supplyCli,
  epcisGatewayCli,
  dealsCli,
  evmCli(fetchPublishedAbi),
  sourcesCli,
  collectionsCli,
  coordinationCli,
  httpGatewayCli(() => import('./http.ts').then(({ MODULE_HTTP }) => MODULE_HTTP)),
  gatewayCli,
  commitCli,
];

export const CLI_MODULES: Modules = {
  clis: MODULE_CLIS,
  rules: MODULES,
  clients: MODULE_CLIENTS,
  loadNode: async () => (await import('./node.ts')).NODE_MODULES,
};
