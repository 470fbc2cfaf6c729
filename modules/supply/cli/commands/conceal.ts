import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import { contextOf, printable, readTextBytes, table, usageError, writeOutputFile } from '../../../../cli/module.ts';
import { indentedJson } from '../../../../client/text/indented-json.ts';
import { concealDocument, disclosuresFolder, keepDisclosures } from '../../capture/disclosures.ts';
import { fieldNames } from '../../capture/options.ts';
import { disclosedNames } from '../../client/conceal.ts';
import { parseEventHash } from '../../rules/epcis/event-hash.ts';

interface ConcealOptions {
  readonly fields: readonly string[];
  readonly out?: string;
}

export function registerConceal(supply: Command): void {
  supply
    .command('conceal <file>')
    .description(
      'conceal own fields of an EPCIS document before it is captured, so that only those whom you tell can read them',
    )
    .requiredOption('--fields <names>', 'the fields as named in the document, comma-separated', fieldNames)
    .option('--out <file>', 'the file to write (default: stdout)')
    .addHelpText(
      'after',
      '\nExample:\n  quorate supply conceal sale.jsonld --fields shop:price,shop:contract --out sale.concealed.jsonld',
    )
    .action(async (file: string, { fields, out }: ConcealOptions, command: Command) => {
      const { home, output } = contextOf(command);
      if (!existsSync(home))
        throw usageError(
          `there is no directory ${home} to keep the disclosures in`,
          'set --home to the directory that holds wallets/, and always to the same one',
        );
      const { document, disclosures, notices } = concealDocument(readTextBytes(file), fields, home);
      const events = disclosures.map(disclosure => ({
        eventID: disclosure.eventID,
        fields: disclosedNames(disclosure),
      }));
      const missing = fields.filter(name => !events.some(event => event.fields.includes(name)));
      if (missing.length > 0)
        throw usageError(
          `no event of ${file} has the field ${missing.join(', ')}`,
          'write each name as in the document, with its prefix',
        );
      await keepDisclosures(home, disclosures);
      for (const notice of notices) output.note(printable(`note: ${notice}`));
      const text = indentedJson(document);
      if (out === undefined) return output.answerJson(text);
      writeOutputFile(out, `${text}\n`);
      output.answer({ file: out, events, notices }, () =>
        [
          table(
            ['event', 'concealed'],
            events.map(event => [parseEventHash(event.eventID), event.fields.join(', ')]),
          ),
          '',
          `${out} can be captured now. Back up ${disclosuresFolder(home)}: only its files can show what is concealed`,
        ].join('\n'),
      );
    });
}
