import { done, operation, struct } from '../../module/contract.ts';
import { condition, conditionRefusal, key, valueAt } from './key-value.ts';

/**
 * Changes nothing, but makes the whole transaction fail unless a condition holds. With the `created` revision of a
 * lock, it fences off a client that has lost the lock without noticing.
 */
export const check = operation({
  kind: 'kv.check',
  schema: struct({ key, condition }),
  refusals: ['CONDITION_FAILED'],
  subject: ({ key }) => key,
  apply: ({ state, time, rulesVersion }, { key, condition }) =>
    conditionRefusal(valueAt(state, key, time, rulesVersion), condition) ?? done,
});
