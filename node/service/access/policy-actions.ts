/** The actions that an IAM policy may name, which are MinIO's, and the right that stands for each of them. */

import { type Action, actions } from "../../catalog/model/rights.ts";

export interface PolicyAction {
  readonly name: string;
  /** Which kind of resource the action applies to. With the other kind it allows nothing. */
  readonly on: "objects" | "bucket";
  /** The rights, any one of which allows the action. Empty if it depends on none. */
  readonly needs: readonly Action[];
  /**
   * `alone`: the action gives the first of those rights. `together`: it does so if the policy also allows the other
   * actions that give that right together. `never`: the right allows more than the action, so another must give it.
   * `never-if-named`: the same, but a wildcard leaves the action out. Otherwise `s3:Get*` could not compile.
   */
  readonly gives: "alone" | "together" | "never" | "never-if-named";
}

type Row = readonly [on: PolicyAction["on"], gives: PolicyAction["gives"], needs: readonly Action[], names: string];

const rows: readonly Row[] = [
  // In MinIO, each of these two lists every name, and each of the next two reads every version.
  ["bucket", "alone", ["list"], "ListBucket ListBucketVersions"],
  ["objects", "alone", ["get"], "GetObject GetObjectVersion"],
  ["objects", "never", ["get"], "GetObjectTagging GetObjectVersionTagging GetObjectRetention GetObjectLegalHold"],
  ["objects", "never", ["get"], "GetObjectAttributes GetObjectVersionAttributes"],
  ["objects", "alone", ["put"], "PutObject"],
  ["objects", "never", ["put"], "PutObjectTagging PutObjectVersionTagging AbortMultipartUpload"],
  ["objects", "never", ["put"], "DeleteObjectTagging DeleteObjectVersionTagging"],
  // In MinIO, DeleteObject also deletes versions, and DeleteObjectVersion alone deletes nothing.
  ["objects", "alone", ["delete"], "DeleteObject"],
  ["objects", "never", ["delete"], "DeleteObjectVersion"],
  ["objects", "together", ["lock"], "PutObjectRetention PutObjectLegalHold BypassGovernanceRetention"],
  ["bucket", "alone", ["bucket"], "DeleteBucket"],
  ["bucket", "never", ["bucket", "add"], "CreateBucket"],
  ["bucket", "never", ["bucket"], "PutBucketTagging PutBucketCors DeleteBucketCors"],
  ["bucket", "together", ["configure"], "PutBucketVersioning PutLifecycleConfiguration"],
  ["bucket", "together", ["configure"], "PutBucketObjectLockConfiguration PutBucketPolicy DeleteBucketPolicy"],
  ["bucket", "never-if-named", ["configure"], "GetLifecycleConfiguration"],
  ["bucket", "never-if-named", actions, "GetBucketTagging GetBucketCors"],
  // Every key sees the buckets in which it has a right, the settings that apply to it there, and its own uploads.
  ["bucket", "never", [], "ListAllMyBuckets HeadBucket GetBucketLocation GetBucketVersioning"],
  ["bucket", "never", [], "GetBucketPolicy GetBucketPolicyStatus"],
  ["bucket", "never", [], "GetBucketObjectLockConfiguration GetEncryptionConfiguration GetBucketNotification"],
  ["bucket", "never", [], "GetReplicationConfiguration ListBucketMultipartUploads"],
  ["objects", "never", [], "ListMultipartUploadParts"],
  // No key has these features. Their requests are refused with an explanation.
  ["bucket", "never", [], "ForceDeleteBucket PutEncryptionConfiguration PutBucketNotification ListenNotification"],
  ["bucket", "never", [], "ListenBucketNotification PutReplicationConfiguration ResetBucketReplicationState"],
  ["objects", "never", [], "ReplicateObject ReplicateDelete ReplicateTags GetObjectVersionForReplication"],
  ["objects", "never", [], "RestoreObject PutObjectFanOut"],
];

export const policyActions: readonly PolicyAction[] = rows.flatMap(([on, gives, needs, names]) =>
  names.split(" ").map((name) => ({ name: `s3:${name}`, on, gives, needs })),
);

/** The actions that give a right: each alone, or all together. */
export function actionsGiving(right: Action | undefined): readonly PolicyAction[] {
  return policyActions.filter(({ gives, needs }) => (gives === "alone" || gives === "together") && needs[0] === right);
}
