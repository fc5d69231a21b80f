/** The S3 operations on a bucket's default encryption, which is the `encryption` rule of the bucket's folder. */

import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import type { ServerSealKind } from "../../../../catalog/model/types.ts";
import {
  algorithmByKind,
  encryptionDocument,
  parseDefaultEncryption,
} from "../../../../s3-format/bucket/encryption.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { requireChangeRules } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { requireKeyName } from "../../object/encryption.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { requireRealBucket } from "./settings.ts";
import { asBucketStateError } from "./versioning.ts";

function ruleOf({ service }: S3Options, { grant, bucket }: S3Exchange): ServerSealKind | undefined {
  return bucket === allFilesBucket ? undefined : service.buckets.row(grant, prefixOf(bucket))?.rules?.encryption;
}

export async function getBucketEncryption(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const kind = ruleOf(options, exchange);
  if (kind === undefined)
    throw new S3Error(
      "ServerSideEncryptionConfigurationNotFoundError",
      "The server side encryption configuration was not found",
      { BucketName: exchange.bucket },
    );
  const KMSMasterKeyID = kind === "kms" ? options.service.clusterKeys.name : undefined;
  sendXml(exchange, encryptionDocument.root, {
    Rule: { ApplyServerSideEncryptionByDefault: { SSEAlgorithm: algorithmByKind[kind], KMSMasterKeyID } },
  });
}

/** PutBucketEncryption. It applies to new objects only. */
export async function putBucketEncryption(options: S3Options, exchange: S3Exchange): Promise<void> {
  const document = await readDocument(options, exchange, encryptionDocument, requireChangeRules);
  const kind = parseDefaultEncryption(document, () => requireKeyName(options));
  await changeRule(options, exchange, kind);
  sendEmpty(exchange, 200);
}

/** DeleteBucketEncryption. If there is no default, nothing changes and no right is needed. */
export async function deleteBucketEncryption(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  if (ruleOf(options, exchange) !== undefined) await changeRule(options, exchange, null);
  sendEmpty(exchange, 204);
}

async function changeRule(options: S3Options, exchange: S3Exchange, encryption: ServerSealKind | null): Promise<void> {
  await requireRealBucket(options, exchange);
  await options.service.rules
    .set(exchange.grant, prefixOf(exchange.bucket), { encryption }, idempotentBucketContext(exchange, { encryption }))
    .catch(asBucketStateError);
}
