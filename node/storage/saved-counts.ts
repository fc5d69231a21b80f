/**
 * The file `counts`: what a node had counted when it stopped, so that the next start need not scan its files again.
 * The counts hold only for the very next opening of the directory, because any release may have changed it afterwards.
 * So after a crash, or if the file is damaged, the node counts again in the background.
 */

import { z } from "zod";
import type { Logger } from "../base/telemetry/logger.ts";
import { readCheckedJson, writeCheckedJson } from "./disk/checked-json-file.ts";
import { layoutOf } from "./disk/layout.ts";
import type { StorageDisk } from "./disk/storage-disk.ts";

const count = z.int().min(0);
const countsSchema = z
  .object({
    segments: z.object({
      /** The segment index's checkpoint. */
      checkpoint: count,
      live: z.array(z.object({ segment: count, count, bytes: count, recordBytes: count })),
    }),
    shards: z.record(z.string(), z.object({ files: count, bytes: count, smallFiles: count })),
    placements: z.object({
      /** The digest of the catalog that was counted. */
      digest: z.string(),
      /** Each group is named by the catalog row of a file that was in it. */
      groups: z.array(z.object({ key: z.base64(), value: z.base64(), files: count, bytes: count })),
    }),
  })
  .partial();
const fileSchema = z.object({ boots: count, counts: countsSchema });

export type Counts = z.output<typeof countsSchema>;

/** The counts of one run of the node. */
export interface SavedCounts {
  /** What the previous run saved. */
  readonly previous: Counts;
  /** Registers what to save. `read` is called when the node has stopped; it returns undefined unless the count is exact. */
  provide<Kind extends keyof Counts>(kind: Kind, read: () => Counts[Kind]): void;
}

export interface SavedCountsOptions {
  readonly dataDir: string;
  /** The number of times the data directory has been opened. */
  readonly boots: number;
  readonly disk: StorageDisk;
  readonly logger: Logger;
}

/** Call `save` once nothing changes the blobs or the catalog any more. Neither function fails. */
export async function openSavedCounts(
  options: SavedCountsOptions,
): Promise<SavedCounts & { readonly save: () => Promise<void> }> {
  const { dataDir, boots, disk, logger } = options;
  const path = layoutOf(dataDir).counts;
  const warn = (message: string) => (error: unknown) => logger.warn({ path, error: String(error) }, message);
  const found = await readCheckedJson(disk, path, fileSchema).catch(
    warn("the saved counts are unusable; counting again"),
  );
  const readers = new Map<keyof Counts, () => unknown>();
  const write = async () => {
    const counts = Object.fromEntries([...readers].map(([kind, read]) => [kind, read()]));
    await writeCheckedJson(disk, path, { boots, counts });
  };
  return {
    previous: found?.boots === boots - 1 ? found.counts : {},
    provide: (kind, read) => void readers.set(kind, read),
    save: () => write().catch(warn("could not save the counts")),
  };
}
