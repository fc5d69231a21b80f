/** Reads an object's blobs from a remote and authenticates them: after an upload, in the scrub, and for a repack. */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { freeBuffer } from "../../base/transient-buffers.ts";
import type { ObjectId } from "../../catalog/model/remote-types.ts";
import { blockBytes } from "../../remote/format/blocks.ts";
import { type PackedBlob, sealedSize } from "../../remote/format/sealed-blob.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import type { ByteSpan } from "../../remote/types.ts";
import { blobOverheadBytes } from "./client-pacer.ts";

/** What one request reads: whole blobs of a pack, or a range of one large blob. */
export interface Slice {
  readonly objectId: ObjectId;
  readonly keyNumber: number;
  /** In the order of their offsets. */
  readonly entries: readonly PackedBlob[];
  readonly range: ByteSpan | undefined;
}

export interface ObjectReader {
  readonly signal: AbortSignal;
  open(): Promise<OpenRemote>;
  /** Called with the work done, and delays the next. */
  pace(bytes: number): Promise<void>;
}

/** Cuts a blob into ranges of whole blocks, each of at least `minBytes` but the last. */
export function rangesOf(sizeBytes: number, minBytes: number): readonly ByteSpan[] {
  const step = Math.ceil(minBytes / blockBytes) * blockBytes;
  return Array.from({ length: Math.ceil(sizeBytes / step) }, (_, index) => ({
    offset: index * step,
    length: Math.min(step, sizeBytes - index * step),
  }));
}

/** The bytes that the remote sends for a slice, which includes the dead blobs between live ones. */
export function transferBytes({ entries, range }: Slice): number {
  const [first, last] = [entries[0], entries.at(-1)];
  if (range !== undefined) return sealedSize(range.length);
  return first === undefined || last === undefined ? 0 : last.offset + sealedSize(last.sizeBytes) - first.offset;
}

/**
 * Returns the entries that are gone or fail authentication. `onIntact` gets the bytes of each intact whole blob.
 * @throws {DepositoError} if the remote gave no answer, which says nothing about the object.
 */
async function findDamage(
  reader: ObjectReader,
  { objectId, keyNumber, entries, range }: Slice,
  onIntact?: (blobId: BlobId, chunks: readonly Uint8Array[]) => void,
): Promise<readonly PackedBlob[]> {
  const remote = await reader.open();
  const unproven = new Set(entries);
  try {
    if (range === undefined)
      for await (const { entry, chunks } of remote.readMany(objectId, keyNumber, entries, reader.signal)) {
        if (chunks === undefined) continue;
        unproven.delete(entry);
        onIntact?.(entry.blobId, chunks);
        await reader.pace(entry.sizeBytes + blobOverheadBytes);
      }
    else
      for (const entry of entries) {
        const location = { ...entry, objectId };
        for await (const chunk of remote.readBlob(location, keyNumber, entry, range, reader.signal)) {
          await reader.pace(chunk.length);
          freeBuffer(chunk);
        }
        unproven.delete(entry);
      }
  } catch (error) {
    if (!hasCode(error, "remote-damaged") && !hasCode(error, "remote-not-found")) throw error;
  }
  return [...unproven];
}

/** Like `findDamage`, but reads what failed a second time: one wrong response does not prove a wrong object. */
export async function confirmDamage(
  reader: ObjectReader,
  slice: Slice,
  onIntact?: (blobId: BlobId, chunks: readonly Uint8Array[]) => void,
): Promise<readonly PackedBlob[]> {
  let suspect = slice;
  for (let reads = 0; reads < 2 && suspect.entries.length > 0; reads += 1) {
    suspect = { ...slice, entries: await findDamage(reader, suspect, onIntact) };
  }
  return suspect.entries;
}

/** @throws {DepositoError} `remote-damaged` unless the remote returns what was just written. */
export async function requireIntact(reader: ObjectReader, slice: Slice): Promise<void> {
  if ((await confirmDamage(reader, slice)).length > 0)
    throw new DepositoError("remote-damaged", `the remote does not return object ${slice.objectId} as it was written`);
}
