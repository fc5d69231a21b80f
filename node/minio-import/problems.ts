/** What the import cannot take over exactly. Each problem stops the start, unless the operator has named its kind. */

/**
 * The values of `--import-skip`, with what the operator accepts by naming one. A new difference gets a new kind, because
 * a flag stays in a compose file and would accept it unseen.
 */
export const problemKinds = {
  encrypted: "encrypted versions are left out",
  "wrong-key": "versions that the given encryption key does not open are left out",
  tiered: "versions whose bytes are on another store are left out",
  damaged: "damaged versions are left out",
  format: "versions in a format that deposito cannot read are left out",
  link: "whatever is behind these symbolic links is left out",
  "missing-disk": "versions with bytes on a missing disk are left out",
  running: "the import starts although MinIO seems to run",
  changes: "deposito serves its own data, and what MinIO has written stays only in MinIO's files",
  uploads: "unfinished multipart uploads are left out",

  "object-limit": "versions that deposito cannot store are left out",
  "storage-class": "these versions get the class STANDARD",
  header: "these versions are stored without those headers",
  checksum: "these versions are stored without their S3 checksums",

  bucket: "these buckets are left out, with all their objects",
  "bucket-file": "these buckets are private, have versioning and Object Lock on, and no other settings",
  "bucket-setting": "these unknown settings are left out",
  "bucket-encryption": "new objects in these buckets are stored unencrypted",
  "bucket-tags": "these buckets have no tags",
  "bucket-policy": "these buckets are private",
  principal: "these statements do not apply to the users that they name",
  quota: "these buckets have no quota",
  notification: "these subscriptions and webhooks, or the events and values named, are left out",
  replication: "these buckets are no longer copied to their targets",
  replica: "these buckets get no new objects from their sources",
  versioning: "these buckets keep the versions of all keys",
  retention: "new versions in these buckets are not locked by default",
  lifecycle: "these lifecycle rules are left out, so their objects do not expire",
  transition: "these lifecycle rules are left out, so their objects neither move nor expire",

  "local-user": "these users are left out",
  "service-account": "these service accounts are left out, or may do less",
  "external-user": "the policies and keys of these identities are left out",
  "shut-out-user": "these users are imported without rights",
  "user-file": "the users and service accounts in these files are left out",
  "policy-file":
    "the policies, groups and attachments in these files are left out, so people from a provider may lose a Deny",
  "user-policy": "these policies are narrowed or left out, so whoever has one may do less",
  // Only earlier releases report this kind. Their reports and commands still name it.
  "own-accounts": "users with these policies can make service accounts, with at most their own rights",
  group: "these groups are left out",
  "lost-denial": "these policies are left out with their Deny, so people whose provider names one may do more",
  "user-rights": "these users may do less than in MinIO",

  "config-file": "whatever was set with mc admin config is left out",
  "identity-provider": "nobody signs in through these providers",
  authorization: "policies alone decide what users may do",
  etcd: "the users and policies in etcd are left out",
  audit: "these targets get no audit events",
  "log-target": "these targets get no log lines",
  lambda: "no objects are transformed",
  "root-access": "the root key and its service accounts can sign in",
  cors: "MINIO_API_CORS_ALLOW_ORIGIN alone decides which origins are allowed",
  "max-versions": "a key can have any number of versions",
  "upload-expiry": "imported buckets drop an unfinished upload after a day without a part",
  region: "MINIO_SITE_REGION alone sets the region",
  hsts: "the console sends no Strict-Transport-Security header",
  parity: "objects get the default number of replicas",
  "site-replication": "this store and the other sites no longer exchange objects, users or settings",
  "batch-job": "these jobs stay unfinished",
} as const;

/** A `warning` needs no consent, because no data and no protection is left out. */
export type ProblemKind = keyof typeof problemKinds | "warning";

export interface Problem {
  readonly kind: ProblemKind;
  /** What is affected, such as `photos/a.jpg` or `user anna`. It is MinIO's text, so escape it for a terminal. */
  readonly subject: string;
  readonly reason: string;
}

export type ReportProblem = (problem: Problem) => void;

/** Thrown by the reader for what it cannot read exactly. */
export class UnreadableError extends Error {
  readonly kind: ProblemKind;

  constructor(kind: ProblemKind, reason: string) {
    super(reason);
    this.kind = kind;
  }
}
