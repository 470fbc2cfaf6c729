import type { Command } from 'commander';
import { contextOf, integer, paragraph, parseMemberId, printable } from '../../../../cli/module.ts';
import type { SupplyConflict } from '../../../../client/api.ts';
import { firstItems } from '../../../../client/reading/pages.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { supplyHint } from '../../capture/hints.ts';
import { stepText } from '../format.ts';
import { fetchNames, type Names, namedId } from '../master-data/names.ts';

export function registerConflicts(supply: Command): void {
  supply
    .command('conflicts')
    .description('list the flagged events that contradict the ledger, newest first')
    .option('--member <id>', 'only those that this member has sent, or is a party to')
    .option('--limit <count>', 'number of conflicts', integer(1, 1_000_000), 50)
    .addHelpText(
      'after',
      paragraph(
        'Once its conflict is gone, capture an event again to confirm it. ' +
          'If it is wrong, withdraw it with quorate supply retract and its transaction.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate supply conflicts --member org0')
    .action(async ({ member, limit }: { member?: string; limit: number }, command: Command) => {
      const { rpc, output } = contextOf(command);
      const filter = member === undefined ? {} : { member: parseMemberId(member) };
      const { items, next } = unwrap(await firstItems(rpc, 'supply_listConflicts', filter, limit));
      if (next !== null) output.note(`note: there are more than these ${items.length}: see --limit`);
      const names = await fetchNames(rpc, output.json ? [] : items.map(({ concerns }) => concerns || null));
      output.answer({ items, next }, () => items.map(each => conflictText(each, names)).join('\n\n') || 'no conflicts');
    });
}

const conflictText = ({ member, parties, code, concerns, transaction, event }: SupplyConflict, names: Names): string =>
  [
    `${event.eventTime} ${stepText(event)} by ${member}${parties.length === 0 ? '' : `, involves ${parties.join(', ')}`}`,
    `  ${code} ${namedId(names, concerns)}`,
    `  ${supplyHint(code)}`,
    `  transaction ${transaction}`,
  ]
    .map(printable)
    .join('\n');
