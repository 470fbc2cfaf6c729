/** A map that keeps the `sizeMax` entries that were set last. */
export class BoundedMap<K, V> {
  readonly #entries = new Map<K, V>();
  readonly #sizeMax: number;
  /**
   * Continues after the entry that was evicted last: a new iterator would step over all evicted ones again. Dropped
   * with each deletion, as an iterator that rests keeps every outdated table of the map in memory.
   */
  #oldest: Iterator<[K, V]> | null = null;

  constructor(sizeMax: number) {
    this.#sizeMax = sizeMax;
  }

  get size(): number {
    return this.#entries.size;
  }

  get(key: K): V | undefined {
    return this.#entries.get(key);
  }

  /** Sets the newest entry. Returns the oldest one if that had to be evicted. */
  set(key: K, value: V): readonly [K, V] | null {
    this.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size <= this.#sizeMax) return null;
    this.#oldest ??= this.#entries.entries();
    const oldest: [K, V] = this.#oldest.next().value;
    this.#entries.delete(oldest[0]);
    return oldest;
  }

  delete(key: K): void {
    if (this.#entries.delete(key)) this.#oldest = null;
  }

  [Symbol.iterator](): Iterator<[K, V]> {
    return this.#entries.entries();
  }
}
