import type { Command } from 'commander';
import { contextOf, printable, type SigningContext, table, usageError } from '../../../cli/module.ts';
import type { Methods } from '../../../client/api.ts';
import type { ParameterChange } from '../../../ledger/system/validators/parameter-change.ts';
import { NO_BUDGET, PARAMETER_NAMES, PARAMETER_RANGES } from '../../../ledger/system/validators/parameter-ranges.ts';
import { mergeValues, type ParameterValue } from '../../../ledger/system/validators/voted.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { rangeText, valueText } from '../client/parameter-texts.ts';

type InForce = Methods['validator_getParameters']['result'];

export function registerParameters(validators: Command): void {
  validators
    .command('parameters')
    .description('show the engine and the parameters in force, their ranges, and the changes that wait for a height')
    .addHelpText('after', '\nExample:\n  quorate validators parameters')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const inForce = unwrap(await rpc.call('validator_getParameters', {}));
      output.answer(inForce, () => inForceText(inForce));
    });
}

function inForceText({ height, engines, parameters, scheduled }: InForce): string {
  const history = engines.map(({ engine, from }) => `${engine} from height ${from}`).join(', then ');
  const later = (name: string): string =>
    scheduled
      .flatMap(({ from, values }) =>
        values.filter(each => each.name === name).map(({ value }) => `${valueText(value)} from height ${from}`),
      )
      .join(', ');
  const list = table(
    ['name', 'value', 'range', 'scheduled'],
    parameters.map(({ name, value, range }) => [name, valueText(value), rangeText(range), later(name) || '-']),
  );
  return [printable(`height  ${height}`), printable(`engine  ${history}`), '', list].join('\n');
}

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

/** Shows a voter each value beside the one in force. */
export async function reviewParameterChange(
  { rpc, output }: SigningContext,
  { values, from }: ParameterChange,
): Promise<void> {
  const { height, parameters } = unwrap(await rpc.call('validator_getParameters', {}));
  const when = from > height + 1 ? `from height ${from}` : 'from the block after the deciding vote';
  for (const { name, value } of values) {
    const now = parameters.find(parameter => parameter.name === name);
    if (now === undefined || now.range === null || now.value === value) continue;
    output.note(printable(`${name}: ${valueText(now.value)} → ${valueText(value)}, ${when}`));
    if (name === 'limits.offlineWindowMs' && value > now.value) output.warn(`${name} can never be lowered again`);
  }
}
