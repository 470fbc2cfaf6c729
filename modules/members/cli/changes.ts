/** The commands of `members` that change something. Each sends one operation of the members module. */
import { type Command, Option } from 'commander';
import {
  isChecked,
  parseAddress,
  parseDisplayName,
  parseGs1Prefix,
  parseKey,
  parseMemberId,
  parseRoles,
  parseTimeOption,
  readLossyText,
  readWallets,
  type SendOptions,
  type SigningContext,
  sendAction,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { Holders } from '../../../ledger/system/members/account.ts';
import { addAccount } from '../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../ledger/system/members/add-node.ts';
import { addPrefix } from '../../../ledger/system/members/add-prefix.ts';
import { delegate } from '../../../ledger/system/members/delegate.ts';
import { moveAccount } from '../../../ledger/system/members/move-account.ts';
import { NODE_ROLES, type NodeRole } from '../../../ledger/system/members/network-node.ts';
import { removeNode } from '../../../ledger/system/members/remove-node.ts';
import { removePrefix } from '../../../ledger/system/members/remove-prefix.ts';
import { rotateKeys } from '../../../ledger/system/members/rotate-keys.ts';
import { updateAccount } from '../../../ledger/system/members/update-account.ts';
import { updateMember } from '../../../ledger/system/members/update-member.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { checkMove } from '../../staking/cli/stakes.ts';
import { consentsTo } from './consent.ts';
import { parseKeyList } from './key-list.ts';
import { checkLastManager, noteLockedTokens } from './management-check.ts';

interface ChangeOptions extends SendOptions {
  readonly name: string;
  readonly roles: string;
  readonly key?: readonly string[];
  readonly file?: string;
  readonly threshold: string;
  readonly each?: true;
  readonly heldByOthers?: true;
  readonly suspended?: true;
  readonly member: string;
  readonly role: NodeRole;
  readonly to: string;
  readonly until: string;
  readonly consent?: readonly string[];
  readonly forGood?: true;
}

/** Registers one such command: its options, an example, and the operation or operations that it sends. */
function change(
  members: Command,
  usageText: string,
  description: string,
  options: (command: Command) => Command,
  example: string,
  operation: (
    context: SigningContext<ChangeOptions>,
    ...args: string[]
  ) => Operation | readonly Operation[] | Promise<Operation>,
): void {
  const command = options(members.command(usageText).description(description));
  withSendOptions(command.requiredOption('--wallet <name>', 'the wallet that signs'))
    .addHelpText('after', `\nExample:\n  quorate members ${example}`)
    .action(
      sendAction(async (context: SigningContext<ChangeOptions>, ...args: string[]) =>
        [await operation(context, ...args)].flat(),
      ),
    );
}

const ROLES_OPTION = [
  '--roles <roles>',
  'comma-separated: submit, commission, validate, manage, administer; or none',
] as const;

const KEY_OPTION = ['--key <key...>', 'public keys, as wallet show prints them'] as const;
const THRESHOLD_OPTION = ['--threshold <n>', 'number of keys that must sign', '1'] as const;

const ANYWAY_OPTION = ['--anyway', 'even if a member with a validator is left without a manager'] as const;

export function registerMemberChanges(members: Command): void {
  registerOrganisations(members);
  registerAccounts(members);
  registerNodes(members);
  registerPrefixes(members);
}

function registerOrganisations(members: Command): void {
  const organisation = (command: Command) =>
    command.requiredOption('--name <name>', 'a display name').requiredOption(...ROLES_OPTION);
  change(
    members,
    'add <member>',
    'add an organisation',
    organisation,
    'add org4 --name "Organisation 4" --roles submit,commission,validate,manage --wallet org0',
    ({ options: { name, roles } }, id) =>
      operationOf(addMember, { member: parseMemberId(id), name: parseDisplayName(name), roles: parseRoles(roles) }),
  );
  change(
    members,
    'update <member>',
    'replace the name and roles of a member; with --roles none it leaves the network',
    organisation,
    'update org4 --name "Organisation 4" --roles none --wallet org0',
    async ({ options, output, rpc }, id) => {
      const member = parseMemberId(id);
      const name = parseDisplayName(options.name);
      const roles = parseRoles(options.roles);
      if (isChecked(options) && !roles.includes('submit')) await noteLockedTokens(rpc, output, member);
      return operationOf(updateMember, { member, name, roles });
    },
  );
}

function registerAccounts(members: Command): void {
  change(
    members,
    'add-account <member>',
    'register an account of a member, so that it can send transactions',
    command =>
      command
        .option(...KEY_OPTION)
        .option(...THRESHOLD_OPTION)
        .option('--each', 'register an account for each key, instead of one that has them all')
        .addOption(
          new Option('--file <file>', 'register an account for each key in this file, one in each line').conflicts([
            'key',
            'threshold',
          ]),
        )
        .requiredOption(...ROLES_OPTION),
    'add-account org1 --key ed25519:0a1b… --roles submit --wallet org1',
    (context, id) =>
      keysOfAccounts(context).map(held =>
        operationOf(addAccount, {
          member: parseMemberId(id),
          holders: holdersOf(held, context.options.threshold),
          roles: parseRoles(context.options.roles),
        }),
      ),
  );
  change(
    members,
    'update-account <address>',
    'replace the roles of an account, suspend it or reactivate it',
    command =>
      command
        .requiredOption(...ROLES_OPTION)
        .option('--suspended', 'suspend the account; without this option it is active')
        .option(...ANYWAY_OPTION),
    'update-account qr1… --roles submit --suspended --wallet org1',
    async ({ options, rpc }, address) => {
      const account = parseAddress(address);
      const roles = parseRoles(options.roles);
      const suspended = options.suspended === true;
      if (isChecked(options)) await checkLastManager(rpc, account, suspended ? [] : roles);
      return operationOf(updateAccount, { account, roles, suspended });
    },
  );
  change(
    members,
    'move-account <address> <member>',
    'move an account from another member, with the consent of its keys',
    command =>
      command
        .requiredOption(...ROLES_OPTION)
        .option('--consent <text...>', 'what wallet consent printed (default: consent of the wallets in --home)')
        .option('--for-good', 'even if a validator can never get voting power again without its stake')
        .option(...ANYWAY_OPTION),
    'move-account qr1… org1 --roles submit --wallet org1',
    async (context, address, id) => {
      const account = parseAddress(address);
      const member = parseMemberId(id);
      const roles = parseRoles(context.options.roles);
      const { options, rpc, chainInfo } = context;
      if (!options.forGood && chainInfo.engine === 'pos') await checkMove(rpc, chainInfo, account, member);
      if (isChecked(options)) await checkLastManager(rpc, account, roles, member);
      const consents = await consentsTo({ account, to: member }, context);
      return operationOf(moveAccount, { account, member, roles, consents });
    },
  );
  change(
    members,
    'rotate-keys',
    'replace the keys of an account; its address stays the same',
    command =>
      command
        .requiredOption(...KEY_OPTION)
        .option(...THRESHOLD_OPTION)
        .option('--held-by-others', 'confirm that others hold the keys that no wallet in --home has'),
    'rotate-keys --key ed25519:0a1b… --wallet org1',
    ({ options: { key = [], threshold, heldByOthers }, home }) => {
      const holders = holdersOf(key, threshold);
      if (!heldByOthers) checkKeysHeld(home, holders);
      return operationOf(rotateKeys, { holders });
    },
  );
}

/** Returns the keys of each account that `add-account` registers. */
function keysOfAccounts({ options, chainInfo }: SigningContext<ChangeOptions>): readonly (readonly string[])[] {
  const { key, file, each, once } = options;
  // The name of --once takes an operation of its own.
  const countMax = chainInfo.limits.operationsMax - (once === undefined ? 0 : 1);
  if (file !== undefined) return parseKeyList(readLossyText(file), countMax).map(one => [one]);
  if (key === undefined) throw usageError('give --key or --file', 'see --help of the command');
  return each ? key.map(one => [one]) : [key];
}

/**
 * Throws USAGE if the wallets in `home` hold fewer of the new keys than have to sign. Keys that nobody has lock the
 * account for ever, and with it a network of which it was the only administrator.
 */
function checkKeysHeld(home: string, { threshold, keys }: Holders): void {
  const held = new Set(readWallets(home).wallets.map(wallet => wallet.publicKey));
  const missing = keys.filter(key => !held.has(key));
  if (keys.length - missing.length >= threshold) return;
  throw usageError(
    `no wallet in ${home} has ${missing.map(publicKeyText).join(' ')}, ` +
      'and a key that nobody holds locks the account forever',
    'if others hold these keys, compare them with what quorate wallet show prints there, and add --held-by-others',
  );
}

function holdersOf(texts: readonly string[], threshold: string): Holders {
  const keys = [...new Set(texts.map(parseKey))].sort((a, b) => (a < b ? -1 : 1));
  const count = /^\d{1,2}$/.test(threshold) ? Number(threshold) : 0;
  if (count < 1 || count > keys.length)
    throw usageError(
      `--threshold ${threshold} with ${keys.length} keys`,
      'the threshold must be from 1 to the number of keys',
    );
  return { threshold: count, keys };
}

function registerNodes(members: Command): void {
  change(
    members,
    'add-node <key>',
    'admit a node to the network',
    command =>
      command
        .requiredOption('--name <name>', 'a display name')
        .requiredOption('--member <member>', 'the member that runs it')
        .addOption(new Option('--role <role>', 'the role of the node').choices(NODE_ROLES).makeOptionMandatory()),
    'add-node ed25519:0a1b… --name node4 --member org1 --role validator --wallet org1',
    ({ options: { name, member, role } }, key) =>
      operationOf(addNode, { key: parseKey(key), name: parseDisplayName(name), member: parseMemberId(member), role }),
  );
  change(
    members,
    'remove-node <key>',
    'remove a node from the network',
    command => command,
    'remove-node ed25519:0a1b… --wallet org1',
    (_context, key) => operationOf(removeNode, { key: parseKey(key) }),
  );
}

function registerPrefixes(members: Command): void {
  change(
    members,
    'add-prefix <member> <digits>',
    'register a GS1 prefix of a member',
    command => command,
    'add-prefix org1 9521001 --wallet org0',
    (_context, id, digits) => operationOf(addPrefix, { member: parseMemberId(id), digits: parseGs1Prefix(digits) }),
  );
  change(
    members,
    'remove-prefix <digits>',
    'remove a GS1 prefix; existing items are not affected',
    command => command,
    'remove-prefix 9521001 --wallet org0',
    (_context, digits) => operationOf(removePrefix, { digits: parseGs1Prefix(digits) }),
  );
  change(
    members,
    'delegate <digits>',
    'allow another member to issue keys under your prefix; a time in the past revokes it',
    command =>
      command
        .requiredOption('--to <member>', 'the other member')
        .requiredOption('--until <time>', 'the end of the permission, such as 2027-12-31T00:00:00Z'),
    'delegate 9521001 --to org2 --until 2027-12-31T00:00:00Z --wallet org1',
    ({ options: { to, until } }, digits) =>
      operationOf(delegate, {
        digits: parseGs1Prefix(digits),
        to: parseMemberId(to),
        until: parseTimeOption('--until', until),
      }),
  );
}
