/** Rate limits: token buckets, alone or one for each key. A token stands for a call, a number of bytes or a ms. */
import type { Millis } from '../../ledger/types/ids.ts';
import { BoundedMap } from '../../ledger/types/support/bounded-map.ts';
import type { CallerId } from './caller.ts';
import { FairQueue } from './fair-queue.ts';

/** The shortest wait for a token. A timer for each message would cost more than the message. */
export const WAIT_MS_MIN = 10;

export interface Rate {
  /** Tokens that are added in a second. Read at each use, so it may be a getter. */
  readonly perSecond: number;
  /** Tokens that a bucket holds at most, and at first. */
  readonly burst: number;
  /** A bucket that pays for everything as well, and that others may share. */
  readonly parent?: TokenBucket | undefined;
  /** How many may wait for a token: see `sizeMax` of {@link FairQueue}. */
  readonly waitingMax?: number;
}

/** Called when a token is there for the waiter, or with false if too many wait. */
type Resume = (hasTurn: boolean) => void;

const monotonic = (): Millis => performance.now();
const refuse = (resume: Resume): void => resume(false);

/** Refills at a steady rate. It can be overdrawn, so that a large cost passes once and delays what follows. */
export class TokenBucket {
  readonly #rate: Rate;
  readonly #now: () => Millis;
  #tokens: number;
  #refilledAt: Millis;
  /** null while nobody waits. If they polled instead, the one that was served last would get nearly everything. */
  #waiting: FairQueue<Resume> | null = null;
  /** Whether a waiter is being resumed, and has not taken its tokens yet. */
  #isResuming = false;

  constructor(rate: Rate, now: () => Millis = monotonic) {
    this.#rate = rate;
    this.#now = now;
    this.#tokens = rate.burst;
    this.#refilledAt = now();
  }

  /** The tokens that both this bucket and its parent have now. Negative while one is in debt. */
  left(): number {
    const { parent } = this.#rate;
    return parent ? Math.min(this.#refill(), parent.left()) : this.#refill();
  }

  /** Removes tokens, even if fewer are left. It reads no clock: they count as spent at the last {@link left}. */
  take(cost: number): void {
    this.#isResuming = false;
    this.#tokens -= cost;
    this.#rate.parent?.take(cost);
  }

  /** How long it takes until {@link left} is at least `tokens`; 0 if it is. */
  msUntil(tokens: number): Millis {
    const { perSecond, parent } = this.#rate;
    return Math.max(((tokens - this.#refill()) * 1_000) / perSecond, parent?.msUntil(tokens) ?? 0);
  }

  /** Whether a whole token is left, and nobody else waits for it. */
  hasToken(): boolean {
    return this.left() >= 1 && (this.#waiting === null || this.#isResuming);
  }

  /** Takes one token if {@link hasToken}. */
  tryTake(): boolean {
    const hasToken = this.hasToken();
    if (hasToken) this.take(1);
    return hasToken;
  }

  /** Takes `cost` and returns 0, unless the bucket is empty. Then it returns the whole ms until the next token. */
  admit(cost: number): Millis {
    if (this.left() <= 0) return Math.ceil(this.msUntil(1));
    this.take(cost);
    return 0;
  }

  /** Takes the cost of what has been done already. Returns for how many whole ms the bucket is in debt. */
  borrow(cost: number): Millis {
    this.left();
    this.take(cost);
    return Math.ceil(this.msUntil(0));
  }

  /** Calls `resume` when it is its turn for a token, which it must take at once if it still wants it. */
  wait(resume: Resume, caller?: CallerId): void {
    if (this.#waiting === null) {
      this.#waiting = new FairQueue({ sizeMax: this.#rate.waitingMax, onDrop: refuse });
      this.#serveLater();
    }
    this.#waiting.push(caller, resume);
  }

  /** Whether a new bucket would be the same. */
  isIdle(): boolean {
    return this.#waiting === null && this.#refill() >= this.#rate.burst;
  }

  #refill(): number {
    const now = this.#now();
    this.#tokens = Math.min(this.#rate.burst, this.#tokens + ((now - this.#refilledAt) * this.#rate.perSecond) / 1_000);
    this.#refilledAt = now;
    return this.#tokens;
  }

  #serveLater(): void {
    setTimeout(() => this.#serve(), Math.max(WAIT_MS_MIN, Math.ceil(this.msUntil(1)))).unref();
  }

  #serve(): void {
    const waiting = this.#waiting!;
    while (waiting.size > 0 && this.left() >= 1) {
      this.#isResuming = true;
      waiting.shift()!(true);
      this.#isResuming = false;
    }
    if (waiting.size > 0) this.#serveLater();
    else this.#waiting = null;
  }
}

export interface LimiterOptions {
  readonly now?: () => Millis;
  /** Beyond it, the oldest key is forgotten, and starts again with a full bucket. Without it, call `prune`. */
  readonly keysMax?: number;
}

/** A token bucket for each key, all with the same rate. A bucket outlasts the connections of its key. */
export class Limiter<Key = CallerId> {
  readonly #rate: Rate;
  readonly #now: () => Millis;
  readonly #buckets: BoundedMap<Key, TokenBucket>;

  constructor(rate: Rate, { now = monotonic, keysMax = Number.POSITIVE_INFINITY }: LimiterOptions = {}) {
    this.#rate = rate;
    this.#now = now;
    this.#buckets = new BoundedMap(keysMax);
  }

  /** How many keys have a bucket. */
  get size(): number {
    return this.#buckets.size;
  }

  /** The bucket of a key, for use in this tick. */
  of(key: Key): TokenBucket {
    let bucket = this.#buckets.get(key);
    if (bucket === undefined) {
      bucket = new TokenBucket(this.#rate, this.#now);
      this.#buckets.set(key, bucket);
    }
    return bucket;
  }

  /** How long it takes until the key is out of debt; 0 if it is. */
  debtMs(key: Key): Millis {
    return this.#buckets.get(key)?.msUntil(0) ?? 0;
  }

  /** Forgets the buckets that are idle. */
  prune(): void {
    for (const [key, bucket] of this.#buckets) if (bucket.isIdle()) this.#buckets.delete(key);
  }
}
