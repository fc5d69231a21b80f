/**
 * Detects that a blob folder is missing, for example because its volume is not mounted. The blob store runs these
 * checks at startup and when a blob is not found, so that it does not report intact replicas as lost.
 */

import { basename, join } from "node:path";
import { DepositoError, hasCode } from "../../base/errors.ts";
import { listDirectory } from "../disk/directories.ts";
import { unreadableAtStartMessage } from "../disk/disk-errors.ts";
import type { FailStop } from "../disk/fail-stop.ts";
import { guardStaging } from "../disk/guard-staging.ts";
import { type Layout, mountMarker } from "../disk/layout.ts";
import type { StorageDisk } from "../disk/storage-disk.ts";
import type { SegmentStore } from "./segments/segment-store.ts";
import { isShardName, type ShardStore } from "./shards/shard-store.ts";

/**
 * Refuses to open a store with a missing folder, such as an unmounted volume or an incomplete copy. Otherwise the
 * folder's blobs would be reported as lost, and new blobs would be written beneath the mount point. The segment index
 * is created after all folders, so its presence proves that they once existed.
 * @throws {DepositoError} `storage-failed`
 */
export async function requireBlobFolders(disk: StorageDisk, layout: Layout): Promise<void> {
  const { root, blobs, segments, segmentIndex, legacyStage } = layout;
  const names = await listNames(disk, root);
  if (!names.includes(basename(segmentIndex))) return;
  for (const folder of [blobs, segments])
    if (!names.includes(basename(folder))) throw missingFolderError(folder, layout);
  const isLegacyLayout = names.includes(basename(legacyStage));
  if (!isLegacyLayout && !(await isBlobsMounted(disk, layout))) throw missingFolderError(blobs, layout);
}

/** Earlier releases wrote no marker, and a copy may lack their empty `stage/`, so a stored blob is proof too. */
async function isBlobsMounted(disk: StorageDisk, { blobs, stage }: Layout): Promise<boolean> {
  const names = await listNames(disk, blobs);
  if (names.includes(mountMarker) || names.includes(basename(stage))) return true;
  // An empty shard proves nothing: a node creates one beneath the mount point before it notices an unmount.
  for (const name of names.filter(isShardName)) if ((await listNames(disk, join(blobs, name))).length > 0) return true;
  return false;
}

const markerText = "This file tells deposito that the volume of the folder above is mounted. Keep it in every copy.\n";

/**
 * Marks both folders as mounted, after they have passed the checks. The marker is a folder, as earlier releases expect,
 * with a file in it, because many tools do not copy empty folders. It is not synced, since every start writes it again
 * if it is missing; for the same reason a full disk is ignored.
 * @throws {DepositoError} `storage-failed`, `internal-error` (out of file descriptors)
 */
export async function writeMountMarkers(disk: StorageDisk, layout: Layout, failStop: FailStop): Promise<void> {
  for (const folder of [layout.blobs, layout.segments]) {
    const path = join(folder, mountMarker, "marker");
    try {
      await guardStaging(failStop, `writing ${path}`, async () => {
        const sizeBytes = await disk.sizeAt(path);
        if (sizeBytes === markerText.length) return;
        await disk.makeDirectory(join(folder, mountMarker));
        const fd = await (sizeBytes === undefined ? disk.create(path) : disk.open(path, "update"));
        await disk.write(fd, [Buffer.from(markerText)], 0).finally(() => disk.close(fd));
      });
    } catch (error) {
      if (!hasCode(error, "not-enough-space")) throw error;
    }
  }
}

export function missingFolderError(folder: string, { segmentIndex }: Layout): DepositoError {
  return new DepositoError(
    "storage-failed",
    `${folder} is missing or empty, and this node may have stored blobs there. Mount or restore it, and start the node again. ` +
      `If it held no file in the original, and a copy left it out for that reason, run mkdir -p ${join(folder, mountMarker)}. If it ` +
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
