/** What identifies a key in the transit engine of a vault. It holds no secret, and does not say where the vault is. */
import { keyTypeOf, parsePublicKey } from '../../ledger/crypto/keys.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';

export interface VaultKeyName {
  /** The path of the engine and the name of the key, such as `transit/alice`. */
  readonly path: string;
  /** Each rotation in the vault adds a version, which is another key. */
  readonly version?: number;
}

export interface VaultKeyReference extends Required<VaultKeyName> {
  readonly publicKey: PublicKey;
}

/** No segment begins with a dot, so a path cannot lead to another part of the vault's API. */
const NAME = /^(\w[\w.-]*(?:\/\w[\w.-]*)+)(?:@([1-9]\d{0,8}))?$/;
export const VAULT_KEY_NAME_LENGTH_MAX = 256;

/** Reads `transit/alice`, or with a version `transit/alice@2`; null for anything else. */
export function parseVaultKeyName(text: string): VaultKeyName | null {
  const [, path, version] = (text.length <= VAULT_KEY_NAME_LENGTH_MAX && NAME.exec(text)) || [];
  if (path === undefined) return null;
  return version === undefined ? { path } : { path, version: Number(version) };
}

export const vaultKeyText = ({ path, version }: VaultKeyReference): string => `${path}@${version}`;

/** Reads a name with its version, and an Ed25519 public key; null if they are anything else. */
export function parseVaultKeyReference(nameText: string, keyText: string): VaultKeyReference | null {
  const name = parseVaultKeyName(nameText);
  const publicKey = parsePublicKey(keyText);
  if (name?.version === undefined || publicKey === null || keyTypeOf(publicKey) !== 'ed25519') return null;
  return { path: name.path, version: name.version, publicKey };
}
