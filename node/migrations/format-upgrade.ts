/**
 * Converts a catalog from format 1, which has a row for each replica, to the current format, which has a row for each
 * blob.
 *
 *   key                                 what the row becomes
 *   30 clientId:16 name:UTF-8           unchanged, plus a row for the file's blob
 *   40 node:ASCII 00 blobId:16          unchanged if the replica must be created or deleted; dropped if it is present
 *   F0                                  unchanged, except for the new digest and format
 *   all others                          unchanged
 *
 * Each row is converted independently, so the result is the same as if the whole log had been applied in the current
 * format.
 */
import { DepositoError } from "../base/errors.ts";
import { RowCursor } from "../catalog/codec/row-cursor.ts";
import { uuidSizeBytes } from "../catalog/codec/uuid-bytes.ts";
import type { CatalogView, Write } from "../catalog/model/types.ts";
import { DigestAccumulator } from "../catalog/tables/digest.ts";
import { clientIdOffset, fileNameOffset, type KeyRange } from "../catalog/tables/key-space.ts";
import {
  blobKey,
  blobKeyFromBytes,
  isFileKey,
  isMetaKey,
  isTaskKey,
  rangesWithTasksOf,
} from "../catalog/tables/keys.ts";
import { type CatalogMeta, currentFormat, metaWrite, readMeta } from "../catalog/tables/meta.ts";
import { fileOfRow, type Row } from "../catalog/tables/read-rows.ts";
import { encodeBlob, isPresentCode, isPresentReplicaRow } from "../catalog/tables/row-codec.ts";

const sha256SizeBytes = 32;

export function isFirstFormat(view: CatalogView): boolean {
  return readMeta(view).format < currentFormat;
}

/** Converts a whole catalog to the current format, one batch of rows at a time. */
export class FormatUpgrade {
  /**
   * The key ranges to convert. Most rows describe present replicas and only repeat what the file rows hold, so the
   * replica rows of a node without tasks are skipped.
   */
  readonly ranges: readonly KeyRange[];
  readonly #meta: CatalogMeta;
  /**
   * The digest of the rows written. If rows other than files and tasks were lost, comparing digests between nodes
   * reveals it.
   */
  readonly #digest = new DigestAccumulator();
  #files = 0;
  #tasks = 0;

  constructor(source: CatalogView) {
    this.#meta = readMeta(source);
    const nodes = [...this.#meta.totals.nodes].filter(
      ([, { missing, pendingDeletion }]) => missing + pendingDeletion > 0,
    );
    this.ranges = rangesWithTasksOf(nodes.map(([node]) => node));
  }

  /** Returns the writes that replace these rows. @throws {DepositoError} `catalog-damaged` */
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

  /**
   * The meta row, which completes the catalog after all other rows are converted.
   * @throws {DepositoError} `catalog-damaged` if files or tasks are missing.
   */
  get metaRow(): Write {
    const { files, nodes } = this.#meta.totals;
    const tasks = [...nodes.values()].reduce((sum, { missing, pendingDeletion }) => sum + missing + pendingDeletion, 0);
    if (this.#files !== files || this.#tasks !== tasks)
      throw new DepositoError(
        "catalog-damaged",
        `expected ${files} files and ${tasks} tasks, found ${this.#files} and ${this.#tasks}`,
      );
    return metaWrite({ ...this.#meta, digest: this.#digest.value, format: currentFormat });
  }
}

/** Builds the blob row for a file row. @throws {DepositoError} `catalog-damaged` */
function blobRowOf(row: Row): Row {
  try {
    return copyBlobRow(row);
  } catch {
    const file = fileOfRow(row); // the full decoder gives a precise error for a damaged row
    return { key: blobKey(file.blob.blobId), value: encodeBlob(file) };
  }
}

/**
 * The fast path: copies the encoded fields from the file row without decoding them. Throws if the row has an unexpected
 * encoding.
 */
function copyBlobRow({ key, value }: Row): Row {
  const file = Buffer.from(value.buffer, value.byteOffset, value.length);
  const cursor = new RowCursor(file);
  cursor.listLength();
  const blobIdAt = cursor.bytes(uuidSizeBytes);
  const infoStart = cursor.offset;
  cursor.skipValue(); // the blob's size
  cursor.bytes(sha256SizeBytes);
  const infoEnd = cursor.offset;
  for (let remaining = 5; remaining > 0; remaining -= 1) cursor.skipValue(); // from `contentType` to `updatedAt`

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
  if (nodes > 15) throw new Error("a list of more than 15 nodes needs a longer header");
  blob[nodesAt] = 0x90 + nodes;
  return { key: blobKeyFromBytes(file, blobIdAt), value: blob.subarray(0, end) };
}

function writeTextLength(target: Buffer, at: number, length: number): number {
  if (length < 0x20) return target.writeUInt8(0xa0 + length, at);
  if (length < 0x100) return target.writeUInt16BE(0xd900 + length, at);
  return target.writeUInt16BE(length, target.writeUInt8(0xda, at));
}
