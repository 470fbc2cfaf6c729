import { buffer } from 'node:stream/consumers';
import { type Command, Option } from 'commander';
import { decodeText } from '../../../client/text/decode-text.ts';
import {
  createVaultKey,
  findVaultKey,
  keyMissing,
  type VaultKey,
  vaultKeyFile,
  vaultWallet,
} from '../../../client/vault/transit.ts';
import type { Vault } from '../../../client/vault/vault.ts';
import { randomBytes } from '../../../client/wallet/entropy.ts';
import type { KeyFileHead } from '../../../client/wallet/key-file.ts';
import { generateMnemonic } from '../../../client/wallet/mnemonic.ts';
import { vaultKeyText } from '../../../client/wallet/vault-reference.ts';
import { type WalletOptions, walletFromMnemonic, walletFromSecret } from '../../../client/wallet/wallet.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { KeyType } from '../../../ledger/crypto/port.ts';
import { type Address, isAddress } from '../../../ledger/types/address.ts';
import { fromHex, toHex } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { type Context, contextOf } from '../../context.ts';
import { usageError } from '../../fault.ts';
import { parseAddress } from '../../input/parse.ts';
import { paragraph } from '../../output/help.ts';
import { fieldTable, table } from '../../output/layout.ts';
import {
  newPassphrase,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  passphraseSource,
  promptHidden,
} from '../passphrase.ts';
import { registerWalletStatement } from '../statement.ts';
import {
  checkNameFree,
  openWallet,
  readAddressBook,
  readWallet,
  readWallets,
  saveKeyFile,
  saveWallet,
  setAccountName,
  vaultOf,
  walletPath,
} from '../store.ts';
import { registerWalletBalance, registerWalletProof } from './balance.ts';
import { registerWalletHistory } from './history.ts';
import { registerWalletMessages } from './message.ts';

const TYPE_DEFAULT: KeyType = 'ed25519';

interface CreateOptions extends PassphraseOptions {
  readonly type: KeyType;
  readonly vaultKey?: string;
}

interface ImportOptions extends PassphraseOptions {
  readonly type?: KeyType;
  readonly path?: string;
  readonly address?: Address;
  readonly secretKey?: true;
  readonly vaultKey?: string;
}

const vaultKeyOption = (description: string): Option =>
  new Option('--vault-key <name>', `${description}; see docs/vault.md`).conflicts(['path', 'secretKey']);

