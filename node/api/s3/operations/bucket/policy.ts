/** The S3 operations that get, put and delete a bucket policy. */

import { maxPolicyBytes } from "../../../../catalog/model/limits.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import type { PublicationSettings } from "../../../../catalog/tables/publications.ts";
import { asPolicyErrors, parseBucketPolicy } from "../../../../s3-format/bucket/bucket-policy.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { withoutByteOrderMark } from "../../../../s3-format/strict-json.ts";
import { guardBucketPolicy } from "../../../../service/folders/closed-folders.ts";
import { hasPolicy, policyOfBucket } from "../../../bucket-policy.ts";
import { connectionStateOf } from "../../../request-context.ts";
import { send } from "../../../response.ts";
import { requirePublish } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { changePublicationIdempotently, requireUnblocked } from "../../public/bucket-publication.ts";
import { readText } from "../../request/read-document.ts";
import { requestIdHeader, sendEmpty, sendXml } from "../../response/send.ts";

export async function getBucketPolicy(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { bucket } = exchange;
  const row = options.service.buckets.row(exchange.grant, prefixOf(bucket));
  // Such a policy may name other users and folders.
  if (row?.policy !== undefined && !exchange.grant.coversRequest(prefixOf(bucket))) requirePublish(exchange);
  const body = policyOfBucket(bucket, row);
  if (body === undefined)
    throw new S3Error("NoSuchBucketPolicy", "The bucket policy does not exist", { BucketName: bucket });
  await guardBucketPolicy(exchange.grant, prefixOf(bucket), body);
  const headers = { "Content-Type": "application/json", ...requestIdHeader(exchange) };
  send(exchange, { status: 200, headers, body });
}

export async function putBucketPolicy(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const policy = await readText(options, exchange, maxPolicyBytes, requirePublish);
  if (policy === undefined)
    throw new S3Error(
      "MalformedPolicy",
      `The policy document exceeds the maximum allowed size of ${maxPolicyBytes} bytes: replace single objects with a pattern`,
    );
  const { grant, bucket } = exchange;
  parseBucketPolicy(policy, bucket);
  const change = asPolicyErrors(() =>
    options.service.publications.policyChange(grant, bucket, withoutByteOrderMark(policy)),
  );
  if (change.reads !== null) requireUnblocked(options, exchange, "BlockPublicPolicy");
  await changePublicationIdempotently(options, exchange, change);
  sendEmpty(exchange, 204);
}

export async function deleteBucketPolicy(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { grant, bucket } = exchange;
  const { buckets, publications } = options.service;
  const row = buckets.row(grant, prefixOf(bucket));
  if (hasPolicy(row?.publication) || row?.policy !== undefined)
    await changePublicationIdempotently(options, exchange, publications.policyChange(grant, bucket, undefined));
  await requirePrivateForMc(options, exchange);
  sendEmpty(exchange, 204);
}

/**
 * At Amazon, DeleteBucketPolicy says nothing about ACLs. But `mc anonymous set none` sends only that request, and then
 * reports the bucket as private. So `mc` gets an error while something else keeps files public.
 * @throws {S3Error} `InvalidBucketState`
 */
async function requirePrivateForMc({ service }: S3Options, exchange: S3Exchange): Promise<void> {
  const { grant, bucket, request, response } = exchange;
  if (!/^MinIO .* (?:mc|mcli|minio-client)(?:\.exe)?\//.test(request.headers["user-agent"] ?? "")) return;
  const { isAborted } = connectionStateOf(response);
  if ((await service.publications.exposures(grant.ofClient(), prefixOf(bucket), isAborted)).length === 0) return;
  throw new S3Error(
    "InvalidBucketState",
    `The bucket has no policy now, but ACLs or a published folder keep files public. To end that, run: deposito unpublish ${bucket}/`,
  );
}

/**
 * GetBucketPolicyStatus. Reports whether the bucket's policy, its ACL or a published subfolder grants public access. With
 * our own parameter `x-deposito-prefix`, it also lists every reason why something under that prefix is public.
 */
export async function getPolicyStatus(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { grant, bucket, query, response } = exchange;
  const { buckets } = options.service;
  const isConfined = buckets.hasConfinedPolicy(grant, prefixOf(bucket));
  const isOpen = (publication: PublicationSettings) =>
    publication.isListedByAcl === true || (publication.byPolicy === undefined ? hasPolicy(publication) : !isConfined);
  const IsPublic = buckets.publications(grant, prefixOf(bucket)).some(isOpen);
  const prefix = query.get("x-deposito-prefix");
  const { isAborted } = connectionStateOf(response);
  const exposures =
    prefix === undefined
      ? []
      : await options.service.publications.exposures(grant, prefixOf(bucket) + prefix, isAborted);
  const Exposure = exposures.map(({ cause, name }) => ({ Cause: cause, Name: encodeURIComponent(name) }));
  sendXml(exchange, "PolicyStatus", { IsPublic, Exposure });
}
