/**
 * Service operations behind S3's bucket calls: create and delete a bucket, and read or change its settings and
 * versioning. A bucket is a client's top-level folder.
 */

import { type ClientId, parseClientId, type Sha256 } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { type Subscription, subscriptionsDigest } from "../../catalog/events/subscriptions.ts";
import { readWebhooks } from "../../catalog/events/webhooks.ts";
import type { BucketChange, BucketSettings } from "../../catalog/folders/folder.ts";
import { idleUploadsMsOf } from "../../catalog/folders/idle-uploads.ts";
import { foldersIn, isConfigured, readFolder } from "../../catalog/folders/read-folders.ts";
import { uploadOutcomeOf } from "../../catalog/model/multipart-names.ts";
import type { FileName } from "../../catalog/model/names.ts";
import { isLockWithoutVersioning, refuseChangedSubscriptions } from "../../catalog/model/stored-refusals.ts";
import { readKeyByPublicId } from "../../catalog/tables/access-keys.ts";
import { clientRange, parseClientKey } from "../../catalog/tables/keys.ts";
import { rangePages } from "../../catalog/tables/range-pages.ts";
import type { S3Versions } from "../../catalog/tables/rules.ts";
import { isDueForAbort } from "../../maintenance/leader/upload-expiry.ts";
import { encryptionFor } from "../deposit/choose-encryption.ts";
import { uploadsTo } from "../multipart/find-uploads.ts";
import type { S3Action } from "../policy/actions.ts";
import { isConfined } from "../policy/bucket-policy.ts";
import { readPolicyOver } from "../policy/bucket-statements.ts";
import type { Grant } from "../request/grant.ts";
import { checkNewBucket } from "../request/implied-actions.ts";
import { missingRight } from "../request/missing-right.ts";
import { refusalOf, requireConfigure, requireDeposit } from "../request/permissions.ts";
import { proposeSetting, type SettingContext } from "../request/propose-once.ts";
import type { SharedBarrier } from "../request/shared-barrier.ts";
import { guardSubscriptions } from "./closed-folders.ts";
import { deleteBucket, requireDeletionRights } from "./delete-bucket.ts";
import { checkFolderLimit } from "./limits.ts";
import { guardMinioKeys } from "./minio-keys.ts";
import type { DeleteBucketContext, FolderOptions, NewBucket, VersioningChange } from "./options.ts";
import { mapNameTakenError } from "./publications.ts";
import { setRules } from "./rules.ts";
import { requireSettingRights } from "./setting-rules.ts";
import { limitVersions, planVersioning, type VersioningRequest } from "./versioning-steps.ts";

interface SubscriptionsEdit {
  readonly seen: string;
  readonly wanted: readonly Subscription[];
}

/** Bucket names include the trailing `/`. Reads use the local catalog. */
export type BucketOperations = ReturnType<typeof bucketOperations>;

