/**
 * The service operations behind S3 versioning: find, list, edit and delete versions and delete markers by version id.
 */

import { rulesOf } from "../../catalog/folders/read-folders.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { S3Versions } from "../../catalog/tables/rules.ts";
import type { S3Entry } from "../../catalog/versions/history-entries.ts";
import { markerIdOf, type VersionId, versionIdOf } from "../../catalog/versions/s3-version-id.ts";
import type { Details } from "../policy/access.ts";
import { type RetrieveOptions, retrievalOf } from "../read/retrieve.ts";
import type { Grant } from "../request/grant.ts";
import { missingRight } from "../request/missing-right.ts";
import { fileNotFound, requireLookup } from "../request/read-record.ts";
import { historySourceOf, type VersionOptions } from "./options.ts";
import { editVersion, type VersionEdit } from "./s3-edit.ts";
import { findS3Entry, s3EntriesOf } from "./s3-find.ts";
import { listS3Versions, type S3VersionsRequest } from "./s3-list.ts";
import { type RemoveVersionsRequest, removeS3Versions } from "./s3-remove.ts";

/**
 * A right such as `get` covers a file and its versions alike. A policy has separate actions, such as `s3:GetObject` and
 * `s3:GetObjectVersion`, so `find` tells the access check that the request names a version.
 */
export function s3VersionOperations(options: RetrieveOptions & VersionOptions) {
  const source = historySourceOf(options);
  const { catalog } = source;
  const isCurrent = ({ clientId }: Grant, name: string, id: VersionId): boolean => {
    const file = readFile(catalog, clientId, name as FileName);
    return (
      file !== undefined && id.type !== "marker" && versionIdOf(file) === (id.type === "null" ? "null" : id.blobId)
    );
  };
  return {
    /** Whether the id names the current version. It checks no right, so the answer is only for deciding access. */
    isCurrent,
    /** Returns the versioning state for this name or prefix; undefined if versioning was never enabled. */
    versioning: ({ clientId }: Grant, name: string): S3Versions | undefined =>
      rulesOf(catalog, { clientId, name: name as FileName }).s3Versions,
    /**
     * Returns undefined if no entry has this id.
     * @throws {DepositoError} as `requireLookup`, which explains `purpose`
     */
    async find(grant: Grant, name: FileName, id: VersionId, purpose?: Action): Promise<S3Entry | undefined> {
      if (grant.anonymous !== undefined && purpose === "delete") throw missingRight(grant, "delete", name);
      requireVersionAccess(grant, name, purpose, {
        isVersion: true,
        isCurrent: purpose === undefined && isCurrent(grant, name, id),
      });
      return await findS3Entry(source, { clientId: grant.clientId, name }, id);
    },
    /** Retrieves a version that `find` returned. */
    retrieval: (record: FileRecord, grant?: Grant) => retrievalOf(options, record, grant),
    /**
     * Returns the id of the name's latest entry if that is a delete marker. With `newest`, returns the id of the newest
     * delete marker even if versions follow it.
     */
    async marker(grant: Grant, name: FileName, which: "latest" | "newest" = "latest"): Promise<string | undefined> {
      requireVersionAccess(grant, name, "delete");
      if (which === "latest" && readFile(catalog, grant.clientId, name) !== undefined) return undefined;
      for await (const entry of s3EntriesOf(source, { clientId: grant.clientId, name })) {
        if (entry.type === "marker") return markerIdOf(entry);
        if (which === "latest") return undefined;
      }
      return undefined;
    },
    list: (request: S3VersionsRequest) => listS3Versions(source, request),
    edit: (edit: VersionEdit) => editVersion(options, edit),
    remove: (request: RemoveVersionsRequest) => removeS3Versions(options, request),
  };
}

/**
 * Anonymous readers see only current files. Reading a version gives them `file-not-found`. A lookup for a change
 * (`purpose`) gets the usual access check.
 */
function requireVersionAccess(grant: Grant, name: FileName, purpose: Action | undefined, details?: Details): void {
  if (grant.anonymous !== undefined && purpose === undefined) throw fileNotFound();
  requireLookup(grant, name, purpose, details);
}
