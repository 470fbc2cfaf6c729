/** The modules that add to the explorer. */

import type { Modules } from '../explorer/module-pages.ts';
import { collectionsPages } from './collections/pages/module.ts';
import { commitPages } from './commit/pages.ts';
import { coordinationPages } from './coordination/pages.ts';
import { dealsPages } from './deals/pages/module.ts';
import { evmPages } from './evm/pages/module.ts';
import { installedPages } from './installed/pages/module.ts';
import { kvPages } from './kv/pages/module.ts';
import { membersPages } from './members/pages/module.ts';
import { sourcesPages } from './sources/pages/module.ts';
import { stakingPages } from './staking/pages.ts';
import { supplyPages } from './supply/pages/module.ts';
import { tokensPages } from './tokens/pages/module.ts';
import { validatorsPages } from './validators/pages/module.ts';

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
