/**
 * The actions of each S3 operation. An operation's key is `<method> <subresource>`, such as `"GET acl"`, or `"PUT "`
 * without a subresource. The tables of `router.ts` and `route-inputs.ts` can use only the keys that are declared here.
 */

import type { S3Action } from "../../service/policy/actions.ts";
import type { Declaration } from "./auth/admit-action.ts";

type Name = Extract<S3Action, `s3:${string}`> extends `s3:${infer Rest}` ? Rest : never;
type RouteKey = `${"GET" | "HEAD" | "PUT" | "POST" | "DELETE"} ${string}`;
type Declarations = Readonly<Record<RouteKey, Declaration>>;

export type BucketRoute = keyof typeof bucketActions;
export type ObjectRoute = keyof typeof objectActions;
/** A table with an entry for some of the operations. */
export type ByRoute<Route extends string, Entry> = { readonly [Key in Route]?: Entry };

function needs(first: Name, ...others: readonly Name[]): Declaration {
  return { actions: [`s3:${first}`, ...others.map((name) => `s3:${name}` as const)] };
}

/** Where Amazon has no action for deleting a setting, that of writing it counts. */
function setting<Subresource extends string>(subresource: Subresource, get: Name, put: Name, remove: Name = put) {
  return {
    [`GET ${subresource}`]: needs(get),
    [`PUT ${subresource}`]: needs(put),
    [`DELETE ${subresource}`]: needs(remove),
  } as Record<`${"GET" | "PUT" | "DELETE"} ${Subresource}`, Declaration>;
}

export const listBucketsActions: Declaration = needs("ListAllMyBuckets");
export const listenToAllActions: Declaration = needs("ListenNotification");
export const listUploadsActions: Declaration = needs("ListBucketMultipartUploads");
export const uploadActions: Declaration = needs("PutObject", "PutObjectAcl");

export const bucketActions = {
  "GET ": needs("ListBucket"),
  "GET list-type": needs("ListBucket"),
  "GET versions": needs("ListBucketVersions"),
  "GET location": needs("GetBucketLocation"),
  "GET uploads": listUploadsActions,
  "GET events": needs("ListenBucketNotification"),
  "GET policyStatus": needs("GetBucketPolicyStatus"),
  "HEAD ": { ...needs("ListBucket"), or: "s3:HeadBucket" },
  "PUT ": needs("CreateBucket"),
  "DELETE ": needs("DeleteBucket"),
  "POST delete": { ...needs("DeleteObject"), or: "s3:DeleteObjectVersion" },
  ...setting("acl", "GetBucketAcl", "PutBucketAcl"),
  ...setting("versioning", "GetBucketVersioning", "PutBucketVersioning"),
  ...setting("logging", "GetBucketLogging", "PutBucketLogging"),
  ...setting("notification", "GetBucketNotification", "PutBucketNotification"),
  ...setting("accelerate", "GetAccelerateConfiguration", "PutAccelerateConfiguration"),
  ...setting("requestPayment", "GetBucketRequestPayment", "PutBucketRequestPayment"),
  ...setting("tagging", "GetBucketTagging", "PutBucketTagging"),
  ...setting("lifecycle", "GetLifecycleConfiguration", "PutLifecycleConfiguration"),
  ...setting("policy", "GetBucketPolicy", "PutBucketPolicy", "DeleteBucketPolicy"),
  ...setting("cors", "GetBucketCors", "PutBucketCors"),
  ...setting("encryption", "GetEncryptionConfiguration", "PutEncryptionConfiguration"),
  ...setting("website", "GetBucketWebsite", "PutBucketWebsite", "DeleteBucketWebsite"),
  ...setting("replication", "GetReplicationConfiguration", "PutReplicationConfiguration"),
  ...setting("object-lock", "GetBucketObjectLockConfiguration", "PutBucketObjectLockConfiguration"),
  ...setting("publicAccessBlock", "GetBucketPublicAccessBlock", "PutBucketPublicAccessBlock"),
  ...setting("ownershipControls", "GetBucketOwnershipControls", "PutBucketOwnershipControls"),
} satisfies Declarations;

export const objectActions = {
  "GET ": { ...needs("GetObject"), probe: "GET" },
  "HEAD ": { ...needs("GetObject"), probe: "HEAD" },
  "PUT ": { ...uploadActions, mayCopy: true },
  "DELETE ": needs("DeleteObject"),
  "POST uploads": uploadActions,
  "PUT uploadId": { ...uploadActions, continuesUpload: true, mayCopy: true },
  "GET uploadId": needs("ListMultipartUploadParts"),
  "POST uploadId": { ...uploadActions, continuesUpload: true },
  "DELETE uploadId": needs("AbortMultipartUpload"),
  "GET attributes": needs("GetObjectAttributes"),
  ...setting("acl", "GetObjectAcl", "PutObjectAcl"),
  ...setting("tagging", "GetObjectTagging", "PutObjectTagging", "DeleteObjectTagging"),
  ...setting("retention", "GetObjectRetention", "PutObjectRetention"),
  ...setting("legal-hold", "GetObjectLegalHold", "PutObjectLegalHold"),
} satisfies Declarations;
