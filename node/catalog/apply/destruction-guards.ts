/**
 * Checks whether a command may destroy a version or weaken its protection. Every deletion, expiry, eviction and edit
 * goes through these checks, which enforce object locks and the limits on eviction.
 */
import { isDeepStrictEqual } from "node:util";
import type { StoredMetadata } from "../model/file-metadata.ts";
import { expiryTime, isLocked, type LockRequest, refuseByLock, refuseShorterLock } from "../model/locks.ts";
import { refuse } from "../model/preconditions.ts";
import type { FileAttributes, FileRecord, Outcome } from "../model/types.ts";
import { isS3Version } from "../versions/history-entries.ts";

export interface DestroyRequest extends LockRequest {
  /** The version is being evicted because the cluster needs the space. */
  readonly isEviction?: true | undefined;
}

/** Checks a command that permanently removes a version or moves it away from its name. */
export function refuseDestruction(file: FileRecord, request: DestroyRequest): Outcome | undefined {
  if (request.isEviction === true && !isEvictable(file))
    return refuse("forbidden", "only the undo history may be evicted to free space");
  return refuseByLock(file, request);
}

/**
 * Whether a version is in the undo history. Current files and S3 versions are deleted only by their client's requests
 * and rules.
 */
export function isEvictable(file: Pick<FileRecord, "ended" | "s3Version">): boolean {
  return file.ended !== undefined && !isS3Version(file);
}

/**
 * Checks an in-place edit. A locked version must keep its metadata and its replicas; its tags, ACL and lock may change.
 */
export function refuseWeakening(
  file: FileRecord,
  after: StoredMetadata,
  request: LockRequest & { readonly attributes?: FileAttributes | undefined; readonly isNewVersion?: true | undefined },
): Outcome | undefined {
  const shorter = refuseShorterLock(file, request.attributes, request);
  if (shorter !== undefined || !isLocked(file, expiryTime(request))) return shorter;
  if (after.replicas < file.replicas)
    return refuse("forbidden", `this version is locked, and keeps its ${file.replicas} replicas until the lock ends`);
  if (request.isNewVersion !== true && isDeepStrictEqual(lockedMetadataOf(after), lockedMetadataOf(file)))
    return undefined;
  return refuse("forbidden", "this version is locked, so its metadata cannot change: upload a new version");
}

function lockedMetadataOf({ contentType, attributes = {} }: Pick<FileRecord, "contentType" | "attributes">): unknown {
  const { tags: _, isPublic: __, retention: ___, isHeld: ____, ...metadata } = attributes;
  return [contentType, metadata];
}
