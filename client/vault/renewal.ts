/** Keeps a token alive: renews it whenever half of its remaining time has passed. */
import type { Fault } from '../../ledger/types/errors.ts';
import { objectOf } from '../rpc/untrusted-json.ts';
import type { Send } from './http.ts';

/** How soon a new token is noticed, and a failed renewal is repeated. */
const TICK_MS = 500;
/** The pause after the vault has denied a request about the token. Each one is an entry in its audit log. */
const DENIED_PAUSE_MS = 60_000;

export interface RenewalPorts {
  readonly send: Send;
  token(): string;
  /** Called at most once for a token. */
  onEnding(fault: Fault): void;
}

/** What is known about one token. */
interface Lease {
  readonly token: string;
  dueAt: number;
  /** The seconds that the vault has given it last; null until the vault has described it. */
  ttlSeconds: number | null;
  hasWarned: boolean;
}

export class TokenRenewal {
  readonly #ports: RenewalPorts;
  readonly #stopped = new AbortController();
  #timer: NodeJS.Timeout | null = null;
  #lease: Lease | null = null;

  constructor(ports: RenewalPorts) {
    this.#ports = ports;
  }

  /** Begins, unless it has begun. It keeps no process from ending. */
  start(): void {
    if (this.#timer === null) this.#schedule();
  }

  stop(): void {
    this.#stopped.abort();
    clearTimeout(this.#timer ?? undefined);
  }

  #schedule(): void {
    if (this.#stopped.signal.aborted) return;
    this.#timer = setTimeout(async () => {
      // Whoever needs a signature reports a vault that is down. This only has to try again.
      await this.#tick().catch(() => {});
      this.#schedule();
    }, TICK_MS).unref();
  }

  async #tick(): Promise<void> {
    const token = this.#ports.token();
    if (this.#lease?.token !== token) this.#lease = { token, dueAt: 0, ttlSeconds: null, hasWarned: false };
    const lease = this.#lease;
    if (performance.now() < lease.dueAt) return;
    const { signal } = this.#stopped;
    const isKnown = lease.ttlSeconds !== null;
    const call = isKnown ? { path: 'auth/token/renew-self', body: {} } : { path: 'auth/token/lookup-self' };
    const { status, json, reason } = await this.#ports.send({ ...call, signal }, token);
    if (status === 400 || status === 403) {
      lease.dueAt = performance.now() + DENIED_PAUSE_MS;
      this.#warn(lease, `the token cannot be renewed: ${reason}`);
    }
    const seconds = isKnown ? objectOf(json.auth).lease_duration : objectOf(json.data).ttl;
    if (status !== 200 || typeof seconds !== 'number') return;
    if (isKnown && seconds < lease.ttlSeconds!)
      this.#warn(lease, `the token reaches its maximum lifetime, and ends in ${seconds} s`);
    const isEndless = !isKnown && objectOf(json.data).expire_time === null;
    lease.ttlSeconds = seconds;
    lease.dueAt = isEndless ? Number.POSITIVE_INFINITY : performance.now() + (seconds * 1_000) / 2;
  }

  #warn(lease: Lease, message: string): void {
    if (lease.hasWarned) return;
    lease.hasWarned = true;
    this.#ports.onEnding({
      code: 'VAULT_TOKEN_ENDING',
      message,
      hint: 'use a periodic token with the policy of docs/vault.md, or have an agent rewrite VAULT_TOKEN_FILE in time',
    });
  }
}
