import type { Command } from 'commander';
import { contextOf, parseMemberId, table } from '../../../cli/module.ts';
import type { MemberBudget } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { bytesText, percentText } from '../client/budget-text.ts';

export function registerBudget(members: Command): void {
  members
    .command('budget [member]')
    .description('show how much of the budget of bytes each member has used today')
    .addHelpText('after', '\nExample:\n  quorate members budget')
    .action(async (member: string | undefined, _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const ids =
        member === undefined
          ? unwrap(await everyItem(rpc, 'member_list', {})).map(({ id }) => id)
          : [parseMemberId(member)];
      const budgets: MemberBudget[] = [];
      for (const id of ids) budgets.push(unwrap(await rpc.call('member_getBudget', { member: id })));
      output.answer({ budgets }, () => budgetsText(budgets));
    });
}

function budgetsText(budgets: readonly MemberBudget[]): string {
  const { isCounted, bytesPerDay, resetsAt } = budgets[0]!;
  if (!isCounted) return 'the network has no budget, and counts no use: that needs version 7 of the rules';
  const budget = bytesPerDay === null ? 'the network has no budget' : `each member has ${bytesText(bytesPerDay)} a day`;
  const rows = budgets.map(({ member, usedBytes, reserveBytes, isSpent }) => [
    member,
    bytesText(usedBytes),
    bytesPerDay === null ? '' : percentText(usedBytes, bytesPerDay),
    bytesText(reserveBytes),
    isSpent ? 'stopped' : '',
  ]);
  const uses = table(['member', 'used', 'share', 'of the reserve', ''], rows);
  return `${budget}; the next day begins at ${resetsAt}\n${uses}`;
}
