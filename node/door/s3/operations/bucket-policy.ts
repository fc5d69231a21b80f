import { maxAttributeLength } from "../../../catalog/limits.ts";
import type { PublicTerms } from "../../../catalog/publications.ts";
import { send } from "../../reply.ts";
import { requestIdField, sendNothing, sendXml } from "../answer.ts";
import { S3Error } from "../errors.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../exchange.ts";
import { publicationOf, publishOnce, requireUnblocked } from "../public/bucket-publication.ts";
import { parseBucketPolicy, policyOf } from "../public/policy.ts";
import { readText } from "../read-document.ts";
import { mayPublish } from "../rights.ts";

/** GetBucketPolicy */
export async function getBucketPolicy(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { bucket } = exchange;
  const publication = publicationOf(options, exchange);
  if (publication === undefined || !hasPolicy(publication))
    throw new S3Error("NoSuchBucketPolicy", "The bucket policy does not exist", { BucketName: bucket });
  const headers = { "Content-Type": "application/json", ...requestIdField(exchange) };
  send(exchange, { status: 200, headers, body: publication.policy ?? policyOf(bucket, publication) });
}

/** PutBucketPolicy */
export async function putBucketPolicy(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const policy = await readText(options, exchange, maxAttributeLength, mayPublish);
  const { reads, lists } = parseBucketPolicy(policy, exchange.bucket);
  requireUnblocked(options, exchange, "BlockPublicPolicy");
  await publishOnce(options, exchange, { reads, lists, policy });
  sendNothing(exchange, 204);
}

/** DeleteBucketPolicy */
export async function deleteBucketPolicy(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  if (hasPolicy(publicationOf(options, exchange)))
    await publishOnce(options, exchange, { reads: null, lists: null, policy: null });
  sendNothing(exchange, 204);
}

/** GetBucketPolicyStatus: whether anyone else than the client may do anything. */
export async function getPolicyStatus(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const publication = publicationOf(options, exchange);
  sendXml(exchange, "PolicyStatus", { IsPublic: hasPolicy(publication) || publication?.isListedByAcl === true });
}

function hasPolicy({ reads, lists }: Partial<PublicTerms> = {}): boolean {
  return reads !== undefined || lists !== undefined;
}