export function bucketOperations(options: FolderOptions, barrier: SharedBarrier) {
  const { catalog } = options.replication;
  const webhooks = ({ clientId }: Grant) =>
    readWebhooks(catalog).flatMap((each) => (each.clientId === clientId ? each.name : []));
  return {
    /** Returns the bucket's folder row. The caller decides how much of it the key may see. */
    row: ({ clientId }: Grant, bucket: string) => readFolder(catalog, clientId, bucket),
    /** Returns the bucket's settings, empty if it has none. The caller decides how much of them the key may see. */
    settings: ({ clientId }: Grant, bucket: string): BucketSettings =>
      readFolder(catalog, clientId, bucket)?.settings ?? {},
    /** Passes the read barrier, for a caller without a grant. @throws as `SharedBarrier.pass` does */
    catchUp: () => barrier.pass(),
    /** Yields, in pages, the settings of every client's bucket of this name, or only of the client that has the key. */
    async *settingsByName(bucket: string, keyId: string | undefined): AsyncGenerator<readonly BucketSettings[]> {
      const settingsOf = (clientId: ClientId) => readFolder(catalog, clientId, bucket)?.settings ?? [];
      const owner = keyId && (readKeyByPublicId(catalog, keyId)?.clientId ?? parseClientId(keyId));
      if (owner) return yield [owner].flatMap(settingsOf);
      for await (const rows of rangePages({ catalog }, clientRange(undefined)))
        yield rows.flatMap(({ key }) => settingsOf(parseClientKey(key)));
    },
    /** The period in force: the bucket's, or else the store's. 0 means never. */
    idleUploadsMs: ({ clientId }: Grant, bucket: string) => idleUploadsMsOf(catalog, clientId, bucket),
    /** The names of the webhooks to which the client's buckets may subscribe. */
    webhooks,
    /** Also those that the bucket names already: a subscription outlives its webhook, and must not block later edits. */
    subscribable: (grant: Grant, bucket: string): readonly string[] => [
      ...webhooks(grant),
      ...subscriptionsOf(options, grant, bucket).map(({ webhook }) => webhook),
    ],
    /**
     * Replaces the subscriptions, if they still have the digest `seen`.
     * @throws {DepositoError} `forbidden`, `precondition-failed`
     */
    async replaceSubscriptions(
      grant: Grant,
      bucket: string,
      { seen, wanted }: SubscriptionsEdit,
      context: SettingContext,
    ): Promise<void> {
      const present = subscriptionsOf(options, grant, bucket);
      const digest = subscriptionsDigest(present);
      if (seen !== digest) throw refusalError(refuseChangedSubscriptions());
      if (wanted.length + present.length === 0) return;
      await setBucket(
        options,
        grant,
        bucket,
        { subscriptions: wanted.length > 0 ? wanted : null },
        { ...context, seenSubscriptions: digest },
      );
    },
    /** The encryption of a new object whose request asks for none. @throws as `ClusterKeys.current` does */
    defaultEncryption: (grant: Grant, name: FileName) => encryptionFor(options, grant, name),
    /** Returns the publications of the bucket and of its subfolders. */
    publications: ({ clientId }: Grant, bucket: string) =>
      foldersIn(catalog, clientId, bucket).flatMap(({ publication }) => publication ?? []),
    /** Whether the bucket has a policy that admits anonymous callers only from narrow address ranges. */
    hasConfinedPolicy({ clientId }: Grant, bucket: string): boolean {
      const policy = readPolicyOver(catalog, clientId, bucket);
      return policy !== undefined && isConfined(policy);
    },
    /** Whether the key covers the bucket, and the bucket exists even without files. */
    isConfigured: (grant: Grant, bucket: string): boolean =>
      grant.covers(bucket) && isConfigured(catalog, grant.clientId, bucket),
    /** Whether an earlier attempt of the request has succeeded. */
    wasApplied: ({ idempotency }: SettingContext): boolean =>
      (idempotency?.storedResponse(catalog)?.type ?? "refused") !== "refused",
    /**
     * Does nothing if the bucket already has settings.
     * @throws {DepositoError} `forbidden`, `name-taken`, `limit-reached`
     */
    create: (grant: Grant, bucket: string, wanted: NewBucket, context: SettingContext = {}) =>
      createBucket(options, grant, bucket, wanted, context),
    /** Checks only the rights for `set`. @throws {DepositoError} `forbidden` */
    requireRights: (grant: Grant, bucket: string, change: BucketChange) =>
      requireSettingRights(catalog, grant, bucket, change),
    /** @throws {DepositoError} `forbidden`; `precondition-failed` if MinIO's keys would hide an object */
    set: (grant: Grant, bucket: string, change: BucketChange, context: SettingContext = {}) =>
      setBucket(options, grant, bucket, change, context),
    /**
     * Returns false if the change is refused because object lock requires versioning to be enabled.
     * @throws the same errors as `RuleOperations.set`
     */
    setVersioning: (grant: Grant, bucket: string, change: VersioningChange, context: SettingContext = {}) =>
      setVersioning(options, grant, bucket, change, context),
    /** Enables versioning and replaces the limit on versions. @throws the same errors as `RuleOperations.set` */
    limitVersions: (grant: Grant, request: VersioningRequest, contextFor: (step: string) => SettingContext) =>
      limitVersions(options, grant, request, contextFor),
    /** A dry run of `setVersioning` or `limitVersions`. */
    planVersioning: (grant: Grant, request: VersioningRequest, context: Pick<SettingContext, "isAborted">) =>
      planVersioning(options, grant, request, context),
    /** The status that S3 reports; undefined if versioning was never set. */
    versioningStatus({ clientId }: Grant, bucket: string): S3Versions | undefined {
      const row = readFolder(catalog, clientId, bucket);
      return row?.rules?.s3Versions ?? (row?.settings?.isSuspended && "suspended");
    },
    /** A dry run of `set`: counts the uploads that would be aborted now. @throws {DepositoError} `forbidden` */
    async plan(grant: Grant, bucket: string, change: BucketChange): Promise<{ readonly uploads: number }> {
      requireSettingRights(catalog, grant, bucket, change);
      if (!grant.may("list", bucket)) throw missingRight(grant, "list", bucket);
      const nowMs = options.clock.wallMs();
      let uploads = 0;
      for await (const upload of uploadsTo(catalog, grant.clientId, bucket))
        if (
          uploadOutcomeOf(upload) === undefined &&
          (await isDueForAbort({ catalog }, upload, nowMs, change.idleUploadsMs ?? undefined))
        )
          uploads += 1;
      return { uploads };
    },
    /** Checks the rights that `remove` needs for the bucket's settings. @throws {DepositoError} `forbidden` */
    requireDeletionRights: (grant: Grant, bucket: string) => requireDeletionRights(options, grant, bucket),
    /** Deletes the bucket. Returns false if it is not empty. @throws {DepositoError} `forbidden` */
    async remove(grant: Grant, bucket: string, context: DeleteBucketContext = {}): Promise<boolean> {
      if (!grant.may("bucket", bucket))
        throw refusalOf(grant, "bucket", bucket, `${grant.limit} in ${grant.folders.join(", ") || "buckets"}`);
      return await deleteBucket(options, grant, bucket, context);
    },
  };
}

