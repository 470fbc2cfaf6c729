import type { Command } from 'commander';
import { type Context, contextOf, fieldTable, printable } from '../../../../cli/module.ts';
import { disclosedEvent, readDisclosures } from '../../capture/disclosures.ts';
import { type RevealedEvent, revealAll } from '../../client/reveal.ts';
import { stepText } from '../format.ts';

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
