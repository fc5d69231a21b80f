/**
 * The requests and responses of `/v1/buckets`, `/v1/bucket-…`, `/v1/space` and `/v1/cleanups`. A bucket is a top-level
 * folder that S3 lists.
 */

import { z } from "zod";
import { bucketNameRule } from "../base/bucket-names.ts";
import { pageLimit, partialMark, time } from "../wire.ts";
import { backupStatus } from "./remote-status.ts";
import { historyLimits, maxDays, rulesPlan } from "./rules.ts";

const count = z.number().int().nonnegative();
const fileCount = z.object({ files: count, bytes: count });

const bucketUsage = fileCount.extend({
  replicaBytes: count.meta({ description: "The size of the files with all their replicas" }),
  folderMarkers: count.meta({ description: "How many of the files are empty and have a folder's name" }),
  s3Versions: fileCount.meta({
    description: "The replaced and deleted S3 versions. With `bytes` they count towards the quota",
  }),
  trash: fileCount,
  uploadBytes: count.meta({ description: "The parts of unfinished S3 uploads" }),
});

export const bucket = z
  .object({
    name: z.string().meta({ description: bucketNameRule, example: "photos" }),
    createdAt: time,
    trashDays: z.number().meta({
      description:
        "How many days a replaced or deleted file can still be restored; 0 if there is no trash. A subfolder's own rule may differ",
    }),
    usage: bucketUsage.optional().meta({
      description:
        "The stored totals; `files` and `bytes` are the current files. Omitted if the key may not list all of the bucket, or until an upgraded cluster has counted its files",
    }),
    quotaBytes: z
      .int()
      .positive()
      .nullable()
      .optional()
      .meta({ description: "The bucket's quota, or null. Omitted like `usage`" }),
    backup: backupStatus.optional().meta({ description: "Omitted like `usage`, or if the bucket was not counted" }),
  })
  .meta({ id: "Bucket" });
export type Bucket = z.infer<typeof bucket>;

/** The query of `GET /v1/buckets`. */
export const bucketsQuery = z.strictObject({
  search: z.string().max(1024).optional().meta({ description: "Only the names that contain this text, in any case" }),
  after: z.string().max(63).optional().meta({ description: "The `next` value of the previous page" }),
  limit: pageLimit,
});

/** The response to `GET /v1/buckets`. */
export const bucketPage = z
  .object({ buckets: z.array(bucket), next: z.string().nullable(), ...partialMark.shape })
  .meta({ id: "BucketPage" });
export type BucketPage = z.infer<typeof bucketPage>;

/** The body of `PUT /v1/buckets/{name}`, which may be omitted. */
export const newBucket = z
  .strictObject({
    trashDays: z.number().min(0).max(maxDays).optional().meta({
      description:
        "Keep replaced and deleted files for at least this many days. A longer period that already applies stays",
    }),
  })
  .meta({ id: "NewBucket" });
export type NewBucket = z.infer<typeof newBucket>;

const bucketSettings = z.strictObject({
  minioKeys: z.boolean().meta({
    description:
      "Whether S3 drops the leading slashes of keys, as MinIO does. It cannot be turned on while a key begins with one",
  }),
  idleUploadsDays: z.number().min(0).max(maxDays).meta({
    description:
      "An S3 multipart upload that gets no part for this many days is aborted, and its parts are deleted; 0 means never. A shorter period also ends uploads that are idle already. Until it is set, the store's period applies",
  }),
  quotaBytes: z.number().int().positive().nullable().meta({
    description:
      "The most bytes that the bucket may hold; null for no quota. Only a key with full access may change it",
  }),
});

/** The response to `GET` and `PATCH /v1/buckets/{name}`. */
export const bucketDetails = bucket.extend(bucketSettings.shape).meta({ id: "BucketDetails" });
export type BucketDetails = z.infer<typeof bucketDetails>;

/** The body of `PATCH /v1/buckets/{name}`. An omitted setting stays as it is. */
export const bucketEdit = bucketSettings.partial().meta({ id: "BucketEdit" });
export type BucketEdit = z.infer<typeof bucketEdit>;

/** The response to `POST /v1/bucket-plans/{name}`. */
export const bucketEditPlan = z
  .object({ uploads: count.meta({ description: "Unfinished S3 multipart uploads that would be aborted now" }) })
  .meta({ id: "BucketEditPlan" });
