/**
 * Keeps the peer addresses that the configuration does not list, in the file `members`. There is no other way to find a
 * member that has moved, or any without a usable catalog. The file holds a CRC32 as 8 hexadecimal digits, a space, and
 * JSON.
 */

import { crc32 } from "node:zlib";
import { z } from "zod";
import { idSchema } from "../base/id-schema.ts";
import { type NodeId, parseNodeId } from "../base/ids.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import type { Address } from "../catalog/model/types.ts";
import { syncDirectory } from "./disk/directories.ts";
import { layoutOf } from "./disk/layout.ts";
import type { StorageDisk } from "./disk/storage-disk.ts";

export interface MemberAddress {
  readonly id: NodeId;
  readonly peer: Address;
}

interface FileOptions {
  readonly dataDir: string;
  readonly disk: StorageDisk;
  readonly logger: Logger;
}

const maxBytes = 1 << 20;
const schema = z.array(z.object({ id: idSchema(parseNodeId), peer: z.object({ host: z.string(), port: z.int() }) }));

/** Returns the saved addresses. A missing or damaged file yields none: the catalog's member list replaces it. */
export async function readMemberAddresses({ dataDir, disk, logger }: FileOptions): Promise<readonly MemberAddress[]> {
  const path = layoutOf(dataDir).members;
  try {
    if ((await disk.sizeAt(path)) === undefined) return [];
    const fd = await disk.open(path, "read");
    try {
      const bytes = Buffer.alloc(Math.min(disk.sizeOf(fd), maxBytes));
      const text = bytes.subarray(0, await disk.read(fd, bytes, 0));
      const json = text.subarray(9);
      if (text.toString("latin1", 0, 9) === headOf(json)) return schema.parse(JSON.parse(json.toString("utf8")));
    } finally {
      disk.close(fd);
    }
    logger.warn({ path }, "the file with the members' addresses is damaged");
  } catch (error) {
    logger.warn({ path, error: String(error) }, "the file with the members' addresses cannot be read");
  }
  return [];
}

/** Replaces the file atomically and durably. @throws the disk's error */
export async function writeMemberAddresses(
  { dataDir, disk }: FileOptions,
  addresses: readonly MemberAddress[],
): Promise<void> {
  const { root, members, newMembers } = layoutOf(dataDir);
  const json = Buffer.from(JSON.stringify(addresses));
  await disk.unlink(newMembers);
  const fd = await disk.create(newMembers);
  try {
    await disk.write(fd, [Buffer.from(headOf(json)), json], 0);
    await disk.syncFile(fd);
  } finally {
    disk.close(fd);
  }
  await disk.rename(newMembers, members);
  await syncDirectory(disk, root);
}

function headOf(json: Buffer): string {
  return `${crc32(json).toString(16).padStart(8, "0")} `;
}
