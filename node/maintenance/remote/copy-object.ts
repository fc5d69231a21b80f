/**
 * Copies one object between the backup and its mirrors, in either direction. Whatever a file or a backup needs is
 * authenticated before it is sent, and read back. Where one source has damage, the next supplies that blob or range.
 *
 * Sealing is deterministic, so a blob that is opened and sealed again has the same bytes.
 */

import { DepositoError, hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import { freedAfterUse } from "../../base/transient-buffers.ts";
import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import { isBackupDamage, readTwice } from "../../remote/backups/backup-object.ts";
import { blockBytes } from "../../remote/format/blocks.ts";
import { type PackedBlob, sealedSize } from "../../remote/format/sealed-blob.ts";
import { dataKey } from "../../remote/layout.ts";
import type { OpenRemote } from "../../remote/open-remote.ts";
import { type ByteSpan, type UploadedPart, uploadLimits } from "../../remote/types.ts";
import { abortUploads, listUploads } from "../../remote/upload-stream.ts";
import type { RemoteContext } from "./context.ts";
import { confirmDamage, type ObjectReader, rangesOf, requireIntact } from "./read-object.ts";

export interface Transfer {
  readonly context: RemoteContext;
  /** In the order in which to try them. */
  readonly sources: readonly ObjectReader[];
  readonly target: OpenRemote;
}

export function readerOf(context: RemoteContext, open: () => Promise<OpenRemote>): ObjectReader {
  return { signal: context.signal, open, pace: (bytes) => context.pace(bytes) };
}

/**
 * Returns the blobs that no source has intact. If there are any, it writes a pack only if `takesPart` agrees.
 * @throws {DepositoError} the errors of the first source and of the target
 */
export async function copyBlobs(
  transfer: Transfer,
  object: RemoteObject,
  blobs: readonly PackedBlob[],
  takesPart: (damaged: readonly PackedBlob[]) => Promise<boolean> | boolean,
): Promise<readonly PackedBlob[]> {
  const { context, target } = transfer;
  const [first] = blobs;
  const { partBytes } = context.tuning;
  const isLarge = first
    ? first.sizeBytes > partBytes && sealedSize(first.sizeBytes) === object.sizeBytes
    : object.sizeBytes > partBytes;
  if (isLarge) return (await copyLarge(transfer, object, first && asSealed(first))) ? [] : blobs;
  const { bytes, damaged } = await readPack(transfer, object, blobs);
  if (damaged.length > 0 && (!(await takesPart(damaged)) || damaged.length === blobs.length)) return damaged;
  await target.store.put(dataKey(object.objectId), bytes, context.signal);
  const entries = blobs.filter((blob) => !damaged.includes(blob));
  await requireIntact(
    readerOf(context, async () => target),
    { ...object, entries, range: undefined },
  );
  return damaged;
}

/** A restored file's bytes are sealed under the id of the blob that it was restored from. */
function asSealed({ blobId, sealedId = blobId, offset, sizeBytes }: PackedBlob): PackedBlob {
  return { blobId: sealedId, offset, sizeBytes };
}

/** The blobs that nothing needs keep the bytes that were read, because an unknown backup may need them. */
async function readPack(
  { context, sources, target }: Transfer,
  { objectId, keyNumber, sizeBytes }: RemoteObject,
  blobs: readonly PackedBlob[],
): Promise<{ readonly bytes: Buffer; readonly damaged: readonly PackedBlob[] }> {
  const bytes = Buffer.alloc(sizeBytes);
  await fromAnySource(sources, async (source) => {
    const { store } = await source.open();
    await fill(bytes, store.get(dataKey(objectId), { offset: 0, length: sizeBytes }, context.signal));
    return true;
  });
  let damaged = await target.findDamageIn(bytes, objectId, keyNumber, blobs, (size) => context.pace(size));
  await fromAnySource(damaged.length > 0 ? sources : [], async (source) => {
    const intact = new Map<BlobId, readonly Uint8Array[]>();
    const slice = { objectId, keyNumber, entries: damaged, range: undefined };
    const left = await confirmDamage(source, slice, (blobId, chunks) => intact.set(blobId, chunks));
    for (const blob of damaged) {
      const chunks = intact.get(blob.blobId);
      if (chunks) await fill(bytes.subarray(blob.offset), target.sealBlob(objectId, keyNumber, asSealed(blob), chunks));
    }
    damaged = left;
    return left.length === 0;
  });
  return { bytes, damaged };
}

/**
 * Resumes the upload that an earlier attempt has begun. Returns false if no source has some range. Without `blob`, it
 * copies the bytes as they are, because a backup from below level 9 needs blobs without naming them.
 */
async function copyLarge(transfer: Transfer, object: RemoteObject, blob: PackedBlob | undefined): Promise<boolean> {
  const { context, target } = transfer;
  const { signal, tuning } = context;
  const { store } = target;
  const key = dataKey(object.objectId);
  const { sizeBytes } = blob ?? object;
  const ranges = rangesOf(sizeBytes, Math.max(tuning.partBytes, sizeBytes / uploadLimits.maxParts));
  const earlier = (await listUploads(store, key, signal)).find((upload) => upload.key === key)?.uploadId;
  const uploadId = earlier ?? (await store.beginUpload(key, signal, object.sizeBytes));
  try {
    const sent = new Map(
      earlier ? (await store.listParts(key, earlier, signal)).map((each) => [each.number, each]) : [],
    );
    const buffer = Buffer.allocUnsafe(sealedSize(ranges[0]?.length ?? 0));
    const parts: UploadedPart[] = [];
    for (const range of ranges) {
      const [number, part] = [parts.length + 1, buffer.subarray(0, blob ? sealedSize(range.length) : range.length)];
      let etag = sent.get(number)?.sizeBytes === part.length ? sent.get(number)?.etag : undefined;
      if (etag === undefined && (await readPart(transfer, object, blob, range, part)))
        etag = await store.putPart(key, uploadId, number, part, signal);
      if (etag === undefined) return await store.abortUpload(key, uploadId, signal).then(() => false);
      parts.push({ number, etag });
    }
    await store.completeUpload(key, uploadId, parts, signal);
  } catch (error) {
    // Parts that do not fit would keep the store full.
    if (hasCode(error, "remote-full") || isBackupDamage(error)) await abortUploads(store, key, signal);
    throw error;
  }
  const reader = readerOf(context, async () => target);
  if (blob) for (const range of ranges) await requireIntact(reader, { ...object, entries: [blob], range });
  return true;
}

function readPart(
  { context, sources, target }: Transfer,
  { objectId, keyNumber }: RemoteObject,
  blob: PackedBlob | undefined,
  range: ByteSpan,
  part: Buffer,
): Promise<boolean> {
  return fromAnySource(sources, async (source) => {
    const remote = await source.open();
    await readTwice(async () => {
      if (blob === undefined) return await fill(part, remote.store.get(dataKey(objectId), range, context.signal));
      const plain = remote.readBlob({ objectId, offset: 0 }, keyNumber, blob, range, context.signal);
      await fill(part, target.sealBlob(objectId, keyNumber, blob, plain, range.offset / blockBytes));
    });
    await context.pace(part.length);
    return true;
  });
}

/** Reads `chunks` until they end, or `bytes` is full. */
async function fill(bytes: Buffer, chunks: AsyncIterable<Uint8Array>): Promise<void> {
  let filled = 0;
  for await (const chunk of freedAfterUse(chunks)) {
    bytes.set(chunk, filled);
    filled += chunk.length;
    if (filled === bytes.length) return;
  }
}

/**
 * Tries the sources until `read` returns true. Only the first must answer: any other may be a disk that is away.
 * @throws {DepositoError} the errors of the first source, other than damage
 */
export async function fromAnySource(
  sources: readonly ObjectReader[],
  read: (source: ObjectReader) => Promise<boolean>,
): Promise<boolean> {
  for (const source of sources)
    try {
      if (await read(source)) return true;
    } catch (error) {
      const isAway = source !== sources[0] && error instanceof DepositoError && error.code.startsWith("remote-");
      if (!isAway && !isBackupDamage(error)) throw error;
    }
  return false;
}
