/**
 * Remembers decoded values by their array of bytes, which the store's cache returns again, and which is never changed.
 */
export class DecodeCache<T extends object> {
  readonly #decoded = new WeakMap<Uint8Array, T>();

  /** The decoded `value`. `decode` may depend on nothing else that could differ for the same array. */
  getOrDecode(value: Uint8Array, decode: () => T): T {
    const cached = this.#decoded.get(value);
    if (cached !== undefined) return cached;
    const decoded = decode();
    this.#decoded.set(value, decoded);
    return decoded;
  }
}
