/** Checks a stored object against the catalog and the backups, and records what was found. The scrub, the inventory and `remote verify` share it. */

import type { RemoteObject } from "../../catalog/model/remote-types.ts";
import { isDamagedOnRemote } from "../../catalog/placement/remote-replica.ts";
import { entryOfRow } from "../../catalog/remotes/read-remotes.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import { readFileByBlob } from "../../catalog/tables/read-rows.ts";
import { entryRange } from "../../catalog/tables/remote-keys.ts";
import { type PackedBlob, plainSize, sealedSize } from "../../remote/format/sealed-blob.ts";
import type { RemoteContext } from "./context.ts";
import { type Losses, reportHistory } from "./history-damage.ts";
import type { HistoryReader } from "./history-reader.ts";
import { confirmDamage, type ObjectReader, rangesOf, type Slice } from "./read-object.ts";
import { isDeletedByOwner } from "./rehearsal.ts";
import { repairBlobs } from "./repair-from-mirrors.ts";

export interface LiveBlob extends PackedBlob {
  /** Whether the catalog lists it as lost. */
  readonly isDamaged: boolean;
}

/** What a check of an object must read. */
export interface NeededBlobs {
  /** By offset. */
  readonly all: readonly PackedBlob[];
  /** Those that files refer to. Only backups need the others. */
  readonly live: readonly LiveBlob[];
}

/**
 * How a store's objects are read, and how their damage is repaired and recorded. Remotes and mirrors differ in this.
 */
export interface ObjectCheck {
  readonly reader: ObjectReader;
  /** Repairs the blobs in `found`, and records the check. Returns what `recordCheck` does. */
  finishCheck(
    history: HistoryReader,
    object: RemoteObject,
    blobs: NeededBlobs,
    found: readonly PackedBlob[],
  ): Promise<Losses | undefined>;
}

export type CheckedObject =
  /** `mayRead` has stopped the check. `slice` is the first unread slice, and `slices` counts the intact ones. */
  | { readonly type: "paused"; readonly slice: Slice; readonly slices: number }
  /** The object was deleted on purpose, so its absence is no damage. */
  | { readonly type: "gone" }
  /** `found` includes the damaged blobs that were repaired. */
  | {
      readonly type: "checked";
      readonly blobs: NeededBlobs;
      readonly found: readonly PackedBlob[];
      readonly losses: Losses;
    };

interface CheckOptions {
  /** Default: the context's remote. */
  readonly store?: ObjectCheck;
  /** How many slices an earlier call has found intact. */
  readonly first?: number;
  /**
   * Asked before each slice; false pauses the check. It is not asked again before the second read of a damaged slice,
   * so that no pause comes between the two reads.
   */
  readonly mayRead?: (slice: Slice, slices: number) => Promise<boolean> | boolean;
}

/** Few requests for a large blob, but short enough that an interrupted one wastes little. */
const partsPerSlice = 8;

/** The blobs of the object that files refer to, by offset. */
export async function liveBlobsOf(context: RemoteContext, { objectId }: RemoteObject): Promise<readonly LiveBlob[]> {
  const { replication } = context.options;
  const blobs: LiveBlob[] = [];
  for await (const rows of rangePages(replication, entryRange(context.id, objectId)))
    for (const { blobId, offset, sealedId } of rows.map(entryOfRow)) {
      const file = readFileByBlob(replication.catalog, blobId);
      if (file?.remote?.location?.objectId !== objectId) continue;
      blobs.push({
        blobId,
        offset,
        sealedId,
        sizeBytes: file.blob.sizeBytes,
        isDamaged: isDamagedOnRemote(file.remote),
      });
    }
  return blobs;
}

/** @throws the errors of `RemoteStore` and of `propose` */
export async function neededBlobsOf(
  context: RemoteContext,
  history: HistoryReader,
  object: RemoteObject,
): Promise<NeededBlobs> {
  const live = await liveBlobsOf(context, object);
  if (live.reduce((sum, { sizeBytes }) => sum + sealedSize(sizeBytes), 0) >= object.sizeBytes)
    return { all: live, live };
  const offsets = new Set(live.map(({ offset }) => offset));
  const dead = (await history.allEntries(object))
    .filter(({ offset }) => !offsets.has(offset))
    .map(({ sealedBytes, ...entry }) => ({ ...entry, sizeBytes: plainSize(sealedBytes) }));
  return { all: [...live, ...dead].sort((one, other) => one.offset - other.offset), live };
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
export async function checkObject(
  context: RemoteContext,
  history: HistoryReader,
  object: RemoteObject,
  { store = remoteCheck(context), first = 0, mayRead = () => true }: CheckOptions = {},
): Promise<CheckedObject> {
  const blobs = await neededBlobsOf(context, history, object);
  let found: readonly PackedBlob[] = [];
  for (const [slices, slice] of slicesOf(context, object, blobs.all).entries().drop(first)) {
    if (!(await mayRead(slice, slices))) return { type: "paused", slice, slices };
    found = await confirmDamage(store.reader, slice);
    if (found.length > 0) break;
  }
  const losses = await store.finishCheck(history, object, blobs, found);
  return losses === undefined ? { type: "gone" } : { type: "checked", blobs, found, losses };
}

/** The check of a remote: the backup or cold storage. Damaged blobs are repaired from a mirror, if one has them. */
export function remoteCheck(context: RemoteContext): ObjectCheck {
  return {
    reader: context,
    finishCheck: async (history, object, blobs, found) =>
      await recordCheck(context, history, object, blobs, await repairBlobs(context, object, blobs.all, found)),
  };
}

/**
 * Records a complete check in the files and in the backups. Returns what the damage costs the backups, or undefined if
 * the object is gone for a good reason.
 */
export async function recordCheck(
  context: RemoteContext,
  history: HistoryReader,
  object: RemoteObject,
  { live }: NeededBlobs,
  damaged: readonly PackedBlob[],
): Promise<Losses | undefined> {
  const isDeleted = damaged.length > 0 && (await isDeletedByOwner(context, object, history.cache.pages));
  await reportCheck(context, object, isDeleted ? [] : live, damaged);
  const losses = await reportHistory(context, history, object, {
    damaged: new Set(isDeleted ? [] : damaged.map(({ offset }) => offset)),
    live: new Set(live.map(({ blobId }) => blobId)),
  });
  return isDeleted ? undefined : losses;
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
