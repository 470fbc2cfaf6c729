/** `quorate collection`, with the commands on what the ledger knows of collections and their members. */
import type { Command } from 'commander';
import { publicKeyOf } from '#crypto';
import {
  contextOf,
  fieldTable,
  paragraph,
  parseAddress,
  parseKey,
  parseMemberId,
  parseMemberSet,
  readWallet,
  type SendOptions,
  type SigningContext,
  sendAction,
  table,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { randomBytes } from '../../../client/wallet/entropy.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { addNode } from '../../../ledger/system/members/add-node.ts';
import { removeNode } from '../../../ledger/system/members/remove-node.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { MEMBERS_MAX } from '../rules/collection.ts';
import { consent, create, createWithFolders } from '../rules/membership.ts';
import { parseName, quorumOption } from './options.ts';
import { registerProof } from './proof.ts';
import { registerReads } from './read.ts';
import { registerWrites } from './write.ts';

interface CreateOptions extends SendOptions {
  readonly members: readonly MemberId[];
  readonly writeQuorum?: string;
  readonly readQuorum?: string;
  readonly memberFolders?: true;
}

const MANAGER = ['--wallet <name>', 'a manager of a member of the collection'] as const;

const parseMembers = (text: string): MemberId[] => parseMemberSet(text, MEMBERS_MAX);

function registerMembers(collection: Command): void {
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

const notRegistered = (subject: string): FaultError =>
  new FaultError({
    code: 'NOT_FOUND',
    message: `${subject} is not registered`,
    hint: 'see quorate members accounts, and quorate members nodes',
  });

/** The ledger takes these operations from an administrator too, but they would confirm nothing. */
async function checkOwn({ rpc, home, options }: SigningContext, member: string): Promise<void> {
  const { address } = readWallet(home, options.wallet);
  if (unwrap(await rpc.call('account_get', { address })).member !== member)
    throw usageError(`only ${member} can confirm that`, `give --wallet a manager of ${member}`);
}

async function confirmAccount(context: SigningContext, text: string): Promise<Operation[]> {
  const account = parseAddress(text);
  const { member, roles, suspended } = unwrap(await context.rpc.call('account_get', { address: account }));
  if (member === null) throw notRegistered(text);
  await checkOwn(context, member);
  if (suspended || !roles.includes('submit'))
    throw usageError(`${account} is suspended, or lacks the role submit`, 'change that with members update-account');
  return [operationOf(updateAccount, { account, roles, suspended })];
}

async function confirmNode(context: SigningContext, text: string): Promise<Operation[]> {
  const key = parseKey(text);
  const nodes = unwrap(await everyItem(context.rpc, 'member_listNodes', {}));
  const node = nodes.find(({ nodeKey }) => nodeKey === publicKeyText(key));
  if (node === undefined) throw notRegistered(text);
  await checkOwn(context, node.member);
  const record = { name: node.name, member: node.member as MemberId, role: node.role };
  const again = [operationOf(removeNode, { key }), operationOf(addNode, { key, ...record })];
  if (node.role !== 'validator') return again;
  // A validator must have a node after each operation.
  const spare = publicKeyOf({ type: 'ed25519', secret: randomBytes(32) });
  return [operationOf(addNode, { key: spare, ...record }), ...again, operationOf(removeNode, { key: spare })];
}

/** A member accepts an account or a node as its own by registering it again. That works under all rules. */
function registerConfirm(collection: Command): void {
  withSendOptions(
    collection
      .command('confirm <account-or-node>')
      .description('accept an account or a node that another member has registered as your own'),
  )
    .requiredOption('--wallet <name>', 'a manager of its member')
    .addHelpText('after', paragraph('It then gets the values of all collections of the member.'))
    .addHelpText('after', '\nExample:\n  quorate collection confirm qr1… --wallet org1')
    .action(
      sendAction((context: SigningContext, subject: string) =>
        (subject.includes(':') ? confirmNode : confirmAccount)(context, subject),
      ),
    );
}

export function registerCollection(program: Command): void {
  const group = program.command('collection').description('keep private data on the nodes of some members only');
  registerMembers(group);
  registerConfirm(group);
  registerWrites(group);
  registerReads(group);
  registerProof(group);
}
