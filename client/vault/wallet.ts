/** Wallets whose key is in a vault. */
import { accountAddress } from '../../ledger/crypto/keys.ts';
import type { Address } from '../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { formatVaultKeyFile, parseKeyFile } from '../wallet/key-file.ts';
import type { Signatory } from '../wallet/signing-key.ts';
import { VaultKey } from './transit.ts';
import type { Vault } from './vault.ts';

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
