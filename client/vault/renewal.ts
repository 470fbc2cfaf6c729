/** Keeps a token alive: renews it whenever half of the time that it was given has passed. */
import type { Fault } from '../../ledger/types/errors.ts';
import { objectOf } from '../rpc/untrusted-json.ts';
import type { Call, Reply, Send } from './http.ts';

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
  #firstRound: Promise<void> | null = null;
  #lease: Lease | null = null;

  constructor(ports: RenewalPorts) {
    this.#ports = ports;
  }

  /**
   * Begins, unless it has begun. Resolves after the first attempt, which is the only one that a short command has time
   * for. The later ones keep no process from ending.
   */
  start(): Promise<void> {
    this.#firstRound ??= this.#round();
    return this.#firstRound;
  }

  stop(): void {
    this.#stopped.abort();
    clearTimeout(this.#timer ?? undefined);
  }

  async #round(): Promise<void> {
    // Whoever needs a signature reports a vault that is down. This only has to try again.
    await this.#tick().catch(() => {});
    if (!this.#stopped.signal.aborted) this.#timer = setTimeout(() => this.#round(), TICK_MS).unref();
  }

  async #tick(): Promise<void> {
    const token = this.#ports.token();
    if (this.#lease?.token !== token) this.#lease = { token, dueAt: 0, ttlSeconds: null, hasWarned: false };
    const lease = this.#lease;
    if (lease.ttlSeconds === null && performance.now() >= lease.dueAt) await this.#lookUp(lease);
    if (lease.ttlSeconds !== null && performance.now() >= lease.dueAt) await this.#renew(lease, lease.ttlSeconds);
  }

  async #lookUp(lease: Lease): Promise<void> {
    const { data } = await this.#ask(lease, { path: 'auth/token/lookup-self' });
    const { ttl, creation_ttl: given, expire_time: end } = objectOf(data);
    if (typeof ttl !== 'number' || typeof given !== 'number') return;
    lease.ttlSeconds = given;
    lease.dueAt = end === null ? Number.POSITIVE_INFINITY : performance.now() + (ttl - given / 2) * 1_000;
  }

  async #renew(lease: Lease, earlierSeconds: number): Promise<void> {
    const { auth } = await this.#ask(lease, { path: 'auth/token/renew-self', body: {} });
    const seconds = objectOf(auth).lease_duration;
    if (typeof seconds !== 'number') return;
    if (seconds < earlierSeconds) this.#warn(lease, `the token reaches its maximum lifetime, and ends in ${seconds} s`);
    lease.ttlSeconds = seconds;
    lease.dueAt = performance.now() + (seconds * 1_000) / 2;
  }

  /** Returns an empty answer if the request has failed. */
  async #ask(lease: Lease, call: Call): Promise<Reply['json']> {
    const { status, json, reason } = await this.#ports.send({ ...call, signal: this.#stopped.signal }, lease.token);
    if (status === 400 || status === 403) {
      lease.dueAt = performance.now() + DENIED_PAUSE_MS;
      this.#warn(lease, `the token cannot be renewed: ${reason}`);
    }
    return status === 200 ? json : {};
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
