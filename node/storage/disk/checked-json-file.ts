/** Small state files. Each holds a CRC32 as 8 hexadecimal digits, a space, and JSON. */

import { dirname } from "node:path";
import { crc32 } from "node:zlib";
import type { z } from "zod";
import type { Logger } from "../../base/telemetry/logger.ts";
import { syncDirectory } from "./directories.ts";
import type { StorageDisk } from "./storage-disk.ts";

/** What the owner of such a file needs. */
export interface StateFileOptions {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly logger: Logger;
}

const headBytes = 9;
const maxBytes = 64 << 20;

/** Returns undefined if the file does not exist. @throws the disk's error, or an error if the content is damaged */
export async function readCheckedJson<Schema extends z.ZodType>(
  disk: StorageDisk,
  path: string,
  schema: Schema,
): Promise<z.output<Schema> | undefined> {
  if ((await disk.sizeAt(path)) === undefined) return undefined;
  const fd = await disk.open(path, "read");
  try {
    const bytes = Buffer.alloc(Math.min(disk.sizeOf(fd), maxBytes));
    const text = bytes.subarray(0, await disk.read(fd, bytes, 0));
    const json = text.subarray(headBytes);
    if (text.toString("latin1", 0, headBytes) !== headOf(json)) throw new Error("its checksum is wrong");
    return schema.parse(JSON.parse(json.toString("utf8")));
  } finally {
    disk.close(fd);
  }
}

/** Replaces the file atomically and durably, through `<path>.new`. @throws the disk's error */
export async function writeCheckedJson(disk: StorageDisk, path: string, content: unknown): Promise<void> {
  const json = Buffer.from(JSON.stringify(content));
  const temporary = `${path}.new`;
  await disk.unlink(temporary);
  const fd = await disk.create(temporary);
  try {
    await disk.write(fd, [Buffer.from(headOf(json)), json], 0);
    await disk.syncFile(fd);
  } finally {
    disk.close(fd);
  }
  await disk.rename(temporary, path);
  await syncDirectory(disk, dirname(path));
}

function headOf(json: Buffer): string {
  return `${crc32(json).toString(16).padStart(8, "0")} `;
}
