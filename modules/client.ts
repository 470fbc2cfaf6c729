/** The modules that the shared parts of the client library know. */

import type { ModuleClient } from '../client/module.ts';
import { collectionsClient } from './collections/client/module.ts';
import { dealsClient } from './deals/client/module.ts';
import { evmClient } from './evm/client/module.ts';
import { kvClient } from './kv/client/module.ts';
import { stakingClient } from './staking/client/module.ts';
import { supplyClient } from './supply/client/module.ts';
import { tokensClient } from './tokens/client/module.ts';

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
