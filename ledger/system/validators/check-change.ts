import type { Context, Outcome } from '../../module/operation.ts';
import { activeSet } from './active-set.ts';
import { administratorAfter } from './administrator.ts';
import { type Change, validatorsAfter } from './change.ts';
import { checkEngineChange } from './engine-change.ts';
import { moduleScheduleAfter } from './module-change.ts';
import { scheduleAfter } from './parameter-change.ts';
import { checkEtherChange } from './parameters.ts';
import { checkRulesChange } from './rules.ts';

/** Refuses what the change would be refused for if it were made now. */
export function checkChange(context: Context, change: Change): Outcome {
  const { state } = context;
  const { validators } = activeSet.get(state)!;
  if (change.type === 'parameters') return scheduleAfter(context, change);
  if (change.type === 'module') return moduleScheduleAfter(context, change);
  if (change.type === 'engine') return checkEngineChange(context, change);
  if (change.type === 'rules') return checkRulesChange(state, change);
  if (change.type === 'ether') return checkEtherChange(state, change);
  return change.type === 'administrator'
    ? administratorAfter(state, change)
    : validatorsAfter(state, validators, change);
}
