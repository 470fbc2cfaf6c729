/** A member accepts an account or a node as its own by registering it again. That works under all rules. */
import type { Command } from 'commander';
import { publicKeyOf } from '#crypto';
import {
  paragraph,
  parseAddress,
  parseKey,
  readWallet,
  type SigningContext,
  sendAction,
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

export function registerConfirm(collection: Command): void {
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
