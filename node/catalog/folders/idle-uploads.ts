/**
 * Decides when an unfinished S3 multipart upload expires: at the age that a folder rule sets, or when it has been idle
 * for its bucket's or the store's period. The leader and `decide` both ask here.
 *
 * The time of an upload's last activity is the time of its file. A coordinator renews the file when a part or a
 * completion begins, and while it is in flight (`service/multipart/keep-active.ts`). So the log orders each renewal
 * before or after the expiry, and an expiry that comes second is refused.
 */

import type { ClientId } from "../../base/ids.ts";
import { uploadStartOf, uploadTargetName } from "../model/multipart-names.ts";
import type { FileName } from "../model/names.ts";
import { ageStartOf } from "../model/record-updates.ts";
import type { CatalogView, FileRecord, WallMs } from "../model/types.ts";
import { readStoreSettings } from "../tables/store-settings.ts";
import { bucketOf } from "./folder.ts";
import { readFolderRow, rulesOf } from "./read-folders.ts";

/** How far the time of an upload's file may lag behind its activity. This spares most parts a second command. */
export const activityLagMs = 600_000;

/** The period in force for uploads to this name; 0 means never. */
export function idleUploadsMsOf(view: CatalogView, clientId: ClientId, name: string): number {
  const own = readFolderRow(view, clientId, bucketOf(name))?.settings?.idleUploadsMs;
  return own ?? readStoreSettings(view).idleUploadsMs ?? 0;
}

/** Whether the upload has reached the age at which `endUploadsMs` aborts it. */
export function isUploadTooOld(upload: FileRecord, endUploadsMs: number | undefined, nowMs: WallMs): boolean {
  return endUploadsMs !== undefined && endUploadsMs > 0 && nowMs - uploadStartOf(upload) >= endUploadsMs;
}

interface IdleFacts {
  /** Matters for parts that arrived below level 6, which did not renew the upload's file. */
  readonly lastPartAt?: WallMs;
  /** For a dry run: replaces the period in force. */
  readonly idleUploadsMs?: number | undefined;
}

export function isUploadExpired(
  view: CatalogView,
  upload: FileRecord,
  nowMs: WallMs,
  { lastPartAt = 0, idleUploadsMs }: IdleFacts = {},
): boolean {
  const { clientId } = upload;
  const name = uploadTargetName(upload) as FileName;
  if (isUploadTooOld(upload, rulesOf(view, { clientId, name }).endUploadsMs, nowMs)) return true;
  // An upload that does not name its target may belong to a bucket that keeps its uploads.
  const idleMs = name === "" ? 0 : (idleUploadsMs ?? idleUploadsMsOf(view, clientId, name));
  return idleMs > 0 && nowMs - Math.max(ageStartOf(upload) + activityLagMs, lastPartAt) >= idleMs;
}
