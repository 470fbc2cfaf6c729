/**
 * Checks what nodes return before the client library reads it: a dishonest node can return anything. Only covers what
 * the library itself relies on.
 */

import { isChainId } from '../../ledger/types/ids.ts';
import type { MethodName, Methods } from '../api.ts';
import type { ModuleClients } from '../module.ts';
import {
  boolean,
  type Check,
  isObject,
  list,
  nullable,
  number,
  object,
  page,
  successions,
  text,
  time,
} from './checks.ts';

const CHECKS: Partial<Record<MethodName, Check>> = {
  chain_getStatus: object({
    chainId: value => isChainId(String(value)),
    genesisId: text,
    now: time,
    finalHeight: number,
    successions,
  }),
  chain_getBlock: object({ transactions: Array.isArray }),
  tx_submitBatch: list(entry => object({ id: text })(entry) || object({ error: object({ message: text }) })(entry)),
  tx_wait: object({
    transaction: text,
    succeeded: boolean,
    operation: number,
    code: text,
    concerns: text,
    events: list(object({ kind: text, attributes: isObject })),
    height: number,
    index: number,
  }),
  tx_get: object({ raw: text }),
  tx_getProof: object({ bundle: text }),
  state_getProof: object({ bundle: text }),
  kv_getHistory: page(object({ transaction: text })),
  account_get: object({
    member: nullable(text),
    roles: list(text),
    threshold: number,
    keys: list(text),
    balances: list(isObject),
    next: nullable(text),
  }),
};

/** Whether the client library can read `result` as the result of `method`. */
export function isResultOf<M extends MethodName>(
  method: M,
  result: unknown,
  modules: ModuleClients,
): result is Methods[M]['result'] {
  const check = CHECKS[method] ?? modules.find(({ resultChecks }) => resultChecks?.[method])?.resultChecks?.[method];
  return result !== undefined && (check?.(result) ?? true);
}
