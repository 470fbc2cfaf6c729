/** Look-ups in what the modules of the program declare. */
import { MODULE_CLIENTS } from '../../app/client.ts';
import { MODULES } from '../../app/rules.ts';
import { outcomeReader } from '../../client/transactions/outcome.ts';
import {
  COMMON_REFUSALS,
  INSTALLED_REFUSALS,
  operationsByKind,
  type RefusalDefinition,
} from '../../ledger/module/module.ts';

const operations = operationsByKind(MODULES);
const refusals = new Map<string, RefusalDefinition>(
  [...MODULES.map(module => module.refusals), COMMON_REFUSALS, INSTALLED_REFUSALS].flatMap(Object.entries),
);

export const operationKinds = () => [...operations.keys()];
export const findOperation = (kind: string) => operations.get(kind) ?? null;
export const findRefusal = (code: string) => refusals.get(code) ?? null;
export const outcomeOf = outcomeReader(MODULE_CLIENTS);
