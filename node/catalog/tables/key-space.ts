/**
 * The whole key space of the catalog. Keys sort by bytes, so each table is one range, in the order drawn here.
 *
 *   key                                 value                          one row for
 *   10                                  members                        the group
 *   14                                  level                          the group, from level 2 on
 *   16                                  index of the raise             a migration to level 4 that is not finished
 *   18 node:ASCII                       life, position               a node's last report about its own replicas
 *   20 clientId:16                      secret hash, label, counters   a client
 *   22 keyId:16                         client, secret hash, rights    a further key of a client
 *   24 clientId:16 mark:8               keyId                          the same, by its secret's mark
 *   26 clientId:16                      when                           a client or key that was removed: its id is never given again
 *   28 clientId:16                      folders and their rules        a client that has such, up to level 3
 *   2A clientId:16                      folders, public names …    a client that publishes folders, likewise
 *   2C public name:ASCII                clientId, folder               a public name
 *   2D clientId:16 prefix:UTF-8         rules, publication, settings   a folder
 *   2E clientId:16 bucket:UTF-8         prefixes                       a bucket with such folders
 *   30 clientId:16 name:UTF-8           blob, count, version, holders  a file
 *   32 clientId:16 name:UTF-8           version                    a name with a former version that S3 calls `null`
 *   33 clientId:16 name:UTF-8           two positions                  a name with delete markers of S3
 *   34 clientId:16 endedAt:6 id:16      nothing, or name and position  a noncurrent entry of a history
 *   36 clientId:16 name 00 position:7 kind:1    id, time, …            a delete marker or a move
 *   40 node:ASCII 00 blobId:16          facts of the blob, task        a replica that its node is to make or to delete
 *   44 blobId:16                        facts, file, present holders   a blob that a file has
 *   50 part of commandId:2              index, id, …                   recent commands whose ids share it, up to level 3
 *   52 slot:2                           index, id, …                   the commands of 64 recent entries (`journal/`)
 *   58 index:4                          index, outcome                 a long answer, or one of level 3, by its entry's last bits
 *   5A slot:2                           index, outcome, …              the answers of 16 recent entries
 *   F0                                  applied, digest, totals …      the catalog itself; last, and not in the digest
 *
 * Only `keys.ts` and `version-keys.ts` build keys or take them apart.
 */
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { uuidSizeBytes, writeUuid } from "../codec/uuid-bytes.ts";

/** The rows with `from` ≤ key < `before`. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly before: Uint8Array;
}

export const table = {
  members: 0x10,
  level: 0x14,
  migration: 0x16,
  lastReport: 0x18,
  client: 0x20,
  accessKey: 0x22,
  keyBySecret: 0x24,
  clientTombstone: 0x26,
  rules: 0x28,
  publications: 0x2a,
  publicName: 0x2c,
  folder: 0x2d,
  folderIndex: 0x2e,
  file: 0x30,
  nullVersion: 0x32,
  markers: 0x33,
  expiry: 0x34,
  event: 0x36,
  task: 0x40,
  blob: 0x44,
  command: 0x50,
  commandJournal: 0x52,
  response: 0x58,
  responseJournal: 0x5a,
  meta: 0xf0,
};
/** Where the two parts begin in the key of a file. */
export const clientIdOffset = 1;
export const fileNameOffset = clientIdOffset + uuidSizeBytes;

export function uuidKey(tableByte: number, uuid: string): Buffer {
  const key = Buffer.allocUnsafe(1 + uuidSizeBytes);
  key[0] = tableByte;
  writeUuid(key, 1, uuid);
  return key;
}

export function textKey(tableByte: number, clientId: ClientId, name: string): Buffer {
  const key = Buffer.allocUnsafe(fileNameOffset + Buffer.byteLength(name, "utf8"));
  key[0] = tableByte;
  writeUuid(key, 1, clientId);
  key.write(name, fileNameOffset, "utf8");
  return key;
}

/** All keys that begin with `prefix`. */
export function prefixRange(prefix: Buffer): KeyRange {
  const before = Buffer.from(prefix);
  let last = before.length - 1;
  while (before[last] === 0xff) last--;
  before[last] = (before[last] ?? 0) + 1;
  return { from: prefix, before: before.subarray(0, last + 1) };
}

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

export function damagedKey(key: Buffer, cause?: unknown): DepositoError {
  return new DepositoError("catalog-damaged", `no key of the catalog: ${key.toString("hex")}`, { cause });
}
