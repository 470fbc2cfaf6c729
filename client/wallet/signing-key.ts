/** Keys that sign: with a secret in this process, or elsewhere, such as in a vault. */

import { publicKeyOf, sign } from '#crypto';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import type { Address } from '../../ledger/types/address.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { err, type Fault, FaultError, type Result } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';

/** How long to wait for a key that cannot sign at present. */
export interface Waiting {
  readonly timeoutMs?: number | undefined;
  /** Ends the wait, which then rejects with the reason of the signal. */
  readonly signal?: AbortSignal | undefined;
}

/** A key whose secret this process does not have. */
export interface ExternalKey {
  readonly publicKey: PublicKey;
  /** Resolves with a valid signature, or rejects with a `FaultError`. */
  sign(message: Bytes, waiting?: Waiting): Promise<Bytes>;
}

export type SigningKey = SecretKey | ExternalKey;

/** An account, and a key that signs for it. Every wallet is one. */
export interface Signatory<K extends SigningKey = SigningKey> {
  readonly address: Address;
  readonly key: K;
}

/** What a key of the type `K` has signed: at once with a secret key, and as a promise with an external one. */
export type Signed<K extends SigningKey, T> = K extends SecretKey ? T : Promise<T>;

export const publicKeyFor = (key: SigningKey): PublicKey => ('secret' in key ? publicKeyOf(key) : key.publicKey);

/** Signs `message`, and returns what `use` makes of the signature. */
export function withSignatureOf<K extends SigningKey, T>(
  key: K,
  message: Bytes,
  use: (signature: Bytes) => T,
): Signed<K, T> {
  const given: SigningKey = key;
  return ('secret' in given ? use(sign(given, message)) : given.sign(message).then(use)) as Signed<K, T>;
}

/** Gives a secret key the interface of an external one. */
export const asExternalKey = (key: SecretKey): ExternalKey => ({
  publicKey: publicKeyOf(key),
  sign: async message => sign(key, message),
});

/** Returns the same key, which is waited for only as long as `waiting` says. */
export const waitingAtMost = (key: SigningKey, waiting: Waiting): SigningKey =>
  'secret' in key ? key : { publicKey: key.publicKey, sign: message => key.sign(message, waiting) };

/** For a `catch`: returns the fault of a vault that has not signed, and throws any other error again. */
export function asVaultFault(error: unknown): Result<never, Fault> {
  if (error instanceof FaultError && error.code.startsWith('VAULT_')) return err(error.toJSON());
  throw error;
}
