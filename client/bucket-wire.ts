/** The requests and responses of `/v1/buckets`. A bucket is a top-level folder that S3 lists. */

import { z } from "zod";
import { bucketNameRule } from "./base/bucket-names.ts";
import { maxDays } from "./rules-wire.ts";
import { pageLimit, partialMark, time } from "./wire.ts";

const count = z.number().int().nonnegative();
const fileCount = z.object({ files: count, bytes: count });

const bucketUsage = fileCount.extend({
  replicaBytes: count.meta({ description: "The size of the files with all their replicas" }),
  folderMarkers: count.meta({ description: "How many of the files are empty and have a folder's name" }),
  s3Versions: fileCount.meta({ description: "The noncurrent S3 versions. With `bytes` they count towards the quota" }),
  trash: fileCount,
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
  })
  .meta({ id: "Bucket" });
export type Bucket = z.infer<typeof bucket>;

/** The query of `GET /v1/buckets`. */
export const bucketsQuery = z.strictObject({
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
