/**
 * Compares the blob ids on this node's disk with the catalog. The garbage collector uses the result to find orphaned
 * blobs and vanished replicas.
 */

import { throttlePages } from "../../base/flow/background-throttle.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { blobRange, parseTaskKey, taskRange } from "../../catalog/tables/keys.ts";
import { heldBlobOfRow } from "../../catalog/tables/read-rows.ts";
import type { LocalDisk } from "../local-disk.ts";
import { type ThrottledCatalog, throttledScan } from "./throttled-scan.ts";

/** One batch of differences between the disk and the catalog. */
export type DiskDifference =
  /** Blobs that the catalog does not assign to this node: orphans, or copies whose command is still in flight. */
  | { readonly type: "unnamed"; readonly blobIds: readonly BlobId[] }
  /**
   * Replicas that the catalog lists as present but the disk lacks. May wrongly include a replica created a moment ago.
   */
  | { readonly type: "gone"; readonly blobIds: readonly BlobId[] };

/** A range of blob ids. An omitted bound is open. */
export interface BlobIdRange {
  readonly after?: BlobId;
  readonly through?: BlobId;
}

/**
 * Merges the disk's blob ids with this node's replicas in the catalog, in id order and one page at a time. Calls
 * `onProgress` with the last id and the size of each page, and stops if that returns false.
 *
 *   disk      ── a ── b ──────── d ──►      c: a replica without a blob
 *   catalog   ── a ── b ── c ────────►      d: a blob with no replica and no task
 *
 * Disk ids are read before the rows that cover them, so a concurrent deposit is not mistaken for an orphan.
 * @throws {DepositoError} as `throttledScan`
 */
export async function* compareDisk(
  source: ThrottledCatalog & { readonly self: NodeId },
  disk: Pick<LocalDisk, "blobIds">,
  signal: AbortSignal,
  { after: start, through }: BlobIdRange = {},
  onProgress: (last: BlobId, count: number) => boolean = () => true,
): AsyncGenerator<DiskDifference, void, void> {
  const { self } = source;
  const replicasIn = (from: BlobId | undefined, to: BlobId | undefined) =>
    throttledScan(source, { signal, range: blobRange(from, to), read: (row) => heldBlobOfRow(row, self) });
  let after = start;
  for await (const page of throttlePages(source.throttle, signal, disk.blobIds(start))) {
    const storedIds = through === undefined ? page : page.filter((blobId) => blobId <= through);
    const last = storedIds.at(-1);
    if (page.length > 0 && last === undefined) break;
    if (last === undefined) continue;
    const unreferenced = new Set(storedIds);
    for await (const replicas of replicasIn(after, last)) {
      const gone = replicas.filter((blobId) => !unreferenced.delete(blobId));
      if (gone.length > 0) yield { type: "gone", blobIds: gone };
    }
    const range = taskRange(self, after, last);
    if (unreferenced.size > 0)
      for await (const tasks of throttledScan(source, { signal, range, read: ({ key }) => parseTaskKey(key).blobId }))
        for (const blobId of tasks) unreferenced.delete(blobId);
    if (unreferenced.size > 0) yield { type: "unnamed", blobIds: [...unreferenced] };
    after = last;
    if (!onProgress(last, storedIds.length)) return;
  }
  for await (const gone of replicasIn(after, through)) yield { type: "gone", blobIds: gone };
}
