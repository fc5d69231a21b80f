/**
 * Catalogs of the first format have a row for each replica. What stands in the place of their rows:
 *
 *   key                                 what it becomes
 *   30 clientId:16 name:UTF-8           the same, and the row of the file's blob
 *   40 node:ASCII 00 blobId:16          the same where the replica is to be made or deleted; nothing where it is present
 *   F0                                  the same, with the digest of the others, and its format
 *   all others                          the same
 *
 * Each row is looked at by itself, so a catalog becomes what it would be had its log been applied in this format from the start.
 */
import { DepositoError } from "../../base/errors.ts";
import { RowCursor } from "../codec/row-cursor.ts";
import { uuidSizeBytes } from "../codec/uuid-bytes.ts";
import type { CatalogView, Write } from "../model/types.ts";
import { DigestAccumulator } from "./digest.ts";
import { clientIdOffset, fileNameOffset, type KeyRange } from "./key-space.ts";
import { blobKey, blobKeyFromBytes, isFileKey, isMetaKey, isTaskKey, rangesWithTasksOf } from "./keys.ts";
import { type CatalogMeta, currentFormat, metaWrite, readMeta } from "./meta.ts";
import { fileOfRow, type Row } from "./read-rows.ts";
import { encodeBlob, isPresentCode, isPresentReplicaRow } from "./row-codec.ts";

const sha256SizeBytes = 32;

export function isFirstFormat(view: CatalogView): boolean {
  return readMeta(view).format < currentFormat;
}

/** Makes the rows of a whole catalog those of the present format, some at a time. */
export class FormatUpgrade {
  /**
   * The rows to go through. Most of a catalog are rows of present replicas, which say nothing that the files do not: a node's are passed over
   * where all are such.
   */
  readonly ranges: readonly KeyRange[];
  readonly #meta: CatalogMeta;
  /** Of what is written: what was lost besides files and tasks shows as soon as nodes compare their catalogs. */
  readonly #digest = new DigestAccumulator();
  #files = 0;
  #tasks = 0;

  constructor(source: CatalogView) {
    this.#meta = readMeta(source);
    const nodes = [...this.#meta.totals.nodes].filter(([, { missing, doomed }]) => missing + doomed > 0);
    this.ranges = rangesWithTasksOf(nodes.map(([node]) => node));
  }

  /** What is to be written for these. @throws {DepositoError} `catalog-damaged` */
  convert(source: readonly Row[]): readonly Write[] {
    const rows: Row[] = [];
    for (const row of source) {
      if (isMetaKey(row.key) || (isTaskKey(row.key) && isPresentReplicaRow(row.value))) continue;
      rows.push(row);
      if (isTaskKey(row.key)) this.#tasks += 1;
      if (!isFileKey(row.key)) continue;
      this.#files += 1;
      rows.push(blobRowOf(row));
    }
    for (const { key, value } of rows) this.#digest.add(key, value);
    return rows;
  }

  /** The row that completes the catalog, once all others were looked at. @throws {DepositoError} `catalog-damaged`: some are not there. */
  get metaRow(): Write {
    const { files, nodes } = this.#meta.totals;
    const tasks = [...nodes.values()].reduce((sum, { missing, doomed }) => sum + missing + doomed, 0);
    if (this.#files !== files || this.#tasks !== tasks)
      throw new DepositoError(
        "catalog-damaged",
        `of ${files} files and ${tasks} tasks there are ${this.#files} and ${this.#tasks}`,
      );
    return metaWrite({ ...this.#meta, digest: this.#digest.value, format: currentFormat });
  }
}

/** The row of a file's blob. @throws {DepositoError} `catalog-damaged` */
function blobRowOf(row: Row): Row {
  try {
    return copyBlobRow(row);
  } catch {
    const file = fileOfRow(row); // which also says what is wrong
    return { key: blobKey(file.blob.blobId), value: encodeBlob(file) };
  }
}

/** What it says, the row of the file says in the same bytes: they are copied, not decoded. @throws what is written in another way */
function copyBlobRow({ key, value }: Row): Row {
  const file = Buffer.from(value.buffer, value.byteOffset, value.length);
  const cursor = new RowCursor(file);
  cursor.listLength();
  const blobIdAt = cursor.bytes(uuidSizeBytes);
  const infoStart = cursor.offset;
  cursor.skipValue(); // its size
  cursor.bytes(sha256SizeBytes);
  const infoEnd = cursor.offset;
  for (let remaining = 5; remaining > 0; remaining -= 1) cursor.skipValue(); // from the media type to the times

  const blob = Buffer.allocUnsafe(file.length + key.length + 8);
  let end = 0;
  const copy = (from: Uint8Array, start: number, stop: number): void => {
    for (let at = start; at < stop; at += 1) blob[end++] = from[at] as number;
  };
  blob[end++] = 0x95;
  copy(file, infoStart, infoEnd);
  blob[end++] = 0xc4;
  blob[end++] = uuidSizeBytes;
  copy(key, clientIdOffset, fileNameOffset);
  end = writeTextLength(blob, end, key.length - fileNameOffset);
  copy(key, fileNameOffset, key.length);
  const nodesAt = end++;
  let nodes = 0;
  for (let remaining = cursor.listLength(); remaining > 0; remaining -= 3) {
    const nodeAt = cursor.offset;
    cursor.skipValue();
    const nodeEnd = cursor.offset;
    if (isPresentCode(cursor.integer())) {
      copy(file, nodeAt, nodeEnd);
      nodes += 1;
    }
    cursor.skipValue();
  }
  if (nodes > 15) throw new Error("a longer list begins in another way");
  blob[nodesAt] = 0x90 + nodes;
  return { key: blobKeyFromBytes(file, blobIdAt), value: blob.subarray(0, end) };
}

function writeTextLength(target: Buffer, at: number, length: number): number {
  if (length < 0x20) return target.writeUInt8(0xa0 + length, at);
  if (length < 0x100) return target.writeUInt16BE(0xd900 + length, at);
  return target.writeUInt16BE(length, target.writeUInt8(0xda, at));
}
