import { hasCode } from "../../base/errors.ts";
import type { BucketChange, BucketSettings, Folder } from "../../catalog/folders/folder.ts";
import { foldersIn, isConfigured, readFolder } from "../../catalog/folders/lookup.ts";
import type { FileName } from "../../catalog/names.ts";
import type { RulesChange } from "../../catalog/rules.ts";
import type { CommandOf } from "../../catalog/types.ts";
import { forbidden, requireDeposit, requireWhole } from "../allowed.ts";
import type { Grant } from "../grant.ts";
import { type AskedSetting, orderSetting } from "../order-once.ts";
import { refusalOfName } from "../publications.ts";
import { createMarkedBucket, prepareVersioning, setInMarker, wroteAtLevel3 } from "../released/buckets.ts";
import { setRules } from "../rules.ts";
import { type BucketDeletion, deleteBucket } from "./delete-bucket.ts";
import { requireFewFolders } from "./limits.ts";
import type { FolderOptions } from "./options.ts";

export type NewBucket = Pick<CommandOf<"create-bucket">, "settings" | "hasLocks" | "listedAs">;
export interface AskedCreation extends AskedSetting {
  /** Level 3 needs several commands, and each is idempotent under an id of its own. */
  readonly step?: ((name: string) => AskedSetting) | undefined;
}
export type VersioningChange = Pick<RulesChange, "s3Versions" | "hasLocks" | "retention">;

/** A bucket is a top-level folder, and is named with its `/`. Reads go by what this node has applied. */
export interface BucketVerbs {
  /** The bucket's own row. The caller decides what the key may learn of it. */
  row(grant: Grant, bucket: string): Folder | undefined;
  /** Empty where none were made. Likewise. */
  settings(grant: Grant, bucket: string): BucketSettings;
  /** Whether the bucket exists even without files, as far as the key can see. */
  isConfigured(grant: Grant, bucket: string): boolean;
  /** Whether an earlier attempt of the request has created a bucket. */
  wasCreated(asked: AskedSetting): boolean;
  /** Changes nothing if the bucket has settings already. @throws {DepositoError} `forbidden`, `name-taken`, `limit-reached` */
  create(grant: Grant, bucket: string, wanted: NewBucket, asked?: AskedCreation): Promise<void>;
  /** @throws {DepositoError} `forbidden` */
  set(grant: Grant, bucket: string, change: BucketChange, asked?: AskedSetting): Promise<void>;
  /** False: refused, since object lock needs versioning to be enabled. @throws as `RuleVerbs.set` */
  setVersioning(grant: Grant, bucket: string, change: VersioningChange, asked?: AskedSetting): Promise<boolean>;
  /** False: it is not empty. @throws {DepositoError} `forbidden` */
  remove(grant: Grant, bucket: string, asked?: BucketDeletion): Promise<boolean>;
}

export function bucketVerbs(options: FolderOptions): BucketVerbs {
  const { catalog } = options.replication;
  return {
    row: ({ clientId }, bucket) => readFolder(catalog, clientId, bucket),
    settings: ({ clientId }, bucket) => readFolder(catalog, clientId, bucket)?.settings ?? {},
    isConfigured: (grant, bucket) => grant.reaches(bucket) && isConfigured(catalog, grant.clientId, bucket),
    wasCreated: ({ commands }) => (commands?.former(catalog)?.type ?? "refused") !== "refused",
    create: (grant, bucket, wanted, asked = {}) => createBucket(options, grant, bucket, wanted, asked),
    set: (grant, bucket, change, asked = {}) => setBucket(options, grant, bucket, change, asked),
    setVersioning: (grant, bucket, change, asked = {}) => setVersioning(options, grant, bucket, change, asked),
    async remove(grant, bucket, asked = {}) {
      // It may not see all that is in the bucket.
      if (!grant.reaches(bucket) || !grant.may("write"))
        throw forbidden(`only ${grant.key?.can} files in ${grant.folder || "buckets"}`);
      return await deleteBucket(options, grant, bucket, asked);
    },
  };
}

/** @throws {DepositoError} `forbidden` */
export function requireBucketWrite(grant: Grant, bucket: string): void {
  if (!grant.may("write") || !grant.reaches(bucket)) throw forbidden("not change the settings of this bucket");
}

/** @throws {DepositoError} `forbidden` */
export function requireCreation(grant: Grant, bucket: string, { hasLocks, listedAs }: NewBucket): void {
  requireDeposit(grant, bucket as FileName);
  if (hasLocks !== undefined) requireWhole(grant, "change the rules of folders");
  if (listedAs !== undefined) requireWhole(grant, "publish folders");
}

async function createBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  wanted: NewBucket,
  asked: AskedCreation,
): Promise<void> {
  const { replication, clock } = options;
  const { clientId } = grant;
  requireCreation(grant, bucket, wanted);
  await requireFewFolders(replication.catalog, clientId, "rules", wanted.hasLocks === undefined ? 0 : 1);
  await requireFewFolders(replication.catalog, clientId, "publication", wanted.listedAs === undefined ? 0 : 1);
  const command = { type: "create-bucket", clientId, folder: bucket, at: clock.wallMs(), ...wanted } as const;
  try {
    if (await wroteAtLevel3(options, () => createMarkedBucket(options, grant, bucket, wanted, asked))) return;
    await orderSetting(replication, command, asked, grant);
  } catch (error) {
    throw refusalOfName(error);
  }
}

async function setBucket(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: BucketChange,
  asked: AskedSetting,
): Promise<void> {
  const { replication, clock } = options;
  const { clientId } = grant;
  requireBucketWrite(grant, bucket);
  const isPublished = foldersIn(replication.catalog, clientId, bucket).some(({ publication }) => publication);
  if (isPublished && (change.blocks !== undefined || change.ownership !== undefined))
    requireWhole(grant, "change what is public");
  if (await wroteAtLevel3(options, () => setInMarker(options, grant, bucket, change, asked))) return;
  const command = { type: "set-bucket", clientId, folder: bucket, change, at: clock.wallMs() } as const;
  await orderSetting(replication, command, asked, grant);
}

async function setVersioning(
  options: FolderOptions,
  grant: Grant,
  bucket: string,
  change: VersioningChange,
  asked: AskedSetting,
): Promise<boolean> {
  requireWhole(grant, "change the rules of folders");
  try {
    await wroteAtLevel3(options, () => prepareVersioning(options, grant, bucket, change));
    await setRules(options, grant, bucket, change, asked);
    return true;
  } catch (error) {
    if (hasCode(error, "precondition-failed")) return false;
    throw error;
  }
}
