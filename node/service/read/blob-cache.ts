/**
 * An in-memory cache of the small blobs that this node recently received or sent. Blobs are immutable, so entries never
 * go stale; the mapping from file to blob is read from the catalog each time. Every hit is verified against a checksum,
 * because memory can be corrupted too.
 */

import { crc32 } from "../../base/hash/crc32.ts";
import type { BlobId } from "../../base/ids.ts";
import type { LocalHolder } from "../../storage/local-holder.ts";

interface CachedBlob {
  readonly bytes: Uint8Array;
  /** Computed before the bytes were copied into the cache. */
  readonly crc: number;
}

/** Caching a larger blob costs more than fetching it from a peer. */
const maxBlobBytes = 64 * 1024;
/** The same for a blob that can be read from this node's disk. */
const maxLocalBlobBytes = 16 * 1024;
/** A larger batch is probably a folder upload, which would evict what clients are reading. */
const maxCachedBatch = 64;
/** The estimated memory of an entry, excluding its bytes. */
const overheadBytes = 256;

/**
 * Approximates LRU with two generations:
 *
 *   put, get ──► young ──half of the cache is full──► old ──► evicted
 *                  ▲────────────────get────────────────┘
 */
export class BlobCache {
  readonly #halfBytes: number;
  #young: Generation;
  #old: Generation;

  /** A `maxBytes` of 0 disables the cache. */
  constructor(maxBytes: number) {
    this.#halfBytes = maxBytes / 2;
    this.#young = new Generation(this.#halfBytes);
    this.#old = this.#young;
  }

  /** The blob's bytes, or undefined on a miss. The caller must not modify them. */
  get(blobId: BlobId): Uint8Array | undefined {
    const young = this.#young.cached.get(blobId);
    const cached = young ?? this.#old.cached.get(blobId);
    if (cached === undefined) return undefined;
    if (crc32(cached.bytes) !== cached.crc) {
      this.#young.cached.delete(blobId);
      this.#old.cached.delete(blobId);
      return undefined;
    }
    if (young === undefined) this.#add(blobId, cached);
    return cached.bytes;
  }

  /** Stores a copy, because the bytes are often a slice of a much larger buffer. `isLocal`: this node holds it. */
  put(blobId: BlobId, bytes: Uint8Array, isLocal = false): void {
    const maxBytes = isLocal ? maxLocalBlobBytes : maxBlobBytes;
    if (bytes.length > Math.min(maxBytes, this.#halfBytes / 2) || this.#young.cached.has(blobId)) return;
    this.#add(blobId, { bytes, crc: crc32(bytes) });
  }

  #add(blobId: BlobId, blob: CachedBlob): void {
    if (this.#young.add(blobId, blob)) return;
    this.#old = this.#young;
    this.#young = new Generation(this.#halfBytes);
    this.#young.add(blobId, blob);
  }
}

/** Blobs that are evicted together. They share one buffer, because a buffer per blob would cost more than its bytes. */
class Generation {
  readonly cached = new Map<BlobId, CachedBlob>();
  readonly #maxBytes: number;
  #memory: Buffer | undefined;
  #usedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Copies a blob into the buffer. Returns false if it does not fit. */
  add(blobId: BlobId, { bytes, crc }: CachedBlob): boolean {
    const endBytes = this.#usedBytes + bytes.length;
    if (endBytes + (this.cached.size + 1) * overheadBytes > this.#maxBytes) return false;
    this.#memory ??= Buffer.allocUnsafeSlow(this.#maxBytes);
    this.#memory.set(bytes, this.#usedBytes);
    this.cached.set(blobId, { bytes: this.#memory.subarray(this.#usedBytes, endBytes), crc });
    this.#usedBytes = endBytes;
    return true;
  }
}

/**
 * Wraps a holder so that it caches the small blobs that peers store here, because clients may soon read them from this
 * node.
 */
export function withBlobCache(holder: LocalHolder, blobCache: BlobCache): LocalHolder {
  return {
    openSink: (...blob) => holder.openSink(...blob),
    linkParts: (...request) => holder.linkParts(...request),
    async storeSmall(blobs) {
      const results = await holder.storeSmall(blobs);
      if (blobs.length > maxCachedBatch) return results;
      for (const [at, { info, bytes }] of blobs.entries())
        if (results[at] !== undefined && !("failed" in results[at])) blobCache.put(info.blobId, bytes, true);
      return results;
    },
    read: (blobId, range, buffers) => holder.read(blobId, range, buffers),
    pull: (...blob) => holder.pull(...blob),
    copy: (...blob) => holder.copy(...blob),
    discard: (blobIds) => holder.discard(blobIds),
  };
}
