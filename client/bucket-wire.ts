/** The requests and responses of `/v1/buckets`. A bucket is a top-level folder that S3 lists. */

import { z } from "zod";
import { bucketNameRule } from "./base/bucket-names.ts";
import { maxDays } from "./rules-wire.ts";
import { pageLimit, time } from "./wire.ts";

export const bucket = z
  .object({
    name: z.string().meta({ description: bucketNameRule, example: "photos" }),
    createdAt: time,
    trashDays: z.number().meta({
      description:
        "How many days a replaced or deleted file can still be restored; 0 if there is no trash. A subfolder's own rule may differ",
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
  .object({ buckets: z.array(bucket), next: z.string().nullable() })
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
