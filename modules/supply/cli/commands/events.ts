import type { Command } from 'commander';
import {
  contextOf,
  fetchNewestItems,
  integer,
  type Period,
  paragraph,
  parseMemberId,
  table,
  withPeriodOptions,
} from '../../../../cli/module.ts';
import { parseScannedId } from '../../queries/barcode.ts';
import { foundEventRow } from '../format.ts';
import { fetchNames } from '../master-data/names.ts';

interface Options extends Period {
  readonly step?: string;
  readonly order?: string;
  readonly at?: string;
  readonly of?: string;
  readonly withContainers?: true;
  readonly lot?: string;
  readonly by?: string;
  readonly disposition?: string;
  readonly void?: true;
  readonly limit: number;
}

export function registerEvents(supply: Command): void {
  withPeriodOptions(supply.command('events').description('search events, most recently recorded first'))
    .option('--step <word>', 'the business step, such as shipping or receiving')
    .option('--order <id>', 'the order, invoice or other business transaction: its URI, or the last part of it')
    .option('--at <place>', 'a location or a party: an id, or the digits of a location’s GLN')
    .option('--of <epc>', 'an item, a lot, or a class with everything that belongs to it')
    .option('--with-containers', 'with --of, also the events of the containers that it was in')
    .option('--lot <number>', 'a lot number, of any product')
    .option('--by <member>', 'the member that recorded it')
    .option('--disposition <word>', 'the disposition, such as recalled')
    .option('--void', 'events that were declared an error')
    .option('--limit <count>', 'number of events', integer(1, 1_000_000), 50)
    .addHelpText('after', paragraph('All filters must match. A date is the beginning of that day in UTC.'))
    .addHelpText(
      'after',
      '\nExample:\n  quorate supply events --order PO-700 --step shipping\n' +
        '  quorate supply events --at 9521005000013 --since 2026-03-01 --until 2026-03-02',
    )
    .action(async ({ at, of, by, step, limit, withContainers, ...words }: Options, command: Command) => {
      const context = contextOf(command);
      const { output } = context;
      const filters = {
        ...words,
        ...(step === undefined ? {} : { bizStep: step }),
        ...(at === undefined ? {} : { place: at }),
        ...(of === undefined ? {} : { epc: of }),
        ...(withContainers && { includeContainers: true }),
        ...(by === undefined ? {} : { member: parseMemberId(by) }),
      };
      const { items, next, oldestHeight } = await fetchNewestItems(context, 'supply_findEvents', filters, limit);
      if (of !== undefined && !withContainers && isPackable(of))
        output.note('note: these events name the item or lot itself; --with-containers adds those of its containers');
      const shown = items.flatMap(({ things, readPoint, bizLocation }) => [
        bizLocation ?? readPoint,
        ...things.map(({ id }) => id),
      ]);
      const names = await fetchNames(context.rpc, output.json ? [] : shown);
      output.answer({ items, next, oldestHeight }, () =>
        items.length === 0
          ? 'no events found'
          : table(
              ['event time', 'step', 'what', 'where', 'by', 'transaction'],
              items.map(item => foundEventRow(item, names)),
            ),
      );
    });
}

/**
 * Whether the id is that of an item or lot. Events of a pallet do not name what is on it, so a search for a bottle
 * misses them.
 */
function isPackable(epc: string): boolean {
  const id = parseScannedId(epc);
  return id.ok && id.value.level !== 'class';
}
