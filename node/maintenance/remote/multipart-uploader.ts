/**
 * Sends a large blob to a remote as an object of its own:
 *
 *   begin-object ──► start the upload, note its id ──► parts ──► complete ──► read back ──► finish-object
 *
 * The object's row names the blob and the upload, and the remote lists the parts that it has, so any leader can resume.
 * Sealing is deterministic, so it does no harm if a deposed leader still sends parts of the same upload.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { blockBytes } from "../../remote/format/blocks.ts";
import { type BlobIdentity, sealedSize } from "../../remote/format/sealed-blob.ts";
import { dataKey } from "../../remote/layout.ts";
import { type ByteSpan, type UploadedPart, uploadLimits } from "../../remote/types.ts";
import { abortUploads } from "../../remote/upload-stream.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import { readFromNodes } from "./blob-source.ts";
import type { LeaderContext } from "./context.ts";
import { rangesOf, requireIntact } from "./read-object.ts";
import { storedHolds } from "./unknown.ts";

interface Upload {
  readonly blob: BlobIdentity;
  readonly objectId: ObjectId;
  readonly keyNumber: number;
  readonly parts: readonly ByteSpan[];
  readonly concurrency: number;
}

/** Of the default size. Fewer are in flight if a blob needs larger parts to stay within the limit on their number. */
const partsInFlight = 4;

