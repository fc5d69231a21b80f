/**
 * The stored count and size of each bucket's files, from level 6 on. Every top-level folder has a row while it has a
 * file of any kind; the bucket "" has the names without a `/`.
 *
 *   38 clientId bucket    the totals
 *   17                    while the files of earlier levels are being counted: since which entry, and up to which file
 *
 * The rows are always the sums over the files for which `isCounted` holds, except those that are `isBookkeeping`.
 */

import type { ClientId, LogIndex } from "../../base/ids.ts";
import { DecodeCache } from "../codec/decode-cache.ts";
import { decodeFields, encodeFields, idOf, uuidField } from "../codec/fields.ts";
import { integer, logIndex, optional, rowOf, verbatim } from "../codec/layouts.ts";
import { bucketOf } from "../folders/folder.ts";
import { hasFeature } from "../model/level.ts";
import { allUploadsPrefix, bucketOfUploadFile } from "../model/multipart-names.ts";
import { isHidden, originalName } from "../model/names.ts";
import { sizeOf } from "../model/seal.ts";
import type { CatalogView, FileRecord } from "../model/types.ts";
import { bucketTotalsKey, fileKey, recountKey } from "./keys.ts";
import { readLevel } from "./read-rows.ts";
import { fileNameOf } from "./row-codec.ts";

export interface FileCount {
  readonly files: number;
  readonly bytes: number;
}

/** Each file is of exactly one kind. Sizes count a file once, whatever its replicas. */
interface CountsByKind {
  readonly current: FileCount;
  /** The noncurrent versions that S3 lists. */
  readonly versions: FileCount;
  /** The other noncurrent versions. */
  readonly trash: FileCount;
  /** The parts of unfinished multipart uploads. Those of uploads from before level 6 are in the bucket "". */
  readonly uploads: FileCount;
}

export type FileKind = keyof CountsByKind;

export interface BucketTotals extends CountsByKind {
  /** The sum over the current files of size × wanted replicas. */
  readonly replicaBytes: number;
  /** How many of the current files are empty and have a folder's name. */
  readonly folderMarkers: number;
}

const noFiles: FileCount = { files: 0, bytes: 0 };
const noCounts: CountsByKind = { current: noFiles, versions: noFiles, trash: noFiles, uploads: noFiles };
export const noBucketTotals: BucketTotals = { ...noCounts, replicaBytes: 0, folderMarkers: 0 };
const kinds = Object.keys(noCounts) as readonly FileKind[];

/** The bucket in which a stored name counts, with its `/`. */
export function bucketOfFile({ name }: Pick<FileRecord, "name">): string {
  const shown = isHidden(name) ? originalName(name) : name;
  return shown === undefined ? bucketOfUploadFile(name) : bucketOf(shown);
}

export function kindOf({ name, ended, s3Version }: Pick<FileRecord, "name" | "ended" | "s3Version">): FileKind {
  if (ended === undefined) return isHidden(name) ? "uploads" : "current";
  return s3Version === "own" || s3Version === "null" ? "versions" : "trash";
}

/** Whether the file only records something: an upload, or as an empty marker up to level 3 its bucket. */
export function isBookkeeping({ name, blob }: FileRecord): boolean {
  return name.startsWith(allUploadsPrefix) || (sizeOf({ blob }) === 0 && name === bucketOf(name));
}

export function addBucketTotals(totals: BucketTotals, change: BucketTotals): BucketTotals {
  const sum = (kind: FileKind): FileCount => ({
    files: totals[kind].files + change[kind].files,
    bytes: totals[kind].bytes + change[kind].bytes,
  });
  return {
    current: sum("current"),
    versions: sum("versions"),
    trash: sum("trash"),
    uploads: sum("uploads"),
    replicaBytes: totals.replicaBytes + change.replicaBytes,
    folderMarkers: totals.folderMarkers + change.folderMarkers,
  };
}

export function isZero(totals: BucketTotals): boolean {
  return (
    totals.replicaBytes === 0 &&
    totals.folderMarkers === 0 &&
    kinds.every((kind) => totals[kind].files === 0 && totals[kind].bytes === 0)
  );
}

const fileCount = rowOf<FileCount>({ files: integer, bytes: integer });
const totalsRow = rowOf<BucketTotals>({
  current: fileCount,
  versions: fileCount,
  trash: fileCount,
  uploads: fileCount,
  replicaBytes: integer,
  folderMarkers: integer,
});

/** Returns undefined for a bucket without files, which has no row. */
export function encodeBucketTotals(totals: BucketTotals): Uint8Array | undefined {
  return isZero(totals) ? undefined : encodeFields([totalsRow.write(totals)]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function decodeBucketTotals(value: Uint8Array): BucketTotals {
  return decodeFields(value, "catalog-damaged", "the totals of a bucket", ([row]) => totalsRow.read(row));
}

/** The bucket's row. It has all files only if `areBucketsCounted`. @throws {DepositoError} `catalog-damaged` */
export function readBucketTotals(view: CatalogView, clientId: ClientId, bucket: string): BucketTotals {
  const value = view.get(bucketTotalsKey(clientId, bucket));
  return value === undefined ? noBucketTotals : decodeBucketTotals(value);
}

export function areBucketsCounted(view: CatalogView): boolean {
  return hasFeature(readLevel(view), "bucketUsage") && view.get(recountKey) === undefined;
}

export type FileRef = Pick<FileRecord, "clientId" | "name">;

export const fileRefField = rowOf<FileRef>({ clientId: { write: uuidField, read: idOf }, name: verbatim(fileNameOf) });

/** The progress of counting the files that were stored before the buckets had totals. */
export interface Recount {
  /** The log entry that raised the level. */
  readonly since: LogIndex;
  /** All files up to this one, in the order of their keys, are counted. */
  readonly through: FileRef | undefined;
}

const recountRow = rowOf<Recount>({ since: logIndex, through: optional(fileRefField) });
const recounts = new DecodeCache<Recount>();

export function encodeRecount(recount: Recount): Uint8Array {
  return encodeFields([recountRow.write(recount)]);
}

/** @throws {DepositoError} `catalog-damaged` */
export function readRecount(view: CatalogView): Recount | undefined {
  const value = view.get(recountKey);
  if (value === undefined) return undefined;
  return recounts.getOrDecode(value, () =>
    decodeFields(value, "catalog-damaged", "the count of the buckets", ([row]) => recountRow.read(row)),
  );
}

/**
 * Whether the file is in the rows of its bucket and folder. A file gets its stored name in the entry that is its
 * `version` or its `endedBy`, and neither ever decreases. So no uncounted file can appear behind a scan that began
 * after `since`.
 */
export function isCounted(file: FileRecord, recount: Recount | undefined): boolean {
  if (recount === undefined) return true;
  return Math.max(file.version, file.endedBy ?? 0) > recount.since || isPassed(file, recount);
}

export function isPassed({ clientId, name }: FileRef, { through }: Recount): boolean {
  return through !== undefined && Buffer.compare(fileKey(clientId, name), fileKey(through.clientId, through.name)) <= 0;
}
