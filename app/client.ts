/** The modules that the shared parts of the client library know. */

import type { ModuleClient } from '../client/module.ts';
import { collectionsClient } from '../modules/collections/client/module.ts';
import { dealsClient } from '../modules/deals/client/module.ts';
import { evmClient } from '../modules/evm/client/module.ts';
import { kvClient } from '../modules/kv/client/module.ts';
import { stakingClient } from '../modules/staking/client/module.ts';
import { supplyClient } from '../modules/supply/client/module.ts';
import { tokensClient } from '../modules/tokens/client/module.ts';

// biome-ignore format: one line for each module
export const MODULE_CLIENTS: readonly ModuleClient[] = [
  tokensClient,
  stakingClient,
  supplyClient,
  kvClient,
  dealsClient,
  evmClient,
  collectionsClient,
];