export class MultipartUploader {
  readonly #context: LeaderContext;
  /** The unfinished objects by their blob. Read from the catalog when the first large blob is due. */
  #unfinished: Promise<Map<BlobId, ObjectId>> | undefined;
  /** The offsets that have been read back, so that an outage does not restart the check of a huge object. */
  readonly #verified = new Map<ObjectId, Set<number>>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  /** @throws {DepositoError} `blob-not-found` if no node can read the blob; the errors of the remote and of `propose` */
  async upload(blob: BlobIdentity): Promise<void> {
    const context = this.#context;
    const unfinished = await (this.#unfinished ??= this.#findUnfinished());
    const knownId = unfinished.get(blob.blobId);
    const known = knownId === undefined ? undefined : context.object(knownId);
    const resumed = known?.state === "uploading" ? known : undefined;
    const remote = await context.openForWriting();
    const objectId = resumed?.objectId ?? context.newObjectId();
    const keyNumber = resumed?.keyNumber ?? remote.keyNumber;
    const partBytes = Math.max(context.tuning.partBytes, blob.sizeBytes / uploadLimits.maxParts);
    const concurrency = Math.ceil((partsInFlight * context.tuning.partBytes) / partBytes);
    const upload = { blob, objectId, keyNumber, parts: rangesOf(blob.sizeBytes, partBytes), concurrency };
    const row = { objectId, keyNumber, blobId: blob.blobId };
    unfinished.set(blob.blobId, objectId);
    await context.whileWriting(objectId, async () => {
      if (resumed === undefined) await context.beginObject(row);
      // An earlier attempt may have begun an upload, whose id was lost with the response.
      else if (resumed.uploadId === undefined) await abortUploads(remote.store, dataKey(objectId), context.signal);
      const uploadId =
        resumed?.uploadId ??
        (await remote.store.beginUpload(dataKey(objectId), context.signal, sealedSize(blob.sizeBytes)));
      if (resumed?.uploadId === undefined) await context.beginObject({ ...row, uploadId });
      try {
        await this.#send(upload, uploadId, resumed?.uploadId !== undefined);
      } catch (error) {
        // The parts of a blob that does not fit would keep the remote full for smaller ones too.
        if (hasCode(error, "remote-damaged") || hasCode(error, "remote-full")) await this.#abandon(objectId, uploadId);
        throw error;
      }
      await context.finishObject(objectId, sealedSize(blob.sizeBytes), [{ ...blob, offset: 0 }]);
    });
    unfinished.delete(blob.blobId);
    this.#verified.delete(objectId);
  }

  async #findUnfinished(): Promise<Map<BlobId, ObjectId>> {
    const unfinished = new Map<BlobId, ObjectId>();
    // Another owner may have finished them, and its backups may list them.
    if (storedHolds(this.#context).length > 0) return unfinished;
    try {
      for await (const objects of this.#context.objects())
        for (const { state, blobId, objectId } of objects)
          if (state === "uploading" && blobId !== undefined) unfinished.set(blobId, objectId);
      return unfinished;
    } catch (error) {
      this.#unfinished = undefined;
      throw error;
    }
  }

  async #send(upload: Upload, uploadId: string, isResumed: boolean): Promise<void> {
    const context = this.#context;
    const parts = await this.#sendParts(upload, uploadId, isResumed).catch(ignoreUnknownUpload);
    const { store } = await context.openForWriting();
    if (parts !== undefined)
      await store.completeUpload(dataKey(upload.objectId), uploadId, parts, context.signal).catch(ignoreUnknownUpload);
    await this.#readBack(upload);
  }

  /** Sends the parts that the remote does not have yet, and returns all. */
  async #sendParts(upload: Upload, uploadId: string, isResumed: boolean): Promise<readonly UploadedPart[]> {
    const context = this.#context;
    const { signal } = context;
    const key = dataKey(upload.objectId);
    const listed = isResumed ? await (await context.open()).store.listParts(key, uploadId, signal) : [];
    const sent = new Map(listed.map((part) => [part.number, part]));
    const spareBuffers: Buffer[] = [];
    return await inParallel([...upload.parts.entries()], upload.concurrency, async ([index, range]) => {
      const number = index + 1;
      const sizeBytes = sealedSize(range.length);
      const existing = sent.get(number);
      if (existing?.sizeBytes === sizeBytes) return { number, etag: existing.etag };
      // Parts start in order, and only the last is shorter, so a spare buffer is large enough.
      const buffer = (spareBuffers.pop() ?? Buffer.allocUnsafe(sizeBytes)).subarray(0, sizeBytes);
      await this.#seal(upload, range, buffer);
      const etag = await (await context.openForWriting()).store.putPart(key, uploadId, number, buffer, signal);
      spareBuffers.push(buffer);
      for (const blobs of context.awaited) blobs.notePart(upload.blob.blobId);
      return { number, etag };
    });
  }

  /** Fills `buffer` with the sealed blocks of `range`. */
  async #seal({ blob, objectId, keyNumber }: Upload, { offset, length }: ByteSpan, buffer: Buffer): Promise<void> {
    const context = this.#context;
    if (!context.needsUpload(blob.blobId))
      throw new DepositoError("blob-not-found", `blob ${blob.blobId} is not wanted on the remote`);
    const remote = await context.open();
    const plain = readFromNodes(context, blob.blobId, { start: offset, end: offset + length });
    let filled = 0;
    for await (const chunk of remote.sealBlob(objectId, keyNumber, blob, plain, offset / blockBytes)) {
      const { length: chunkBytes } = chunk;
      buffer.set(chunk, filled);
      freeBuffer(chunk);
      filled += chunkBytes;
      if (filled === buffer.length) return;
      await context.pace(chunkBytes);
    }
  }

  async #readBack({ blob, objectId, keyNumber, parts, concurrency }: Upload): Promise<void> {
    const verified = this.#verified.get(objectId) ?? new Set();
    this.#verified.set(objectId, verified);
    const entries = [{ ...blob, offset: 0 }];
    await inParallel(parts, concurrency, async (range) => {
      if (!verified.has(range.offset)) await requireIntact(this.#context, { objectId, keyNumber, entries, range });
      verified.add(range.offset);
      for (const blobs of this.#context.awaited) blobs.notePart(blob.blobId);
    });
  }

  /** Frees the parts and leaves the rest to garbage collection. The next attempt starts a new object. */
  async #abandon(objectId: ObjectId, uploadId: string): Promise<void> {
    const context = this.#context;
    this.#verified.delete(objectId);
    await context.retireObjects([objectId]);
    // Without a check of the owner, whose mark may not fit before the parts are gone. Parts are nobody's replica.
    await (await context.open()).store.abortUpload(dataKey(objectId), uploadId, context.signal);
  }
}

/** Either an earlier attempt completed the upload, or the remote dropped it. Reading the object tells which. */
function ignoreUnknownUpload(error: unknown): undefined {
  if (!hasCode(error, "remote-not-found")) throw error;
}
