import type { FileRecord } from "../../catalog/types.ts";
import type { Grant } from "../grant.ts";
import { retrievalOf } from "../retrieve.ts";
import type { Retrieval } from "../types.ts";
import { listVersions, readVersion, type VersionPlace, type VersionsPage, type VersionsRequest } from "./list.ts";
import { sourceOf } from "./options.ts";
import { type FolderPurge, type FolderPurged, type NamePurge, purgeFolder, purgeName } from "./purge.ts";
import type { RestoreOptions } from "./restore.ts";
import { type RevertRequest, revert } from "./revert.ts";
import { type FolderRevert, type FolderReverted, revertFolder } from "./revert-folder.ts";
import { type S3VersionVerbs, s3VersionVerbs } from "./s3-verbs.ts";

/** What names have held, for as long as a rule of their folder keeps it. */
export interface VersionVerbs {
  list(request: VersionsRequest): Promise<VersionsPage>;
  /** The current version too. @throws {DepositoError} `file-not-found` */
  retrieve(grant: Grant, place: VersionPlace): Promise<Retrieval>;
  revert(request: RevertRequest): Promise<FileRecord>;
  revertFolder(request: FolderRevert): Promise<FolderReverted>;
  /** Noncurrent entries, for good. */
  remove(request: NamePurge): Promise<void>;
  purgeFolder(request: FolderPurge): Promise<FolderPurged>;
  /** The same entries, as S3 names them. */
  readonly s3: S3VersionVerbs;
}

export function versionVerbs(options: RestoreOptions): VersionVerbs {
  const source = sourceOf(options);
  return {
    list: (request) => listVersions(source, request),
    retrieve: async (grant, place) => retrievalOf(options, readVersion(source.catalog, grant, place)),
    revert: (request) => revert(options, request),
    revertFolder: (request) => revertFolder(options, request),
    remove: (request) => purgeName(options, request),
    purgeFolder: (request) => purgeFolder(options, request),
    s3: s3VersionVerbs(options),
  };
}
