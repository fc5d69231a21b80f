import { basename } from "node:path";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { listDirectory } from "../disk/directories.ts";
import { unreadableAtStartMessage } from "../disk/disk-errors.ts";
import type { Layout } from "../disk/layout.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import type { SegmentStore } from "./segments/segment-store.ts";
import type { ShardStore } from "./shards/shard-store.ts";

/**
 * Refuses a store one of whose folders is away: a volume that is not mounted, a copy that is not complete. Its blobs would be called gone, and new
 * ones lie below the mount point. The index of the segments is made behind all folders, so it proves that they were there.
 * @throws {DepositoError} `storage-failed`
 */
export async function requireBlobFolders(disk: StorageDisk, layout: Layout): Promise<void> {
  const { root, blobs, segments, segmentIndex, stage, legacyStage } = layout;
  const names = await listNames(disk, root);
  if (!names.includes(basename(segmentIndex))) return;
  for (const folder of [blobs, segments])
    if (!names.includes(basename(folder))) throw missingFolderError(folder, layout);
  const isLegacyLayout = names.includes(basename(legacyStage));
  if (!isLegacyLayout && !(await listNames(disk, blobs)).includes(basename(stage)))
    throw missingFolderError(blobs, layout);
}

export function missingFolderError(folder: string, { segmentIndex }: Layout): DepositoError {
  return new DepositoError(
    "storage-failed",
    `${folder} is missing or empty, though this node has kept blobs there. Mount it, or put it back, and start the node again. If it ` +
      `is lost for good, remove ${segmentIndex} as well: then the node starts, and other nodes give it its replicas anew`,
  );
}

/** For a blob that was not found: it is gone for certain only where every segment could be read, and the folder of the files is there. */
export async function rethrowNotFound(
  error: unknown,
  {
    segments,
    shards,
  }: { readonly segments: Pick<SegmentStore, "hasUnknownBlobs">; readonly shards: Pick<ShardStore, "isMounted"> },
): Promise<never> {
  if (!hasCode(error, "blob-not-found") || (!segments.hasUnknownBlobs && (await shards.isMounted()))) throw error;
  throw new DepositoError("storage-unreadable", "the blob may lie where the disk shows nothing now", { cause: error });
}

async function listNames(disk: StorageDisk, path: string): Promise<readonly string[]> {
  return await listDirectory(disk, path).catch((error: unknown) => {
    throw new DepositoError("storage-failed", `${unreadableAtStartMessage(path)}: ${String(error)}`, { cause: error });
  });
}
