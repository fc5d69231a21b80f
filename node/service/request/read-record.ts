/**
 * Looks up a file's record in this node's catalog on behalf of a request, and hides files that its grant does not
 * cover.
 */

import { DepositoError } from "../../base/errors.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { Grant } from "./grant.ts";

/**
 * @throws {DepositoError} `file-not-found`, alike for a missing file, another client's file, and one outside the grant.
 */
export function readRecord(catalog: CatalogView, grant: Grant, name: FileName): FileRecord {
  const record = grant.covers(name) ? readFile(catalog, grant.clientId, name) : undefined;
  if (record === undefined || !grant.coversFile(record)) throw fileNotFound();
  return record;
}

export function fileNotFound(): DepositoError {
  return new DepositoError("file-not-found", "there is no file of this name");
}
