/**
 * Key files of a node and a validator: one line, `ed25519:` and the 64 hex digits of the seed, in a file that only its
 * owner may read, or a file of root that its group may read. The key is not encrypted, so that a node can start
 * unattended: anyone who can read the file can act as the node. The file of a validator key that is in a vault only
 * names it, and pins its version and public key: `vault:transit/node0@1 ed25519:…`.
 */

import { randomFillSync } from 'node:crypto';
import {
  closeSync,
  fchmodSync,
  fstatSync,
  fsyncSync,
  mkdirSync,
  openSync,
  readSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { decodeText } from '../client/text/decode-text.ts';
import { VaultKey } from '../client/vault/transit.ts';
import { Vault, type VaultOptions } from '../client/vault/vault.ts';
import { asExternalKey, type ExternalKey } from '../client/wallet/signing-key.ts';
import {
  parseVaultKeyReference,
  VAULT_KEY_NAME_LENGTH_MAX,
  type VaultKeyReference,
  vaultKeyText,
} from '../client/wallet/vault-reference.ts';
import { publicKeyText } from '../ledger/crypto/keys.ts';
import type { SecretKey } from '../ledger/crypto/port.ts';
import { fromHex, toHex } from '../ledger/types/bytes.ts';
import { FaultError } from '../ledger/types/errors.ts';

const PREFIX = 'ed25519:';
const VAULT_PREFIX = 'vault:';
/** More than any key file has, in any encoding. */
const FILE_BYTES_MAX = 4 * VAULT_KEY_NAME_LENGTH_MAX;
const OWNER_ONLY = 0o600;
/** Mode bits of any access by the group or others. */
const FOREIGN_ACCESS = 0o077;
/** The same without reading by the group, which is how containers get secrets: as files of root. */
const FOREIGN_ACCESS_TO_SECRET = 0o037;
/** The mode that Kubernetes gives to a key when it opens the files of a volume to a group. */
const OPENED_TO_GROUP = 0o660;
/** Windows controls access with lists that the mode bits do not reflect. */
const HAS_MODES = process.platform !== 'win32';

/** Writes a new key with mode 0600. Throws KEY_FILE_EXISTS, as it never overwrites a key, and KEY_FILE_UNWRITABLE. */
export function createKey(path: string): SecretKey {
  const secret = randomFillSync(new Uint8Array(32));
  writeKeyFile(path, PREFIX + toHex(secret));
  return { type: 'ed25519', secret };
}

/** Writes the name of a key in a vault. Throws the faults of {@link createKey}. */
export const saveVaultKey = (path: string, key: VaultKeyReference): void =>
  writeKeyFile(path, `${VAULT_PREFIX}${vaultKeyText(key)} ${publicKeyText(key.publicKey)}`);

function writeKeyFile(path: string, line: string): void {
  const descriptor = attempt(path, 'KEY_FILE_UNWRITABLE', () => {
    mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    return openSync(path, 'wx', OWNER_ONLY);
  });
  try {
    // The umask may have removed access from the owner too.
    fchmodSync(descriptor, OWNER_ONLY);
    writeFileSync(descriptor, `${line}\n`);
    fsyncSync(descriptor);
  } catch (error) {
    // A partial key file would make the next attempt fail with KEY_FILE_EXISTS.
    rmSync(path, { force: true });
    throw unusable(path, 'KEY_FILE_UNWRITABLE', error);
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the key that a file has or names. Throws the faults of {@link loadKeyFile}, and those of `new Vault`. */
export function openKey(path: string, options?: VaultOptions): ExternalKey {
  const key = loadKeyFile(path);
  return 'secret' in key ? asExternalKey(key) : new VaultKey(new Vault(options), key);
}

/** Throws the faults of {@link loadKeyFile}, and KEY_IN_VAULT. */
export function loadKey(path: string): SecretKey {
  const key = loadKeyFile(path);
  if ('secret' in key) return key;
  throw new FaultError({
    code: 'KEY_IN_VAULT',
    message: `${path} names a key in a vault, but the key itself is needed`,
    hint: 'a node uses a validator key in a vault through quorate signer: set validator.signer, as docs/vault.md says',
    data: { path },
  });
}

/** Throws KEY_FILE_MISSING, KEY_FILE_UNREADABLE, KEY_FILE_PERMISSIONS, KEY_FILE_DAMAGED. */
export function loadKeyFile(path: string): SecretKey | VaultKeyReference {
  const descriptor = attempt(path, 'KEY_FILE_UNREADABLE', () => openSync(path, 'r'));
  try {
    // The mode and the contents are read from one open file, so that it cannot be swapped in between.
    const { mode: type, uid } = fstatSync(descriptor);
    const bytes = attempt(path, 'KEY_FILE_UNREADABLE', () => readStart(descriptor));
    // The name of a key is no secret, so anyone may read it.
    if (decodeText(bytes).startsWith(VAULT_PREFIX)) return parseReference(path, decodeText(bytes));
    const mode = type & 0o777;
    const isSecret = uid === 0 && process.geteuid?.() !== 0;
    if (HAS_MODES && (mode & (isSecret ? FOREIGN_ACCESS_TO_SECRET : FOREIGN_ACCESS)) !== 0)
      throw permissions(path, mode, isSecret);
    return parse(path, bytes.toString('latin1'));
  } finally {
    closeSync(descriptor);
  }
}

function readStart(descriptor: number): Buffer {
  const buffer = Buffer.alloc(FILE_BYTES_MAX);
  return buffer.subarray(0, readSync(descriptor, buffer, 0, buffer.length, 0));
}

function parseReference(path: string, text: string): VaultKeyReference {
  const [name = '', publicKey = '', ...more] = text.slice(VAULT_PREFIX.length).trim().split(/\s+/);
  const reference = parseVaultKeyReference(name, publicKey);
  if (reference !== null && more.length === 0) return reference;
  throw new FaultError({
    code: 'KEY_FILE_DAMAGED',
    message: `${path} does not name a key in a vault`,
    hint: `it must be one line with its name, version and public key, such as ${VAULT_PREFIX}transit/node0@1 ${PREFIX}…`,
    data: { path },
  });
}

function parse(path: string, text: string): SecretKey {
  const secret = text.startsWith(PREFIX) ? fromHex(text.slice(PREFIX.length).replace(/\r?\n$/, '')) : null;
  if (secret?.length === 32) return { type: 'ed25519', secret };
  throw new FaultError({
    code: 'KEY_FILE_DAMAGED',
    message: `${path} does not contain a key`,
    hint: `it must be one line, ${PREFIX} and 64 lower-case hex digits: restore it from a backup`,
    data: { path },
  });
}

function permissions(path: string, mode: number, isSecret: boolean): FaultError {
  const file = `'${path.replaceAll("'", "'\\''")}'`;
  return new FaultError({
    code: 'KEY_FILE_PERMISSIONS',
    message: `${path} can be read or written by others (mode ${mode.toString(8).padStart(4, '0')})`,
    hint: isSecret
      ? 'it belongs to root: mount the secret with mode 0440 and a group of this user, or run as root: ' +
        `chmod 440 ${file}`
      : `run: chmod 600 ${file}` +
        (mode === OPENED_TO_GROUP ? '; on Kubernetes, also set fsGroupChangePolicy: OnRootMismatch' : ''),
    data: { path, mode },
  });
}

/** Runs `action` and turns file system errors into faults that name the file. */
export function attempt<T>(path: string, code: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    const reason = (error as NodeJS.ErrnoException).code;
    if (reason === 'EEXIST')
      throw new FaultError({
        code: 'KEY_FILE_EXISTS',
        message: `${path} already exists`,
        hint: 'a key is never overwritten: move the file away if it is no longer wanted',
        data: { path },
      });
    if (reason === 'ENOENT')
      throw new FaultError({
        code: 'KEY_FILE_MISSING',
        message: `there is no key at ${path}`,
        hint: 'check the home directory, or restore the file from a backup',
        data: { path },
      });
    throw unusable(path, code, error);
  }
}

function unusable(path: string, code: string, error: unknown): FaultError {
  return new FaultError({
    code,
    message: `${path}: ${(error as Error).message}`,
    hint: 'check who owns the file and its directory, and the space left',
    data: { path },
  });
}
