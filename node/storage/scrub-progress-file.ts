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

/** What goes over all blobs of this node, again and again, and goes on where the former process was. */
export interface ScanProgressStore extends ScrubProgressStore {
  /** Up to here the disk was last compared with the catalog; saved together with the scrub's progress. */
  comparedUpTo?: BlobId | undefined;
}

/**
 * Keeps the progress of the scrub across restarts: a CRC in 8 hexadecimal digits, a space, JSON. If the file is missing
 * or damaged the round begins anew, and a failed write has no consequences.
 */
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
        logger.warn({ error: String(error) }, "how far the scrub has come could not be written down");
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
    logger.warn({ path }, "how far the scrub had come is damaged; it begins anew");
  } catch (error) {
    logger.warn({ path, error: String(error) }, "how far the scrub had come cannot be read; it begins anew");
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
