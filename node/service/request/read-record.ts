/**
 * Looks up a file's record in this node's catalog on behalf of a request, and hides files that its grant does not
 * cover.
 */

import { DepositoError } from "../../base/errors.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { Action } from "../../catalog/model/rights.ts";
import type { CatalogView, FileRecord } from "../../catalog/model/types.ts";
import { readFile } from "../../catalog/tables/read-rows.ts";
import { namedAtOf } from "../../catalog/versions/history-entries.ts";
import type { Details } from "../policy/access.ts";
import type { Grant } from "./grant.ts";
import { lackOf } from "./missing-right.ts";

/**
 * Checks that the key may look the name up for `purpose`. A caller that gives another purpose than `get` must not show
 * the record.
 * @throws {DepositoError} `file-not-found` if the key has no action for the name; `forbidden`
 */
export function requireLookup(grant: Grant, name: FileName, purpose: Action = "get", details?: Details): void {
  if (grant.access.relyOn(() => grant.may("get", name, details) || grant.may(purpose, name, details))) return;
  grant.requireCurrent();
  const refusal = lackOf(grant, purpose, name, details);
  throw grant.covers(name) ? refusal : fileNotFound(refusal);
}

/**
 * @throws {DepositoError} `file-not-found`, alike for a missing file, another client's file, and one outside the grant;
 * `forbidden` as `requireLookup`, whether or not the file exists
 */
export function readRecord(catalog: CatalogView, grant: Grant, name: FileName, purpose?: Action): FileRecord {
  requireLookup(grant, name, purpose);
  const record = readFile(catalog, grant.clientId, name);
  if (record === undefined) throw fileNotFound();
  // A link to a file that was deleted or moved must not open the next file of its name.
  if (namedAtOf(record) > (grant.sessionLimits?.link?.namedAt ?? Number.POSITIVE_INFINITY)) throw fileNotFound();
  return record;
}

/** `cause` is the refusal that this error hides from the caller. Only the request's record shows it. */
export function fileNotFound(cause?: DepositoError): DepositoError {
  return new DepositoError("file-not-found", "there is no file of this name", cause && { cause });
}
