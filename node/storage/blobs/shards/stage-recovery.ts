/**
 * Empties `blobs/stage/` at a start. On a file system that skips directory syncs, such as mergerfs, a power cut can undo
 * the rename of an acknowledged blob, and the staging file is then its only copy. So a whole staging file is published,
 * as if the crash had come just after its rename. Garbage collection deletes the blob if the catalog does not need it.
 */

import { join } from "node:path";
import { hasCode } from "../../../base/errors.ts";
import { type BlobId, parseBlobId } from "../../../base/ids.ts";
import type { StorageDisk } from "../../disk/storage-disk.ts";
import type { BlobFile } from "../blob-file.ts";
import type { StoredBlob } from "../blob-format.ts";
import { openBlobContent, VerifyingReader } from "../blob-reader.ts";
import { inParallel } from "../in-parallel.ts";
import type { SealedStage, Shard } from "./shard.ts";

type Copy =
  { readonly type: "whole"; readonly blob: StoredBlob } | { readonly type: "missing" | "damaged" | "unreadable" };

/** Call this before the shards are counted, because the count removes each link folder that has no published blob. */
export async function recoverStage(
  disk: StorageDisk,
  stage: string,
  shardFor: (blobId: BlobId) => Shard,
): Promise<void> {
  const examineAt = (blobId: BlobId, path: string) =>
    examine({ blobId, path, linksPath: shardFor(blobId).links.pathOf(blobId), disk, onFailure: () => undefined });
  // Unfinished files go first, because publishing may need their space.
  const remaining = await inParallel(await disk.names(stage), 8, async (name) => {
    const [blobId, stagePath] = [parseBlobId(name.replace(/\.\d+$/, "")), join(stage, name)];
    if (blobId !== undefined) {
      const staged = await examineAt(blobId, stagePath);
      if (staged.type === "whole" || staged.type === "unreadable") return [{ blobId, stagePath, staged }];
    }
    await disk.unlink(stagePath);
    return [];
  });
  for (const { blobId, stagePath, staged } of remaining.flat()) {
    const shard = shardFor(blobId);
    if (supersedes(staged, await examineAt(blobId, shard.pathOf(blobId))))
      await publish(disk, shard, { blobId, stagePath }, staged);
    else await disk.unlink(stagePath);
  }
}

function supersedes(staged: Copy, published: Copy): boolean {
  // An unreadable file may be whole. In the shard, it is retried and verified like any other unreadable blob.
  if (staged.type !== "whole") return published.type === "missing";
  // A command in flight may name the higher number, and relies on it to keep garbage collection away.
  return published.type !== "whole" || staged.blob.writeSequence > published.blob.writeSequence;
}

async function publish(
  disk: StorageDisk,
  shard: Shard,
  file: Omit<SealedStage, "sizeBytes">,
  staged: Copy,
): Promise<void> {
  // A killed process may have left the bytes only in the page cache.
  const fd = await disk.open(file.stagePath, "read").catch((error: unknown) => {
    if (staged.type === "whole") throw error;
  });
  if (fd !== undefined) await disk.syncFile(fd).finally(() => disk.close(fd));
  await shard.links.sync(file.blobId);
  await shard.prepare();
  await shard.publish([{ ...file, sizeBytes: staged.type === "whole" ? staged.blob.sizeBytes : 0 }]);
}

/** Verifies every block. The header is written last, so an unfinished upload fails at the first read. */
async function examine(file: BlobFile): Promise<Copy> {
  try {
    const reader = new VerifyingReader(await openBlobContent(file), () => undefined);
    for await (const _ of reader.read({ start: 0, end: reader.blob.sizeBytes }));
    return { type: "whole", blob: reader.blob };
  } catch (error) {
    if (hasCode(error, "blob-not-found")) return { type: "missing" };
    if (hasCode(error, "blob-damaged")) return { type: "damaged" };
    if (hasCode(error, "storage-unreadable")) return { type: "unreadable" };
    throw error;
  }
}
