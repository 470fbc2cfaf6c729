/** The modules that add to the explorer. */

import type { Modules } from '../explorer/module-pages.ts';
import { collectionsPages } from '../modules/collections/pages/module.ts';
import { commitPages } from '../modules/commit/pages.ts';
import { coordinationPages } from '../modules/coordination/pages.ts';
import { dealsPages } from '../modules/deals/pages/module.ts';
import { evmPages } from '../modules/evm/pages/module.ts';
import { installedPages } from '../modules/installed/pages/module.ts';
import { kvPages } from '../modules/kv/pages/module.ts';
import { membersPages } from '../modules/members/pages/module.ts';
import { sourcesPages } from '../modules/sources/pages/module.ts';
import { stakingPages } from '../modules/staking/pages.ts';
import { supplyPages } from '../modules/supply/pages/module.ts';
import { tokensPages } from '../modules/tokens/pages/module.ts';
import { validatorsPages } from '../modules/validators/pages/module.ts';

/** In the order in which their additions appear on shared pages, and in which they are asked. */
export const MODULE_PAGES: Modules = [
  membersPages,
  tokensPages,
  dealsPages,
  validatorsPages,
  stakingPages,
  supplyPages,
  kvPages,
  sourcesPages,
  evmPages,
  collectionsPages,
  coordinationPages,
  commitPages,
  installedPages,
];
