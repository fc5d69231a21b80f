/**
 * Writes small blobs to a remote as one object, for uploads and for repacking:
 *
 *   read and seal ──► begin-object ──► PUT ──► read back, authenticate ──► finish-object
 *
 * Each attempt has a new object id, so two different byte strings never get one name.
 */

import type { Chunks } from "../../base/byte-reader.ts";
import { hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { type BlobIdentity, sealedSize } from "../../remote/format/sealed-blob.ts";
import { dataKey } from "../../remote/layout.ts";
import { inParallel } from "../../storage/blobs/in-parallel.ts";
import { blobOverheadBytes } from "./client-pacer.ts";
import type { RemoteContext } from "./context.ts";
import { requireIntact } from "./read-object.ts";

export interface PackItem extends BlobIdentity {
  /** The object that a repack moves the blob out of. */
  readonly from?: ObjectId;
  /** Returns the blob's verified bytes. They throw `blob-not-found` if they cannot be read. */
  readonly read: () => Chunks;
}

const readConcurrency = 4;

/**
 * Returns the blobs that were left out because they could not be read.
 * @throws {DepositoError} the errors of the remote and of `propose`. Garbage collection removes what was written.
 */
export async function writePack(context: RemoteContext, items: readonly PackItem[]): Promise<readonly BlobId[]> {
  const { signal } = context;
  const remote = await context.openForWriting();
  const { keyNumber } = remote;
  const objectId = context.newObjectId();
  const buffer = Buffer.allocUnsafe(items.reduce((sum, item) => sum + sealedSize(item.sizeBytes), 0));
  let slotEnd = 0;
  const slots = await inParallel(items, readConcurrency, async (item) => {
    const start = slotEnd;
    slotEnd += sealedSize(item.sizeBytes);
    let end = start;
    try {
      for await (const chunk of remote.sealBlob(objectId, keyNumber, item, item.read())) {
        buffer.set(chunk, end);
        end += chunk.length;
      }
    } catch (error) {
      if (hasCode(error, "blob-not-found")) return undefined;
      throw error;
    }
    await context.pace(item.sizeBytes + blobOverheadBytes);
    return { item, start, end };
  });

  // Close the gaps that unreadable blobs left. They hold uninitialized memory, which must not be sent.
  let sizeBytes = 0;
  const entries = slots
    .filter((slot) => slot !== undefined)
    .map(({ item: { read: _, ...blob }, start, end }) => {
      const offset = sizeBytes;
      if (offset < start) buffer.copyWithin(offset, start, end);
      sizeBytes += end - start;
      return { ...blob, offset };
    });
  if (entries.length > 0)
    await context.whileWriting(objectId, async () => {
      await context.beginObject({ objectId, keyNumber });
      await remote.store.put(dataKey(objectId), buffer.subarray(0, sizeBytes), signal);
      await requireIntact(context, { objectId, keyNumber, entries, range: undefined });
      await context.finishObject(objectId, sizeBytes, entries);
    });
  return items.filter((_, index) => slots[index] === undefined).map(({ blobId }) => blobId);
}
