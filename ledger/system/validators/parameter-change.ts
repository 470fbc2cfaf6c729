/** A vote on parameters: what it may set, and how its values come into force at their height. */

import { withValues } from '../../chain-config.ts';
import {
  type ChainConfig,
  type Context,
  done,
  type ModuleState,
  type Outcome,
  refuse,
} from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { CERTIFICATE_RULES } from '../../types/certificate.ts';
import type { Height } from '../../types/ids.ts';
import {
  brokenRelation,
  PARAMETER_RANGES,
  type ParameterSections,
  parameterValue,
  TIMEOUTS_FOR_MORE_GAS,
} from './parameter-ranges.ts';
import { PARAMETERS_DEFAULT, parameters, parametersOf } from './parameters.ts';
import {
  mergeValues,
  type ParameterValue,
  SCHEDULED_MAX,
  type ScheduledValues,
  schedule,
  votedValues,
} from './voted.ts';

export interface ParameterChange {
  readonly type: 'parameters';
  readonly values: readonly ParameterValue[];
  /** The first height with the values. If the vote is decided later than the block below, they follow that vote. */
  readonly from: Height;
}

export const PARAMETER_REFUSALS: readonly string[] = [
  'UNKNOWN_PARAMETER',
  'PARAMETER_FIXED',
  'PARAMETER_OUT_OF_RANGE',
  'PARAMETERS_CONFLICT',
  'SCHEDULE_FULL',
];

/** The value in force of each parameter. */
export const sectionsOf = (state: StateReader, config: ChainConfig): ParameterSections => ({
  ...config,
  contracts: parametersOf(state),
});

/** Proofs of work are verified with the times in genesis. */
export const isFixed = (name: string, engine: string): boolean =>
  name === 'limits.windowMs' || (name.startsWith('consensus.') && !CERTIFICATE_RULES.has(engine));

function checkValue({ name, value }: ParameterValue, engine: string): Outcome {
  if (isFixed(name, engine)) return refuse('PARAMETER_FIXED', name);
  const range = PARAMETER_RANGES.get(name);
  if (range === undefined) return refuse('UNKNOWN_PARAMETER', name);
  const { min, max } = range;
  return value >= min && value <= max ? done : refuse('PARAMETER_OUT_OF_RANGE', `${name} from ${min} to ${max}`);
}

const conflict = (name: string, other: string, least: number): Outcome =>
  refuse('PARAMETERS_CONFLICT', `${name} needs ${other} of at least ${least}`);

function checkStep(before: ParameterSections, after: ParameterSections, engine: string): Outcome {
  // A node tells from this window whether an expired transaction can be in a block that it has deleted.
  const { offlineWindowMs } = before.limits;
  if (after.limits.offlineWindowMs < offlineWindowMs)
    return refuse('PARAMETER_OUT_OF_RANGE', `limits.offlineWindowMs from ${offlineWindowMs} on`);
  const broken = brokenRelation(after);
  if (broken !== null)
    return conflict(broken.smaller, broken.larger, parameterValue(after, broken.smaller) + broken.margin);
  // Under `pow` no view has to cover a transaction.
  if (after.contracts.gasMax === PARAMETERS_DEFAULT.gasMax || !CERTIFICATE_RULES.has(engine)) return done;
  const short = TIMEOUTS_FOR_MORE_GAS.find(({ name, value }) => parameterValue(after, name) < value);
  return short === undefined ? done : conflict('contracts.gasMax', short.name, short.value);
}

const valuesUpTo = (steps: readonly ScheduledValues[], height: Height): ParameterValue[] =>
  steps.filter(step => step.from <= height).flatMap(step => step.values);

const hasValues = (sections: ParameterSections, values: readonly ParameterValue[]): boolean =>
  values.every(({ name, value }) => parameterValue(sections, name) === value);

/**
 * Returns the schedule with the change in it. The values must fit together at every height, with all that is decided.
 */
export function scheduleAfter(
  { state, height, config }: Context,
  change: ParameterChange,
): Outcome<{ readonly from: Height; readonly steps: readonly ScheduledValues[] }> {
  const refusal = change.values.map(value => checkValue(value, config.engine)).find(outcome => !outcome.ok);
  if (refusal !== undefined && !refusal.ok) return refusal;
  const from = Math.max(change.from, height + 1);
  const scheduled = schedule.get(state) ?? [];
  const inForce = sectionsOf(state, config);
  if (hasValues(withValues(inForce, valuesUpTo(scheduled, from)), change.values)) return refuse('NOTHING_TO_CHANGE');
  const values = mergeValues(scheduled.find(step => step.from === from)?.values ?? [], change.values);
  const others = scheduled.filter(step => step.from !== from);
  const below = withValues(inForce, valuesUpTo(others, from));
  // A change that is called off frees its place, however far off its height is.
  const steps = hasValues(below, values) ? others : [...others, { from, values }].sort((a, b) => a.from - b.from);
  let before = inForce;
  for (const step of steps) {
    const after = withValues(before, step.values);
    const outcome = checkStep(before, after, config.engine);
    if (!outcome.ok) return outcome;
    before = after;
  }
  const waiting = steps.filter(step => step.from > height + 1).length;
  return waiting > SCHEDULED_MAX ? refuse('SCHEDULE_FULL', String(SCHEDULED_MAX)) : { ok: true, from, steps };
}

export function changeParameters(context: Context, change: ParameterChange): Outcome {
  const next = scheduleAfter(context, change);
  if (!next.ok) return next;
  schedule.set(context.state, next.steps.length === 0 ? null : next.steps);
  context.emit('validators.scheduled', { from: String(next.from) });
  return done;
}

const isOfContracts = ({ name }: ParameterValue): boolean => name.startsWith('contracts.');

/** Puts the values of the next height in force, and returns them. */
export function activateParameters(state: ModuleState, height: Height): readonly ParameterValue[] {
  const [due, ...later] = schedule.get(state) ?? [];
  if (due?.from !== height + 1) return [];
  schedule.set(state, later.length === 0 ? null : later);
  const others = due.values.filter(value => !isOfContracts(value));
  if (others.length > 0) votedValues.set(state, mergeValues(votedValues.get(state) ?? [], others));
  // Contracts run at past heights too, with nothing but the state.
  if (others.length < due.values.length)
    parameters.set(state, withValues({ contracts: parametersOf(state) }, due.values).contracts);
  return due.values;
}
