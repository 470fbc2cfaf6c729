import type { Command } from 'commander';
import { contextOf, printable, table } from '../../../cli/module.ts';
import type { Methods } from '../../../client/api.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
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
