/** A client of Vault or OpenBao, which waits for a vault that is down or sealed and keeps its token alive. */
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import { backoffMs, pause } from '../rpc/timer.ts';
import type { Waiting } from '../wallet/signing-key.ts';
import { type Call, connectVault, type Reply, type Send } from './http.ts';
import { TokenRenewal } from './renewal.ts';
import { type Environment, readVaultSettings, type VaultSettings } from './settings.ts';

const TIMEOUT_MS = 60_000;
const PAUSE_MS_FIRST = 100;
const PAUSE_MS_MAX = 1_000;
/** A standby of OpenBao answers from its own copy. So it may lack a key, a token or a policy that is this new. */
export const LAG_MS = 2_000;
/** Faults that such a standby causes, or a certificate whose file has only just been replaced. */
const FAULTS_OF_LAG: readonly string[] = ['VAULT_DENIED', 'VAULT_TOKEN_INVALID', 'VAULT_TLS'];

export interface VaultOptions {
  /** Has `VAULT_ADDR` and the other variables of docs/vault.md; `process.env` by default. */
  readonly environment?: Environment | undefined;
  /** Called when a wait for the vault begins, and whenever its reason changes. */
  readonly onWait?: (fault: Fault) => void;
  /** Called for what does not prevent signatures yet, such as a token that is going to end. */
  readonly onWarning?: (fault: Fault) => void;
}

export const isMissing = ({ status, reason }: Reply): boolean => status === 404 || reason.includes('key not found');

export class Vault {
  readonly #options: VaultOptions;
  readonly #settings: VaultSettings;
  readonly #send: Send;
  readonly #renewal: TokenRenewal;
  readonly #closed = new AbortController();
  /** Many requests may wait at once for the same reason. */
  #reportedWait: string | null = null;

  /** Sends nothing yet. Throws a {@link FaultError} with the code VAULT_SETTINGS or VAULT_PLAIN_HTTP. */
  constructor(options: VaultOptions = {}) {
    this.#options = options;
    this.#settings = readVaultSettings(options.environment ?? process.env);
    this.#send = connectVault(this.#settings, {
      signal: this.#closed.signal,
      onFault: error => this.warn((error as FaultError).toJSON()),
    });
    const { token } = this.#settings;
    this.#renewal = new TokenRenewal({ send: this.#send, token, onEnding: fault => this.warn(fault) });
  }

  get address(): string {
    return this.#settings.address.origin;
  }

  /**
   * Returns the reply to a request that may be repeated. While the vault {@link mayRecover}, it waits, for a minute by
   * default. Then, and for a fault that concerns any request, it rejects with a {@link FaultError}. It asks again for
   * `missingMs` while the key is missing.
   */
  async request(
    call: Omit<Call, 'signal'>,
    { timeoutMs = TIMEOUT_MS, signal }: Waiting = {},
    missingMs: number = 0,
  ): Promise<Reply> {
    const began = performance.now();
    const leftOf = (ms: number): number => began + Math.min(ms, timeoutMs) - performance.now();
    for (let pauses = 0; ; pauses++) {
      let leftMs: number;
      try {
        const reply = await this.#attempt({ ...call, signal });
        leftMs = isMissing(reply) ? leftOf(missingMs) : 0;
        if (leftMs <= 0) return reply;
      } catch (error) {
        if (signal?.aborted || !(error instanceof FaultError)) throw error;
        const mayRecover = this.mayRecover(error);
        leftMs = leftOf(mayRecover ? timeoutMs : FAULTS_OF_LAG.includes(error.code) ? LAG_MS : 0);
        if (leftMs <= 0) throw error;
        if (mayRecover) this.#reportWait(error);
      }
      await pause(Math.min(backoffMs(pauses, PAUSE_MS_FIRST, PAUSE_MS_MAX), leftMs), signal);
    }
  }

  #reportWait(error: FaultError): void {
    if (this.#reportedWait !== error.message) this.#options.onWait?.(error.toJSON());
    this.#reportedWait = error.message;
  }

  /** Whether a fault can pass while this process runs. An agent gets its token only after the vault is unsealed. */
  mayRecover({ code }: Fault): boolean {
    if (code === 'VAULT_TOKEN_MISSING' || code === 'VAULT_TOKEN_INVALID') return this.#settings.hasTokenFile;
    return ['VAULT_UNREACHABLE', 'VAULT_SEALED', 'VAULT_UNAVAILABLE'].includes(code);
  }

  warn(fault: Fault): void {
    this.#options.onWarning?.(fault);
  }

  /** Ends the renewal of the token, and stops following the files. A process can end without it. */
  close(): void {
    this.#renewal.stop();
    this.#closed.abort();
  }

  async #attempt(call: Call): Promise<Reply> {
    const token = this.#settings.token();
    const reply = await this.#send(call, token);
    if (reply.status === 403) throw new FaultError(await this.#denial(call, token));
    const fault = serverFault(this.address, reply);
    if (fault !== null) throw new FaultError(fault);
    this.#reportedWait = null;
    await this.#renewal.start();
    return reply;
  }

  /** Not every version of the vault tells a token that has ended from one that lacks a right, so this asks it. */
  async #denial({ path, body, signal }: Call, token: string): Promise<Fault> {
    const own = await this.#send({ path: 'auth/token/lookup-self', signal }, token);
    if (own.status !== 403)
      return (
        serverFault(this.address, own) ?? {
          code: 'VAULT_DENIED',
          message: `the token may not ${body ? 'update' : 'read'} ${path} in the vault at ${this.address}`,
          hint: 'check the name of the key, and that the token has the policy of docs/vault.md for this key; creating a key needs the token of an administrator',
        }
      );
    return {
      code: 'VAULT_TOKEN_INVALID',
      message: `the vault at ${this.address} does not accept the token`,
      hint: 'it may have expired: get a new one, and check VAULT_NAMESPACE',
    };
  }
}

/** The transit engine answers these mistakes of the caller with the status 500. */
export const isVersionRefused = ({ reason }: Reply): boolean => reason.includes('requested version');

/** Returns the fault of a reply that says nothing about the request itself; null for any other. */
function serverFault(address: string, reply: Reply): Fault | null {
  const { status, reason } = reply;
  // A standby sends this while it cannot forward, as between the failure of the active server and the next election.
  if (status === 307)
    return {
      code: 'VAULT_UNAVAILABLE',
      message: `the vault at ${address} is a standby that does not reach the active server, and redirects the request`,
      hint: 'if that lasts, repair the forwarding between the servers, or set VAULT_ADDR to the active one or its load balancer',
    };
  if (status >= 300 && status < 400)
    return {
      code: 'VAULT_REDIRECT',
      message: `the vault at ${address} redirects the request, and the token is sent to no other address`,
      hint: 'set VAULT_ADDR to the address that the vault or its proxy redirects to',
    };
  if (status === 503 && /\bsealed\b/.test(reason))
    return { code: 'VAULT_SEALED', message: `the vault at ${address} is sealed`, hint: 'have its operators unseal it' };
  // 412: a replica is behind. 429: a quota is used up.
  if ((status >= 500 && !isVersionRefused(reply)) || status === 412 || status === 429)
    return {
      code: 'VAULT_UNAVAILABLE',
      message: `the vault at ${address} cannot serve requests at present: ${reason || `status ${status}`}`,
      hint: 'see the log of the vault',
    };
  return null;
}
