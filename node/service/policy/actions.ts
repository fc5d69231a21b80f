/** The actions that a policy may name, and how they relate to the eight rights in which the service asks. */

import type { Action } from "../../catalog/model/rights.ts";

/** What a resource must name. */
export type Subject = "object" | "bucket";

/**
 * Each row has the kind of resource, some rights, and the S3 actions that answer for those rights. For example, in a
 * request that declares `GetObjectTagging`, a check of the right `get` asks policies for that action. The actions in
 * the last rows have no operation: such requests are refused for every key, with an explanation.
 */
const rows = [
  ["bucket", ["list"], ["ListBucket", "ListBucketVersions"]],
  ["bucket", ["add"], ["ListBucketMultipartUploads"]],
  ["object", ["get"], ["GetObject", "GetObjectVersion", "GetObjectTagging", "GetObjectVersionTagging"]],
  ["object", ["get"], ["GetObjectAcl", "GetObjectVersionAcl", "GetObjectRetention", "GetObjectLegalHold"]],
  ["object", [], ["GetObjectAttributes", "GetObjectVersionAttributes", "BypassGovernanceRetention"]],
  ["object", ["add", "put"], ["PutObject"]],
  ["object", ["add"], ["AbortMultipartUpload", "ListMultipartUploadParts"]],
  ["object", ["put"], ["PutObjectTagging", "PutObjectVersionTagging"]],
  ["object", ["put"], ["DeleteObjectTagging", "DeleteObjectVersionTagging"]],
  ["object", ["add", "put", "configure"], ["PutObjectAcl", "PutObjectVersionAcl"]],
  ["object", ["delete"], ["DeleteObject", "DeleteObjectVersion"]],
  ["object", ["lock"], ["PutObjectRetention", "PutObjectLegalHold"]],
  ["bucket", ["bucket", "add"], ["CreateBucket"]],
  ["bucket", ["bucket"], ["PutBucketTagging", "PutBucketCors", "DeleteBucketCors"]],
  ["bucket", ["bucket"], ["PutBucketLogging", "PutBucketNotification", "PutBucketRequestPayment"]],
  ["bucket", ["bucket"], ["PutAccelerateConfiguration", "PutReplicationConfiguration"]],
  [
    "bucket",
    ["bucket", "configure"],
    ["DeleteBucket", "PutBucketVersioning", "PutBucketAcl", "PutEncryptionConfiguration"],
  ],
  ["bucket", ["bucket", "configure"], ["PutBucketPublicAccessBlock", "PutBucketOwnershipControls"]],
  ["bucket", ["configure"], ["PutLifecycleConfiguration", "GetLifecycleConfiguration"]],
  ["bucket", ["configure"], ["PutBucketPolicy", "DeleteBucketPolicy", "PutBucketWebsite", "DeleteBucketWebsite"]],
  ["bucket", ["bucket", "configure", "lock"], ["PutBucketObjectLockConfiguration"]],
  ["bucket", [], ["ListAllMyBuckets", "HeadBucket", "GetBucketLocation", "GetBucketVersioning", "GetBucketAcl"]],
  ["bucket", [], ["GetBucketPolicy", "GetBucketPolicyStatus", "GetBucketTagging", "GetBucketCors", "GetBucketWebsite"]],
  ["bucket", [], ["GetBucketPublicAccessBlock", "GetBucketOwnershipControls", "GetBucketObjectLockConfiguration"]],
  ["bucket", [], ["GetBucketLogging", "GetBucketNotification", "GetBucketRequestPayment"]],
  ["bucket", [], ["GetAccelerateConfiguration", "GetEncryptionConfiguration", "GetReplicationConfiguration"]],
  ["bucket", [], ["ListenNotification", "ListenBucketNotification"]],
  ["bucket", [], ["ForceDeleteBucket", "ResetBucketReplicationState"]],
  ["object", [], ["ReplicateObject", "ReplicateDelete", "ReplicateTags", "GetObjectVersionForReplication"]],
  ["object", [], ["RestoreObject", "PutObjectFanOut"]],
] as const satisfies readonly (readonly [Subject, readonly Action[], readonly string[]])[];

/** Lets a key read MinIO's scrape paths. No right includes it. */
export const metricsAction = "admin:Prometheus";

/** Every user may make service accounts of its own, unless a `Deny` spells out this action. */
export const createKeyAction = "admin:CreateServiceAccount";

