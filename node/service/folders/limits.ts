/**
 * Enforces the limits on folder settings: how many folders of a bucket can have rules or be public, and how large the
 * rules can be. A bucket that already exceeds a limit may still reduce its usage. The number of buckets has no limit.
 */
import { DepositoError } from "../../base/errors.ts";
import type { ClientId } from "../../base/ids.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { foldersIn, readPrefixes } from "../../catalog/folders/read-folders.ts";
import { maxProposalBytes } from "../../catalog/model/limits.ts";
import { maxNameBytes } from "../../catalog/model/names.ts";
import type { CatalogView } from "../../catalog/model/types.ts";
import { encodeRules, type FolderRules } from "../../catalog/tables/rules.ts";

/** For each kind. Every change of a bucket's settings reads all its folder rows in one step, on every node. */
export const maxFoldersPerBucket = 2500;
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
  const max = maxFoldersPerBucket;
  if (added <= 0 || readPrefixes(view, clientId, bucket).length + added <= max) return;
  if (foldersIn(view, clientId, bucket).filter((each) => each[kind] !== undefined).length + added > max)
    throw new DepositoError("limit-reached", `${max} folders of this bucket ${refusals[kind]}`);
}

/**
 * Checks that the changed rules fit into one command, or at least have not grown.
 * @throws {DepositoError} `limit-reached`
 */
export function checkRulesSize(after: readonly FolderRules[], before: readonly FolderRules[]): void {
  const sizeBytes = encodeRules(after).length;
  if (sizeBytes <= maxRulesBytes || sizeBytes <= encodeRules(before).length) return;
  const limit = `the rules of the bucket would take ${sizeBytes} bytes, and the limit is ${maxRulesBytes}`;
  throw new DepositoError("limit-reached", `${limit}: remove some, or shorten lifecycle configurations`);
}
