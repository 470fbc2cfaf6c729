import type { Command } from 'commander';
import { contextOf, parseMemberId, printable, table } from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { hasLeft } from '../../../ledger/system/members/member.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { registerBudget } from './budget.ts';
import { registerAdmit } from './cards.ts';
import { registerMemberChanges } from './changes.ts';

export function registerMembers(program: Command): void {
  const members = program.command('members').description('manage organisations: accounts, nodes, GS1 prefixes');
  members
    .command('list')
    .description('list members with their roles')
    .addHelpText('after', '\nExample:\n  quorate members list')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'member_list', {}));
      output.answer({ members: items }, () =>
        table(
          ['member', 'name', 'nodes', 'roles'],
          items.map(each => [
            each.id,
            each.name,
            each.nodes,
            hasLeft(each) ? 'none: it has left' : each.roles.join(' '),
          ]),
        ),
      );
    });
  members
    .command('accounts <member>')
    .description('list the accounts of a member with their keys')
    .addHelpText('after', '\nExample:\n  quorate members accounts org0')
    .action(async (member: string, _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'member_listAccounts', { member: parseMemberId(member) }));
      output.answer({ accounts: items }, () =>
        table(
          ['address', 'needs', 'keys', 'roles', ''],
          items.map(({ address, threshold, keys, roles, suspended }) => [
            address,
            `${threshold} of ${keys.length}`,
            keys.join(' '),
            roles.join(' '),
            suspended ? 'suspended' : '',
          ]),
        ),
      );
    });
  members
    .command('prefixes <member>')
    .description('list the GS1 prefixes of a member')
    .addHelpText('after', '\nExample:\n  quorate members prefixes org0')
    .action(async (member: string, _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'member_listPrefixes', { member: parseMemberId(member) }));
      output.answer({ prefixes: items }, () =>
        items.length === 0 ? `${member} has no prefixes` : items.map(printable).join('\n'),
      );
    });
  members
    .command('nodes')
    .description('list the nodes that may connect')
    .addHelpText('after', '\nExample:\n  quorate members nodes')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'member_listNodes', {}));
      output.answer({ nodes: items }, () =>
        table(
          ['name', 'member', 'role', 'key'],
          items.map(({ name, member, role, nodeKey }) => [name, member, role, nodeKey]),
        ),
      );
    });
  registerBudget(members);
  registerAdmit(members);
  registerMemberChanges(members);
}
