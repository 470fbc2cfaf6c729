import type { Command } from 'commander';
import { contextOf, table, usageError, writeOutputFile } from '../../../../cli/module.ts';
import { writeJson } from '../../../../ledger/types/json.ts';
import { findDisclosures } from '../../capture/disclosures.ts';
import { fieldNames } from '../../capture/options.ts';
import type { EventDisclosures } from '../../client/conceal.ts';
import { disclosedNames } from '../../client/conceal.ts';
import { parseDisclosure } from '../../client/disclosure.ts';
import { eventUri } from '../../queries/search-terms.ts';
import { parseEventHash } from '../../rules/epcis/event-hash.ts';

interface DiscloseOptions {
  readonly fields: readonly string[];
  readonly out: string;
}

export function registerDisclose(supply: Command): void {
  supply
    .command('disclose <event...>')
    .description('write a file with which somebody else can read concealed fields of events, and no others')
    .requiredOption('--fields <names>', 'the fields that may be read, comma-separated', fieldNames)
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate supply disclose 8f4ffe9d… --fields shop:price --out price.jsonl')
    .action((events: string[], { fields, out }: DiscloseOptions, command: Command) => {
      const { home, output } = contextOf(command);
      const eventIDs = events.map(eventUri);
      const kept = findDisclosures(home, eventIDs);
      const chosen = eventIDs.map(eventID => chosenOf(kept.get(eventID) ?? throwNotKept(home, eventID), fields));
      writeOutputFile(out, chosen.map(disclosure => `${JSON.stringify(disclosure)}\n`).join(''), 0o600);
      const shown = chosen.flatMap(({ eventID, disclosures }) =>
        disclosures.map(text => ({ eventID, ...parseDisclosure(text)! })),
      );
      output.answer({ file: out, events: chosen }, () =>
        [
          table(
            ['event', 'field', 'value'],
            shown.map(({ eventID, name, value }) => [parseEventHash(eventID), name, writeJson(value)]),
          ),
          `\n${out} shows this to whoever has it; they check it with quorate supply reveal`,
        ].join('\n'),
      );
    });
}

function throwNotKept(home: string, eventID: string): never {
  throw usageError(
    `nothing is kept in ${home} that was concealed in event ${eventID}`,
    'set --home to the directory with which it was concealed; quorate supply events shows the ids of events',
  );
}

function chosenOf(all: EventDisclosures, fields: readonly string[]): EventDisclosures {
  const { eventID } = all;
  const names = disclosedNames(all);
  const missing = fields.filter(name => !names.includes(name));
  if (missing.length > 0)
    throw usageError(`${eventID} does not conceal ${missing.join(', ')}`, `it conceals ${names.join(', ')}`);
  return { eventID, disclosures: all.disclosures.filter((_, i) => fields.includes(names[i]!)) };
}
