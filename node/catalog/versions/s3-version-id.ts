/** Parses and formats S3 version ids, which identify the versions and delete markers in a file's history. */

import { type BlobId, parseBlobId, type Version, version } from "../../base/ids.ts";
import { firstBlobId } from "../model/seal.ts";
import type { DeleteMarker, FileRecord } from "../model/types.ts";
import { ownImportedId } from "./imported-entries.ts";

/**
 * The three forms of a version id:
 *
 *   3f0c…           the version with this first blob id, or the version or delete marker imported with this id
 *   null            the version or delete marker created while versioning was not enabled
 *   3f0c…-gone-1a   the delete marker with this id, at history position 1a (hexadecimal)
 */
export type VersionId =
  | { readonly type: "version"; readonly blobId: BlobId }
  /** `seen` pins the id to the entry that was `null` when the request read it, so that a replacement does not match. */
  | { readonly type: "null"; readonly seen?: BlobId | "none" }
  | { readonly type: "marker"; readonly id: BlobId; readonly position: Version };

const markerPattern = /^(.+)-gone-([0-9a-f]{1,13})$/;

/** Returns undefined if the text is not a valid version id. */
export function parseVersionId(text: string): VersionId | undefined {
  if (text === "null") return { type: "null" };
  const [, markerId, position] = markerPattern.exec(text) ?? [];
  const id = parseBlobId(markerId ?? text);
  if (id === undefined || position === undefined) return id && { type: "version", blobId: id };
  return { type: "marker", id, position: version(Number.parseInt(position, 16)) };
}

export function versionIdOf(record: FileRecord): BlobId | "null" {
  return record.s3Version === "own" ? (ownImportedId(record) ?? firstBlobId(record)) : "null";
}

export function markerIdOf(marker: DeleteMarker): string {
  const { s3Version, id, position } = marker;
  return s3Version === "null" ? "null" : (ownImportedId(marker) ?? `${id}-gone-${position.toString(16)}`);
}
