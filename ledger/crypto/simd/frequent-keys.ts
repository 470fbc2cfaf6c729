/**
 * Decides which ed25519 keys have tables (`ed25519.ts`). The number of places is limited. Once all are taken, a
 * key gives up its place only if it was not used for a whole round of offers: the clock algorithm (Corbató, "A paging
 * experiment with the Multics system", 1968). So keys that sign often keep their tables, however many others sign now
 * and then, and more frequent keys than there are places do not displace each other.
 */
import type { PublicKey } from '../../types/ids.ts';

export interface FrequentKeys<T> {
  /** Returns the tables of a key, or null if it has none. Counts as a use. */
  use(key: PublicKey): T | null;
  /**
   * Offers a key that has signed often. If there is a place for it, calls `make` with its number, below `places`. The
   * tables that were in this place are gone, unless `make` returns null because the key must not have any.
   */
  offer(key: PublicKey, make: (place: number) => T | null): void;
}

interface Holder<T> {
  readonly key: PublicKey;
  readonly tables: T;
  /** Whether the key was used since the hand last passed its place. */
  isUsed: boolean;
}

export function createFrequentKeys<T>(places: number): FrequentKeys<T> {
  const byKey = new Map<PublicKey, Holder<T>>();
  const byPlace: (Holder<T> | undefined)[] = new Array(places).fill(undefined);
  let hand = 0;

  return {
    use(key) {
      const holder = byKey.get(key);
      if (holder === undefined) return null;
      holder.isUsed = true;
      return holder.tables;
    },
    offer(key, make) {
      if (byKey.has(key)) return;
      const place = hand;
      hand = (hand + 1) % places;
      const former = byPlace[place];
      if (former?.isUsed) {
        former.isUsed = false;
        return;
      }
      const tables = make(place);
      if (tables === null) return;
      if (former !== undefined) byKey.delete(former.key);
      const holder = { key, tables, isUsed: true };
      byPlace[place] = holder;
      byKey.set(key, holder);
    },
  };
}

/**
 * Returns a function that counts a signature. It returns true if the key has reached `threshold`, and begins anew.
 *
 * It finds the keys that sign often among any number of others, in bounded memory (Misra and Gries, "Finding repeated
 * elements", 1982). A new key that does not fit takes one from every count, and counts of zero are dropped. So a count
 * is never too high, and loses at most one in `keysMax` signatures of other keys.
 */
export function createSignatureCounter(keysMax: number, threshold: number): (key: PublicKey) => boolean {
  let counts = new Map<PublicKey, number>();

  function decrementAll(): void {
    const rest = new Map<PublicKey, number>();
    counts.forEach((count, key) => {
      if (count > 1) rest.set(key, count - 1);
    });
    counts = rest;
  }

  return key => {
    const count = (counts.get(key) ?? 0) + 1;
    if (count === threshold) counts.delete(key);
    else if (count > 1 || counts.size < keysMax) counts.set(key, count);
    else decrementAll();
    return count === threshold;
  };
}
