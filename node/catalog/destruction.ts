/** May these bytes be destroyed or weakened, by this actor, now? Every deletion, expiry, eviction and edit asks here. */
import { isDeepStrictEqual } from "node:util";
import type { FileAttributes } from "./attributes.ts";
import type { StandingTerms } from "./file-terms.ts";
import { isS3Version } from "./history/entries.ts";
import { type AskedOfLock, expiryTime, isLocked, refuseByLock, refuseShorterLock } from "./locks.ts";
import { refuse } from "./preconditions.ts";
import type { FileRecord, Outcome } from "./types.ts";

export interface Destroyer extends AskedOfLock {
  /** The cluster needs the space. */
  readonly isEviction?: true | undefined;
}

/** For whatever removes a version for good, or takes it away from its name. */
export function refuseDestruction(file: FileRecord, by: Destroyer): Outcome | undefined {
  if (by.isEviction === true && !isEvictable(file))
    return refuse("forbidden", "only the undo history is evicted for space");
  return refuseByLock(file, by);
}

/** Current files and the versions of S3 go only by their client's requests and rules. */
export function isEvictable(file: Pick<FileRecord, "ended" | "s3Version">): boolean {
  return file.ended !== undefined && !isS3Version(file);
}

/** For an edit in place. A locked version keeps its metadata and its replicas; its tags, ACL and lock may change. */
export function refuseWeakening(
  file: FileRecord,
  after: StandingTerms,
  by: AskedOfLock & { readonly attributes?: FileAttributes | undefined; readonly isNewVersion?: true | undefined },
): Outcome | undefined {
  const shorter = refuseShorterLock(file, by.attributes, by);
  if (shorter !== undefined || !isLocked(file, expiryTime(by))) return shorter;
  if (after.replicas < file.replicas)
    return refuse("forbidden", `this version is locked, and keeps its ${file.replicas} replicas until the lock ends`);
  if (by.isNewVersion !== true && isDeepStrictEqual(metadataOf(after), metadataOf(file))) return undefined;
  return refuse("forbidden", "this version is locked, so its metadata cannot change: upload a new version");
}

function metadataOf({ contentType, attributes = {} }: Pick<FileRecord, "contentType" | "attributes">): unknown {
  const { tags: _, isPublic: __, retention: ___, isHeld: ____, ...metadata } = attributes;
  return [contentType, metadata];
}
