/**
 * The names of the hidden files that make up an unfinished S3 multipart upload: one for the upload and one for each
 * part. Any coordinator finds them by these names, and so does the leader when it aborts old uploads.
 *
 *                  the upload's file                    a part
 *   sorted         s3/uploads-of/<target> NUL <id>      s3/parts-of/<target> NUL <id>/<part>
 *   up to level 5  s3/uploads/<id>                      s3/parts/<id>/<part>
 *
 * A sorted upload's id starts with the time of its creation, so the files are in the order of S3's listing. The length
 * of an id tells which names its upload has. An upload is never renamed, because requests in flight refer to its name.
 */

import { type FileName, hiddenPrefix, sortedTargetIn } from "./names.ts";
import { originOf } from "./record-updates.ts";
import type { FileRecord, WallMs } from "./types.ts";

/** The prefixes of the files of all uploads, and of all parts. */
export const allUploadsPrefix = `${hiddenPrefix}s3/uploads`;
export const allPartsPrefix = `${hiddenPrefix}s3/parts`;
export const unsortedUploadsFolder = `${allUploadsPrefix}/`;
export const sortedUploadsFolder = `${allUploadsPrefix}-of/`;
/** The metadata key under which the upload's file stores the name of the target file. */
const targetNameKey = "for";

const timeDigits = 11;
/** The length of an id without its time. */
export const plainIdLength = 22;

export interface UploadRef {
  readonly id: string;
  /** The name of the file being uploaded. */
  readonly target: string;
}

export function isUploadId(text: string): boolean {
  return /^(?:[0-9a-f]{11})?[\w-]{22}$/.test(text);
}

export function sortedUploadId(plainId: string, at: WallMs): string {
  return Math.floor(at).toString(16).padStart(timeDigits, "0").slice(-timeDigits) + plainId;
}

export function isSortedId(id: string): boolean {
  return id.length === timeDigits + plainIdLength;
}

export function uploadName({ id, target }: UploadRef): FileName {
  return (isSortedId(id) ? `${sortedUploadsFolder}${target}\0${id}` : unsortedUploadsFolder + id) as FileName;
}

/** The prefix of the names of an upload's parts. */
export function partsFolderOf(upload: FileName): string {
  return `${allPartsPrefix}${upload.slice(allUploadsPrefix.length)}/`;
}

export function partName(upload: FileName, part: number): FileName {
  return (partsFolderOf(upload) + String(part).padStart(5, "0")) as FileName;
}

/** The name of the upload that a part belongs to. */
export function uploadOfPart({ name }: Pick<FileRecord, "name">): FileName {
  return (allUploadsPrefix + name.slice(allPartsPrefix.length, name.lastIndexOf("/"))) as FileName;
}

/** The upload's id in the name of its file or of a part; empty if the name has none. */
export function uploadIdIn(name: string): string {
  return /^.s3\/(?:uploads|parts)(?:-of\/[^\0]+\0|\/)([^/]*)/.exec(name)?.[1] ?? "";
}

/** Whether the name is that of an upload's file or of a part. */
export function isUploadFile(name: string): boolean {
  return name.startsWith(allUploadsPrefix) || name.startsWith(allPartsPrefix);
}

/** Whether the name, or prefix, belongs to an upload whose id has this tag. A target's name cannot pass for a tag. */
export function hasUploadTag(name: string, tag: string): boolean {
  if (!isUploadFile(name)) return false;
  const id = uploadIdIn(name);
  return id.startsWith(tag, isSortedId(id) ? timeDigits : 0);
}

/** The bucket, with its `/`, that an upload's file or a part is for. Empty if the name does not tell. */
export function bucketOfUploadFile(name: FileName): string {
  const target = sortedTargetIn(name) ?? "";
  return target.slice(0, target.indexOf("/") + 1);
}

/** The attributes that store the target name in the upload's file, so that the target's folder rules can be found. */
export function targetNameAttributes(name: string): NonNullable<FileRecord["attributes"]> {
  return { metadata: { [targetNameKey]: name } };
}

/**
 * The name of the file being uploaded. Empty if an earlier release created the upload; then only the rules for all
 * files apply.
 */
export function uploadTargetName({ name, attributes }: Pick<FileRecord, "name" | "attributes">): string {
  return sortedTargetIn(name) ?? attributes?.metadata?.[targetNameKey] ?? "";
}

/** When the upload was created. Its file's other times change with its activity and its outcome. */
export function uploadStartOf(upload: FileRecord): WallMs {
  return originOf(upload).at;
}

/** How an upload ended. Its file stays until its parts are removed, so that an interrupted cleanup can be repeated. */
export type UploadOutcome = "completed" | "aborted";
const outcomeKey = "outcome";

/** Undefined while the upload is open. */
export function uploadOutcomeOf({ attributes }: Pick<FileRecord, "attributes">): UploadOutcome | undefined {
  return attributes?.metadata?.[outcomeKey] as UploadOutcome | undefined;
}

/** The attributes of the upload's file with its outcome. */
export function withUploadOutcome(
  { attributes }: Pick<FileRecord, "attributes">,
  outcome: UploadOutcome,
): NonNullable<FileRecord["attributes"]> {
  return { ...attributes, metadata: { ...attributes?.metadata, [outcomeKey]: outcome } };
}
