import { crc32 } from "node:zlib";
import type { BlobId } from "../base/ids.ts";
import type { LocalHolder } from "../storage/holder.ts";

interface Kept {
  readonly bytes: Uint8Array;
  /** From before they were copied. */
  readonly crc: number;
}

/** Larger blobs cost more to keep than a read of the disk costs. */
const maxBlobBytes = 64 * 1024;
/** What comes by the hundred is a folder, and would take the place of what clients read. */
const mostTogether = 64;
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
export class RecentBlobs {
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
  find(blobId: BlobId): Uint8Array | undefined {
    const young = this.#young.kept.get(blobId);
    const kept = young ?? this.#old.kept.get(blobId);
    if (kept === undefined) return undefined;
    if (crc32(kept.bytes) !== kept.crc) {
      this.#young.kept.delete(blobId);
      this.#old.kept.delete(blobId);
      return undefined;
    }
    if (young === undefined) this.#add(blobId, kept);
    return kept.bytes;
  }

  /** Keeps a copy: the bytes often are a part of a much larger buffer. */
  keep(blobId: BlobId, bytes: Uint8Array): void {
    if (bytes.length > Math.min(maxBlobBytes, this.#halfBytes / 2) || this.#young.kept.has(blobId)) return;
    this.#add(blobId, { bytes, crc: crc32(bytes) });
  }

  #add(blobId: BlobId, blob: Kept): void {
    if (this.#young.add(blobId, blob)) return;
    this.#old = this.#young;
    this.#young = new Generation(this.#halfBytes);
    this.#young.add(blobId, blob);
  }
}

/** Blobs that are forgotten together, in one buffer, because a buffer for each would cost more than its bytes. */
class Generation {
  readonly kept = new Map<BlobId, Kept>();
  readonly #maxBytes: number;
  #memory: Buffer | undefined;
  #usedBytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Copies a blob in; false where there is no room left. */
  add(blobId: BlobId, { bytes, crc }: Kept): boolean {
    const endBytes = this.#usedBytes + bytes.length;
    if (endBytes + (this.kept.size + 1) * overheadBytes > this.#maxBytes) return false;
    this.#memory ??= Buffer.allocUnsafeSlow(this.#maxBytes);
    this.#memory.set(bytes, this.#usedBytes);
    this.kept.set(blobId, { bytes: this.#memory.subarray(this.#usedBytes, endBytes), crc });
    this.#usedBytes = endBytes;
    return true;
  }
}

/** The same holder, which also keeps what peers store here: it was just deposited, and clients may soon read it here. */
export function keepingSmall(holder: LocalHolder, recent: RecentBlobs): LocalHolder {
  return {
    openSink: (...blob) => holder.openSink(...blob),
    linkParts: (...request) => holder.linkParts(...request),
    async storeSmall(blobs) {
      const results = await holder.storeSmall(blobs);
      if (blobs.length > mostTogether) return results;
      for (const [at, { facts, bytes }] of blobs.entries())
        if (results[at] !== undefined && !("failed" in results[at])) recent.keep(facts.blobId, bytes);
      return results;
    },
    read: (blobId, range, buffers) => holder.read(blobId, range, buffers),
    pull: (from, facts, onBytes) => holder.pull(from, facts, onBytes),
    copy: (source, facts) => holder.copy(source, facts),
    discard: (blobIds) => holder.discard(blobIds),
  };
}
