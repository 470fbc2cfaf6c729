/** The commands about concealed fields: `conceal`, `disclose` and `reveal`. */

import { existsSync } from 'node:fs';
import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  fieldTable,
  printable,
  readTextBytes,
  table,
  usageError,
  writeOutputFile,
} from '../../../../cli/module.ts';
import { indentedJson } from '../../../../client/text/indented-json.ts';
import { writeJson } from '../../../../ledger/types/json.ts';
import {
  concealDocument,
  disclosedEvent,
  disclosuresFolder,
  findDisclosures,
  keepDisclosures,
  readDisclosures,
} from '../../capture/disclosures.ts';
import { fieldNames } from '../../capture/options.ts';
import { disclosedNames, type EventDisclosures } from '../../client/conceal.ts';
import { parseDisclosure } from '../../client/disclosure.ts';
import { type RevealedEvent, revealAll } from '../../client/reveal.ts';
import { eventUri } from '../../queries/search-terms.ts';
import { parseEventHash } from '../../rules/epcis/event-hash.ts';
import { stepText } from '../format.ts';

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

export function registerReveal(supply: Command): void {
  supply
    .command('reveal <file>')
    .description('check fields that a member has disclosed to you, and show them')
    .addHelpText('after', '\nExample:\n  quorate supply reveal price.jsonl\n\nOffline: quorate verify --disclosures')
    .action((file: string, _options, command: Command) => reveal(file, contextOf(command)));
}

async function reveal(file: string, { rpc, output }: Context): Promise<void> {
  const events = await revealAll(rpc, readDisclosures(file));
  const shown = events.map(({ event, fields, ...recorded }) => ({ ...disclosedEvent(event, fields), ...recorded }));
  output.answer({ events: shown }, () => events.map(revealedText).join('\n\n'));
}

function revealedText({ event, fields, members, recordTime, transaction, isVoid }: RevealedEvent): string {
  const [recorder, ...others] = members;
  const { eventID, eventTime, things, thingsCount } = disclosedEvent(event, fields);
  const more = thingsCount > things.length ? [`and ${thingsCount - things.length} more`] : [];
  const ledger = fieldTable([
    ['event', `${isVoid ? 'VOID ' : ''}${stepText(event)} at ${eventTime}`],
    ['of', [...things, ...more].join(', ')],
    ['recorded', `${recordTime} by ${recorder}${others.length > 0 ? `, and the same by ${others.join(', ')}` : ''}`],
    ['eventID', eventID],
    ['transaction', transaction],
  ]);
  // Indented, because the member that disclosed them has chosen their names.
  const disclosed = fields.map(
    ({ path, value }) => `  ${printable(`${path}  ${typeof value === 'string' ? value : JSON.stringify(value)}`)}`,
  );
  return [ledger, 'disclosed', ...disclosed].join('\n');
}
