import type { CallerId } from './caller.ts';

/**
 * Shares a limited resource among callers. While some of it is free, a caller may take any amount. Once all of it is in
 * use, a caller with less than an equal share still gets up to that share, so that nobody can lock the others out by
 * taking everything.
 *
 * The total may therefore exceed the limit: by a half with the second caller, by a third more with the next, and up to
 * eight times the limit with a thousand callers.
 */
export class Quota {
  readonly #used = new Map<CallerId, number>();
  #total = 0;

  get total(): number {
    return this.#total;
  }

  /** How many callers use some of the resource. */
  get callers(): number {
    return this.#used.size;
  }

  usedBy(caller: CallerId): number {
    return this.#used.get(caller) ?? 0;
  }

  /** What `caller` has left of an equal share of `max`. Negative if it uses more. */
  shareLeft(caller: CallerId, max: number): number {
    return max / (this.callers + (this.#used.has(caller) ? 0 : 1)) - this.usedBy(caller);
  }

  /** How much more `caller` may take of a resource limited to `max`: `Infinity` while any of it is free. */
  availableTo(caller: CallerId, max: number): number {
    return this.#total < max ? Number.POSITIVE_INFINITY : Math.max(0, Math.floor(this.shareLeft(caller, max)));
  }

  /** How much of `max` is left for a caller that uses nothing yet: the free part, and at least an equal share. */
  availableToNewcomer(max: number): number {
    return Math.max(max - this.#total, max / (this.callers + 1));
  }

  /** Adds `count` to the caller's usage. A negative `count` releases. */
  add(caller: CallerId, count: number): void {
    this.#total += count;
    const used = this.usedBy(caller) + count;
    if (used > 0) this.#used.set(caller, used);
    else this.#used.delete(caller);
  }
}