export type BucketEditPlan = z.infer<typeof bucketEditPlan>;

const revision = z.string().max(64).meta({
  description: "Identifies the list that was read. A `PUT` is refused with 412 if the list has changed since",
});

/** The response to `GET` and `PUT /v1/bucket-versioning/{name}`. */
export const bucketVersioning = z
  .object({ status: z.enum(["off", "enabled", "suspended"]) })
  .meta({ id: "BucketVersioning" });
export type BucketVersioning = z.infer<typeof bucketVersioning>;

/** The body of `PUT /v1/bucket-versioning/{name}`. As in S3, there is no way back to `off`. */
export const versioningEdit = z
  .strictObject({
    status: z.enum(["enabled", "suspended"]),
    keep: z
      .strictObject({ days: z.number().positive().max(maxDays).optional(), newest: z.int().min(1).max(100).optional() })
      .optional()
      .meta({
        description:
          "With `enabled`: keep replaced and deleted S3 versions for `days`, or the `newest` of each file, or with neither all of them. It applies to existing versions too. It replaces the bucket's period, and the lifecycle rules that only limit all its versions by age or by number",
      }),
  })
  .meta({ id: "VersioningEdit" });
export type VersioningEdit = z.infer<typeof versioningEdit>;

/** The response to `POST /v1/bucket-versioning-plans/{name}`. */
export const versioningPlan = rulesPlan
  .extend({ history: historyLimits.meta({ description: "How a replaced or deleted file would be kept afterwards" }) })
  .meta({ id: "VersioningPlan" });
export type VersioningPlan = z.infer<typeof versioningPlan>;

/** JSON can carry a lone surrogate, which the catalog cannot store. */
const text = (maxLength: number) =>
  z
    .string()
    .max(maxLength)
    .refine((value) => !/\p{Surrogate}/u.test(value), "must be valid Unicode");
const amount = (description: string) => z.int().min(0).optional().meta({ description });

const lifecycleRule = z
  .strictObject({
    id: text(255).meta({ description: "Unique in the bucket. If it is empty, the rule is given one" }),
    enabled: z.boolean(),
    prefix: text(1024).optional().meta({ description: "Only keys that start with this. Without the bucket's name" }),
    tags: z
      .array(z.strictObject({ key: text(1024), value: text(1024) }))
      .max(10)
      .optional()
      .meta({ description: "Only what has all of these tags" }),
    largerThanBytes: amount("Only what is larger"),
    smallerThanBytes: amount("Only what is smaller"),
    deleteAfterDays: amount("Delete current files at this age"),
    deleteOnDate: z.iso.date().optional().meta({ description: "From this day (UTC) on, delete files of any age" }),
    deleteVersionsAfterDays: amount("Delete S3 versions this long after they were replaced or deleted"),
    keepsNewest: amount("Delete replaced and deleted S3 versions, except this many of the newest of each name"),
    deleteLoneMarkers: z.boolean().optional().meta({ description: "Remove delete markers that hide no version" }),
    endUploadsAfterDays: amount("Abort unfinished multipart uploads at this age"),
    transition: z
      .strictObject({ afterDays: z.int().min(0), storageClass: text(1024) })
      .optional()
      .meta({ description: "The storage class is `REPLICAS_<n>` or the name of a remote" }),
    readOnly: z.boolean().optional().meta({
      description: "A disabled rule with parts that these fields cannot show. Send it back unchanged, or leave it out",
    }),
  })
  .meta({ id: "LifecycleRule" });
export type LifecycleRuleJson = z.infer<typeof lifecycleRule>;

/** The response and the body of `/v1/bucket-lifecycle/{name}`. */
export const bucketLifecycle = z
  .strictObject({
    rules: z.array(lifecycleRule).max(1000).meta({ description: "Without the folders' own rules: see `/v1/rules`" }),
    revision,
  })
  .meta({ id: "BucketLifecycle" });
export type BucketLifecycle = z.infer<typeof bucketLifecycle>;

const subscription = z
  .strictObject({
    id: text(255).optional(),
    webhook: text(255).meta({ description: "The webhook's name" }),
    events: z
      .array(text(100).meta({ example: "s3:ObjectCreated:*" }))
      .min(1)
      .max(50),
    prefix: text(1024).optional(),
    suffix: text(1024).optional(),
  })
  .meta({ id: "Subscription" });
export type SubscriptionJson = z.infer<typeof subscription>;

