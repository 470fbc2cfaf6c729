/** Ed25519 keys in the transit engine of a vault, which signs with them and never gives them out, and their wallets. */
import { verify } from '#crypto';
import { accountAddress, parsePublicKey, publicKeyText } from '../../ledger/crypto/keys.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import type { Address } from '../../ledger/types/address.ts';
import { type Bytes, toHex } from '../../ledger/types/bytes.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { objectOf } from '../rpc/untrusted-json.ts';
import { toBase64 } from '../transactions/transaction-file.ts';
import { formatVaultKeyFile, parseKeyFile } from '../wallet/key-file.ts';
import type { ExternalKey, Signatory, Waiting } from '../wallet/signing-key.ts';
import {
  parseVaultKeyName,
  type VaultKeyName,
  type VaultKeyReference,
  vaultKeyText,
} from '../wallet/vault-reference.ts';
import type { Reply } from './http.ts';
import { isMissing, isVersionRefused, LAG_MS, type Vault } from './vault.ts';

type Description = Readonly<Record<string, unknown>>;

/** One version of a key. A rotation in the vault changes nothing about it. */
export class VaultKey implements ExternalKey {
  readonly vault: Vault;
  readonly reference: VaultKeyReference;
  readonly publicKey: PublicKey;

  constructor(vault: Vault, reference: VaultKeyReference) {
    this.vault = vault;
    this.reference = reference;
    this.publicKey = reference.publicKey;
  }

  async sign(message: Bytes, waiting?: Waiting): Promise<Bytes> {
    const { path, version } = this.reference;
    const body = { input: toBase64(message), key_version: version };
    const reply = await this.vault.request({ path: endpoint(path, 'sign'), body }, waiting, LAG_MS);
    if (isVersionRefused(reply)) throw versionUnusable(this.reference);
    if (isMissing(reply)) throw keyMissing(path);
    const text = dataOf(reply).signature;
    // The prefix, `vault:v1:` by default, can be configured.
    const signature = typeof text === 'string' ? fromBase64(text.slice(text.lastIndexOf(':') + 1)) : null;
    if (signature?.length !== 64) throw badAnswer('it has no Ed25519 signature');
    if (!verify(this.publicKey, message, signature)) throw keyChanged(this.reference);
    return signature;
  }

  /**
   * Waits for the vault, and throws unless it has this key. A key that has been made exportable since it was chosen is
   * only warned of: it has to sign its own replacement.
   */
  async check(waiting?: Waiting): Promise<void> {
    const { path } = this.reference;
    const description = await describe(this.vault, path, waiting, LAG_MS);
    if (description === null) throw keyMissing(path);
    if (publicKeyIn(description, this.reference) !== this.publicKey) throw keyChanged(this.reference);
    if (isExportable(description)) this.vault.warn(exportable(path, 'replace the key, as docs/vault.md says'));
  }
}

/**
 * Returns the existing key of a name such as `transit/alice` or `transit/alice@2`; null if there is none. The version
 * is needed if the key was rotated. Throws VAULT_KEY_NAME, VAULT_KEY_TYPE, VAULT_KEY_EXPORTABLE, VAULT_KEY_VERSION and
 * the faults of the vault.
 */
export async function findVaultKey(vault: Vault, name: string, waiting?: Waiting): Promise<VaultKey | null> {
  const checked = checkedName(name);
  const description = await describe(vault, checked.path, waiting, LAG_MS);
  return description && keyOf(vault, checked, description);
}

function keyOf(vault: Vault, { path, version }: VaultKeyName, description: Description): VaultKey {
  const wanted = { path, version: version ?? 1 };
  if (isExportable(description))
    throw new FaultError(exportable(path, 'use a key without exportable and allow_plaintext_backup'));
  if (version === undefined && description.latest_version !== 1)
    throw new FaultError({
      code: 'VAULT_KEY_VERSION',
      message: `${path} has been rotated, and each of its versions is another key`,
      hint: `name the version, such as ${path}@1`,
    });
  return new VaultKey(vault, { ...wanted, publicKey: publicKeyIn(description, wanted) });
}

/**
 * Has the vault generate a key. Throws VAULT_KEY_EXISTS if there is one, and the faults of {@link findVaultKey}.
 * Callers that create the same name at the same moment get the same key: the vault does not say which of them was
 * first.
 */
export async function createVaultKey(vault: Vault, name: string, waiting?: Waiting): Promise<VaultKey> {
  const { path, version = 1 } = checkedName(name);
  if ((await describe(vault, path, waiting, 0)) !== null) throw keyExists(path);
  if (version !== 1) throw keyMissing(path);
  const reply = await vault.request({ path: endpoint(path, 'keys'), body: { type: 'ed25519' } }, waiting);
  if (isMissing(reply)) throw keyMissing(path);
  dataOf(reply);
  // A standby forwards the write, and has the key itself only later.
  const description = await describe(vault, path, waiting, Number.POSITIVE_INFINITY);
  if (description === null) throw keyMissing(path);
  return keyOf(vault, { path }, description);
}

