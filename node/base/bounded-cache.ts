/** A cache whose entries have sizes. When it is full, the oldest quarter goes, so a hit costs only a lookup. */
export class BoundedCache<Key, Value> {
  readonly #entries = new Map<Key, { readonly value: Value; readonly size: number }>();
  readonly #maxSize: () => number;
  #size = 0;

  /** `maxSize` is asked at each `set`, because a module may make its cache before the memory limit is known. */
  constructor(maxSize: () => number) {
    this.#maxSize = maxSize;
  }

  get(key: Key): Value | undefined {
    return this.#entries.get(key)?.value;
  }

  /** Returns `value`. The newest entry stays even if it is larger than the cache. */
  set(key: Key, value: Value, size = 1): Value {
    const maxSize = this.#maxSize();
    const replaced = this.#entries.get(key);
    this.#size += size - (replaced?.size ?? 0);
    this.#entries.set(key, { value, size });
    if (this.#size <= maxSize) return value;
    for (const [oldKey, entry] of this.#entries) {
      if (this.#size <= 0.75 * maxSize) break;
      if (oldKey === key) continue;
      this.#entries.delete(oldKey);
      this.#size -= entry.size;
    }
    return value;
  }
}
