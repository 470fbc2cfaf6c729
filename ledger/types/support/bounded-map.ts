/** A map that keeps the `sizeMax` entries that were set last. */
export class BoundedMap<K, V> extends Map<K, V> {
  readonly #sizeMax: number;
  /**
   * Continues after the entry that was evicted last: a new iterator would step over all evicted ones again. Dropped
   * with each deletion, as an iterator that rests keeps every outdated table of the map in memory.
   */
  #oldest: Iterator<[K, V]> | null = null;

  constructor(sizeMax: number) {
    super();
    this.#sizeMax = sizeMax;
  }

  /** Sets the newest entry. Returns the oldest one if that had to be evicted. */
  push(key: K, value: V): readonly [K, V] | null {
    this.delete(key);
    super.set(key, value);
    if (this.size <= this.#sizeMax) return null;
    this.#oldest ??= this.entries();
    const oldest: [K, V] = this.#oldest.next().value;
    super.delete(oldest[0]);
    return oldest;
  }

  override set(key: K, value: V): this {
    this.push(key, value);
    return this;
  }

  override delete(key: K): boolean {
    const wasThere = super.delete(key);
    if (wasThere) this.#oldest = null;
    return wasThere;
  }

  override clear(): void {
    super.clear();
    this.#oldest = null;
  }
}
