/**
 * A bucket's denials last as long as the bytes that they guard. The policy belongs to the bucket's name, so two requests
 * would part it from them: a deletion keeps the trash, and a rename takes the files elsewhere. Both are refused. To keep
 * the policy of a deleted bucket instead would bind the next bucket of that name to statements that nobody gave it.
 */

import { DepositoError } from "../../base/errors.ts";
import { PatternSet } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { readFolderRow } from "../../catalog/folders/read-folders.ts";
import { noncurrentPrefixOf } from "../../catalog/model/names.ts";
import type { CatalogReader, CatalogView } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { eventRange } from "../../catalog/tables/version-keys.ts";
import { readBucketPolicy } from "../policy/bucket-policy.ts";
import type { Condition } from "../policy/conditions.ts";
import { anyVariable, type PolicyStatement } from "../policy/parse-policy.ts";
import { literalStart } from "../policy/patterns.ts";
import type { Grant } from "../request/grant.ts";

/** The actions that reveal or destroy what is stored. A `Deny` of uploads or of settings guards no bytes. */
const guardedActions = /^s3:(?:GetObject|(?:DeleteObject|ListBucket)(?:Versions?)?$)/;

/** For the deletion of an empty bucket. @throws {DepositoError} `precondition-failed` */
export async function refuseGuardedTrash(catalog: CatalogReader, grant: Grant, bucket: string): Promise<void> {
  const versionsIn = (prefix: string) => fileRange(grant.clientId, noncurrentPrefixOf(prefix), undefined);
  const eventsIn = (prefix: string) => eventRange(grant.clientId, prefix);
  for (const denial of denialsOver(catalog, grant, bucket)) {
    const prefixes = guardedPrefixes(denial, bucket);
    // The traces of deletions and moves have no bytes, but they reveal names. `deposito purge` would leave them.
    const traces = hidesNames(denial) ? prefixes.map(eventsIn) : [];
    const command = traces.length > 0 ? "rm -rf --forever" : "purge";
    if (await hasRows(catalog, [...prefixes.map(versionsIn), ...traces]))
      throw new DepositoError(
        "precondition-failed",
        `the trash of ${bucket} would outlast its policy, whose ${denial.label} denies access to it. First remove the bucket's policy, or empty the trash: deposito ${command} ${bucket}`,
      );
  }
}

/** Whether a rename takes all files from under a policy. False for a key that can move none, which must not learn that. */
export function leavesPolicy(catalog: CatalogView, grant: Grant, from: string): boolean {
  const hasPolicy = readFolderRow(catalog, grant.clientId, from)?.policy !== undefined;
  return hasPolicy && grant.access.reach("delete", from, { isPrefix: true }) !== "none";
}

/** For the rename of a bucket. @throws {DepositoError} `precondition-failed` unless the new name has the same denials */
export async function refuseUnguardedRename(
  catalog: CatalogReader,
  grant: Grant,
  { from, to }: { readonly from: string; readonly to: string },
): Promise<void> {
  const filesIn = (prefix: string) => fileRange(grant.clientId, prefix, undefined);
  const kept = new Set(denialsOver(catalog, grant, to).map((denial) => meaningIn(denial, to)));
  for (const denial of denialsOver(catalog, grant, from))
    if (!kept.has(meaningIn(denial, from)) && (await hasRows(catalog, guardedPrefixes(denial, from).map(filesIn))))
      throw new DepositoError(
        "precondition-failed",
        `the policy of ${from} would stay behind, and its ${denial.label} denies access to the files. First give the bucket ${bucketOf(to)} a policy with the same Deny for ${to}, or remove the policy of ${from}`,
      );
}

function denialsOver(catalog: CatalogView, { clientId }: Grant, folder: string): readonly PolicyStatement[] {
  const bucket = bucketOf(folder);
  const document = readFolderRow(catalog, clientId, bucket)?.policy;
  if (document === undefined) return [];
  return readBucketPolicy(JSON.parse(document), bucket.slice(0, -1)).statements.filter(
    ({ effect, actions, conditions }) =>
      effect === "Deny" &&
      !conditions.some(isWithoutTls) &&
      actions.values().some((action) => guardedActions.test(action)),
  );
}

/** A `Deny` with this condition keeps nobody from the files: whoever it refuses may send the same request over TLS. */
function isWithoutTls({ operator, key, values }: Condition): boolean {
  const isFalse = values.every((value) => value.toLowerCase() === "false");
  return key === "aws:securetransport" && /^(?:Bool|StringEquals)(?:IfExists)?$/.test(operator) && isFalse;
}

/** Outside these prefixes the statement guards nothing. A variable without a value makes a `Deny` apply everywhere. */
function guardedPrefixes(denial: PolicyStatement, bucket: string): readonly string[] {
  const { resources, conditions, isNotResource } = denial;
  const hasVariable = [...resources, ...conditions.flatMap(({ values }) => values)].join().search(anyVariable) >= 0;
  if (isNotResource || hasVariable || namesBucket(denial, bucket)) return [bucket];
  return keyPatterns(denial, bucket).map((pattern) => bucket + literalStart(pattern));
}

/** Equal for two statements that deny the same, each for the names in its own folder. */
function meaningIn(denial: PolicyStatement, folder: string): string {
  const { principals, actions, isNotResource, conditions } = denial;
  const bucket = bucketOf(folder);
  const lists = [principals, actions, keyPatterns(denial, folder), conditions.map((each) => JSON.stringify(each))];
  // A listing's prefix counts from the bucket, so the same condition means other names in a subfolder.
  const base = conditions.some(({ key }) => key === "s3:prefix") ? folder.slice(bucket.length) : "";
  const sorted = lists.map((list) => [...new Set<string>(list)].sort());
  return JSON.stringify([sorted, isNotResource, base, hidesNames(denial) && namesBucket(denial, bucket)]);
}

function hidesNames({ actions }: PolicyStatement): boolean {
  return actions.has("s3:ListBucketVersions") || actions.has("s3:ListBucket");
}

function keyPatterns({ resources }: PolicyStatement, folder: string): readonly string[] {
  return resources.flatMap((resource) => PatternSet.remainders(resource, folder));
}

function namesBucket({ resources }: PolicyStatement, bucket: string): boolean {
  const patterns = new PatternSet(resources);
  return patterns.matches(bucket) || patterns.matches(bucket.slice(0, -1));
}

async function hasRows(catalog: CatalogReader, ranges: readonly KeyRange[]): Promise<boolean> {
  for (const range of ranges) if ((await catalog.range({ ...range, limit: 1 })).length > 0) return true;
  return false;
}
