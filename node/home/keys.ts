/** The validator key of a home. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { publicKeyOf } from '#crypto';
import type { VaultOptions } from '../../client/vault/vault.ts';
import type { ExternalKey } from '../../client/wallet/signing-key.ts';
import type { VaultKeyReference } from '../../client/wallet/vault-reference.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { attempt, createKey, openKey, saveVaultKey } from '../../server/key-file.ts';
import { markUnused } from './key-use.ts';

export const validatorKeyPath = (home: string): string => join(home, 'keys', 'validator.key');

/**
 * Creates the validator key of a new home, and marks it in `data/` as never used. Throws the faults of
 * {@link createKey}.
 */
export function createValidatorKey(home: string): SecretKey {
  const path = validatorKeyPath(home);
  const key = createKey(path);
  try {
    attempt(path, 'KEY_FILE_UNWRITABLE', () => markUnused(join(home, 'data'), publicKeyOf(key)));
  } catch (error) {
    // Without the mark the key would count as one that has voted, and a second attempt would refuse to replace it.
    rmSync(path);
    throw error;
  }
  return key;
}

/**
 * Names a key in a vault as the validator key of a new home. `isUnused` must be true only if the vault has generated
 * it for this validator just now. Throws the faults of {@link createKey}.
 */
export function saveVaultValidatorKey(home: string, key: VaultKeyReference, isUnused: boolean): void {
  const path = validatorKeyPath(home);
  saveVaultKey(path, key);
  if (isUnused) attempt(path, 'KEY_FILE_UNWRITABLE', () => markUnused(join(home, 'data'), key.publicKey));
}

/**
 * Returns the validator key of a home for proofs of possession, whether it is in its file or in a vault. It signs
 * anything: votes must go through the node or its signer. Throws the faults of {@link openKey}.
 */
export const openValidatorKey = (home: string, options?: VaultOptions): ExternalKey =>
  openKey(validatorKeyPath(home), options);
