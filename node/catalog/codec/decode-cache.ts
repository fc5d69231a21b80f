/**
 * Caches decoded catalog rows, keyed by the identity of their byte array. This works because the store's row cache
 * returns the same array on each read and never modifies it.
 */
export class DecodeCache<T extends object> {
  readonly #decoded = new WeakMap<Uint8Array, T>();

  /** Returns the decoded `value`. For a given array, `decode` must always produce the same result. */
  getOrDecode(value: Uint8Array, decode: (value: Uint8Array) => T): T {
    const cached = this.#decoded.get(value);
    if (cached !== undefined) return cached;
    const decoded = decode(value);
    this.#decoded.set(value, decoded);
    return decoded;
  }
}
