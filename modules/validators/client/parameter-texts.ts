/** Values of parameters, as people read them and as `validators propose set` takes them. */

import { NO_BUDGET, type Range } from '../../../ledger/system/validators/parameter-ranges.ts';
import type { ParameterValue } from '../../../ledger/system/validators/voted.ts';

export const valueText = (value: number): string => (value === NO_BUDGET ? 'none' : String(value));

export const valuesText = (values: readonly ParameterValue[]): string =>
  values.map(({ name, value }) => `${name}=${valueText(value)}`).join(' ');

/** What a proposal would set, and from when. */
export const settingText = ({ values, from }: { values: readonly ParameterValue[]; from: number }): string =>
  from === 0 ? valuesText(values) : `${valuesText(values)} from height ${from}`;

export function rangeText(range: Range | null): string {
  if (range === null) return 'fixed';
  return range.max === NO_BUDGET ? `${range.min} or more, or none` : `${range.min} to ${range.max}`;
}
