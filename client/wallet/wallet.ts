/** Wallets: a key that signs for one account, and how it can be restored. */
import { publicKeyOf } from '#crypto';
import { accountAddress } from '../../ledger/crypto/keys.ts';
import type { KeyType, SecretKey } from '../../ledger/crypto/port.ts';
import type { Address } from '../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { deriveKey, isSecretKey, walletPath } from './derivation.ts';
import { mnemonicSeed, parseMnemonic } from './mnemonic.ts';

/** What a wallet can be restored from: a mnemonic and a derivation path, or only the key itself. */
export type Origin =
  { readonly type: 'mnemonic'; readonly words: string; readonly path: string } | { readonly type: 'imported' };

export interface Wallet {
  /**
   * The account that the key signs for. It differs from the address of the key if the account was created with other
   * keys: an address stays the same when its keys are replaced.
   */
  readonly address: Address;
  readonly publicKey: PublicKey;
  readonly key: SecretKey;
  readonly origin: Origin;
}

/** Options for creating a wallet. */
export interface WalletOptions {
  /** `ed25519` by default. */
  readonly type?: KeyType;
  /** Derivation path; {@link walletPath} of account 0 by default. */
  readonly path?: string;
  /** The account that the key signs for; the account of this key alone by default. */
  readonly address?: Address;
}

/** Restores a wallet from its mnemonic. Returns the same faults as `parseMnemonic` and `parsePath`. */
export async function walletFromMnemonic(text: string, options: WalletOptions = {}): Promise<Result<Wallet, Fault>> {
  const words = parseMnemonic(text);
  if (!words.ok) return words;
  const path = options.path ?? walletPath(0);
  const derived = deriveKey(options.type ?? 'ed25519', await mnemonicSeed(words.value), path);
  if (!derived.ok) return derived;
  const { type, secret } = derived.value;
  return ok(walletOf({ type, secret }, { type: 'mnemonic', words: words.value, path }, options.address));
}

/** Creates a wallet for an existing key. Returns the fault SECRET_KEY_INVALID if it is not a valid key of its type. */
export function walletFromSecret(key: SecretKey, address?: Address): Result<Wallet, Fault> {
  if (isSecretKey(key)) return ok(walletOf(key, { type: 'imported' }, address));
  return err({
    code: 'SECRET_KEY_INVALID',
    message: `this is not a valid ${key.type} secret key`,
    hint:
      'a secret key is 32 bytes, 64 hex digits, ' +
      'and for p256 and secp256k1 neither 0 nor above the order of the curve',
  });
}

function walletOf(key: SecretKey, origin: Origin, address: Address | undefined): Wallet {
  const publicKey = publicKeyOf(key);
  return { address: address ?? accountAddress(1, [publicKey]), publicKey, key, origin };
}
