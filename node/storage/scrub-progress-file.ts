/**
 * Saves the progress of the scrub (the periodic verification of all local blobs) in the file `scrub`, so that it
 * resumes after a restart. The file holds a CRC32 as 8 hexadecimal digits, a space, and JSON.
 */

import { crc32 } from "node:zlib";
import { z } from "zod";
import { idSchema } from "../base/id-schema.ts";
import { type BlobId, parseBlobId } from "../base/ids.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { layoutOf } from "./disk/layout.ts";
import type { StorageDisk } from "./disk/storage-disk.ts";
import type { ScrubProgressStore } from "./types.ts";

const maxBytes = 4096;

export interface ScrubFileOptions {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly logger: Logger;
}

/** The cursors of both recurring scans over this node's blobs: the scrub and garbage collection. */
export interface ScanProgressStore extends ScrubProgressStore {
  /** The last blob id that garbage collection compared with the catalog. Saved with the scrub's progress. */
  comparedUpTo?: BlobId | undefined;
}

/** Loads the saved progress. If the file is missing or damaged, the scrub starts over. A failed save is only logged. */
export async function openScrubProgressFile(options: ScrubFileOptions): Promise<ScanProgressStore> {
  const { dataDir, disk, logger } = options;
  const { scrub, newScrub } = layoutOf(dataDir);
  const last = await read(options);
  const store: ScanProgressStore = {
    saved: last?.found,
    comparedUpTo: last?.comparedUpTo,
    async save(progress) {
      const json = Buffer.from(JSON.stringify({ ...progress, comparedUpTo: store.comparedUpTo }));
      try {
        await disk.unlink(newScrub);
        const fd = await disk.create(newScrub);
        try {
          await disk.write(fd, [Buffer.from(`${crcOf(json)} `), json], 0);
          await disk.syncFile(fd);
        } finally {
          disk.close(fd);
        }
        await disk.rename(newScrub, scrub);
      } catch (error) {
        logger.warn({ error: String(error) }, "could not save the scrub progress");
      }
    },
  };
  return store;
}

async function read({ dataDir, disk, logger }: ScrubFileOptions): Promise<z.output<typeof schema> | undefined> {
  const path = layoutOf(dataDir).scrub;
  try {
    if ((await disk.sizeAt(path)) === undefined) return undefined;
    const fd = await disk.open(path, "read");
    try {
      const bytes = Buffer.alloc(Math.min(disk.sizeOf(fd), maxBytes));
      const text = bytes.subarray(0, await disk.read(fd, bytes, 0));
      const json = text.subarray(9);
      if (text.toString("latin1", 0, 9) === `${crcOf(json)} `) return schema.parse(JSON.parse(json.toString("utf8")));
    } finally {
      disk.close(fd);
    }
    logger.warn({ path }, "the scrub progress file is damaged; the scrub starts over");
  } catch (error) {
    logger.warn({ path, error: String(error) }, "the scrub progress file cannot be read; the scrub starts over");
  }
  return undefined;
}

function crcOf(json: Buffer): string {
  return crc32(json).toString(16).padStart(8, "0");
}

const wallMs = z.number().int().min(0);
const schema = z
  .object({
    roundStartedAt: wallMs,
    cursor: idSchema(parseBlobId).optional(),
    previousRoundStartedAt: wallMs.optional(),
    comparedUpTo: idSchema(parseBlobId).optional(),
  })
  .transform(({ roundStartedAt, cursor, previousRoundStartedAt, comparedUpTo }) => ({
    found: { roundStartedAt, cursor, previousRoundStartedAt },
    comparedUpTo,
  }));
