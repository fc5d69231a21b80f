/** JSON schemas for the parts of a bucket's configuration that S3 has as XML: versioning, lifecycle and subscriptions. */

import { z } from "zod";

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
  .strictObject({ status: z.enum(["enabled", "suspended"]) })
  .meta({ id: "VersioningEdit" });
export type VersioningEdit = z.infer<typeof versioningEdit>;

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
    deleteVersionsAfterDays: amount("Delete S3 versions that have been noncurrent for this long"),
    keepsNewest: amount("Delete noncurrent S3 versions, except this many of the newest of each name"),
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
