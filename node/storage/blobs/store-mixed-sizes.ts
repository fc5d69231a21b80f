import { hasCode } from "../../base/errors.ts";
import type { BlobId } from "../../base/ids.ts";
import type { SmallBlob, StoreResult } from "../types.ts";
import { inParallel } from "./in-parallel.ts";
import type { SegmentStore } from "./segments/segment-store.ts";
import type { FileBlobWriter } from "./shards/file-blob-writer.ts";

interface MixedSizeOptions {
  readonly segments: Pick<SegmentStore, "store">;
  /** Blobs of more bytes are a file each. */
  readonly smallBytes: number;
  readonly stage: (blobId: BlobId) => Promise<FileBlobWriter>;
}

interface Sealed {
  readonly writer: FileBlobWriter;
  readonly result: StoreResult;
}

/** Written and synced at the same time; libuv's thread pool may allow fewer. */
const parallelStages = 32;

/**
 * Stores blobs from memory of which some are too large for a segment. Those are staged and synced first, and published last:
 * until then none of all need be kept.
 */
export async function storeMixedSizes(
  store: MixedSizeOptions,
  blobs: readonly SmallBlob[],
): Promise<readonly StoreResult[]> {
  const { segments, smallBytes } = store;
  const sealed = new Map<SmallBlob, Sealed>();
  try {
    const large = blobs.filter(({ info }) => info.sizeBytes > smallBytes);
    await inParallel(large, parallelStages, async (blob) => sealed.set(blob, await seal(store, blob)));
    const small = [...(await segments.store(blobs.filter((blob) => !sealed.has(blob))))];
    const verified = sealed.values().flatMap(({ writer, result }) => ("failed" in result ? [] : [{ writer, result }]));
    await Promise.all(verified.map(({ writer, result }) => writer.publish(result)));
    return blobs.map((blob) => sealed.get(blob)?.result ?? (small.shift() as StoreResult));
  } finally {
    for (const { writer } of sealed.values()) await writer.cancel();
  }
}

async function seal({ stage }: MixedSizeOptions, { info, bytes }: SmallBlob): Promise<Sealed> {
  const writer = await stage(info.blobId);
  try {
    return { writer, result: await writer.seal(bytes, info) };
  } catch (error) {
    if (!hasCode(error, "digest-mismatch") && !hasCode(error, "size-mismatch")) throw error;
    return { writer, result: { failed: "digest-mismatch" } };
  }
}
