/** Receives the keep-alives of this gateway's leases, and ends the leases of clients and of gateways that have failed. */

import { randomBytes } from 'node:crypto';
import { fetchEntry } from '../../../../client/reading/state-reader.ts';
import type { Hash, Millis } from '../../../../ledger/types/ids.ts';
import { adopt, expire, grant, renew, revoke } from '../../rules/leases.ts';
import type { KeeperId, Lease, LeaseId } from '../../rules/records.ts';
import { GRACE_MS, guaranteedUntil, keepers } from '../../rules/state.ts';
import type { Namespace } from './namespace.ts';
import type { Outcome, SendOptions } from './writer.ts';

const TICK_MS = 100;
const RETRY_MS = 500;
/** Between renewals. Two gateways together then make less than a transaction a second, unless leases are very short. */
const RENEWAL_MS_MAX = 2_100;

/** Positive, as a signed number of 64 bits. */
export function randomId(): string {
  const bytes = randomBytes(8);
  bytes[0] = (bytes[0]! & 0x7f) | 0x10;
  return bytes.toString('hex');
}

/** What only this gateway knows of a lease. Times are those of `performance.now()`. */
interface Timing {
  /** For a lease of this keeper: when its client has been silent for too long. */
  deadline: number;
  /** When the request was sent that gave it to this keeper. */
  confirmed: number;
  isExpiring: boolean;
  retryAt: number;
}

export class Keeper {
  readonly id: KeeperId = randomId();
  readonly #namespace: Namespace;
  readonly #lockDelayMs: number;
  /** A lease that changes is a new object, and so starts anew. */
  readonly #timings = new WeakMap<Lease, Timing>();
  readonly #others: OtherKeepers;
  #renewal: (PromiseWithResolvers<void> & { dueAt: number }) | null = null;
  #lastSent = Number.NEGATIVE_INFINITY;
  /** When the last renewal that has succeeded was sent. */
  #confirmed = Number.NEGATIVE_INFINITY;
  #lastTick = performance.now();

