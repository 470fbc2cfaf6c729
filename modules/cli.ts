/** The modules and gateways of the command line. One that places its commands after another's comes later. */

import type { ModuleCli } from '../cli/module-cli.ts';
import { exportCli } from '../gateways/export.ts';
import { httpGatewayCli } from '../gateways/http/command.ts';
import { collectionsCli } from './collections/cli/module.ts';
import { commitCli } from './commit/cli/module.ts';
import { coordinationCli } from './coordination/cli/module.ts';
import { gatewayCli } from './coordination/gateway/command.ts';
import { dealsCli } from './deals/cli/module.ts';
import { evmCli } from './evm/cli/module.ts';
import { installedCli } from './installed/cli/module.ts';
import { kvCli } from './kv/cli/module.ts';
import { membersCli } from './members/cli/module.ts';
import { sourcesCli } from './sources/cli/module.ts';
import { stakingCli } from './staking/cli/module.ts';
import { supplyCli } from './supply/cli/module.ts';
import { epcisGatewayCli } from './supply/gateway/command.ts';
import { tokensCli } from './tokens/cli/module.ts';
import { validatorsCli } from './validators/cli/module.ts';

export const MODULE_CLIS: readonly ModuleCli[] = [
  exportCli,
  validatorsCli,
  installedCli,
  membersCli,
  tokensCli,
  stakingCli,
  kvCli,
  supplyCli,
  epcisGatewayCli,
  dealsCli,
  evmCli,
  sourcesCli,
  collectionsCli,
  coordinationCli,
  gatewayCli,
  httpGatewayCli,
  commitCli,
];