export function registerWallet(program: Command): void {
  const wallet = program.command('wallet').description('manage keys, send payments and show balances');
  wallet
    .command('create <name>')
    .description('create a wallet; its 24 words are shown once and are its only backup')
    .addOption(new Option('--type <type>', 'the type of the key').choices(KEY_TYPES).default(TYPE_DEFAULT))
    .option(...PASSPHRASE_OPTION)
    .addOption(vaultKeyOption('have the vault of VAULT_ADDR generate and keep the key, such as transit/alice'))
    .addHelpText('after', '\nExample:\n  quorate wallet create alice')
    .action(create);
  wallet
    .command('import <name>')
    .description('restore a wallet from its words, its secret key or the output of export, typed or on stdin')
    .addOption(new Option('--type <type>', `the type of the key (default: ${TYPE_DEFAULT})`).choices(KEY_TYPES))
    .option('--path <path>', "the derivation path (default: m/44'/29042'/0'/0'/0')")
    .option('--address <address>', 'the account that it signs for, if that does not have this key alone', parseAddress)
    .option('--secret-key', 'read a secret key of 64 hex digits instead of words')
    .addOption(vaultKeyOption('use a key that is in the vault of VAULT_ADDR, such as transit/alice or transit/alice@2'))
    .option(...PASSPHRASE_OPTION)
    .addHelpText(
      'after',
      paragraph(
        'Words may be numbered or span several lines; when you type them, an empty line ends them. ' +
          'They do not record the type of the key: with another --type, they give another wallet.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate wallet import alice < words.txt')
    .action(importWallet);
  wallet
    .command('list')
    .description('list the wallets of --home, and the names of other accounts')
    .addHelpText('after', '\nExample:\n  quorate wallet list --home net')
    .action((_options, command: Command) => {
      const { home, output } = contextOf(command);
      const { wallets, faults } = readWallets(home);
      const names = readAddressBook(home);
      const listed = (what: string, accounts: readonly { name: string; address: string }[]) =>
        table(
          [what, 'address'],
          accounts.map(({ name, address }) => [name, address]),
        );
      const shown = wallets.map(wallet => ({ name: wallet.name, ...fieldsOf(wallet) }));
      output.answer({ wallets: shown, names }, () =>
        [
          wallets.length === 0 ? `no wallets in ${home}` : listed('wallet', wallets),
          ...(names.length === 0 ? [] : [listed('name', names)]),
        ].join('\n\n'),
      );
      if (faults.length > 0) throw faults[0];
    });
  wallet
    .command('name <address> [name]')
    .description('give the account of somebody else a local name, or remove it')
    .addHelpText('after', '\nExample:\n  quorate wallet name qr1… acme')
    .action((text: string, name: string | undefined, _options, command: Command) => {
      const { home, output } = contextOf(command);
      const address = parseAddress(text);
      setAccountName(home, address, name ?? null);
      output.answer({ address, name: name ?? null }, () =>
        name === undefined ? `${address} has no local name` : `${address} is called ${name} here`,
      );
    });
  wallet
    .command('show <name>')
    .description('show the address and public key of a wallet; no passphrase needed')
    .addHelpText('after', '\nExample:\n  quorate wallet show alice')
    .action((name: string, _options, command: Command) => {
      const { home, output } = contextOf(command);
      const shown = shownOf(home, name, readWallet(home, name));
      output.answer(shown, () => fieldTable(Object.entries(shown)));
    });
  wallet
    .command('export <name>')
    .description('show the words or secret key of a wallet: whoever sees them controls it')
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', '\nExample:\n  quorate wallet export alice')
    .action(exportWallet);
  registerWalletMessages(wallet);
  registerWalletBalance(wallet);
  registerWalletProof(wallet);
  registerWalletHistory(wallet);
  registerWalletStatement(wallet);
}

const fieldsOf = ({ address, publicKey, vaultKey }: KeyFileHead) => ({
  address,
  publicKey: publicKeyText(publicKey),
  ...(vaultKey && { vaultKey: vaultKeyText(vaultKey) }),
});

const shownOf = (home: string, name: string, head: KeyFileHead) => ({
  name,
  ...fieldsOf(head),
  file: walletPath(home, name),
});

/** Saves a wallet for the key that `keyIn` returns. It has neither words nor a passphrase. */
async function saveVaultWallet(
  { home, output }: Context,
  name: string,
  { type = 'ed25519', address }: ImportOptions,
  keyIn: (vault: Vault) => Promise<VaultKey>,
): Promise<void> {
  if (type !== 'ed25519') throw usageError('a key in a vault must be of the type ed25519', 'leave out --type');
  saveKeyFile(home, name, vaultKeyFile(vaultWallet(await keyIn(vaultOf(output)), address)));
  const shown = shownOf(home, name, readWallet(home, name));
  output.answer(shown, () => fieldTable(Object.entries(shown)));
}

async function create(name: string, options: CreateOptions, command: Command): Promise<void> {
  const { home, output } = contextOf(command);
  checkNameFree(home, name);
  const { vaultKey } = options;
  if (vaultKey !== undefined)
    return saveVaultWallet(contextOf(command), name, options, vault => createVaultKey(vault, vaultKey));
  const words = generateMnemonic(randomBytes);
  const wallet = unwrap(await walletFromMnemonic(words, { type: options.type }));
  await saveWallet(home, name, wallet, await newPassphrase(options));
  const shown = shownOf(home, name, wallet);
  // The same words give a different wallet for each type of key.
  const typeNote =
    options.type === TYPE_DEFAULT ? '' : `, together with --type ${options.type}, which wallet import needs`;
  output.answer({ ...shown, mnemonic: words }, () =>
    [
      fieldTable([...Object.entries(shown), ['passphrase', passphraseSource(options)]]),
      `Write these words down${typeNote}; they are the only backup of this wallet:`,
      inColumns(words),
    ].join('\n\n'),
  );
}

/** Lays out the words six on a line, each with its number. */
function inColumns(words: string): string {
  const numbered = words.split(' ').map((word, i) => `${String(i + 1).padStart(2)} ${word.padEnd(9)}`);
  const lines = Array.from(
    { length: numbered.length / 6 },
    (_, i) => `  ${numbered.slice(6 * i, 6 * i + 6).join(' ')}`,
  );
  return lines.map(line => line.trimEnd()).join('\n');
}

async function importWallet(name: string, options: ImportOptions, command: Command): Promise<void> {
  const { home, output } = contextOf(command);
  checkNameFree(home, name);
  const { vaultKey } = options;
  if (vaultKey !== undefined)
    return saveVaultWallet(contextOf(command), name, options, async vault => {
      const key = await findVaultKey(vault, vaultKey);
      if (key === null) throw keyMissing(vaultKey);
      return key;
    });
  const text = process.stdin.isTTY
    ? await (options.secretKey ? promptHidden('Secret key: ') : promptHidden('Words, then an empty line: ', true))
    : decodeText(await buffer(process.stdin));
  const { words, secretKey = options.secretKey && text.trim(), ...printed } = parseWalletBackup(text);
  const given: WalletOptions = { ...printed, ...options };
  const { type = TYPE_DEFAULT, path, address } = given;
  const wallet = unwrap(
    secretKey === undefined
      ? await walletFromMnemonic(words, { type, ...(path && { path }), ...(address && { address }) })
      : // Wallets for Ethereum write 0x in front.
        walletFromSecret({ type, secret: fromHex(secretKey.replace(/^0x/, '')) ?? new Uint8Array() }, address),
  );
  await saveWallet(home, name, wallet, await newPassphrase(options));
  const shown = shownOf(home, name, wallet);
  if (given.type === undefined) {
    const others = KEY_TYPES.filter(other => other !== type).join(' or ');
    output.note(`note: assumed a key of type ${type}; if the address is not the original one, give --type ${others}`);
  }
  output.answer(shown, () => fieldTable(Object.entries(shown)));
}

async function exportWallet(name: string, options: PassphraseOptions, command: Command): Promise<void> {
  const { home, output } = contextOf(command);
  const { address, key, origin } = await openWallet(home, name, options);
  const shown =
    origin.type === 'mnemonic'
      ? { address, type: key.type, path: origin.path, mnemonic: origin.words }
      : { address, type: key.type, secretKey: toHex(key.secret) };
  output.answer(shown, () => fieldTable(Object.entries(shown)));
}

const KEY_TYPES: readonly KeyType[] = ['ed25519', 'p256', 'secp256k1'];

interface WalletBackup {
  readonly words: string;
  /** Set if the text contains one; `words` then has no meaning. */
  readonly secretKey?: string;
  readonly type?: KeyType;
  readonly path?: string;
  readonly address?: Address;
}

/**
 * Parses a backup of a wallet: words or a secret key alone, or the complete output of `wallet create` or `wallet
 * export`, with or without --json. Takes whatever is no other part as the words; the caller has to check them.
 */
export function parseWalletBackup(text: string): WalletBackup {
  const { words, mnemonic, secretKey, type, publicKey, path, address } = fieldsIn(text);
  const keyType = KEY_TYPES.find(keyType => keyType === type || publicKey?.startsWith(`${keyType}:`));
  return {
    // Skip a heading above the words.
    words: words ?? mnemonic ?? text.replace(/^[\s\S]*:\s*\n/, ''),
    ...(secretKey === undefined ? {} : { secretKey }),
    ...(keyType === undefined ? {} : { type: keyType }),
    // These field names are also words of the word list, but no such word has a value like this.
    ...(path?.startsWith('m/') ? { path } : {}),
    ...(address !== undefined && isAddress(address) ? { address } : {}),
  };
}

function fieldsIn(text: string): Readonly<Record<string, string>> {
  const pairs = text.trimStart().startsWith('{')
    ? text.matchAll(/"(\w+)": *"([^"\\]*)"/g)
    : text.matchAll(/^(\w+) {2,}(\S.*?)\s*$/gm);
  return Object.fromEntries([...pairs].map(([, name, value]) => [name, value]));
}
