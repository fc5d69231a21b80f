/** Rows in each of the two halves. */
const rowsPerGeneration = 16_384;
/** Larger values are read from LevelDB each time. */
const maxValueBytes = 4096;

/**
 * The values that were read last, invalidated by the single writer after each write. A row that is read while it is
 * being written may have its old or its new value; the cache is right once the write is done. Values are shared, so
 * they must not be changed.
 */
export class RowCache {
  #young = new Map<string, Uint8Array>();
  #old = new Map<string, Uint8Array>();

  get(key: string): Uint8Array | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  set(key: string, value: Uint8Array): void {
    if (value.byteLength > maxValueBytes) return;
    if (this.#young.size >= rowsPerGeneration) {
      this.#old = this.#young;
      this.#young = new Map();
    }
    this.#young.set(key, value);
  }

  /** Notes a row's new value, undefined for a removed one, if the row is in the cache. */
  update(key: string, value: Uint8Array | undefined): void {
    const isCached = this.#young.has(key) || this.#old.has(key);
    if (!isCached) return;
    this.#old.delete(key);
    if (value === undefined || value.byteLength > maxValueBytes) {
      this.#young.delete(key);
      return;
    }
    // A copy, because the value may be a part of a large buffer.
    const copy = Buffer.allocUnsafeSlow(value.byteLength);
    copy.set(value);
    // In place, because removing and adding keys that change all the time makes the map slower.
    this.set(key, copy);
  }
}
