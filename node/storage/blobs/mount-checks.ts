/**
 * Detects that a blob folder is missing, for example because its volume is not mounted. The blob store runs these
 * checks at startup and when a blob is not found, so that it does not report intact replicas as lost.
 */

import { basename } from "node:path";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { listDirectory } from "../disk/directories.ts";
import { unreadableAtStartMessage } from "../disk/disk-errors.ts";
import type { Layout } from "../disk/layout.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import type { SegmentStore } from "./segments/segment-store.ts";
import type { ShardStore } from "./shards/shard-store.ts";

/**
 * Refuses to open a store with a missing folder, such as an unmounted volume or an incomplete copy. Otherwise the
 * folder's blobs would be reported as lost, and new blobs would be written beneath the mount point. The segment index
 * is created after all folders, so its presence proves that they once existed.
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
    `${folder} is missing or empty, but this node has stored blobs there. Mount or restore it, and start the node again. If it ` +
      `is permanently lost, remove ${segmentIndex} as well: the node will then start and copy its replicas from other nodes`,
  );
}

/**
 * Rethrows a read error. `blob-not-found` becomes `storage-unreadable` unless the blob is certainly absent, which
 * requires that every segment was readable and that the shard folder is mounted.
 */
export async function rethrowNotFound(
  error: unknown,
  {
    segments,
    shards,
  }: { readonly segments: Pick<SegmentStore, "hasUnknownBlobs">; readonly shards: Pick<ShardStore, "isMounted"> },
): Promise<never> {
  if (!hasCode(error, "blob-not-found") || (!segments.hasUnknownBlobs && (await shards.isMounted()))) throw error;
  throw new DepositoError("storage-unreadable", "the blob may be in an unreadable segment or an unmounted folder", {
    cause: error,
  });
}

async function listNames(disk: StorageDisk, path: string): Promise<readonly string[]> {
  return await listDirectory(disk, path).catch((error: unknown) => {
    throw new DepositoError("storage-failed", `${unreadableAtStartMessage(path)}: ${String(error)}`, { cause: error });
  });
}
