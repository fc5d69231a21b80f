/** Checks a stored object against the catalog, and records what was found. The scrub, the inventory and `remote verify` share it. */

import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import { isDamagedOnRemote } from "../../catalog/placement/remote-replica.ts";
import { entryOfRow } from "../../catalog/remotes/read-remotes.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { entryRange } from "../../catalog/tables/remote-keys.ts";
import type { PackedBlob } from "../../remote/format/sealed-blob.ts";
import type { RemoteContext } from "./context.ts";
import { confirmDamage, rangesOf, type Slice } from "./read-object.ts";

export interface LiveBlob extends PackedBlob {
  /** Whether the catalog lists it as lost. */
  readonly isDamaged: boolean;
}

/** Few requests for a large blob, but short enough that an interrupted one wastes little. */
const partsPerSlice = 8;

/** The blobs of the object that files refer to, by offset. */
export async function liveBlobsOf(context: RemoteContext, { objectId }: RemoteObject): Promise<readonly LiveBlob[]> {
  const { replication } = context.options;
  const blobs: LiveBlob[] = [];
  for await (const rows of rangePages(replication, entryRange(context.id, objectId)))
    for (const { blobId, offset } of rows.map(entryOfRow)) {
      const file = readFileByBlob(replication.catalog, blobId);
      if (file?.remote?.location?.objectId !== objectId) continue;
      blobs.push({ blobId, offset, sizeBytes: file.blob.sizeBytes, isDamaged: isDamagedOnRemote(file.remote) });
    }
  return blobs;
}

/** The requests that read all of `entries`. There are several only for a single large blob. */
export function slicesOf(
  { tuning }: RemoteContext,
  { objectId, keyNumber }: RemoteObject,
  entries: readonly PackedBlob[],
): readonly Slice[] {
  const [first, second] = entries;
  if (first === undefined) return [];
  const isWhole = second !== undefined || first.sizeBytes === 0;
  const ranges = isWhole ? [undefined] : rangesOf(first.sizeBytes, partsPerSlice * tuning.partBytes);
  return ranges.map((range) => ({ objectId, keyNumber, entries, range }));
}

/** Reads the object up to its first damage, and records the result. */
export async function checkObject(context: RemoteContext, object: RemoteObject): Promise<void> {
  const blobs = await liveBlobsOf(context, object);
  let damaged: readonly PackedBlob[] = [];
  for (const slice of slicesOf(context, object, blobs))
    if (damaged.length === 0) damaged = await confirmDamage(context, slice);
  await reportCheck(context, object, blobs, damaged);
}

/** Records a complete check of `blobs`, of which `damaged` failed. */
export async function reportCheck(
  context: RemoteContext,
  { objectId }: RemoteObject,
  blobs: readonly LiveBlob[],
  damaged: readonly PackedBlob[],
): Promise<void> {
  const failed = new Set(damaged.map(({ blobId }) => blobId));
  const changed = blobs.filter(({ blobId, isDamaged }) => isDamaged !== failed.has(blobId));
  const lost = changed.flatMap(({ blobId, isDamaged }) => (isDamaged ? [] : { blobId, objectId }));
  const found = changed.flatMap(({ blobId, isDamaged }) => (isDamaged ? { blobId, objectId } : []));
  if (lost.length > 0)
    context.logger.warn({ objectId, files: lost.length }, "replicas on the remote are damaged or gone");
  const at = context.clock.wallMs();
  await context.propose({ type: "report-remote", remoteId: context.id, lost, found, verified: [objectId], at });
}
