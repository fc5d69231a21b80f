/** Writes an IAM document from rights on folders, and recognizes such a document. Only the document is stored. */

import { DepositoError, hasCode } from "../../base/errors.ts";
import { bucketOf } from "../../catalog/folders/folder.ts";
import { type Action, actions, allows, normalizeRights, type Rights } from "../../catalog/model/rights.ts";
import { actionsOfRight, factsOf, isListing, readsVersions, type S3Action, s3Actions } from "./actions.ts";
import { parsePolicy } from "./parse-policy.ts";
import { reachesVersions } from "./presets.ts";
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

const listings = s3Actions.filter(isListing);

/** These act on all files of a bucket: a policy publishes them, and a lifecycle rule deletes them. */
const bucketWideChanges: readonly S3Action[] = [
  ...actionsOfRight.configure,
  "s3:PutBucketAcl",
  "s3:PutBucketPublicAccessBlock",
  "s3:PutBucketOwnershipControls",
];

/**
 * Writes the policy document that gives `rights`, which must be normalized, and closes the `denied` folders.
 * `hasVersions` says which rights reach earlier versions.
 * @throws {DepositoError} `invalid-body` for what no document can say
 */
export function documentOfFolders({ rights, denied }: PolicyFolders, hasVersions = reachesVersions): string {
  const unfit = [...rights.map(({ prefix }) => prefix), ...denied].find(isUnfit);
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
      const isGiven = (action: string) => hasVersions({ actions: given }) || !readsVersions(action as S3Action);
      return [
        onFiles("Allow", actionsFor(given).filter(isGiven), prefixes),
        ...(given.includes("list") ? onListings("Allow", listings.filter(isGiven), prefixes) : []),
      ];
    }),
    ...(buckets.length > 0 ? [onFiles("Allow", probes, buckets)] : []),
    ...denialsOf(denied),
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
function onListings(Effect: string, Action: readonly string[], prefixes: readonly string[]): readonly object[] {
  const subfolders = prefixes.filter((prefix) => prefix !== bucketOf(prefix));
  return [...Map.groupBy(subfolders, (prefix) => bucketOf(prefix))].map(([bucket, inside]) => ({
    Effect,
    Action,
    Resource: [arn + bucket.slice(0, -1)],
    Condition: { StringLike: { "s3:prefix": inside.map((prefix) => `${prefix.slice(bucket.length)}*`) } },
  }));
}

function denialsOf(denied: readonly string[]): readonly object[] {
  if (denied.length === 0) return [];
  return [onFiles("Deny", ["s3:*"], denied), ...onListings("Deny", listings, denied), ...denialsAround(denied)];
}

/** A `Deny` on a subfolder does not name its bucket, whose settings would still reach the files. */
function denialsAround(denied: readonly string[]): readonly object[] {
  const subfolders = denied.filter((prefix) => prefix !== bucketOf(prefix));
  const Resource = [...new Set(subfolders.map((prefix) => arn + bucketOf(prefix).slice(0, -1)))];
  return Resource.length === 0 ? [] : [{ Effect: "Deny", Action: bucketWideChanges, Resource }];
}

/**
 * Whether the document's `Deny` statements are those that `documentOfFolders` writes for folders without any access.
 * The document must be a valid policy.
 */
export function closesFolders(document: string): boolean {
  if (!document.includes('"Deny"')) return false;
  const { Statement = [] } = JSON.parse(document) as { Statement?: { Effect: string; Resource?: string | string[] }[] };
  const denials = [Statement].flat().filter(({ Effect }) => Effect === "Deny");
  const denied = [denials[0]?.Resource ?? []].flat().map((resource) => resource.slice(arn.length, -1));
  return !denied.some(isUnfit) && isSameDocument(JSON.stringify(denials), JSON.stringify(denialsOf(denied)));
}

function isUnfit(folder: string): boolean {
  return /[*?]|\$\{|[^/]$/.test(folder);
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
    // In the documents of releases up to 0.10, every right reaches earlier versions.
    const forms = [reachesVersions, () => true];
    return forms.some((each) => isSameDocument(documentOfFolders(folders, each), document)) ? folders : undefined;
  } catch (error) {
    if (hasCode(error, "invalid-body")) return undefined;
    throw error;
  }
}
