/**
 * A bucket's denials last as long as the bytes that they guard. The policy belongs to the bucket's name, so two requests
 * would part it from them: a deletion keeps the trash, and a rename takes the files elsewhere. Both are refused. To keep
 * the policy of a deleted bucket instead would bind the next bucket of that name to statements that nobody gave it.
 */

import { DepositoError } from "../../base/errors.ts";
import { filterPaced } from "../../base/flow/pacer.ts";
import { PatternSet } from "../../base/pattern-set.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { readFolderRow } from "../../catalog/folders/read-folders.ts";
import { noncurrentPrefixOf } from "../../catalog/model/names.ts";
import type { CatalogReader, CatalogView } from "../../catalog/model/types.ts";
import type { KeyRange } from "../../catalog/tables/key-space.ts";
import { fileRange } from "../../catalog/tables/keys.ts";
import { readPolicy } from "../../catalog/tables/policies.ts";
import { eventRange } from "../../catalog/tables/version-keys.ts";
import { readBucketPolicy } from "../policy/bucket-policy.ts";
import type { Condition } from "../policy/conditions.ts";
import { anyVariable, type PolicyStatement, parsePolicy } from "../policy/parse-policy.ts";
import { literalStart } from "../policy/patterns.ts";
import type { Grant } from "../request/grant.ts";
import { AccessLists, type ListingOptions } from "./lists.ts";

/** Two names of files, or two of folders, which end with `/`. */
export interface Rename {
  readonly from: string;
  readonly to: string;
}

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
    const thenTraces = traces.length > 0 ? ` && deposito rm -rf --forever ${bucket}` : "";
    if (await hasRows(catalog, [...prefixes.map(versionsIn), ...traces]))
      throw new DepositoError(
        "precondition-failed",
        `the trash of ${bucket} would outlast its policy, whose ${denial.label} denies access to it. First remove the bucket's policy, or empty the trash: deposito purge ${bucket}${thenTraces}`,
      );
  }
}

/** Whether a rename takes all files from under a policy. False for a key that can move none, which must not learn that. */
export function leavesPolicy(catalog: CatalogView, grant: Grant, from: string): boolean {
  const hasPolicy = readFolderRow(catalog, grant.clientId, from)?.policy !== undefined;
  return hasPolicy && movesAny(grant, from);
}

/** For the rename of a bucket. @throws {DepositoError} `precondition-failed` unless the new name has the same denials */
export async function refuseUnguardedRename(catalog: CatalogReader, grant: Grant, { from, to }: Rename): Promise<void> {
  const lost = lostDenials(denialsOver(catalog, grant, from), denialsOver(catalog, grant, to), { from, to });
  for (const denial of lost)
    if (await guardsFiles(catalog, grant, denial, from))
      throw new DepositoError(
        "precondition-failed",
        `the policy of ${from} would stay behind, and its ${denial.label} denies access to the files. First give the bucket ${bucketOf(to)} a policy with the same Deny for ${to}, or remove the policy of ${from}`,
      );
}

/**
 * The renames that take files from under a `Deny` of any policy. The caller may accept that: the policy's holders may
 * have no right at the new name, and those from a provider are not all known.
 */
export async function renamesOutOfDenials(
  options: ListingOptions,
  grant: Grant,
  renames: readonly Rename[],
): Promise<readonly Rename[]> {
  const { catalog } = options.replication;
  const undecided = new Set(await filterPaced(grant.pacer, renames, ({ from }) => movesAny(grant, from)));
  const found: Rename[] = [];
  const check = async (rename: Rename, before: readonly PolicyStatement[], after = before) => {
    if (before.length > 0) await options.ticks.acquire();
    for (const denial of lostDenials(before.map(forAnyCaller), after.map(forAnyCaller), rename))
      if (undecided.has(rename) && (await guardsFiles(catalog, grant, denial, rename.from))) {
        undecided.delete(rename);
        found.push(rename);
      }
  };
  for (const rename of undecided)
    await check(rename, denialsOver(catalog, grant, rename.from), denialsOver(catalog, grant, rename.to));
  for await (const document of undecided.size === 0 ? [] : userDocuments(options, grant)) {
    await options.ticks.acquire();
    const denials = parsePolicy(JSON.parse(document), "user").filter(isGuard);
    for (const rename of undecided) await check(rename, denials);
    if (undecided.size === 0) break;
  }
  return found;
}

/** Whether files that go from under the bucket policy `before` to the policy `after` leave a `Deny` behind. */
export function losesDenial(before: string | undefined, after: string | undefined, { from, to }: Rename): boolean {
  const lost = lostDenials(denialsIn(before, from), denialsIn(after, to), { from, to });
  return lost.some((denial) => guardedPrefixes(denial, from).length > 0);
}

