/** May these bytes be destroyed or weakened, by this actor, now? Every deletion, expiry, eviction and edit asks here. */
import { isDeepStrictEqual } from "node:util";
import type { StoredMetadata } from "../model/file-metadata.ts";
import { expiryTime, isLocked, type LockRequest, refuseByLock, refuseShorterLock } from "../model/locks.ts";
import { refuse } from "../model/preconditions.ts";
import type { FileAttributes, FileRecord, Outcome } from "../model/types.ts";
import { isS3Version } from "../versions/history-entries.ts";

export interface DestroyRequest extends LockRequest {
  /** The cluster needs the space. */
  readonly isEviction?: true | undefined;
}

/** For whatever removes a version for good, or takes it away from its name. */
export function refuseDestruction(file: FileRecord, request: DestroyRequest): Outcome | undefined {
  if (request.isEviction === true && !isEvictable(file))
    return refuse("forbidden", "only the undo history is evicted for space");
  return refuseByLock(file, request);
}

/** Current files and the versions of S3 go only by their client's requests and rules. */
export function isEvictable(file: Pick<FileRecord, "ended" | "s3Version">): boolean {
  return file.ended !== undefined && !isS3Version(file);
}

/** For an edit in place. A locked version keeps its metadata and its replicas; its tags, ACL and lock may change. */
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
