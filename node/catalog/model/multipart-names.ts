/**
 * The names of the hidden files that make up an unfinished S3 multipart upload: one for the upload and one for each
 * part. Any coordinator finds them by these names, and so does the leader when it aborts old uploads.
 */

import { type FileName, hiddenName, hiddenPrefix } from "./names.ts";
import type { FileRecord } from "./types.ts";

/** Holds one file for each upload, with the metadata given when the upload was created. */
export const uploadsFolder = hiddenName("s3/uploads/");
export const partsFolder = hiddenName("s3/parts/");
/** The metadata key under which the upload's file stores the name of the target file. */
const targetNameKey = "for";

/** Whether the name is that of an upload's file or of a part. */
export function isUploadFile(name: string): boolean {
  return name.startsWith(`${hiddenPrefix}s3/`);
}

/** The bucket, with its `/`, that an upload's file or a part is for. Empty if the name does not tell. */
export function bucketOfUploadFile(name: FileName): string {
  return /^.s3\/(?:uploads|parts)-of\/([^/\0]*\/)/.exec(isUploadFile(name) ? name : "")?.[1] ?? "";
}

export function uploadName(id: string): FileName {
  return `${uploadsFolder}${id}` as FileName;
}

export function partName(id: string, part: number): FileName {
  return `${partsFolder}${id}/${String(part).padStart(5, "0")}` as FileName;
}

/** The name of the upload that a part belongs to. */
export function uploadOfPart({ name }: Pick<FileRecord, "name">): FileName {
  return uploadName(name.slice(partsFolder.length, name.lastIndexOf("/")));
}

/** The attributes that store the target name in the upload's file, so that the target's folder rules can be found. */
export function targetNameAttributes(name: string): NonNullable<FileRecord["attributes"]> {
  return { metadata: { [targetNameKey]: name } };
}

/**
 * The name of the file being uploaded. Empty if an earlier release created the upload; then only the rules for all
 * files apply.
 */
export function uploadTargetName({ attributes }: Pick<FileRecord, "attributes">): string {
  return attributes?.metadata?.[targetNameKey] ?? "";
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
