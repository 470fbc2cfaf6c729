import { usageError } from '../../../cli/module.ts';
import { NO_BUDGET, PARAMETER_NAMES, PARAMETER_RANGES } from '../../../ledger/system/validators/parameter-ranges.ts';
import { mergeValues, type ParameterValue } from '../../../ledger/system/validators/voted.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';

const LISTED = 'quorate validators parameters lists the names, with their values and ranges';

function checkName(name: string): void {
  if (PARAMETER_NAMES.includes(name)) return;
  const inSection = PARAMETER_NAMES.map(known => `${known.split('.')[0]}.${name.split('.').at(-1)}`);
  const meant = inSection.find(candidate => PARAMETER_NAMES.includes(candidate));
  throw usageError(`there is no parameter ${JSON.stringify(name)}`, didYouMean(meant ?? name, PARAMETER_NAMES, LISTED));
}

function parseValue(text: string): ParameterValue {
  const [, name, written] = /^([^=]+)=(.*)$/s.exec(text) ?? [];
  if (name === undefined || written === undefined)
    throw usageError(
      `${JSON.stringify(text)} is not of the form NAME=VALUE`,
      'write it without spaces, like limits.transactionBytesMax=262144',
    );
  checkName(name);
  const range = PARAMETER_RANGES.get(name);
  const isBudget = range?.max === NO_BUDGET;
  if (isBudget && written === 'none') return { name, value: NO_BUDGET };
  const value = Number(written);
  if (/^\d+$/.test(written) && Number.isSafeInteger(value)) return { name, value };
  const allowed = range === undefined ? '' : ` from ${range.min}${isBudget ? ' on, or none' : ` to ${range.max}`}`;
  throw usageError(
    `${JSON.stringify(written)} is not a valid value of ${name}`,
    `give a whole number${allowed}, in digits only: sizes are in bytes, and times in milliseconds`,
  );
}

/** Parses arguments of the form NAME=VALUE, and sorts them as the operation needs. The ledger checks the ranges. */
export function parseValues(texts: readonly string[]): readonly ParameterValue[] {
  const values = texts.map(parseValue);
  const repeated = values.find(({ name }, at) => values.findIndex(other => other.name === name) < at);
  if (repeated !== undefined) throw usageError(`${repeated.name} is given twice`, 'give each parameter once');
  return mergeValues([], values);
}
