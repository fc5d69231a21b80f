/** Converts between the text of a bucket policy and the publication settings of a folder. */

import { hasCode } from "../../base/errors.ts";
import type { Publication } from "../../catalog/tables/publications.ts";
import { type PublicPart, publicPartOf, readBucketPolicy } from "../../service/policy/bucket-policy.ts";
import { S3Error } from "../errors.ts";
import { parseStrictJson } from "../strict-json.ts";

/** @throws {S3Error} `MalformedPolicy` */
export function parseBucketPolicy(text: string, bucket: string): PublicPart {
  const json = parseStrictJson(text, (reason) => new S3Error("MalformedPolicy", `The policy is not valid: ${reason}`));
  return asPolicyErrors(() => publicPartOf(readBucketPolicy(json, bucket)));
}

/** Reports what is wrong with a policy in S3's terms. */
export function asPolicyErrors<Result>(read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw hasCode(error, "invalid-body") ? new S3Error("MalformedPolicy", error.message) : error;
  }
}

/** Formats publication settings as a bucket policy, for a folder that was published through the HTTP API. */
export function formatBucketPolicy(bucket: string, publication: Pick<Publication, "reads" | "lists">): string {
  return JSON.stringify({ Version: "2012-10-17", Statement: readStatements(bucket, publication) });
}

export function readStatements(
  bucket: string,
  { reads = [], lists = [] }: Pick<Publication, "reads" | "lists">,
): readonly object[] {
  const arn = `arn:aws:s3:::${bucket}`;
  const common = { Effect: "Allow", Principal: "*" };
  // Without s3:GetBucketLocation, `mc anonymous` reports the bucket as private.
  const listStatement = lists.includes("")
    ? { Action: ["s3:GetBucketLocation", "s3:ListBucket"] }
    : { Action: "s3:ListBucket", Condition: { StringEquals: { "s3:prefix": lists } } };
  return [
    ...(reads.length > 0
      ? [{ ...common, Action: "s3:GetObject", Resource: reads.map((pattern) => `${arn}/${pattern}`) }]
      : []),
    ...(lists.length > 0 ? [{ ...common, ...listStatement, Resource: arn }] : []),
  ];
}
