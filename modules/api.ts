import type { ModuleApi } from '../node/rpc/module-api.ts';
import { collectionsApi } from './collections/api/index.ts';
import { commitApi } from './commit/api.ts';
import { coordinationApi } from './coordination/api.ts';
import { dealsApi } from './deals/api.ts';
import { evmApi } from './evm/api/index.ts';
import { installedApi } from './installed/api/index.ts';
import { kvApi } from './kv/api/index.ts';
import { membersApi } from './members/api.ts';
import { sourcesApi } from './sources/api/index.ts';
import { stakingApi } from './staking/api.ts';
import { supplyApi } from './supply/api/index.ts';
import { tokensApi } from './tokens/api/index.ts';
import { validatorsApi } from './validators/api/index.ts';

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
