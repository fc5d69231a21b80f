/**
 * A cache whose entries have sizes. When it is full, the oldest quarter goes, so a hit costs only a lookup.
 *
 * More callers than fit would push each other out before their next use, and their entries would only keep the garbage
 * collector busy. So once it has been full, it keeps only every `admitEvery`th new entry, and the very latest.
 */

/** A prime, so that a caller in a regular cycle gets its turn. */
export const admitEvery = 17;

export class BoundedCache<Key, Value> {
  readonly #entries = new Map<Key, { readonly value: Value; readonly size: number }>();
  readonly #maxSize: () => number;
  #size = 0;
  /** Undefined until the cache has been full. */
  #offers: number | undefined;
  #latest: { readonly key: Key; readonly value: Value } | undefined;

  /** `maxSize` is asked at each `set`, because a module may make its cache before the memory limit is known. */
  constructor(maxSize: () => number) {
    this.#maxSize = maxSize;
  }

  get(key: Key): Value | undefined {
    return (this.#entries.get(key) ?? (this.#latest?.key === key ? this.#latest : undefined))?.value;
  }

  /** Returns `value`. */
  set(key: Key, value: Value, size = 1): Value {
    this.#remove(key);
    this.#latest = { key, value };
    if (this.#offers !== undefined && ++this.#offers % admitEvery !== 0) return value;
    const maxSize = this.#maxSize();
    if (this.#size + size > maxSize) {
      this.#offers ??= 0;
      for (const oldest of this.#entries.keys()) {
        if (this.#size + size <= 0.75 * maxSize) break;
        this.#remove(oldest);
      }
    }
    this.#entries.set(key, { value, size });
    this.#size += size;
    return value;
  }

  #remove(key: Key): void {
    this.#size -= this.#entries.get(key)?.size ?? 0;
    this.#entries.delete(key);
  }
}
