/** The commands on what the ledger knows of collections. */
import type { Command } from 'commander';
import {
  contextOf,
  fieldTable,
  paragraph,
  parseMemberId,
  parseMemberSet,
  type SendOptions,
  type SigningContext,
  sendAction,
  table,
  withSendOptions,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { MEMBERS_MAX } from '../rules/collection.ts';
import { consent, create, createWithFolders } from '../rules/membership.ts';
import { parseName, quorumOption } from './options.ts';

interface CreateOptions extends SendOptions {
  readonly members: readonly MemberId[];
  readonly writeQuorum?: string;
  readonly readQuorum?: string;
  readonly memberFolders?: true;
}

const MANAGER = ['--wallet <name>', 'a manager of a member of the collection'] as const;

const parseMembers = (text: string): MemberId[] => parseMemberSet(text, MEMBERS_MAX);

export function registerMembers(collection: Command): void {
  withSendOptions(collection.command('create <name>').description('create a collection'))
    .requiredOption('--members <ids>', 'its members, comma-separated, with your own', parseMembers)
    .addOption(quorumOption('write', 'majority'))
    .addOption(quorumOption('read', 'majority'))
    .option('--member-folders', 'only a member writes the keys that begin with its id and a slash; for good')
    .requiredOption(...MANAGER)
    .addHelpText('after', '\nExample:\n  quorate collection create prices --members org0,org1 --wallet org0')
    .action(
      sendAction(({ options }: SigningContext<CreateOptions>, name: string) => {
        const { members, writeQuorum = 'majority', readQuorum = 'majority' } = options;
        const creating = options.memberFolders ? createWithFolders : create;
        return [operationOf(creating, { name: parseName(name), members, writeQuorum, readQuorum })];
      }),
    );
  collection
    .command('list')
    .description('list the collections of the network')
    .addHelpText('after', '\nExample:\n  quorate collection list')
    .action(async (_options: object, command: Command) => {
      const { rpc, output } = contextOf(command);
      const collections = unwrap(await everyItem(rpc, 'collection_list', {}));
      const rows = collections.map(each => [
        each.name,
        each.members.join(', '),
        each.writeQuorum,
        each.readQuorum,
        each.memberFolders ? 'yes' : 'no',
      ]);
      output.answer({ collections }, () =>
        rows.length === 0
          ? 'no collections'
          : table(['name', 'members', 'write quorum', 'read quorum', 'member folders'], rows),
      );
    });
  collection
    .command('show <name>')
    .description('show the members of a collection, and changes that wait for consent')
    .addHelpText('after', '\nExample:\n  quorate collection show prices')
    .action(async (name: string, _options: object, command: Command) => {
      const { rpc, output } = contextOf(command);
      const { node, ...found } = unwrap(await rpc.call('collection_get', { name: parseName(name) }));
      output.answer({ ...found, isOnThisNode: node.isReplica }, () =>
        fieldTable([
          ['members', found.members.join(', ')],
          ['write quorum', found.writeQuorum],
          ['read quorum', found.readQuorum],
          ['member folders', found.memberFolders ? 'yes' : 'no'],
          ['on this node', node.isReplica ? 'yes' : 'no'],
          ...found.changes.map(
            ({ member, joins, missing }) =>
              [`${joins ? 'add' : 'remove'} ${member}`, `waits for ${missing.join(', ')}`] as const,
          ),
        ]),
      );
    });
  for (const [verb, joins, who] of [
    ['add', true, 'Each member of the collection must run it. The new one then gets all versions, the old ones too.'],
    [
      'remove',
      false,
      'The member itself must run it, or each of the others if they are at least two. A member without the role submit is not asked. Its nodes erase their copies.',
    ],
  ] as const)
    withSendOptions(collection.command(`${verb}-member <name> <member>`).description(`consent to ${verb} a member`))
      .requiredOption(...MANAGER)
      .addHelpText('after', paragraph(who))
      .addHelpText('after', `\nExample:\n  quorate collection ${verb}-member prices org2 --wallet org0`)
      .action(
        sendAction((_: SigningContext, name: string, member: string) => [
          operationOf(consent, { name: parseName(name), member: parseMemberId(member), joins }),
        ]),
      );
}
