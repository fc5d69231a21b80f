import { type BlobId, parseBlobId, type Version, version } from "../../base/ids.ts";
import type { DeleteMarker, FileRecord } from "../../catalog/model/types.ts";

/**
 * How S3 names the entries of a history:
 *
 *   3f0c…           the version with this blob
 *   null            the version or delete marker from a time when versioning was not enabled
 *   3f0c…-gone-1a   the delete marker with this id, at the position 1a
 */
export type VersionId =
  | { readonly type: "version"; readonly blobId: BlobId }
  /** `seen`: which entry that was when the request looked at it; no other that has taken its place is meant. */
  | { readonly type: "null"; readonly seen?: BlobId | "none" }
  | { readonly type: "marker"; readonly id: BlobId; readonly position: Version };

const markerPattern = /^(.+)-gone-([0-9a-f]{1,13})$/;

/** Undefined: no version ever had such an id. */
export function parseVersionId(text: string): VersionId | undefined {
  if (text === "null") return { type: "null" };
  const [, markerId, position] = markerPattern.exec(text) ?? [];
  const id = parseBlobId(markerId ?? text);
  if (id === undefined || position === undefined) return id && { type: "version", blobId: id };
  return { type: "marker", id, position: version(Number.parseInt(position, 16)) };
}

export function versionIdOf(record: Pick<FileRecord, "s3Version" | "blob">): string {
  return record.s3Version === "own" ? record.blob.blobId : "null";
}

export function markerIdOf({ s3Version, id, position }: DeleteMarker): string {
  return s3Version === "null" ? "null" : `${id}-gone-${position.toString(16)}`;
}
