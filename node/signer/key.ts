/** The key of a signer: in its file, or in a vault. */
import { VaultKey } from '../../client/vault/transit.ts';
import { Vault } from '../../client/vault/vault.ts';
import { asExternalKey, type ExternalKey } from '../../client/wallet/signing-key.ts';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import { loadKeyFile } from '../../server/key-file.ts';
import type { Environment } from '../home/config.ts';
import { validatorKeyPath } from '../home/keys.ts';
import type { Log } from '../log/log.ts';

export interface SignerKey extends ExternalKey {
  close(): void;
}

/**
 * Throws the faults of the key file, and those of a vault that do not pass by themselves. For one that is down or
 * sealed, the signer starts all the same, so that it can tell its node why it does not sign.
 */
export async function openSignerKey(home: string, environment: Environment, log: Log): Promise<SignerKey> {
  const found = loadKeyFile(validatorKeyPath(home));
  if ('secret' in found) return { ...asExternalKey(found), close() {} };
  const vault = new Vault({ environment, onWarning: ({ code, message, hint }) => log.warn({ code, hint }, message) });
  const key = new VaultSignerKey(new VaultKey(vault, found), log);
  try {
    await key.check();
  } catch (error) {
    if (error instanceof FaultError && vault.mayRecover(error)) return key;
    key.close();
    throw error;
  }
  return key;
}

/**
 * Asks the vault once for each signature. The waiting is the node's, which connects again and asks only for the votes
 * that still matter.
 */
class VaultSignerKey implements SignerKey {
  readonly publicKey: SignerKey['publicKey'];
  readonly #key: VaultKey;
  readonly #log: Log;
  readonly #closed = new AbortController();
  readonly #once = { timeoutMs: 0, signal: this.#closed.signal };
  #isChecked = false;
  #fault: Fault | null = null;

  constructor(key: VaultKey, log: Log) {
    this.publicKey = key.publicKey;
    this.#key = key;
    this.#log = log;
  }

  async check(): Promise<void> {
    await this.#key.check(this.#once).catch(error => this.#fail(error));
    this.#isChecked = true;
  }

  async sign(message: Uint8Array): Promise<Uint8Array> {
    if (!this.#isChecked) await this.check();
    const signature = await this.#key.sign(message, this.#once).catch(error => this.#fail(error));
    if (this.#fault !== null) this.#log.info({}, 'the vault signs again');
    this.#fault = null;
    return signature;
  }

  close(): void {
    this.#closed.abort();
    this.#key.vault.close();
  }

  /** Logs a fault once, however often the node asks. */
  #fail(error: unknown): never {
    if (error instanceof FaultError && error.code !== this.#fault?.code) {
      this.#fault = error;
      this.#log.warn({ code: error.code, hint: error.hint }, `no signatures at present: ${error.message}`);
    }
    throw error;
  }
}
