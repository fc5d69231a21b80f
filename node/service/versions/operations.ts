/**
 * The service's entry point for version histories: list, retrieve, revert and purge the previous versions of files.
 * Versions are kept for as long as their folder's rules specify.
 */

import type { FileRecord } from "../../catalog/model/types.ts";
import { retrievalOf } from "../read/retrieve.ts";
import type { Grant } from "../request/grant.ts";
import type { Retrieval } from "../types.ts";
import { listPast, type PastPage, type PastRequest } from "./list-past.ts";
import {
  listVersions,
  readVersion,
  type VersionRef,
  type VersionsPage,
  type VersionsRequest,
} from "./list-versions.ts";
import { historySourceOf } from "./options.ts";
import {
  type PurgeFolderRequest,
  type PurgeFolderResult,
  type PurgeNameRequest,
  purgeFolder,
  purgeName,
} from "./purge.ts";
import type { RestoreOptions } from "./restore.ts";
import { type RevertRequest, revert } from "./revert.ts";
import { type RevertFolderRequest, type RevertFolderResult, revertFolder } from "./revert-folder.ts";
import { type S3VersionOperations, s3VersionOperations } from "./s3-operations.ts";

export interface VersionOperations {
  list(request: VersionsRequest): Promise<VersionsPage>;
  /** Lists a folder as it was at a past time, or what has changed in it since. */
  listPast(request: PastRequest): Promise<PastPage>;
  /** Retrieves a version, current or noncurrent. @throws {DepositoError} `file-not-found` */
  retrieve(grant: Grant, ref: VersionRef): Promise<Retrieval>;
  revert(request: RevertRequest): Promise<FileRecord>;
  revertFolder(request: RevertFolderRequest): Promise<RevertFolderResult>;
  /** Permanently removes noncurrent entries of one name. */
  remove(request: PurgeNameRequest): Promise<void>;
  purgeFolder(request: PurgeFolderRequest): Promise<PurgeFolderResult>;
  /** Operations on the same entries, addressed by S3 version id. */
  readonly s3: S3VersionOperations;
}

export function versionOperations(options: RestoreOptions): VersionOperations {
  const source = historySourceOf(options);
  return {
    list: (request) => listVersions(source, request),
    listPast: (request) => listPast(options, request),
    retrieve: async (grant, ref) => retrievalOf(options, readVersion(source.catalog, grant, ref)),
    revert: (request) => revert(options, request),
    revertFolder: (request) => revertFolder(options, request),
    remove: (request) => purgeName(options, request),
    purgeFolder: (request) => purgeFolder(options, request),
    s3: s3VersionOperations(options),
  };
}
