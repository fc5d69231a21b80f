import { type FileName, hiddenName } from "./names.ts";
import type { FileRecord } from "./types.ts";

// An upload in parts by S3 is made of hidden files, which every door finds by their names, and the leader, which ends old ones.

/** One for each upload, with what was said when it began. */
export const uploadsFolder = hiddenName("s3/uploads/");
export const partsFolder = hiddenName("s3/parts/");
/** Among the metadata of the upload's own file. */
const targetNameKey = "for";

export function uploadName(id: string): FileName {
  return `${uploadsFolder}${id}` as FileName;
}

export function partName(id: string, part: number): FileName {
  return `${partsFolder}${id}/${String(part).padStart(5, "0")}` as FileName;
}

/** The file of the upload that a part belongs to. */
export function uploadOfPart({ name }: Pick<FileRecord, "name">): FileName {
  return uploadName(name.slice(partsFolder.length, name.lastIndexOf("/")));
}

/** What the upload's own file has, so that the rules for the file that it is to become are found. */
export function targetNameAttributes(name: string): NonNullable<FileRecord["attributes"]> {
  return { metadata: { [targetNameKey]: name } };
}

/** Empty for an upload that a node of an earlier release began: only the rules for all files hold for it. */
export function uploadTargetName({ attributes }: Pick<FileRecord, "attributes">): string {
  return attributes?.metadata?.[targetNameKey] ?? "";
}
