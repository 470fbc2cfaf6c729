/**
 * Encrypted key files. A key file is JSON with the address and the public key in the clear, and the mnemonic or the
 * secret key encrypted with a passphrase (scrypt, RFC 7914; XChaCha20-Poly1305). The cipher also authenticates the
 * clear fields. A checksum tells a damaged file from a wrong passphrase. Reading and writing the file is up to the
 * caller. The file of a key that is in a vault has version 2, and only names the key.
 */

import { xchacha20poly1305 } from '@noble/ciphers/chacha.js';
import { scryptAsync } from '@noble/hashes/scrypt.js';
import { sha256Hex } from '#crypto';
import { keyTypeOf, parsePublicKey, publicKeyText } from '../../ledger/crypto/keys.ts';
import { type Address, address, isAddress } from '../../ledger/types/address.ts';
import { type Bytes, fromHex, toHex, utf8 } from '../../ledger/types/bytes.ts';
import { decode, encode, fixed, struct, type TypeOf, text, uint, union } from '../../ledger/types/codec.ts';
import { err, type Fault, FaultError, ok, orNull, type Result } from '../../ledger/types/errors.ts';
import { type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import { objectOf, tryParseJson } from '../rpc/untrusted-json.ts';
import type { Entropy } from './entropy.ts';
import { parseVaultKeyReference, type VaultKeyReference, vaultKeyText } from './vault-reference.ts';
import { type Wallet, walletFromMnemonic, walletFromSecret } from './wallet.ts';

const VERSION = 1;
const VAULT_VERSION = 2;
/** scrypt cost parameter: each guess of a passphrase takes 64 MB of memory and a quarter of a second. */
const SCRYPT_N = 2 ** 16;
/**
 * The accepted cost parameters. Lower ones would not protect the key, and a file with a higher one could use up all
 * memory.
 */
const SCRYPT_N_KNOWN: readonly unknown[] = [2 ** 15, 2 ** 16, 2 ** 17, 2 ** 18];
const SCRYPT_R = 8;
const SCRYPT_P = 1;
const KEY_FILE_LENGTH_MAX = 8_192;

/** The fields of a key file that can be read without its passphrase. */
export interface KeyFileHead {
  readonly address: Address;
  readonly publicKey: PublicKey;
  /** Set if the key is in a vault. */
  readonly vaultKey?: VaultKeyReference;
}

interface KeyFile extends KeyFileHead {
  readonly n: number;
  readonly salt: Bytes;
  readonly nonce: Bytes;
  readonly ciphertext: Bytes;
}

/** The clear fields, as the cipher authenticates them and the checksum covers them. */
const head = struct({
  version: uint(VERSION),
  address,
  publicKey,
  n: uint(2 ** 18),
  salt: fixed(32),
  nonce: fixed(24),
});

const secret = union({
  mnemonic: [1, struct({ words: text(512), path: text(512) })],
  imported: [2, struct({ secret: fixed(32) })],
});

const encodeHead = (file: Omit<KeyFile, 'ciphertext'>): Bytes => encode(head, { version: VERSION, ...file });
const checksumOf = (file: KeyFile): string => sha256Hex(encodeHead(file), file.ciphertext);

function damaged(reason: string): { readonly ok: false; readonly error: Fault } {
  return err({
    code: 'KEY_FILE_DAMAGED',
    message: `this is not a key file, or it is damaged: ${reason}`,
    hint: 'restore it from a backup, or import the wallet again from its words',
  });
}

/**
 * Derives the encryption key from a passphrase. The passphrase is normalised (NFKC), so that it does not matter which
 * keyboard or system it is typed on.
 */
function passphraseKey(passphrase: string, n: number, salt: Bytes): Promise<Bytes> {
  const bytes = utf8(passphrase.normalize('NFKC'));
  const cost = { N: n, r: SCRYPT_R, p: SCRYPT_P };
  // Node's own implementation takes half the time, and runs on another thread. Browsers have none.
  const native = globalThis.process?.getBuiltinModule?.('node:crypto');
  if (native === undefined) return scryptAsync(bytes, salt, { ...cost, dkLen: 32 });
  return new Promise((resolve, reject) => {
    // By default it refuses to use as much memory as any accepted cost needs, which is 128 · n · r bytes and a little.
    const maxmem = 256 * n * SCRYPT_R;
    native.scrypt(bytes, salt, 32, { ...cost, maxmem }, (error, key) => (error ? reject(error) : resolve(key)));
  });
}

/**
 * Encrypts a wallet with a passphrase, and returns the text of its key file. Takes about a quarter of a second, without
 * blocking the thread. Throws a {@link FaultError} with the code PASSPHRASE_UNREADABLE if the passphrase was decoded
 * with the wrong encoding.
 */
export async function encryptKeys(wallet: Wallet, passphrase: string, entropy: Entropy): Promise<string> {
  // Decoders put this character in place of every one that they cannot read, so little of the passphrase may be left.
  if (passphrase.includes('\ufffd'))
    throw new FaultError({
      code: 'PASSPHRASE_UNREADABLE',
      message: 'the passphrase has characters that are not UTF-8',
      hint: 'save its file as UTF-8, or set the terminal to UTF-8',
    });
  const clear = { address: wallet.address, publicKey: wallet.publicKey };
  const header = { ...clear, n: SCRYPT_N, salt: entropy(32), nonce: entropy(24) };
  const plain = encode(
    secret,
    wallet.origin.type === 'mnemonic' ? wallet.origin : { type: 'imported', secret: wallet.key.secret },
  );
  const key = await passphraseKey(passphrase, header.n, header.salt);
  const ciphertext = xchacha20poly1305(key, header.nonce, encodeHead(header)).encrypt(plain);
  return formatFile({ ...header, ciphertext });
}

function formatFile(file: KeyFile): string {
  const json = {
    version: VERSION,
    address: file.address,
    publicKey: publicKeyText(file.publicKey),
    kdf: { name: 'scrypt', n: file.n, r: SCRYPT_R, p: SCRYPT_P, salt: toHex(file.salt) },
    cipher: { name: 'xchacha20-poly1305', nonce: toHex(file.nonce), ciphertext: toHex(file.ciphertext) },
    checksum: checksumOf(file),
  };
  return `${JSON.stringify(json, null, 2)}\n`;
}

/**
 * Reads the address and the public key of a key file, which needs no passphrase. Returns the fault KEY_FILE_VERSION or
 * KEY_FILE_DAMAGED if it cannot be read.
 */
export function parseKeyFile(contents: string): Result<KeyFileHead, Fault> {
  const file = parse(contents);
  if (!file.ok || !('ciphertext' in file.value)) return file;
  return ok({ address: file.value.address, publicKey: file.value.publicKey });
}

export function formatVaultKeyFile(owner: Address, key: VaultKeyReference): string {
  const json = {
    version: VAULT_VERSION,
    address: owner,
    publicKey: publicKeyText(key.publicKey),
    vaultKey: vaultKeyText(key),
  };
  return `${JSON.stringify(json, null, 2)}\n`;
}

export const keyInVault = (key: VaultKeyReference): Fault => ({
  code: 'KEY_IN_VAULT',
  message: `this needs the secret key, which never leaves the vault: it is ${vaultKeyText(key)} there`,
  hint: 'such a wallet has no words and no export: back up the vault, as docs/vault.md says',
});

const textOf = (value: unknown): string => (typeof value === 'string' ? value : '');

function bytesOf(value: unknown, length: number): Bytes | null {
  const bytes = fromHex(textOf(value));
  return bytes?.length === length ? bytes : null;
}

function parse(contents: string): Result<KeyFile | Required<KeyFileHead>, Fault> {
  if (contents.length > KEY_FILE_LENGTH_MAX) return damaged('it is too long');
  const parsed = tryParseJson(contents);
  if (parsed === undefined) return damaged('it is not JSON');
  const json = objectOf(parsed);
  if (Number.isSafeInteger(json.version) && (json.version as number) > VAULT_VERSION)
    return err({
      code: 'KEY_FILE_VERSION',
      message: `this key file is of version ${json.version}, and version ${VAULT_VERSION} is the latest this program knows`,
      hint: 'open it with the program that wrote it, or a newer one',
    });
  if (json.version === VAULT_VERSION) return vaultFieldsOf(json);
  const file = fieldsOf(json);
  if (file === null) return damaged('a field is missing or not valid');
  return json.checksum === checksumOf(file) ? ok(file) : damaged('its checksum is wrong');
}

function vaultFieldsOf(json: Readonly<Record<string, unknown>>): Result<Required<KeyFileHead>, Fault> {
  const owner = textOf(json.address);
  const vaultKey = parseVaultKeyReference(textOf(json.vaultKey), textOf(json.publicKey));
  if (vaultKey === null || !isAddress(owner)) return damaged('a field is missing or not valid');
  return ok({ address: owner, publicKey: vaultKey.publicKey, vaultKey });
}

function fieldsOf(json: Readonly<Record<string, unknown>>): KeyFile | null {
  const kdf = objectOf(json.kdf);
  const cipher = objectOf(json.cipher);
  const owner = textOf(json.address);
  const publicKey = parsePublicKey(textOf(json.publicKey));
  const salt = bytesOf(kdf.salt, 32);
  const nonce = bytesOf(cipher.nonce, 24);
  const ciphertext = fromHex(textOf(cipher.ciphertext));
  if (json.version !== VERSION || kdf.name !== 'scrypt' || kdf.r !== SCRYPT_R || kdf.p !== SCRYPT_P) return null;
  if (!SCRYPT_N_KNOWN.includes(kdf.n)) return null;
  if (cipher.name !== 'xchacha20-poly1305' || !isAddress(owner)) return null;
  if (publicKey === null || salt === null || nonce === null || ciphertext === null) return null;
  return { address: owner, publicKey, n: kdf.n as number, salt, nonce, ciphertext };
}

/**
 * Decrypts a key file, and returns its wallet. Takes about a quarter of a second. Returns the fault KEY_FILE_VERSION,
 * KEY_FILE_DAMAGED, KEY_IN_VAULT or WRONG_PASSPHRASE if it cannot.
 */
export async function decryptKeys(contents: string, passphrase: string): Promise<Result<Wallet, Fault>> {
  const file = parse(contents);
  if (!file.ok) return file;
  if (!('ciphertext' in file.value)) return err(keyInVault(file.value.vaultKey));
  const { n, salt, nonce, ciphertext } = file.value;
  const key = await passphraseKey(passphrase, n, salt);
  const plain = decrypt(key, nonce, encodeHead(file.value), ciphertext);
  if (plain === null)
    return err({
      code: 'WRONG_PASSPHRASE',
      message: `the passphrase does not open the key file of ${file.value.address}`,
      hint: 'try again; without it, only the words that were written down bring the wallet back',
    });
  const content = decode(secret, plain);
  if (!content.ok) return damaged('its decrypted content is not valid');
  return walletOf(file.value, content.value);
}

/** Decrypts `ciphertext`; null if the key is wrong or the data was changed. */
function decrypt(key: Bytes, nonce: Bytes, authenticated: Bytes, ciphertext: Bytes): Bytes | null {
  return orNull(() => xchacha20poly1305(key, nonce, authenticated).decrypt(ciphertext));
}

/** Restores the wallet, and checks it against the clear fields of the file. */
async function walletOf(file: KeyFileHead, content: TypeOf<typeof secret>): Promise<Result<Wallet, Fault>> {
  const type = keyTypeOf(file.publicKey);
  const wallet =
    content.type === 'mnemonic'
      ? await walletFromMnemonic(content.words, { type, path: content.path, address: file.address })
      : walletFromSecret({ type, secret: content.secret }, file.address);
  return wallet.ok && wallet.value.publicKey === file.publicKey
    ? wallet
    : damaged('its secret key does not match its public key');
}
