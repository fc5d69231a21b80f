/**
 * Verifies the block checksums of LevelDB table files; `leveldb-table-checker.ts` decides when. LevelDB does not verify
 * them on read: it returns damaged blocks as data, and some damage trips an `assert` that crashes the process after
 * every restart.
 *
 * A table (`doc/table_format.md`):
 *
 *   block*  ·  meta index block  ·  index block  ·  footer of 48 bytes: handles of both index blocks, magic
 *   each block:  content · kind 1 (0: not compressed, the only one we write) · crc32c over both 4
 *   index block: (shared · unshared · length · key rest · handle of a block)* · restarts · their count 4
 */

import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { maskedCrc32c } from "../../base/hash/crc32c.ts";
import { ByteReader } from "./byte-reader.ts";
import { liveFiles } from "./leveldb-manifest.ts";

/**
 * Verifies every live table before the database is opened, skipping those for which `isVerified` returns true. Returns
 * a description of the first damage, or undefined.
 * @throws the system error for a file that is missing or unreadable
 */
export async function findTableDamage(
  folder: string,
  isVerified: (path: string) => Promise<boolean> = async () => false,
): Promise<string | undefined> {
  const paths = await liveTablePaths(folder);
  if (paths === undefined) return `${folder}: CURRENT or the manifest is damaged`;
  for (const path of paths) {
    const damage = (await isVerified(path)) ? undefined : await verifyTableFile(path);
    if (damage !== undefined) return damage;
  }
  return undefined;
}

/** Returns the paths of all live tables, or undefined if the manifest is damaged. */
export async function liveTablePaths(folder: string): Promise<readonly string[] | undefined> {
  const live = await liveFiles(folder);
  return live && [...live.tables.keys()].map((number) => join(folder, tableName(number)));
}

export function tableName(number: number): string {
  return `${String(number).padStart(6, "0")}.ldb`;
}

/**
 * Returns a description of the table's damage, or undefined if it is intact.
 * @throws the system error if it is unreadable
 */
export async function verifyTableFile(path: string): Promise<string | undefined> {
  const damage = verifyTable(await readFile(path));
  return damage && `${path}: ${damage}`;
}

export const footerBytes = 48;
export const trailerBytes = 5;
const magic = Buffer.from("57fb808b247547db", "hex");

export function verifyTable(table: Buffer): string | undefined {
  const footer = table.subarray(Math.max(0, table.byteLength - footerBytes));
  if (!footer.subarray(-magic.byteLength).equals(magic)) return "it has no footer";
  const handles = new ByteReader(footer);
  for (const name of ["meta index", "index"]) {
    const index = blockAt(table, handles);
    const inner = index === undefined ? undefined : handlesIn(index);
    if (inner === undefined) return `its ${name} block is damaged`;
    for (const handle of inner) {
      if (blockAt(table, new ByteReader(handle)) === undefined) return `a block of its ${name} is damaged`;
    }
  }
  return undefined;
}

/** Returns the content of the block that the next handle points to, or undefined if the block is damaged. */
function blockAt(table: Buffer, handles: ByteReader): Buffer | undefined {
  const offset = handles.varint();
  const size = handles.varint();
  if (offset === undefined || size === undefined) return undefined;
  return isBlockIntact(table, offset, offset + size) ? table.subarray(offset, offset + size) : undefined;
}

export function isBlockIntact(table: Buffer, offset: number, end: number): boolean {
  if (end + trailerBytes > table.byteLength || table.readUInt8(end) !== 0) return false;
  return table.readUInt32LE(end + 1) === maskedCrc32c(table.subarray(offset, end + 1));
}

/** Returns the block handles in an index block, or undefined if it is malformed. */
export function handlesIn(block: Buffer): Buffer[] | undefined {
  if (block.byteLength < 4) return undefined;
  const restartsBytes = (block.readUInt32LE(block.byteLength - 4) + 1) * 4;
  if (restartsBytes > block.byteLength) return undefined;
  const reader = new ByteReader(block.subarray(0, block.byteLength - restartsBytes));
  const handles: Buffer[] = [];
  while (!reader.atEnd) {
    reader.varint();
    const unshared = reader.varint();
    const length = reader.varint();
    reader.take(unshared);
    const handle = reader.take(length);
    if (handle === undefined) return undefined;
    handles.push(handle);
  }
  return handles;
}
