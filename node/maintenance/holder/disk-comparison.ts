import { throttlePages } from "../../base/flow/background-throttle.ts";
import type { BlobId, NodeId } from "../../base/ids.ts";
import { blobRange, parseTaskKey, taskRange } from "../../catalog/tables/keys.ts";
import { heldBlobOfRow } from "../../catalog/tables/read-rows.ts";
import type { LocalDisk } from "../local-disk.ts";
import { type ThrottledCatalog, throttledScan } from "./throttled-scan.ts";

/** A part of what disk and catalog disagree about. */
export type DiskDifference =
  /** Blobs that the catalog does not name here: orphaned, or copies whose command is still on its way. */
  | { readonly type: "unnamed"; readonly blobIds: readonly BlobId[] }
  /** Replicas that the catalog calls present, and no blob is there; one that was made a moment ago may be among them. */
  | { readonly type: "gone"; readonly blobIds: readonly BlobId[] };

/** A part of all ids; what is left out has no bound. */
export interface BlobIdRange {
  readonly after?: BlobId;
  readonly through?: BlobId;
}

/**
 * Holds the names of the blobs on this node's disk against what the catalog says it has, both in id order, a page at a time, of which
 * `onProgress` is told the last:
 *
 *   names     ── a ── b ──────── d ──►      c: a replica without a blob
 *   catalog   ── a ── b ── c ────────►      d: a blob that is no replica, nor is one to be made or deleted
 *
 * Names are read before the rows that cover them: a blob that is deposited meanwhile is not orphaned.
 * @throws {DepositoError} as `throttledScan`
 */
export async function* compareDisk(
  source: ThrottledCatalog & { readonly self: NodeId },
  disk: Pick<LocalDisk, "blobIds">,
  signal: AbortSignal,
  { after: start, through }: BlobIdRange = {},
  onProgress: (last: BlobId) => void = () => undefined,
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
    onProgress(last);
  }
  for await (const gone of replicasIn(after, through)) yield { type: "gone", blobIds: gone };
}
