/**
 * An approximate LRU cache of catalog rows, which the catalog store keeps in front of LevelDB. It uses two maps: when
 * the young map is full, it replaces the old one, and a hit in the old map promotes the row.
 */

/** The capacity of each of the two maps. */
const rowsPerGeneration = 16_384;
/** A larger value counts as several rows, which bounds the cache's memory. */
const bytesPerRow = 4096;
/** Larger values are read from LevelDB each time. The row of a bucket with the largest policy is read for every file. */
const maxValueBytes = 131_072;

/**
 * The single writer updates the cache on each write. A read that races with a write may return the old or the new
 * value, but the cache is correct once the write is done. Values are shared, so callers must not modify them.
 */
export class RowCache {
  #young = new Map<string, Uint8Array>();
  #old = new Map<string, Uint8Array>();
  /** The further rows that the large values in the young map count as. */
  #extraRows = 0;

  get(key: string): Uint8Array | undefined {
    const young = this.#young.get(key);
    if (young !== undefined) return young;
    const old = this.#old.get(key);
    if (old !== undefined) this.set(key, old);
    return old;
  }

  set(key: string, value: Uint8Array): void {
    if (value.byteLength > maxValueBytes) return;
    if (this.#young.size + this.#extraRows >= rowsPerGeneration) {
      this.#old = this.#young;
      this.#young = new Map();
      this.#extraRows = 0;
    }
    this.#extraRows += Math.floor(value.byteLength / bytesPerRow);
    this.#young.set(key, value);
  }

  /** Updates a row only if it is cached. An undefined `value` means that the row was deleted. */
  update(key: string, value: Uint8Array | undefined): void {
    const isCached = this.#young.has(key) || this.#old.has(key);
    if (!isCached) return;
    this.#old.delete(key);
    if (value === undefined || value.byteLength > maxValueBytes) {
      this.#young.delete(key);
      return;
    }
    // Copy the value, because it may be a slice that would keep a large buffer alive.
    const copy = Buffer.allocUnsafeSlow(value.byteLength);
    copy.set(value);
    // Overwrite in place: repeatedly deleting and re-adding hot keys slows the map down.
    this.set(key, copy);
  }
}