/** Like `BucketOperations.setVersioning`, but suspending what was never enabled changes only the reported status. */
export async function setVersioningStatus(
  buckets: BucketOperations,
  grant: Grant,
  bucket: string,
  s3Versions: S3Versions,
  contextFor: (change: BucketChange | VersioningChange) => SettingContext,
): Promise<boolean> {
  if (s3Versions === "enabled" || buckets.row(grant, bucket)?.rules?.s3Versions !== undefined)
    return await buckets.setVersioning(grant, bucket, { s3Versions }, contextFor({ s3Versions }));
  await buckets.set(grant, bucket, { isSuspended: true }, contextFor({ isSuspended: true }));
  return true;
}

function subscriptionsOf({ replication }: FolderOptions, { clientId }: Grant, bucket: string): readonly Subscription[] {
  return readFolder(replication.catalog, clientId, bucket)?.settings?.subscriptions ?? [];
}

/** The settings that a key on a subfolder does not see, with the actions that change them. */
const hiddenSettings: Readonly<Partial<Record<keyof BucketSettings, S3Action>>> = {
  tags: "s3:PutBucketTagging",
  cors: "s3:PutBucketCors",
  subscriptions: "s3:PutBucketNotification",
};

/** Clients change a setting by writing back what they read, so whoever may write it sees it too. */
export function seesSetting(grant: Grant, bucket: string, setting: keyof BucketSettings): boolean {
  const action = hiddenSettings[setting];
  return action === undefined || grant.coversRequest(bucket) || grant.mayAlso("bucket", bucket, { action });
}

/** @throws {DepositoError} `forbidden` */
export function requireBucketCreate(grant: Grant, bucket: string, { hasLocks, listedAs }: NewBucket): void {
  if (!grant.may("bucket", bucket)) requireDeposit(grant, bucket as FileName);
  if (hasLocks !== undefined)
    requireConfigure(grant, bucket, "change the rules of folders", "s3:PutBucketObjectLockConfiguration");
  if (listedAs !== undefined) requireConfigure(grant, bucket, "publish folders", "s3:PutBucketAcl");
}

async function createBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  wanted: NewBucket,
  context: SettingContext,
): Promise<void> {
  const { replication, clock } = options;
  const { clientId } = grant;
  requireBucketCreate(grant, bucket, wanted);
  checkFolderLimit(replication.catalog, { clientId, folder: bucket }, "rules", wanted.hasLocks === undefined ? 0 : 1);
  checkFolderLimit(
    replication.catalog,
    { clientId, folder: bucket },
    "publication",
    wanted.listedAs === undefined ? 0 : 1,
  );
  const { createdAt: at = clock.wallMs(), ...fields } = wanted;
  const command = { type: "create-bucket", clientId, folder: bucket, at, ...fields } as const;
  try {
    await proposeSetting(replication, command, context, grant);
  } catch (error) {
    throw mapNameTakenError(error);
  }
}

async function setBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketChange,
  { seenSubscriptions, ...context }: SettingContext & { readonly seenSubscriptions?: Sha256 },
): Promise<void> {
  const { replication, clock } = options;
  requireSettingRights(replication.catalog, grant, bucket, change);
  if (change.subscriptions !== undefined)
    await guardSubscriptions(grant, bucket, [
      ...subscriptionsOf(options, grant, bucket),
      ...(change.subscriptions ?? []),
    ]);
  await checkNewBucket(options, grant, bucket);
  const command = { type: "set-bucket", clientId: grant.clientId, folder: bucket, change, at: clock.wallMs() } as const;
  const propose = () => proposeSetting(replication, { ...command, seenSubscriptions }, context, grant);
  await (change.hasMinioKeys === true ? guardMinioKeys(options, grant, bucket, propose) : propose());
}

async function setVersioning(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: VersioningChange,
  context: SettingContext,
): Promise<boolean> {
  requireConfigure(grant, bucket, "change the rules of folders");
  try {
    await setRules(options, grant, bucket, change, context);
    return true;
  } catch (error) {
    if (isLockWithoutVersioning(error)) return false;
    throw error;
  }
}
