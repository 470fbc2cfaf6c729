/**
 * The wallets of a home directory. Each is a key file wallets/NAME.json, readable only by its owner and written
 * completely or not at all. Files wallets/NAME.address beside them hold the local names of other accounts.
 */

import {
  appendFileSync,
  constants,
  copyFileSync,
  existsSync,
  linkSync,
  mkdirSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { VaultKey } from '../../client/vault/transit.ts';
import { Vault, type VaultOptions } from '../../client/vault/vault.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { decryptKeys, encryptKeys, type KeyFileHead, keyInVault, parseKeyFile } from '../../client/wallet/key-file.ts';
import type { Signatory } from '../../client/wallet/signing-key.ts';
import type { Wallet } from '../../client/wallet/wallet.ts';
import type { Address } from '../../ledger/types/address.ts';
import { type Fault, FaultError, unwrap } from '../../ledger/types/errors.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';
import type { Context } from '../context.ts';
import { faultLine, usageError } from '../fault.ts';
import { listDirectory, readText } from '../input/input-files.ts';
import { normalizeAddress } from '../input/parse.ts';
import { GIT_IGNORE, hideFromGit } from '../network/directory.ts';
import type { Output } from '../output/output.ts';
import { askPassphrase, type PassphraseOptions } from './passphrase.ts';

const NAME = /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/;
const SUFFIX = '.json';
const ADDRESS_SUFFIX = '.address';

interface ListedWallet extends KeyFileHead {
  readonly name: string;
}

const folder = (home: string): string => join(home, 'wallets');

/** Creates the folder. Its wallets stay out of commits: anyone who has a key file can guess its passphrase offline. */
function makeFolder(home: string): void {
  if (mkdirSync(folder(home), { recursive: true, mode: 0o700 }) === undefined) return;
  try {
    hideFromGit(folder(home));
  } catch (error) {
    // If the folder remained, the next attempt would not hide it.
    rmSync(join(folder(home), GIT_IGNORE), { force: true });
    rmdirSync(folder(home));
    throw error;
  }
}

export function walletPath(home: string, name: string): string {
  if (!NAME.test(name))
    throw usageError(`${JSON.stringify(name)} is not a valid wallet name`, 'use 1 to 64 letters, digits, . _ or -');
  return join(folder(home), name + SUFFIX);
}

const walletNames = (home: string): string[] => namesWith(home, SUFFIX);

function namesWith(home: string, suffix: string): string[] {
  return listDirectory(folder(home))
    .filter(file => file.endsWith(suffix) && NAME.test(file.slice(0, -suffix.length)))
    .map(file => file.slice(0, -suffix.length))
    .sort((a, b) => (a < b ? -1 : 1));
}

/** Throws WALLET_EXISTS or NAME_IN_USE. Commands call this before they ask for a passphrase. */
export function checkNameFree(home: string, name: string): void {
  if (existsSync(walletPath(home, name))) throw walletExists(home, name);
  const named = namedAddress(home, name);
  if (named !== null) throw nameInUse(name, named);
}

const addressPath = (home: string, name: string): string =>
  walletPath(home, name).slice(0, -SUFFIX.length) + ADDRESS_SUFFIX;

/** Returns the account whose local name this is; null if there is none. Wallets are not considered. */
function namedAddress(home: string, name: string): Address | null {
  const path = addressPath(home, name);
  if (!existsSync(path)) return null;
  const address = normalizeAddress(readText(path));
  if (address === null) throw usageError(`there is no address in ${path}`, 'remove that file, and give the name again');
  return address;
}

const nameInUse = (name: string, address: Address): FaultError =>
  new FaultError({
    code: 'NAME_IN_USE',
    message: `${name} is already the name of ${address}`,
    hint: `choose another name, or remove that one: quorate wallet name ${address}`,
  });

/** Returns other accounts that have a local name, sorted by name. */
export const readAddressBook = (home: string): readonly { readonly name: string; readonly address: Address }[] =>
  namesWith(home, ADDRESS_SUFFIX).flatMap(name => {
    const address = normalizeAddress(readText(addressPath(home, name)));
    return address === null ? [] : [{ name, address }];
  });

/** Replaces the local names of an account with `name`; null removes them. Throws WALLET_EXISTS and NAME_IN_USE. */
export function setAccountName(home: string, address: Address, name: string | null): void {
  if (name !== null && namedAddress(home, name) !== address) checkNameFree(home, name);
  // Remove the earlier names first: Bob and bob can be the same file, as on Windows and macOS.
  for (const entry of readAddressBook(home))
    if (entry.address === address && entry.name !== name) rmSync(addressPath(home, entry.name));
  if (name === null || existsSync(addressPath(home, name))) return;
  makeFolder(home);
  writeFileSync(addressPath(home, name), `${address}\n`, { flag: 'wx', mode: 0o600 });
}

function walletExists(home: string, name: string): FaultError {
  return new FaultError({
    code: 'WALLET_EXISTS',
    message: `there is a wallet ${name} in ${folder(home)} already`,
    hint: 'choose another name: a key file is never overwritten',
    data: { name },
  });
}

/** Encrypts a wallet and writes its key file. Throws WALLET_EXISTS rather than overwrite one. */
export async function saveWallet(home: string, name: string, wallet: Wallet, passphrase: string): Promise<void> {
  saveKeyFile(home, name, await encryptKeys(wallet, passphrase, randomBytes));
}

/** Throws WALLET_EXISTS rather than overwrite a key file. */
export function saveKeyFile(home: string, name: string, text: string): void {
  const path = walletPath(home, name);
  makeFolder(home);
  const draft = `${path}.${process.pid}.draft`;
  try {
    writeFileSync(draft, text, { flag: 'wx', mode: 0o600, flush: true });
    publish(draft, path);
  } catch (error) {
    throw (error as NodeJS.ErrnoException).code === 'EEXIST' ? walletExists(home, name) : error;
  } finally {
    rmSync(draft, { force: true });
  }
}

/** Moves a finished draft to its path. Unlike a rename, neither way ever replaces an existing file. */
function publish(draft: string, path: string): void {
  try {
    linkSync(draft, path);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EEXIST') throw error;
    // Memory sticks and cloud folders do not support hard links.
    copyFileSync(draft, path, constants.COPYFILE_EXCL);
    // Make the copy durable as well: the stick may be pulled out as soon as the command has ended.
    appendFileSync(path, '', { flush: true });
  }
}

function readWalletFile(home: string, name: string): string {
  try {
    return readText(walletPath(home, name));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    throw walletMissing(home, name, walletNames(home));
  }
}

const walletMissing = (home: string, name: string, names: readonly string[]): FaultError =>
  new FaultError({
    code: 'WALLET_MISSING',
    message: `there is no wallet ${name} in ${folder(home)}`,
    hint:
      names.length === 0
        ? 'create one with quorate wallet create, or set --home to the directory that holds wallets/'
        : didYouMean(
            name,
            names,
            `available: ${names.join(', ')}; for others, set --home to the directory that holds their wallets/`,
          ),
    data: { name },
  });

/** Reads what a key file contains in plain text; needs no passphrase. */
export function readWallet(home: string, name: string): ListedWallet {
  return { name, ...headOf(walletPath(home, name), readWalletFile(home, name)) };
}

/** Reads all wallets of a home, sorted by name, and the errors of those that cannot be read. */
export function readWallets(home: string): { readonly wallets: readonly ListedWallet[]; readonly faults: unknown[] } {
  const faults: unknown[] = [];
  const wallets = walletNames(home).flatMap(name => {
    try {
      return [readWallet(home, name)];
    } catch (error) {
      faults.push(error);
      return [];
    }
  });
  return { wallets, faults };
}

/** Returns the local names of accounts, by address: of wallets and of other accounts. */
export const readAccountNames = (home: string): ReadonlyMap<string, string> =>
  new Map([...readAddressBook(home), ...readWallets(home).wallets].map(entry => [entry.address, entry.name]));

function headOf(path: string, text: string): KeyFileHead {
  const head = parseKeyFile(text);
  if (!head.ok) throw new FaultError({ ...head.error, message: `${path}: ${head.error.message}` });
  return head.value;
}

/** Parses an address, or looks up the name of a wallet or another account. */
export function resolveAddress({ home, modules }: Pick<Context, 'home' | 'modules'>, text: string): Address {
  const fault = modules.clis.map(module => module.addressFault?.(text)).find(Boolean);
  if (fault) throw usageError(fault.message, fault.hint);
  const address = normalizeAddress(text);
  if (address !== null) return address;
  if (text.startsWith('qr1'))
    throw usageError(`${text} is not a valid address`, 'its checksum does not match: compare every character');
  const named = namedAddress(home, text);
  const isWallet = existsSync(walletPath(home, text));
  // Happens when the wallets of two directories are copied into one.
  if (named !== null && isWallet)
    throw new FaultError({
      code: 'NAME_IN_USE',
      message: `${text} is the name of a wallet, and also of ${named}`,
      hint: `use the address, or remove the second name: quorate wallet name ${named}`,
    });
  if (named !== null) return named;
  if (!isWallet) throw walletMissing(home, text, [...walletNames(home), ...namesWith(home, ADDRESS_SUFFIX)]);
  return readWallet(home, text).address;
}

/**
 * Opens a wallet with its secret key. To sign, use {@link openSignatory}. Throws WALLET_MISSING, WRONG_PASSPHRASE,
 * KEY_IN_VAULT, and the faults of a damaged file.
 */
export async function openWallet(home: string, name: string, options: PassphraseOptions): Promise<Wallet> {
  const text = readWalletFile(home, name);
  // Report a damaged file before asking for the passphrase.
  const { vaultKey } = headOf(walletPath(home, name), text);
  if (vaultKey !== undefined) throw new FaultError(keyInVault(vaultKey));
  return unwrap(await decryptKeys(text, await askPassphrase(options, `Passphrase of ${name}: `)));
}

export interface SignatoryOptions extends PassphraseOptions {
  /** How long to wait for a vault before the first signature, in ms; a minute by default. */
  readonly timeout?: number | undefined;
}

/**
 * Opens a wallet to sign with it: with its passphrase, or in its vault. It waits for the vault now, so that no
 * transaction expires during that wait. Throws the faults of {@link openWallet} and of the vault.
 */
export async function openSignatory(
  { home, output }: Pick<Context, 'home' | 'output'>,
  name: string,
  options: SignatoryOptions,
): Promise<Signatory> {
  const { address, vaultKey } = readWallet(home, name);
  if (vaultKey === undefined) return openWallet(home, name, options);
  const key = new VaultKey(vaultOf(output), vaultKey);
  await key.check({ timeoutMs: options.timeout });
  return { address, key };
}

/** The vault of a command, which says on stderr what it waits for. */
export const vaultOf = (output: Pick<Output, 'warn'>): Vault => new Vault(vaultReports(output));

export function vaultReports(output: Pick<Output, 'warn'>): VaultOptions {
  const report = (label: string) => (fault: Fault) => output.warn(faultLine(fault).replace(/^error/, label));
  return { onWait: report('waiting'), onWarning: report('warning') };
}
