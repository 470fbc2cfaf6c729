/**
 * One invalid signature makes its whole batch fail, and refusing it by the cofactored rule takes long. So after one,
 * the signatures of its caller are judged by the strict rule for a while, each alone. That refuses no signature that
 * was made as RFC 8032 says.
 */
import type { Millis } from '../../ledger/types/ids.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';

export const SUSPECTED_MS = 2_000;

export class Suspects {
  /** In the order in which they end. */
  readonly #until = new Map<CallerId, Millis>();

  add(caller: CallerId): void {
    this.#until.delete(caller);
    this.#until.set(caller, performance.now() + SUSPECTED_MS);
  }

  has(caller: CallerId): boolean {
    if (this.#until.size === 0) return false;
    const now = performance.now();
    for (const [each, until] of this.#until) {
      if (until > now) break;
      this.#until.delete(each);
    }
    return this.#until.has(caller);
  }
}
