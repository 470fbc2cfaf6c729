/** The list of the modules' rules, and look-ups in what they declare. */

import { concernsValidity } from '../ledger/admission.ts';
import { installedSchemaOf } from '../ledger/module/installed.ts';
import {
  COMMON_REFUSALS,
  INSTALLED_REFUSALS,
  type LedgerModule,
  operationsByKind,
  type RefusalDefinition,
} from '../ledger/module/module.ts';
import type { OperationDefinition } from '../ledger/module/operation.ts';
import { kv } from '../ledger/system/kv/module.ts';
import { members } from '../ledger/system/members/module.ts';
import { staking } from '../ledger/system/staking/module.ts';
import { tokens } from '../ledger/system/tokens/module.ts';
import { validators } from '../ledger/system/validators/module.ts';
import type { Codec } from '../ledger/types/codec.ts';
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

const operations = operationsByKind(MODULES);
const refusals = new Map(
  [...MODULES.map(module => module.refusals), COMMON_REFUSALS, INSTALLED_REFUSALS].flatMap(Object.entries),
);

export const operationKinds = (): readonly string[] => [...operations.keys()];

export const findOperation = (kind: string): OperationDefinition | null => operations.get(kind) ?? null;
/** The codec of a payload, also of an installed module. */
export const findSchema = (kind: string): Codec<unknown> | undefined =>
  operations.get(kind)?.schema ?? installedSchemaOf(kind);
export const findRefusal = (code: string): RefusalDefinition | null => refusals.get(code) ?? null;

/** Whether the text that the ledger gives with the code of a refusal is a time. */
export const concernsTime = (code: string, concerns: string): boolean =>
  (concernsValidity(code) || findRefusal(code)?.meaning === 'time') && /^\d{1,16}$/.test(concerns);