/** The actions that are not about files. Only a user's policy may name them, and they need no resource. */
export const adminActions = [metricsAction, createKeyAction] as const;

export function isAdminAction(action: S3Action): boolean {
  return action.startsWith("admin:");
}

export type S3Action = `s3:${(typeof rows)[number][2][number]}` | (typeof adminActions)[number];

interface ActionFacts {
  readonly on: Subject;
  readonly answersFor: readonly Action[];
}

const facts: ReadonlyMap<S3Action, ActionFacts> = new Map(
  rows.flatMap(([on, answersFor, names]) => names.map((name) => [`s3:${name}`, { on, answersFor }] as const)),
);

export const s3Actions: readonly S3Action[] = [...facts.keys()];

export function factsOf(action: S3Action): ActionFacts {
  return isAdminAction(action) ? { on: "object", answersFor: [] } : (facts.get(action) as ActionFacts);
}

/** What a policy must allow for a right that no declared action answers for: all of these. */
export const actionsOfRight: Readonly<Record<Action, readonly [S3Action, ...S3Action[]]>> = {
  list: ["s3:ListBucket"],
  get: ["s3:GetObject"],
  add: ["s3:PutObject"],
  put: ["s3:PutObject"],
  delete: ["s3:DeleteObject"],
  lock: ["s3:PutObjectRetention", "s3:PutObjectLegalHold", "s3:BypassGovernanceRetention"],
  bucket: ["s3:DeleteBucket"],
  configure: [
    "s3:PutLifecycleConfiguration",
    "s3:PutBucketVersioning",
    "s3:PutBucketObjectLockConfiguration",
    "s3:PutBucketPolicy",
    "s3:DeleteBucketPolicy",
  ],
};

/** The action for a request that names a version. */
export function versionActionOf(action: S3Action): S3Action {
  const ofVersion = action.replace("Object", "ObjectVersion").replace("ListBucket", "ListBucketVersions") as S3Action;
  return facts.has(ofVersion) ? ofVersion : action;
}

/** Maps a read of a version to the same read of the current object: `GetObjectVersionAcl` to `GetObjectAcl`. */
export function currentReadOf(action: S3Action | undefined): S3Action | undefined {
  const ofCurrent = action?.replace("GetObjectVersion", "GetObject") as S3Action;
  return ofCurrent !== action && facts.has(ofCurrent) ? ofCurrent : undefined;
}

/** Whether the action shows earlier versions, which include the trash. */
export function readsVersions(action: S3Action | undefined): boolean {
  return action === "s3:ListBucketVersions" || action?.startsWith("s3:GetObjectVersion") === true;
}

export function isListing(action: S3Action | undefined): boolean {
  return action === "s3:ListBucket" || action === "s3:ListBucketVersions";
}

/**
 * The actions that reach files or the settings that govern them, each with a right that it answers for. Reading a
 * bucket's policy counts, so that an auditor sees what is public. Other actions on a bucket, such as `GetBucketLocation`,
 * do not: a policy for one subfolder usually allows some of them on the whole bucket.
 */
export const rightsOnFiles: readonly { readonly action: S3Action; readonly right: Action }[] = s3Actions.flatMap(
  (action) => {
    const { on, answersFor } = factsOf(action);
    if (action.startsWith("s3:GetBucketPolicy")) return { action, right: "configure" };
    const counts = on === "object" || isListing(action) || answersFor.includes("configure");
    return counts ? answersFor.map((right) => ({ action, right })) : [];
  },
);

/** What a bucket policy can allow to everyone. */
export const publicReads: readonly S3Action[] = ["s3:GetObject", "s3:ListBucket", "s3:GetBucketLocation"];
export const publicWrites: readonly S3Action[] = [
  "s3:PutObject",
  "s3:DeleteObject",
  "s3:AbortMultipartUpload",
  "s3:ListMultipartUploadParts",
  "s3:ListBucketMultipartUploads",
];

/** These concern no existing bucket, or no request asks for them. So a bucket's policy that allows them gives nothing. */
export const storeActions: readonly S3Action[] = [
  "s3:ListAllMyBuckets",
  "s3:ListenNotification",
  "s3:CreateBucket",
  "s3:HeadBucket",
];

/** No bucket policy denies these to a key with full access, which could otherwise lock itself out. */
export const policyActions: readonly S3Action[] = ["s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy"];
