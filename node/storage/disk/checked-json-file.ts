/** Small state files. Each holds a CRC32 as 8 hexadecimal digits, a space, and JSON. */

import { crc32 } from "node:zlib";
import type { z } from "zod";
import type { Logger } from "../../base/telemetry/logger.ts";
import { isMediaError } from "./disk-errors.ts";
import type { StorageDisk } from "./storage-disk.ts";
import { replaceWholeFile } from "./whole-file.ts";

/** Is told the path of each file that was damaged, and has been replaced (`repairs.ts`). */
export interface RepairRecorder {
  record(path: string): void;
}

/** What the owner of such a file needs. */
export interface StateFileOptions {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly logger: Logger;
  readonly repairs?: RepairRecorder | undefined;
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
    return schema.parse(decodeCheckedJson(bytes.subarray(0, await disk.read(fd, bytes, 0))));
  } finally {
    disk.close(fd);
  }
}

/**
 * `readCheckedJson` for a file that its owner can do without. Damage counts as repaired, and a file with a wrong checksum
 * is deleted, so that it is reported once. Without `repairs`, nothing is changed.
 */
export async function readDispensable<Schema extends z.ZodType>(
  { disk, repairs }: StateFileOptions,
  path: string,
  schema: Schema,
): Promise<z.output<Schema> | undefined> {
  try {
    return await readCheckedJson(disk, path, schema);
  } catch (error) {
    if (repairs === undefined || !isFileDamage(error)) throw error;
    repairs.record(path);
    if (error instanceof WrongChecksumError) await disk.unlink(path);
    throw error;
  }
}

/** Replaces the file atomically and durably, through `<path>.new`. @throws the disk's error */
export async function writeCheckedJson(disk: StorageDisk, path: string, content: unknown): Promise<void> {
  await replaceWholeFile(disk, path, [encodeCheckedJson(content)]);
}

export function encodeCheckedJson(content: unknown): Buffer {
  const json = Buffer.from(JSON.stringify(content));
  return Buffer.concat([Buffer.from(headOf(json)), json]);
}

/** @throws an error if the content is damaged */
export function decodeCheckedJson(bytes: Buffer): unknown {
  const json = bytes.subarray(headBytes);
  if (bytes.toString("latin1", 0, headBytes) !== headOf(json)) throw new WrongChecksumError("its checksum is wrong");
  return JSON.parse(json.toString("utf8"));
}

/** Whether a read failed because of the disk, and not for permissions or the format of another release. */
export function isFileDamage(error: unknown): boolean {
  return error instanceof WrongChecksumError || isMediaError(error);
}

class WrongChecksumError extends Error {}

function headOf(json: Buffer): string {
  return `${crc32(json).toString(16).padStart(8, "0")} `;
}
