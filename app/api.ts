import { collectionsApi } from '../modules/collections/api/index.ts';
import { commitApi } from '../modules/commit/api.ts';
import { coordinationApi } from '../modules/coordination/api.ts';
import { dealsApi } from '../modules/deals/api.ts';
import { evmApi } from '../modules/evm/api/index.ts';
import { installedApi } from '../modules/installed/api/index.ts';
import { kvApi } from '../modules/kv/api/index.ts';
import { membersApi } from '../modules/members/api.ts';
import { sourcesApi } from '../modules/sources/api/index.ts';
import { stakingApi } from '../modules/staking/api.ts';
import { supplyApi } from '../modules/supply/api/index.ts';
import { tokensApi } from '../modules/tokens/api/index.ts';
import { validatorsApi } from '../modules/validators/api/index.ts';
import type { ModuleApi } from '../node/rpc/module-api.ts';

/** What the modules add to a node, in the order in which `rpc.discover` lists their methods. */
export const MODULE_APIS: readonly ModuleApi[] = [
  tokensApi,
  kvApi,
  dealsApi,
  validatorsApi,
  stakingApi,
  membersApi,
  supplyApi,
  evmApi,
  sourcesApi,
  collectionsApi,
  coordinationApi,
  commitApi,
  installedApi,
];