function checkedName(text: string): VaultKeyName {
  const name = parseVaultKeyName(text);
  // `transit/keys/alice` is the path in the API. Taken as a name, it would make a key in an engine `transit/keys`.
  if (name !== null && !/\/(keys|sign)\/[^/]+$/.test(name.path)) return name;
  throw new FaultError({
    code: 'VAULT_KEY_NAME',
    message: 'this is not the name of a key in a vault',
    hint: 'give the path of the transit engine and the name of the key, without keys/, such as transit/alice',
  });
}

const endpoint = (path: string, action: 'keys' | 'sign'): string => path.replace(/[^/]+$/, `${action}/$&`);

/** For `lagMs`, it does not believe that the key is missing. */
async function describe(
  vault: Vault,
  path: string,
  waiting: Waiting | undefined,
  lagMs: number,
): Promise<Description | null> {
  const reply = await vault.request({ path: endpoint(path, 'keys') }, waiting, lagMs);
  return isMissing(reply) ? null : dataOf(reply);
}

const isExportable = (key: Description): boolean => key.exportable === true || key.allow_plaintext_backup === true;

function dataOf({ status, json, reason }: Reply): Description {
  if (status !== 200 && status !== 204) throw badAnswer(reason || `status ${status}`);
  if (status === 200 && json.data === undefined) throw badAnswer('it has no data');
  return objectOf(json.data);
}

/** Throws unless that version is an Ed25519 key which may sign. */
function publicKeyIn(key: Description, name: Required<VaultKeyName>): PublicKey {
  if (key.type !== 'ed25519' || key.derived === true)
    throw new FaultError({
      code: 'VAULT_KEY_TYPE',
      message: `${name.path} is ${key.derived === true ? 'a derived key' : 'no Ed25519 key'}`,
      hint: 'use a key that was created with type=ed25519, and without derived',
    });
  const text = objectOf(objectOf(key.keys)[name.version]).public_key;
  if (typeof text !== 'string' || name.version < Number(key.min_encryption_version)) throw versionUnusable(name);
  const publicKey = parsePublicKey(`ed25519:${toHex(fromBase64(text) ?? new Uint8Array())}`);
  if (publicKey === null) throw badAnswer('it has no Ed25519 public key');
  return publicKey;
}

export const keyMissing = (path: string): FaultError =>
  new FaultError({
    code: 'VAULT_KEY_MISSING',
    message: `the vault has no key ${path}`,
    hint: 'check the name, VAULT_ADDR and VAULT_NAMESPACE, and that a transit engine is enabled at that path',
  });

const keyExists = (path: string): FaultError =>
  new FaultError({
    code: 'VAULT_KEY_EXISTS',
    message: `the vault has a key ${path} already`,
    hint: 'choose another name, or use that key with quorate wallet import',
  });

const keyChanged = (reference: VaultKeyReference): FaultError =>
  new FaultError({
    code: 'VAULT_KEY_CHANGED',
    message: `${vaultKeyText(reference)} in this vault is not ${publicKeyText(reference.publicKey)}`,
    hint: 'check VAULT_ADDR and VAULT_NAMESPACE; if the key was deleted and created again, restore the vault',
  });

const versionUnusable = ({ path, version }: Required<VaultKeyName>): FaultError =>
  new FaultError({
    code: 'VAULT_KEY_VERSION',
    message: `version ${version} of ${path} does not exist, or may no longer sign`,
    hint: 'check the version, and that min_encryption_version and min_decryption_version of the key are not above it',
  });

const exportable = (path: string, hint: string): Fault => ({
  code: 'VAULT_KEY_EXPORTABLE',
  message: `the vault gives out the secret of ${path} on request, and that cannot be turned off`,
  hint,
});

const badAnswer = (reason: string): FaultError =>
  new FaultError({
    code: 'VAULT_BAD_ANSWER',
    message: `the answer of the vault cannot be used: ${reason}`,
    hint: 'check that VAULT_ADDR is that of a vault, with the right one of https:// and http://, and the name of the key',
  });

export interface VaultWallet extends Signatory<VaultKey> {
  readonly publicKey: PublicKey;
}

/** `address` is the account that the key signs for; the account of this key alone by default. */
export const vaultWallet = (key: VaultKey, address: Address = accountAddress(1, [key.publicKey])): VaultWallet => ({
  address,
  publicKey: key.publicKey,
  key,
});

/** Returns the text of the wallet's key file, which has no secret. It pins the version and the public key. */
export const vaultKeyFile = ({ address, key }: VaultWallet): string => formatVaultKeyFile(address, key.reference);

/**
 * Returns the wallet of a key file, without asking the vault. Returns the fault KEY_FILE_VERSION, KEY_FILE_DAMAGED or
 * KEY_NOT_IN_VAULT if it cannot.
 */
export function openVaultKeyFile(vault: Vault, contents: string): Result<VaultWallet, Fault> {
  const head = parseKeyFile(contents);
  if (!head.ok) return head;
  const { address, vaultKey } = head.value;
  if (vaultKey !== undefined) return ok(vaultWallet(new VaultKey(vault, vaultKey), address));
  return err({
    code: 'KEY_NOT_IN_VAULT',
    message: `the key file of ${address} has the key itself`,
    hint: 'open it with decryptKeys and its passphrase',
  });
}
