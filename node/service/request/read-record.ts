import { DepositoError } from "../../base/errors.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import type { Grant } from "./grant.ts";

/**
 * The client's file of that name, as this node's catalog shows it.
 * @throws {DepositoError} `file-not-found`: the same for a missing file, another client's, and one that is not open to the key.
 */
export function readRecord(catalog: CatalogView, grant: Grant, name: FileName): FileRecord {
  const record = grant.covers(name) ? readFile(catalog, grant.clientId, name) : undefined;
  if (record === undefined || !grant.coversFile(record)) throw fileNotFound();
  return record;
}

/** The error for a name without a file. */
export function fileNotFound(): DepositoError {
  return new DepositoError("file-not-found", "there is no file of this name");
}
