import type { DepositoError } from "../../base/errors.ts";
import { rulesOf } from "../../catalog/folders/lookup.ts";
import type { FileName } from "../../catalog/names.ts";
import type { S3Versions } from "../../catalog/rules.ts";
import { readFile } from "../../catalog/tables.ts";
import type { FileRecord } from "../../catalog/types.ts";
import type { Grant } from "../grant.ts";
import { fileNotFound } from "../record.ts";
import { type RetrieveOptions, retrievalOf } from "../retrieve.ts";
import type { Retrieval } from "../types.ts";
import { type HistoryOptions, sourceOf } from "./options.ts";
import { editVersion, type VersionEdit } from "./s3-edit.ts";
import { findS3Entry, type S3Entry, s3EntriesOf } from "./s3-find.ts";
import { type ListVersionsRequest, listS3Versions, type VersionsPage } from "./s3-list.ts";
import { removeS3Versions, type VersionRemoval, type VersionsRemoval } from "./s3-remove.ts";
import { markerIdOf, type VersionId } from "./version-id.ts";

/** The versions of files by their ids, as S3 knows them. What a key may do with them is what it may do with the file. */
export interface S3VersionVerbs {
  /** The versioning of files of this name, or that begin so; undefined: it was never enabled. */
  setting(grant: Grant, name: string): S3Versions | undefined;
  /** Undefined: no entry has this id. @throws {DepositoError} `file-not-found`: the name is not open to the key */
  find(grant: Grant, name: FileName, id: VersionId): Promise<S3Entry | undefined>;
  /** Of a version that `find` returned. */
  retrieval(record: FileRecord): Retrieval;
  /** The id of the delete marker that is the latest entry; with `newest`, also of one that versions have followed. */
  marker(grant: Grant, name: FileName, which?: "latest" | "newest"): Promise<string | undefined>;
  /** As `listS3Versions`. */
  list(request: ListVersionsRequest): Promise<VersionsPage>;
  /** As `editVersion`. */
  edit(edit: VersionEdit): Promise<FileRecord | undefined>;
  /** As `removeS3Versions`. */
  remove(request: VersionsRemoval): Promise<ReadonlyMap<VersionRemoval, DepositoError>>;
}

export function s3VersionVerbs(options: RetrieveOptions & HistoryOptions): S3VersionVerbs {
  const source = sourceOf(options);
  const { catalog } = source;
  return {
    setting: ({ clientId }, name) => rulesOf(catalog, { clientId, name: name as FileName }).s3Versions,
    async find(grant, name, id) {
      requireReach(grant, name);
      return await findS3Entry(source, { clientId: grant.clientId, name }, id);
    },
    retrieval: (record) => retrievalOf(options, record),
    async marker(grant, name, which = "latest") {
      requireReach(grant, name);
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
function requireReach(grant: Grant, name: FileName): void {
  if (grant.everyone !== undefined || !grant.reaches(name)) throw fileNotFound();
}
