/**
 * The service's entry point for version histories: list, retrieve, revert and purge the previous versions of files.
 * Versions are kept for as long as their folder's rules specify.
 */

import { retrievalOf } from "../read/retrieve.ts";
import type { CleanupScope } from "../request/cleanup.ts";
import type { Grant } from "../request/grant.ts";
import { authorFilter } from "./authors.ts";
import { listPast, type PastRequest } from "./list-past.ts";
import { listVersions, readVersion, type VersionRef, type VersionsRequest } from "./list-versions.ts";
import { historySourceOf } from "./options.ts";
import { listPoints } from "./point-reader.ts";
import {
  cleanUpVersions,
  type PurgeFilesRequest,
  type PurgeFolderRequest,
  type PurgeNameRequest,
  purgeFolder,
  purgeName,
} from "./purge.ts";
import type { RestoreOptions } from "./restore.ts";
import { type RevertRequest, revert } from "./revert.ts";
import { type RevertFolderRequest, revertFolder } from "./revert-folder.ts";
import { type PointRevertRequest, revertToPoint } from "./revert-to-point.ts";
import { s3VersionOperations } from "./s3-operations.ts";
import { type PointSearchRequest, searchPoints } from "./search-points.ts";

export type VersionOperations = ReturnType<typeof versionOperations>;

export function versionOperations(options: RestoreOptions) {
  const source = historySourceOf(options);
  return {
    list: (request: VersionsRequest) => listVersions(source, request),
    authorFilter: (grant: Grant, names: readonly string[]) => authorFilter(source.catalog, grant, names),
    /** Lists a folder as it was at a past time, or what has changed in it since. */
    listPast: (request: PastRequest) => listPast(options, request),
    /** Retrieves a version, current or noncurrent. @throws {DepositoError} `file-not-found` */
    retrieve: async (grant: Grant, ref: VersionRef) =>
      retrievalOf(options, readVersion(source.catalog, grant, ref), grant),
    revert: (request: RevertRequest) => revert(options, request),
    revertFolder: (request: RevertFolderRequest) => revertFolder(options, request),
    listPoints: (grant: Grant) => listPoints(options.replication.catalog, grant),
    searchPoints: (request: PointSearchRequest) => searchPoints(options, request),
    revertToPoint: (request: PointRevertRequest) => revertToPoint(options, request),
    /** Permanently removes noncurrent entries of one name. */
    remove: (request: PurgeNameRequest) => purgeName(options, request),
    purgeFolder: (request: PurgeFilesRequest) => purgeFolder(options, request),
    cleanUp: (request: PurgeFolderRequest & CleanupScope) => cleanUpVersions(options, request),
    /** Operations on the same entries, addressed by S3 version id. */
    s3: s3VersionOperations(options),
  };
}
