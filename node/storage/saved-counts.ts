/**
 * The file `counts`: what a node had counted when it stopped, so that the next start need not scan its files again.
 * The counts hold only for the very next opening of the directory, because any release may have changed it afterwards.
 * So after a crash, or if the file is damaged, the node counts again in the background. The file lies in the lock's
 * folder, because the `restore` of earlier releases refuses a directory with a name that it does not know.
 */

import { z } from "zod";
import { idSchema } from "../base/id-schema.ts";
import { type Incarnation, parseNodeId, parseReplicaCount, type ReplicaCount } from "../base/ids.ts";
import type { RemoteReplica } from "../catalog/model/remote-types.ts";
import type { StateFileOptions } from "./disk/checked-json-file.ts";
import { readDispensable, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";

const count = z.int().min(0);
const replicaCount = z.custom<ReplicaCount>(
  (value) => typeof value === "number" && parseReplicaCount(value) !== undefined,
);
const placementSchema = z.object({
  replicas: replicaCount,
  cappedFrom: replicaCount.optional(),
  nodes: z.array(idSchema(parseNodeId)),
  remote: z.custom<RemoteReplica>().optional(),
  keyId: z.string().optional(),
  kind: z.enum(["current", "noncurrent", "upload"]).optional(),
  files: count,
  bytes: count,
});
const countsSchema = z
  .object({
    segments: z.object({
      /** The segment index's checkpoint. */
      checkpoint: count,
      live: z.array(z.object({ segment: count, count, bytes: count, recordBytes: count })),
    }),
    shards: z.record(z.string(), z.object({ files: count, bytes: count, smallFiles: count })),
    placements: z.object({
      /** The digest of the catalog that was counted, and how its files were grouped. */
      digest: z.string(),
      groups: z.array(placementSchema),
      /** Earlier releases did not save these. */
      uploads: z.object({ uploads: count, parts: count, bytes: count }).optional(),
      folderMarkers: count.optional(),
    }),
  })
  .partial();
const fileSchema = z.object({ incarnation: z.string(), boots: count, counts: countsSchema });

export type Counts = z.output<typeof countsSchema>;

/** The counts of one run of the node. */
export interface SavedCounts {
  /** What the previous run saved. */
  readonly previous: Counts;
  /** Registers what to save. `read` is called when the node has stopped; it returns undefined unless the count is exact. */
  provide<Kind extends keyof Counts>(kind: Kind, read: () => Counts[Kind]): void;
}

export interface SavedCountsOptions extends StateFileOptions {
  readonly incarnation: Incarnation;
  /** The number of times the data directory has been opened. */
  readonly boots: number;
}

/** Call `save` once nothing changes the blobs or the catalog any more. Neither function fails. */
export async function openSavedCounts(
  options: SavedCountsOptions,
): Promise<SavedCounts & { readonly save: () => Promise<void> }> {
  const { dataDir, incarnation, boots, disk, logger } = options;
  const path = layoutOf(dataDir).counts;
  const warn = (message: string) => (error: unknown) => logger.warn({ path, error: String(error) }, message);
  const found = await readDispensable(options, path, fileSchema).catch(
    warn("the saved counts are unusable; counting again"),
  );
  const readers = new Map<keyof Counts, () => unknown>();
  const write = async () => {
    const counts = Object.fromEntries([...readers].map(([kind, read]) => [kind, read()]));
    await writeCheckedJson(disk, path, { incarnation, boots, counts });
  };
  return {
    previous: found?.incarnation === incarnation && found.boots === boots - 1 ? found.counts : {},
    provide: (kind, read) => void readers.set(kind, read),
    save: () => write().catch(warn("could not save the counts")),
  };
}
