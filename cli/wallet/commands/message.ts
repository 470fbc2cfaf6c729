import type { Command } from 'commander';
import type { AccountState } from '../../../client/api.ts';
import { signMessage, verifyMessage } from '../../../client/wallet/message.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { type Context, contextOf } from '../../context.ts';
import { usageError } from '../../fault.ts';
import { readBytes } from '../../input/input-files.ts';
import { unlessDown } from '../../ledger/nodes.ts';
import { fieldTable } from '../../output/layout.ts';
import { PASSPHRASE_OPTION, type PassphraseOptions } from '../passphrase.ts';
import { openSignatory, resolveAddress } from '../store.ts';

interface MessageOptions extends PassphraseOptions {
  readonly message?: string;
  readonly file?: string;
}

interface VerifyOptions extends MessageOptions {
  readonly signature: string;
  readonly offline?: true;
}

const SIGNED_WITH_PRESENT_KEY = 'the message was signed with the key that controls this account';
const SIGNED_WITH_FIRST_KEY = 'the message was signed with the first key of this address';
const NOT_CHECKED = 'not checked: the key may have been replaced, which only a node can tell';
const NO_ACCOUNT = 'has no such account';

/** Registers `wallet sign` and `wallet verify`. A signed message can never be used as a transaction. */
export function registerWalletMessages(wallet: Command): void {
  wallet
    .command('sign <name>')
    .description('sign a message, to prove that you hold the key')
    .option('--message <text>', 'the message')
    .option('--file <file>', 'read the message from a file')
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', '\nExample:\n  quorate wallet sign alice --message "I am alice"')
    .action(async (name: string, options: MessageOptions, command: Command) => {
      const context = contextOf(command);
      const message = messageOf(options);
      const { address, key } = await openSignatory(context, name, options);
      const signature = await signMessage(key, message);
      context.output.answer({ address, signature }, () => signature);
    });
  wallet
    .command('verify <name-or-address>')
    .description('check a signed message, and ask the ledger whether its key controls the account')
    .option('--message <text>', 'the message')
    .option('--file <file>', 'read the message from a file')
    .requiredOption('--signature <text>', 'what wallet sign printed')
    .option('--offline', 'ask no node, and only check that the address was made of the key')
    .addHelpText('after', '\nExample:\n  quorate wallet verify alice --message "I am alice" --signature AbQ…')
    .action(async (signer: string, options: VerifyOptions, command: Command) => {
      const context = contextOf(command);
      const { output } = context;
      const address = resolveAddress(context, signer);
      const message = messageOf(options);
      const publicKey = publicKeyText(unwrap(verifyMessage(options.signature, message, null)));
      const account = options.offline ? null : await fetchAccount(context, address);
      const isRegistered = account !== null && account.member !== null;
      if (isRegistered) checkControl(account, publicKey);
      else unwrap(verifyMessage(options.signature, message, address));
      output.answer({ valid: true, address, publicKey, checkedOnLedger: account !== null }, () =>
        fieldTable([
          ['valid', isRegistered ? SIGNED_WITH_PRESENT_KEY : SIGNED_WITH_FIRST_KEY],
          ['address', address],
          ['publicKey', publicKey],
          ['ledger', account === null ? NOT_CHECKED : isRegistered ? `an account of ${account.member}` : NO_ACCOUNT],
        ]),
      );
    });
}

/** Without the ledger, a key that was stolen and replaced would pass. */
async function fetchAccount({ rpc }: Context, address: Address): Promise<AccountState> {
  const account = await unlessDown(rpc).call('account_get', { address });
  if (account.ok) return account.value;
  const hint = `${account.error.hint}; --offline asks no node, and so also accepts a key that was replaced`;
  throw new FaultError({ ...account.error, hint });
}

function checkControl({ address, keys, threshold, suspended }: AccountState, publicKey: string): void {
  if (!keys.includes(publicKey))
    throw new FaultError({
      code: 'KEY_NOT_OF_ADDRESS',
      message: `the message was signed by ${publicKey}, which is no key of ${address}, or has been replaced`,
      hint: 'ask for a signature with a present key of the account; quorate members accounts lists them',
    });
  if (threshold > 1)
    throw new FaultError({
      code: 'KEY_NOT_ENOUGH',
      message: `the message was signed by one key of ${address}, but that account needs ${threshold}`,
      hint: 'this signature shows only that one of its holders agrees; ask for a transaction of the account',
    });
  if (suspended)
    throw new FaultError({
      code: 'ACCOUNT_SUSPENDED',
      message: `the message was signed by the key of ${address}, but that account is suspended`,
      hint: 'its key may be stolen: ask a manager of its member',
    });
}

function messageOf({ message, file }: MessageOptions): Uint8Array {
  if ((message === undefined) === (file === undefined))
    throw usageError('give either --message or --file', 'see --help of the command');
  return file === undefined ? utf8(message!) : readBytes(file);
}
