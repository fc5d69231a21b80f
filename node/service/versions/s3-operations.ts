import type { DepositoError } from "../../base/errors.ts";
import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { S3Versions } from "../../catalog/tables/rules.ts";
import { type RetrieveOptions, retrievalOf } from "../read/retrieve.ts";
import type { Grant } from "../request/grant.ts";
import { fileNotFound } from "../request/read-record.ts";
import type { Retrieval } from "../types.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";
import { editVersion, type VersionEdit } from "./s3-edit.ts";
import { findS3Entry, type S3Entry, s3EntriesOf } from "./s3-find.ts";
import { listS3Versions, type S3VersionsPage, type S3VersionsRequest } from "./s3-list.ts";
import { type RemoveVersionsRequest, removeS3Versions, type VersionRemoval } from "./s3-remove.ts";
import { markerIdOf, type VersionId } from "./s3-version-id.ts";

/** The versions of files by their ids, as S3 knows them. What a key may do with them is what it may do with the file. */
export interface S3VersionOperations {
  /** The versioning of files of this name, or that begin so; undefined: it was never enabled. */
  versioning(grant: Grant, name: string): S3Versions | undefined;
  /** Undefined: no entry has this id. @throws {DepositoError} `file-not-found`: the name is not open to the key */
  find(grant: Grant, name: FileName, id: VersionId): Promise<S3Entry | undefined>;
  /** Of a version that `find` returned. */
  retrieval(record: FileRecord): Retrieval;
  /** The id of the delete marker that is the latest entry; with `newest`, also of one that versions have followed. */
  marker(grant: Grant, name: FileName, which?: "latest" | "newest"): Promise<string | undefined>;
  /** As `listS3Versions`. */
  list(request: S3VersionsRequest): Promise<S3VersionsPage>;
  /** As `editVersion`. */
  edit(edit: VersionEdit): Promise<FileRecord | undefined>;
  /** As `removeS3Versions`. */
  remove(request: RemoveVersionsRequest): Promise<ReadonlyMap<VersionRemoval, DepositoError>>;
}

export function s3VersionOperations(options: RetrieveOptions & VersionOptions): S3VersionOperations {
  const source = historySourceOf(options);
  const { catalog } = source;
  return {
    versioning: ({ clientId }, name) => rulesOf(catalog, { clientId, name: name as FileName }).s3Versions,
    async find(grant, name, id) {
      requireVersionAccess(grant, name);
      return await findS3Entry(source, { clientId: grant.clientId, name }, id);
    },
    retrieval: (record) => retrievalOf(options, record),
    async marker(grant, name, which = "latest") {
      requireVersionAccess(grant, name);
      if (which === "latest" && readFile(catalog, grant.clientId, name) !== undefined) return undefined;
      for await (const entry of s3EntriesOf(source, { clientId: grant.clientId, name })) {
        if (entry.type === "marker") return markerIdOf(entry);
        if (which === "latest") return undefined;
      }
      return undefined;
    },
    list: (request) => listS3Versions(source, request),
    edit: (edit) => editVersion(options, edit),
    remove: (request) => removeS3Versions(options, request),
  };
}

/** Anonymous readers see only current files. */
function requireVersionAccess(grant: Grant, name: FileName): void {
  if (grant.anonymous !== undefined || !grant.covers(name)) throw fileNotFound();
}
