import { crc32 } from "node:zlib";
import type { BlobId } from "../../base/ids.ts";
import type { LocalHolder } from "../../storage/local-holder.ts";

interface CachedBlob {
  readonly bytes: Uint8Array;
  /** From before they were copied. */
  readonly crc: number;
}

/** Larger blobs cost more to keep than a read of the disk costs. */
const maxBlobBytes = 64 * 1024;
/** What comes by the hundred is a folder, and would take the place of what clients read. */
const maxCachedBatch = 64;
/** The estimated memory of an entry besides its bytes. */
const overheadBytes = 256;

/**
 * Small blobs that this node has lately received or sent, in memory. A blob id names the same bytes for ever, so
 * nothing here can be out of date; which blob a file has is read from the catalog each time. Memory can have errors
 * too, so the checksum is compared before the bytes leave.
 *
 *   keep, find ──► young ──half full──► old ──► forgotten
 *                    ▲──────find──────────┘
 */
export class BlobCache {
  readonly #halfBytes: number;
  #young: Generation;
  #old: Generation;

  /** 0 keeps nothing. */
  constructor(maxBytes: number) {
    this.#halfBytes = maxBytes / 2;
    this.#young = new Generation(this.#halfBytes);
    this.#old = this.#young;
  }

  /** The bytes of the blob, not to be written to; undefined when they are not here. */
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

  /** Keeps a copy: the bytes often are a part of a much larger buffer. */
  put(blobId: BlobId, bytes: Uint8Array): void {
    if (bytes.length > Math.min(maxBlobBytes, this.#halfBytes / 2) || this.#young.cached.has(blobId)) return;
    this.#add(blobId, { bytes, crc: crc32(bytes) });
  }

  #add(blobId: BlobId, blob: CachedBlob): void {
    if (this.#young.add(blobId, blob)) return;
    this.#old = this.#young;
    this.#young = new Generation(this.#halfBytes);
    this.#young.add(blobId, blob);
  }
}

/** Blobs that are forgotten together, in one buffer, because a buffer for each would cost more than its bytes. */
class Generation {
  readonly cached = new Map<BlobId, CachedBlob>();
  readonly #maxBytes: number;
  #memory: Buffer | undefined;
  #usedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Copies a blob in; false where there is no room left. */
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

/** The same holder, which also keeps what peers store here: it was just deposited, and clients may soon read it here. */
export function withBlobCache(holder: LocalHolder, blobCache: BlobCache): LocalHolder {
  return {
    openSink: (...blob) => holder.openSink(...blob),
    linkParts: (...request) => holder.linkParts(...request),
    async storeSmall(blobs) {
      const results = await holder.storeSmall(blobs);
      if (blobs.length > maxCachedBatch) return results;
      for (const [at, { info, bytes }] of blobs.entries())
        if (results[at] !== undefined && !("failed" in results[at])) blobCache.put(info.blobId, bytes);
      return results;
    },
    read: (blobId, range, buffers) => holder.read(blobId, range, buffers),
    pull: (from, info, onBytes) => holder.pull(from, info, onBytes),
    copy: (source, info) => holder.copy(source, info),
    discard: (blobIds) => holder.discard(blobIds),
  };
}