/** The body of `PUT /v1/bucket-subscriptions/{name}`. */
export const subscriptionsEdit = z
  .strictObject({ subscriptions: z.array(subscription).max(100), revision })
  .meta({ id: "SubscriptionsEdit" });
export type SubscriptionsEdit = z.infer<typeof subscriptionsEdit>;

/** The response to `GET` and `PUT /v1/bucket-subscriptions/{name}`. */
export const bucketSubscriptions = z
  .object({
    ...subscriptionsEdit.shape,
    webhooks: z.array(z.string()).meta({
      description: "The webhooks that the bucket can subscribe to. Empty if the key may not change subscriptions",
    }),
  })
  .meta({ id: "BucketSubscriptions" });
export type BucketSubscriptions = z.infer<typeof bucketSubscriptions>;

/** The query of `GET /v1/space`. */
export const spaceQuery = z.strictObject({
  after: z.string().max(1024).optional().meta({ description: "The `next` value of the previous page" }),
  limit: pageLimit,
});

const folderSpace = z.object({
  folder: z.string().meta({ description: "With its `/`. Empty for the files that are in no folder" }),
  current: fileCount,
  earlier: fileCount.meta({ description: "The trash, and the replaced and deleted S3 versions" }),
  uploads: fileCount.meta({ description: "The parts of unfinished S3 multipart uploads" }),
});
export type FolderSpace = z.infer<typeof folderSpace>;

/** The response to `GET /v1/space`. */
export const spacePage = z
  .object({
    folders: z.array(folderSpace).meta({
      description: "The top-level folders that hold anything, also deleted buckets. Sizes count one replica",
    }),
    isCounted: z
      .boolean()
      .meta({ description: "False, with no folders, until an upgraded cluster has counted its files" }),
    disks: z
      .object({
        otherClientsBytes: count,
        furtherReplicaBytes: z.int().meta({
          description: "All replicas on nodes, less one of each file. Files that are on no node can make it negative",
        }),
        resumableBytes: count.meta({ description: "Unfinished uploads of `/v1/uploads`" }),
        setAsideBytes: count.meta({ description: "File data that a restored backup does not know" }),
        reclaimableBytes: count.meta({ description: "Deleted small files, whose space is reused when it is needed" }),
        metadataBytes: count,
        reserveBytes: count.meta({ description: "Space that the nodes hold, and release when a disk is full" }),
        unmeasuredNodes: z.array(z.string()).meta({ description: "Of these nodes, only the replicas are counted" }),
      })
      .optional()
      .meta({ description: "What the disks hold besides the folders. Only for the root user and its administrators" }),
    next: z.string().nullable(),
    ...partialMark.shape,
  })
  .meta({ id: "SpacePage" });
export type SpacePage = z.infer<typeof spacePage>;

/** The body of `POST /v1/cleanups/versions` and `/v1/cleanups/uploads`. */
export const cleanupRequest = z
  .strictObject({
    prefix: text(1024).meta({ description: "Only the names that start with this", example: "photos/" }),
    all: z.boolean().optional().meta({ description: "Must be true if `prefix` is empty, unless `skipSubfolders` is" }),
    skipSubfolders: z.boolean().optional().meta({ description: "Only the names without a `/` after the prefix" }),
    asOf: z
      .string()
      .regex(/^\d{1,15}-\d{1,15}$/, "must be the `asOf` of an earlier response")
      .optional()
      .meta({
        description: "The `asOf` of the dry run's first response. Whatever came or changed later stays. Default: now",
      }),
    after: text(2048).optional().meta({ description: "The `next` value of the previous response" }),
  })
  .meta({ id: "CleanupRequest" });
export type CleanupRequest = z.infer<typeof cleanupRequest>;

/** The response to a cleanup, which covers one step. */
export const cleanupStep = z
  .object({
    count: count.meta({ description: "The versions or uploads that were deleted or, with `dryRun`, would be" }),
    bytes: count,
    locked: count.meta({ description: "Those that stay because they are locked, or were at `asOf`" }),
    newer: count.meta({ description: "Those that stay because they came or changed after `asOf`" }),
    asOf: z.string(),
    next: z.string().nullable().meta({ description: "Pass as `after` in the next request; null at the end" }),
  })
  .meta({ id: "CleanupStep" });
export type CleanupStep = z.infer<typeof cleanupStep>;
