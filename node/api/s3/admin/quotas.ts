/** The calls behind `mc quota`. */

import { isBucketName } from "../../../../client/base/bucket-names.ts";
import { prefixOf } from "../../../catalog/model/object-names.ts";
import { quotaDocument } from "../../../s3-format/admin/quota.ts";
import { invalidBucketName, S3Error } from "../../../s3-format/errors.ts";
import { creationTimeOf } from "../../bucket-listing.ts";
import { type AdminCalls, type AdminRequest, adminCall, nameField, parseBody } from "./call.ts";

const query = { bucket: nameField };

export const quotaCalls: AdminCalls = {
  "PUT set-bucket-quota": adminCall({ query, body: "plain" }, async (request, { bucket }) => {
    const { options, grant, context } = request;
    const quotaBytes = parseBody(request, quotaDocument) ?? null;
    await options.service.buckets.set(grant, await requireBucket(request, bucket), { quotaBytes }, context);
  }),
  "GET get-bucket-quota": adminCall({ query }, async (request, { bucket }) => {
    const { options, grant } = request;
    const { quotaBytes = 0 } = options.service.buckets.settings(grant, await requireBucket(request, bucket));
    return { quota: quotaBytes, size: quotaBytes, rate: 0, requests: 0, ...(quotaBytes > 0 && { quotatype: "hard" }) };
  }),
};

/** Returns the bucket's folder. @throws {S3Error} `InvalidBucketName`, `NoSuchBucket` */
async function requireBucket({ options, grant }: AdminRequest, bucket: string): Promise<string> {
  if (!isBucketName(bucket)) throw invalidBucketName(bucket);
  if ((await creationTimeOf(options.service, grant, prefixOf(bucket))) !== undefined) return prefixOf(bucket);
  throw new S3Error("NoSuchBucket", "The specified bucket does not exist");
}
