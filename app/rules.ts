/** The rules of the modules. */

import type { LedgerModule } from '../ledger/module/module.ts';
import { kv } from '../ledger/system/kv/module.ts';
import { members } from '../ledger/system/members/module.ts';
import { staking } from '../ledger/system/staking/module.ts';
import { tokens } from '../ledger/system/tokens/module.ts';
import { validators } from '../ledger/system/validators/module.ts';
import { collections } from '../modules/collections/rules/module.ts';
import { commit } from '../modules/commit/rules/module.ts';
import { coordination } from '../modules/coordination/rules/module.ts';
import { deals } from '../modules/deals/rules/module.ts';
import { evm } from '../modules/evm/rules/module.ts';
import { sources } from '../modules/sources/rules/module.ts';
import { supply } from '../modules/supply/rules/module.ts';

export const MODULES: readonly LedgerModule[] = [
  members,
  validators,
  tokens,
  staking,
  supply,
  kv,
  deals,
  evm,
  collections,
  coordination,
  commit,
  sources,
];
