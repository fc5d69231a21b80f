/** Reads the noncurrent versions that are still in the format of level 3, until `apply/migrate.ts` rewrites them. */

import { originalName } from "../model/names.ts";
import { originOf } from "../model/record-updates.ts";
import { firstBlobId } from "../model/seal.ts";
import type { CatalogView, DeleteMarker, FileRecord } from "../model/types.ts";
import { readFile } from "../tables/read-rows.ts";
import { isS3Version, namedAtOf, readMarkerPositions } from "./history-entries.ts";

/** Level 4 stores `namedAt` with every noncurrent version. */
export function isMigrated({ ended, namedAt }: FileRecord): boolean {
  return ended === undefined || namedAt !== undefined;
}

/**
 * The delete marker that level 3 reports, but does not store, after this version. It reports one after a deleted
 * version, and after the newest S3 version of a name that has no current file. The marker's id is derived from the
 * version's id and must not change, because S3 clients may have saved it.
 */
export function impliedMarker(view: CatalogView, file: FileRecord, isNewest: boolean): DeleteMarker | undefined {
  const { clientId, ended } = file;
  const name = originalName(file.name);
  if (ended === undefined || name === undefined || isMigrated(file)) return undefined;
  const isListed = isS3Version(file);
  const isLatest = () =>
    readFile(view, clientId, name) === undefined && readMarkerPositions(view, clientId, name).latest === undefined;
  if (ended.how !== "removed" && !(isListed && isNewest && isLatest())) return undefined;
  return {
    type: "marker",
    clientId,
    name,
    position: originOf(file).version,
    id: firstBlobId(file),
    at: ended.at,
    namedAt: namedAtOf(file),
    s3Version: isListed ? "own" : undefined,
    movedTo: undefined,
  };
}
