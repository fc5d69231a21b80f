/** Writes an IAM document from rights on folders, and recognizes such a document. Only the document is stored. */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { type Action, actions, allows, normalizeRights, type Rights } from "../../catalog/model/rights.ts";
import { actionsOfRight, factsOf, isListing, type S3Action, s3Actions } from "./actions.ts";
import { parsePolicy } from "./parse-policy.ts";
import { isSameDocument } from "./same-document.ts";

export interface PolicyFolders {
  readonly rights: Rights;
  /** The folders without any access. */
  readonly denied: readonly string[];
}

const arn = "arn:aws:s3:::";

/** Programs ask for these before they use a bucket. */
const probes: readonly S3Action[] = [
  "s3:GetBucketLocation",
  "s3:GetBucketVersioning",
  "s3:GetBucketObjectLockConfiguration",
];

/** These act on all files of a bucket: a policy publishes them, and a lifecycle rule deletes them. */
const bucketWideChanges: readonly S3Action[] = [
  ...actionsOfRight.configure,
  "s3:PutBucketAcl",
  "s3:PutBucketPublicAccessBlock",
  "s3:PutBucketOwnershipControls",
];

/** `rights` must be normalized. @throws {DepositoError} `invalid-body` for what no document can say */
export function documentOfFolders({ rights, denied }: PolicyFolders): string {
  const unfit = [...rights.map(({ prefix }) => prefix), ...denied].find((prefix) => /[*?]|\$\{|[^/]$/.test(prefix));
  if (unfit !== undefined)
    throw new DepositoError(
      "invalid-body",
      `a policy cannot name the folder ${unfit}: it must end in /, and have no *, ? or \${`,
    );
  const configured = rights.find(
    (right) => right.actions.includes("configure") && !allows(rights, "configure", bucketOf(right.prefix)),
  );
  if (configured !== undefined)
    throw new DepositoError(
      "invalid-body",
      `a policy cannot allow publishing and changing rules in the subfolder ${configured.prefix}: allow only writing there, or give the right to the user directly`,
    );
  const buckets = [...new Set(rights.map(({ prefix }) => bucketOf(prefix)))];
  const levels = Map.groupBy(rights, (right) => right.actions.join());
  const Statement = [
    ...levels.values().flatMap((same) => {
      const given = same.flatMap((right) => right.actions);
      const prefixes = same.map(({ prefix }) => prefix);
      return [
        onFiles("Allow", actionsFor(given), prefixes),
        ...(given.includes("list") ? onListings("Allow", prefixes) : []),
      ];
    }),
    ...(buckets.length > 0 ? [onFiles("Allow", probes, buckets)] : []),
    ...(denied.length > 0 ? [onFiles("Deny", ["s3:*"], denied), ...onListings("Deny", denied)] : []),
    ...denialsAround(denied),
  ];
  if (Statement.length === 0) throw new DepositoError("invalid-body", "the policy is empty: name at least one folder");
  return JSON.stringify({ Version: "2012-10-17", Statement }, undefined, 2);
}

function actionsFor(given: readonly Action[]): readonly string[] {
  if (actions.every((right) => given.includes(right))) return ["s3:*"];
  if (given.includes("add") && !given.includes("put"))
    throw new DepositoError(
      "invalid-body",
      "a policy cannot allow adding files without replacing them: allow put too, or give the right add to the user directly",
    );
  // `PutObjectAcl` answers for `put`, but also publishes. So an action needs every right that it answers for.
  const covered = s3Actions.filter((action) => {
    const { answersFor } = factsOf(action);
    if (action.endsWith("Attributes")) return given.includes("get");
    return answersFor.length > 0 && answersFor.every((right) => given.includes(right));
  });
  return [...new Set([...covered, ...given.flatMap((right) => actionsOfRight[right])])];
}

function onFiles(Effect: string, Action: readonly string[], prefixes: readonly string[]): object {
  return { Effect, Action, Resource: prefixes.map((prefix) => `${arn}${prefix}*`) };
}

/** `photos/*` also names its bucket, but `photos/2026/*` does not. So the listing of a subfolder needs a condition. */
function onListings(Effect: string, prefixes: readonly string[]): readonly object[] {
  const subfolders = prefixes.filter((prefix) => prefix !== bucketOf(prefix));
  return [...Map.groupBy(subfolders, (prefix) => bucketOf(prefix))].map(([bucket, inside]) => ({
    Effect,
    Action: s3Actions.filter(isListing),
    Resource: [arn + bucket.slice(0, -1)],
    Condition: { StringLike: { "s3:prefix": inside.map((prefix) => `${prefix.slice(bucket.length)}*`) } },
  }));
}

/** A `Deny` on a subfolder does not name its bucket, whose settings would still reach the files. */
function denialsAround(denied: readonly string[]): readonly object[] {
  const subfolders = denied.filter((prefix) => prefix !== bucketOf(prefix));
  const Resource = [...new Set(subfolders.map((prefix) => arn + bucketOf(prefix).slice(0, -1)))];
  return Resource.length === 0 ? [] : [{ Effect: "Deny", Action: bucketWideChanges, Resource }];
}

/** Undefined unless `documentOfFolders` gives the same document again, so that editing the folders loses nothing. */
export function foldersOfDocument(document: string): PolicyFolders | undefined {
  try {
    const found = parsePolicy(JSON.parse(document), "user")
      .filter(({ conditions, resources }) => conditions.length === 0 && resources.every((each) => each.endsWith("*")))
      .flatMap(({ effect, resources, actions: named }) => {
        const given = actions.filter((right) => actionsOfRight[right].every((action) => named.has(action)));
        return resources.map((pattern) => ({ effect, right: { prefix: pattern.slice(0, -1), actions: given } }));
      });
    const folders = {
      rights: normalizeRights(found.flatMap(({ effect, right }) => (effect === "Allow" ? right : []))),
      denied: found.flatMap(({ effect, right }) => (effect === "Deny" ? right.prefix : [])),
    };
    return isSameDocument(documentOfFolders(folders), document) ? folders : undefined;
  } catch (error) {
    if (hasCode(error, "invalid-body")) return undefined;
    throw error;
  }
}