/** A variable in a denied resource may stand for any name. */
function forAnyCaller(denial: PolicyStatement): PolicyStatement {
  if (denial.isNotResource) return denial;
  return { ...denial, resources: denial.resources.map((resource) => resource.replaceAll(anyVariable, "*")) };
}

/** Those that may have a `Deny`. Leaves out the documents from before level 6, which are never evaluated. */
async function* userDocuments(options: ListingOptions, { clientId }: Grant): AsyncGenerator<string> {
  const lists = new AccessLists(options, clientId);
  for await (const name of lists.names("denying-policies")) {
    const policy = readPolicy(options.replication.catalog, clientId, name);
    if (policy?.isExact) yield policy.document;
  }
  for await (const { policyDocument, isPolicyExact } of lists.keys("denying-keys"))
    if (isPolicyExact && policyDocument !== undefined) yield policyDocument;
}

function movesAny(grant: Grant, folder: string): boolean {
  return grant.access.reach("delete", folder, { isPrefix: true }) !== "none";
}

function lostDenials(
  before: readonly PolicyStatement[],
  after: readonly PolicyStatement[],
  { from, to }: Rename,
): readonly PolicyStatement[] {
  const kept = new Set(after.map((denial) => meaningIn(denial, to)));
  return before.filter((denial) => !kept.has(meaningIn(denial, from)));
}

function guardsFiles(
  catalog: CatalogReader,
  { clientId }: Grant,
  denial: PolicyStatement,
  folder: string,
): Promise<boolean> {
  const ranges = guardedPrefixes(denial, folder).map((prefix) => fileRange(clientId, prefix, undefined));
  return hasRows(catalog, ranges);
}

function denialsOver(catalog: CatalogView, { clientId }: Grant, folder: string): readonly PolicyStatement[] {
  return denialsIn(readFolderRow(catalog, clientId, bucketOf(folder))?.policy, folder);
}

function denialsIn(document: string | undefined, folder: string): readonly PolicyStatement[] {
  if (document === undefined) return [];
  return readBucketPolicy(JSON.parse(document), bucketOf(folder).slice(0, -1)).statements.filter(isGuard);
}

function isGuard({ effect, actions, conditions }: PolicyStatement): boolean {
  return (
    effect === "Deny" &&
    !conditions.some(isWithoutTls) &&
    actions.values().some((action) => guardedActions.test(action))
  );
}

/** A `Deny` with this condition keeps nobody from the files: whoever it refuses may send the same request over TLS. */
function isWithoutTls({ operator, key, values }: Condition): boolean {
  const isFalse = values.every((value) => value.toLowerCase() === "false");
  return key === "aws:securetransport" && /^(?:Bool|StringEquals)(?:IfExists)?$/.test(operator) && isFalse;
}

/** Outside these prefixes the statement guards nothing. A variable without a value makes a `Deny` apply everywhere. */
function guardedPrefixes(denial: PolicyStatement, folder: string): readonly string[] {
  const { resources, conditions, isNotResource } = denial;
  const hasVariable = [...resources, ...conditions.flatMap(({ values }) => values)].join().search(anyVariable) >= 0;
  if (isNotResource || hasVariable) return [folder];
  const isElsewhere = ({ key, operator, values }: Condition) =>
    key === "s3:prefix" && /^String(?:Like|Equals)$/.test(operator) && values.length === 0;
  if (conditionsIn(denial, folder).some(isElsewhere)) return [];
  if (namesBucket(denial, bucketOf(folder))) return [folder];
  return keyPatterns(denial, folder).map((pattern) => folder + literalStart(pattern));
}

/** A listing's prefix counts from the bucket. In the returned conditions, it counts from the folder. */
function conditionsIn({ conditions }: PolicyStatement, folder: string): readonly Condition[] {
  const base = folder.slice(bucketOf(folder).length);
  return conditions.map((condition) => {
    if (condition.key !== "s3:prefix" || base === "") return condition;
    return { ...condition, values: condition.values.flatMap((value) => PatternSet.remainders(value, base)) };
  });
}

/** Equal for two statements that deny the same, each for the names in its own folder. */
function meaningIn(denial: PolicyStatement, folder: string): string {
  const { principals, actions, isNotResource } = denial;
  const conditions = conditionsIn(denial, folder);
  const bucket = bucketOf(folder);
  const lists = [principals, actions, keyPatterns(denial, folder), conditions.map((each) => JSON.stringify(each))];
  const sorted = lists.map((list) => [...new Set<string>(list)].sort());
  return JSON.stringify([sorted, isNotResource, hidesNames(denial) && namesBucket(denial, bucket)]);
}

function hidesNames({ actions }: PolicyStatement): boolean {
  return actions.has("s3:ListBucketVersions") || actions.has("s3:ListBucket");
}

function keyPatterns({ resources }: PolicyStatement, folder: string): readonly string[] {
  // A file has no names under it: a statement covers it or does not.
  if (!folder.endsWith("/")) return new PatternSet(resources).matches(folder) ? [""] : [];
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
