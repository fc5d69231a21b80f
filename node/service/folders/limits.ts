/**
 * Enforces the limits on folder settings: how many folders of a bucket can have rules or be public, and how large the
 * rules can be. A bucket that already exceeds a limit may still reduce its usage. The number of buckets has no limit.
 */
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { legacyFolders } from "../../catalog/folders/legacy-folders.ts";
import { foldersIn, readPrefixes } from "../../catalog/folders/read-folders.ts";
import { hasFolderAndVersionRows } from "../../catalog/model/level.ts";
import { maxProposalBytes } from "../../catalog/model/limits.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { encodeRules, type FolderRules } from "../../catalog/tables/rules.ts";

/** For each kind. Every change of a bucket's settings reads all its folder rows in one step, on every node. */
export const maxFoldersPerBucket = 2500;
/** Below level 4, one row holds all of a client's rules, and another all its publications. */
const legacyMaxPerClient = { rules: 1000, publication: 100 } as const;
const refusals = {
  rules: "already have rules, which is the limit: remove the rules of some",
  publication: "are already public, which is the limit: unpublish some",
} as const;
/** One command must hold all rules of a bucket, plus the bucket's name and a few other fields. */
const maxRulesBytes = maxProposalBytes - maxNameBytes - 256;

/**
 * Checks that `added` more folders in the bucket of `folder` may get rules or be published.
 * @throws {DepositoError} `limit-reached`
 */
export function checkFolderLimit(
  view: CatalogView,
  { clientId, folder }: { readonly clientId: ClientId; readonly folder: string },
  kind: keyof typeof refusals,
  added: number,
): void {
  const bucket = bucketOf(folder);
  const isLegacy = !hasFolderAndVersionRows(readLevel(view));
  const max = isLegacy ? legacyMaxPerClient[kind] : maxFoldersPerBucket;
  if (added <= 0 || (!isLegacy && readPrefixes(view, clientId, bucket).length + added <= max)) return;
  const folders = isLegacy ? legacyFolders(view, clientId) : foldersIn(view, clientId, bucket);
  if (folders.filter((each) => each[kind] !== undefined).length + added > max)
    throw new DepositoError("limit-reached", `${max} folders ${isLegacy ? "" : "of this bucket "}${refusals[kind]}`);
}

/**
 * Checks that the changed rules fit into one command, or at least have not grown.
 * @throws {DepositoError} `limit-reached`
 */
export function checkRulesSize(after: readonly FolderRules[], before: readonly FolderRules[], scope: string): void {
  const sizeBytes = encodeRules(after).length;
  if (sizeBytes <= maxRulesBytes || sizeBytes <= encodeRules(before).length) return;
  const limit = `the rules of ${scope} would take ${sizeBytes} bytes, and the limit is ${maxRulesBytes}`;
  throw new DepositoError("limit-reached", `${limit}: remove some, or shorten lifecycle configurations`);
}
