/** An in-memory `LocalHolder` for the peer tests. */

import { createHash } from "node:crypto";
import { crc32 } from "node:zlib";
import { DepositoError } from "../../../node/base/errors.ts";
import { type BlobId, type NodeId, type Sha256, type WriteSequence, writeSequence } from "../../../node/base/ids.ts";
import type { BlobInfo } from "../../../node/catalog/model/types.ts";
import type { BlobSink, LinkedParts, LinkRequest, LocalHolder } from "../../../node/storage/local-holder.ts";
import type { SmallBlob, StoreResult } from "../../../node/storage/types.ts";

/** Stores blobs in memory, verifies every digest, and can inject disk faults. */
export class MemoryHolder implements LocalHolder {
  readonly blobs = new Map<
    BlobId,
    { readonly info: BlobInfo; readonly bytes: Buffer; readonly writeSequence: WriteSequence }
  >();
  /** The number of blobs in each `storeSmall` call. */
  readonly batches: number[] = [];
  /** The checksum that came with each small or linked blob. */
  readonly checksums: (number | undefined)[] = [];
  readonly pulls: { readonly from: NodeId; readonly info: BlobInfo }[] = [];
  aborted = 0;
  /** If set, every operation that stores a blob throws this. */
  refuseWith: Error | undefined;
  /** Awaited before each chunk is written. */
  beforeWrite: () => Promise<void> = async () => {};
  beforeCommit: () => Promise<void> = async () => {};
  beforePull: () => Promise<void> = async () => {};
  /** Reads fail with `blob-damaged` after this many bytes. */
  damagedAfterBytes = Number.POSITIVE_INFINITY;
  /** Bytes of streamed blobs are counted and hashed, but not kept. */
  discardBytes = false;
  receivedBytes = 0;
  readonly #node: NodeId;
  #last = 0;

  constructor(node: NodeId) {
    this.#node = node;
  }

  async linkParts({ blobId, parts, hashes }: LinkRequest): Promise<LinkedParts> {
    const partBytes = parts.map((part) => this.blobs.get(part.blobId)?.bytes);
    if (!partBytes.every((bytes) => bytes !== undefined))
      throw new DepositoError("blob-not-found", "a part is not here");
    const joined = Buffer.concat(partBytes);
    const sink = await this.openSink(blobId);
    await sink.write([joined]);
    const sha256 = hashes ? (createHash("sha256").update(joined).digest("hex") as Sha256) : undefined;
    const commit: LinkedParts["commit"] = (info, checksum) => {
      this.checksums.push(checksum);
      return sink.commit(info);
    };
    return { ...sink, commit, sha256, checksum: crc32(joined) };
  }

  async openSink(blobId: BlobId): Promise<BlobSink> {
    if (this.refuseWith !== undefined) throw this.refuseWith;
    const chunks: Uint8Array[] = [];
    const hash = createHash("sha256");
    let sizeBytes = 0;
    let open = true;
    return {
      node: this.#node,
      write: async (parts) => {
        const chunk = Buffer.concat(parts);
        await this.beforeWrite();
        if (this.refuseWith !== undefined) throw this.refuseWith;
        hash.update(chunk);
        sizeBytes += chunk.length;
        this.receivedBytes += chunk.length;
        if (!this.discardBytes) chunks.push(chunk);
      },
      commit: async (info) => {
        await this.beforeCommit();
        if (sizeBytes !== info.sizeBytes || hash.digest("hex") !== info.sha256) throw mismatch(blobId);
        open = false;
        return this.put(info, Buffer.concat(chunks));
      },
      abort: async () => {
        if (open) this.aborted += 1;
        open = false;
      },
    };
  }

  async storeSmall(blobs: readonly SmallBlob[]): Promise<readonly StoreResult[]> {
    this.batches.push(blobs.length);
    this.checksums.push(...blobs.map(({ checksum }) => checksum));
    await this.beforeWrite();
    if (this.refuseWith !== undefined) throw this.refuseWith;
    return blobs.map(({ info, bytes }) => {
      if (createHash("sha256").update(bytes).digest("hex") !== info.sha256) return { failed: "digest-mismatch" };
      return { ...info, writeSequence: this.put(info, Buffer.from(bytes)) };
    });
  }

  async read(
    blobId: BlobId,
    range: { readonly start: number; readonly end: number },
  ): Promise<AsyncIterable<Uint8Array>> {
    const blob = this.blobs.get(blobId);
    if (blob === undefined) throw new DepositoError("blob-not-found", `no blob ${blobId}`);
    if (this.damagedAfterBytes === 0) throw new DepositoError("blob-damaged", `blob ${blobId} is damaged`);
    return this.#chunks(blob.bytes.subarray(range.start, range.end));
  }

  async pull(from: NodeId, info: BlobInfo): Promise<WriteSequence> {
    this.pulls.push({ from, info });
    await this.beforePull();
    if (this.refuseWith !== undefined) throw this.refuseWith;
    return writeSequence(77);
  }

  async copy(source: BlobId, info: BlobInfo): Promise<WriteSequence> {
    const blob = this.blobs.get(source);
    if (blob === undefined) throw new DepositoError("blob-not-found", `no blob ${source}`);
    return this.put(info, blob.bytes);
  }

  async discard(blobIds: readonly BlobId[]): Promise<void> {
    for (const blobId of blobIds) this.blobs.delete(blobId);
  }

  put(info: BlobInfo, bytes: Buffer): WriteSequence {
    this.#last += 1;
    this.blobs.set(info.blobId, { info, bytes, writeSequence: writeSequence(this.#last) });
    return writeSequence(this.#last);
  }

  async *#chunks(bytes: Buffer): AsyncGenerator<Uint8Array> {
    for (let at = 0; at < bytes.length; at += chunkBytes) {
      if (at >= this.damagedAfterBytes) throw new DepositoError("blob-damaged", "damaged in the middle");
      yield bytes.subarray(at, at + chunkBytes);
    }
  }
}

function mismatch(blobId: BlobId): DepositoError {
  return new DepositoError("digest-mismatch", `blob ${blobId} has another digest`);
}

const chunkBytes = 64 * 1024;