  constructor(namespace: Namespace, lockDelayMs: number) {
    this.#namespace = namespace;
    this.#lockDelayMs = lockDelayMs;
    this.#others = new OtherKeepers(namespace);
    namespace.every(TICK_MS, () => this.#tick());
  }

  /** Null if the lease has ended. */
  lease(id: LeaseId): Lease | null {
    const lease = this.#namespace.replica.leases.get(id);
    return lease?.freedAt === null && !this.#timingOf(lease).isExpiring ? lease : null;
  }

  keeps(lease: Lease | null): boolean {
    return lease?.keeper === this.id && lease.member === this.#namespace.member;
  }

  /** Of the lease of another keeper, only the most that is left is known. */
  remainingMs(lease: Lease): number {
    return Math.max(
      0,
      Math.min(lease.ttlMs, this.keeps(lease) ? this.#timingOf(lease).deadline - performance.now() : lease.ttlMs),
    );
  }

  grant(id: LeaseId, ttlMs: number, secret: Hash | null): Promise<Outcome> {
    const terms = { id, keeper: this.id, ttlMs, lockDelayMs: this.#lockDelayMs, secret };
    return this.#acquire(id, 0, () => this.#namespace.send(grant, terms));
  }

  /** The former keeper may confirm keep-alives for a little longer, so the first deadline is later by that. */
  adopt(id: LeaseId, options?: SendOptions): Promise<Outcome> {
    const lease = this.lease(id);
    if (this.keeps(lease)) this.#touch(lease!);
    return this.#acquire(id, GRACE_MS, () => this.#namespace.send(adopt, { id, keeper: this.id }, options));
  }

  async revoke(
    id: LeaseId,
    { isOnlyIfKept, ...options }: SendOptions & { readonly isOnlyIfKept?: true } = {},
  ): Promise<Outcome> {
    const namespace = this.#namespace;
    let outcome = await namespace.send(revoke, { id, keeper: isOnlyIfKept ? this.id : null }, options);
    // A lease with many keys takes several requests.
    while (outcome.decline === null && namespace.replica.leases.get(id)?.freedAt)
      outcome = { ...(await namespace.send(expire, { id, keeper: this.id })), decline: null };
    return outcome;
  }

  /**
   * Resolves to whether this keeper has the lease, once nobody else can end it for its time to live less `slack`, a
   * share of that time. Does not wait if the last renewal was recent enough.
   */
  async keepAlive(id: LeaseId, slack = 0): Promise<boolean> {
    const arrived = performance.now();
    for (;;) {
      const lease = this.lease(id);
      if (lease === null || !this.keeps(lease)) return false;
      const confirmed = Math.max(this.#confirmed, this.#touch(lease).confirmed);
      if (confirmed + GRACE_MS + slack * lease.ttlMs >= arrived) return true;
      await this.#nextRenewal(lease);
    }
  }

  async #acquire(id: LeaseId, extraMs: number, send: () => Promise<Outcome>): Promise<Outcome> {
    const confirmed = performance.now();
    const outcome = await send();
    const lease = this.lease(id);
    if (lease !== null && outcome.decline === null)
      Object.assign(this.#timingOf(lease), { confirmed, deadline: performance.now() + lease.ttlMs + extraMs });
    return outcome;
  }

  #timingOf(lease: Lease): Timing {
    let timing = this.#timings.get(lease);
    if (timing === undefined) {
      const deadline = performance.now() + lease.ttlMs + GRACE_MS;
      timing = { deadline, confirmed: Number.NEGATIVE_INFINITY, isExpiring: false, retryAt: 0 };
      this.#timings.set(lease, timing);
    }
    return timing;
  }

  #touch(lease: Lease): Timing {
    const timing = this.#timingOf(lease);
    timing.deadline = Math.max(timing.deadline, performance.now() + lease.ttlMs);
    return timing;
  }

  #nextRenewal({ ttlMs }: Lease): Promise<void> {
    const dueAt = this.#lastSent + Math.min(Math.max(ttlMs / 2, GRACE_MS), RENEWAL_MS_MAX);
    this.#renewal ??= { ...Promise.withResolvers<void>(), dueAt };
    const { promise } = this.#renewal;
    if (this.#renewal.dueAt !== Number.POSITIVE_INFINITY) this.#renewal.dueAt = Math.min(this.#renewal.dueAt, dueAt);
    this.#renewIfDue();
    return promise;
  }

  #renewIfDue(): void {
    const renewal = this.#renewal;
    const now = performance.now();
    if (renewal === null || now < renewal.dueAt) return;
    renewal.dueAt = Number.POSITIVE_INFINITY;
    this.#lastSent = now;
    this.#namespace
      .send(renew, { keeper: this.id }, { isUrgent: true })
      .finally(() => {
        this.#renewal = null;
      })
      .then(() => {
        this.#confirmed = now;
        renewal.resolve();
      }, renewal.reject);
  }

  #tick(): void {
    const now = performance.now();
    const last = this.#lastTick;
    const time = this.#namespace.follower.now();
    this.#lastTick = now;
    this.#renewIfDue();
    // After a stall of this process, read the keep-alives that have come meanwhile first.
    if (now - last > 3 * TICK_MS) return;
    for (const [id, lease] of this.#namespace.replica.leases) {
      const timing = this.#timingOf(lease);
      const isOwn = this.keeps(lease);
      if (now < timing.retryAt) continue;
      const isDue =
        lease.freedAt !== null
          ? time >= lease.freedAt
          : isOwn
            ? now > timing.deadline
            : this.#others.hasAbandoned(lease, time);
      if (isDue) this.#expire(id, timing, isOwn);
    }
  }

  #expire(id: LeaseId, timing: Timing, isOwn: boolean): void {
    Object.assign(timing, { isExpiring: isOwn, retryAt: Number.POSITIVE_INFINITY });
    const retry = (): void => {
      timing.retryAt = performance.now() + RETRY_MS;
    };
    this.#namespace.send(expire, { id, keeper: this.id }, { isUrgent: true }).then(retry, retry);
  }
}

const KNOWN_MAX = 10_000;

interface Known {
  renewed: Millis;
  /** When that was looked up. */
  asOf: Millis;
  isFetching: boolean;
}

/** Finds the leases of gateways that have failed. Renewals are not in the log, so they are looked up when one is due. */
class OtherKeepers {
  readonly #namespace: Namespace;
  readonly #known = new Map<string, Known>();

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
  }

  /** False while the answer is being fetched: ask again. */
  hasAbandoned(lease: Lease, time: Millis): boolean {
    const name = lease.keeper + lease.member;
    const known = this.#known.get(name) ?? { renewed: 0, asOf: 0, isFetching: false };
    const until = guaranteedUntil(lease, known.renewed);
    if (time <= until) return false;
    if (!known.isFetching) {
      if (this.#known.size >= KNOWN_MAX) this.#known.clear();
      this.#known.set(name, known);
      void this.#fetch(lease, known, time);
    }
    return known.asOf > until;
  }

  async #fetch({ member, keeper }: Lease, known: Known, time: Millis): Promise<void> {
    const { rpc, name } = this.#namespace;
    known.isFetching = true;
    // The follower reports a node that does not answer.
    const found = await fetchEntry(rpc, keepers, name, member, keeper).catch(() => null);
    Object.assign(known, { isFetching: false }, found && { renewed: found.renewed, asOf: time });
  }
}
