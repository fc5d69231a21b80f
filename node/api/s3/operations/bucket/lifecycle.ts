/**
 * The S3 operations that get, put and delete a bucket's lifecycle configuration, and the `x-amz-expiration` response
 * header. `service/folders/lifecycle/` translates between lifecycle rules and the catalog's folder rules.
 */

import type { OutgoingHttpHeaders } from "node:http";
import { allFilesBucket } from "../../../../../client/base/bucket-names.ts";
import { fileExpiry } from "../../../../catalog/folders/rule-actions.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import type { FileRecord } from "../../../../catalog/model/types.ts";
import type { FileRules, FolderRules } from "../../../../catalog/tables/rules.ts";
import { S3Error } from "../../../../s3-format/errors.ts";
import { lifecycleDocument } from "../../../../s3-format/lifecycle/document.ts";
import { parseLifecycleRules } from "../../../../s3-format/lifecycle/parse-rules.ts";
import { refuseClosed } from "../../../../service/folders/closed-folders.ts";
import {
  encodeConfiguration,
  findConfiguration,
  type LifecycleConfiguration,
  parseConfiguration,
  prefixOfRule,
} from "../../../../service/folders/lifecycle/configuration.ts";
import { toS3Rules, withConfiguration } from "../../../../service/folders/lifecycle/folder-rules.ts";
import { reportedRules, withoutReported } from "../../../../service/folders/lifecycle/own-rules.ts";
import { requireChangeRules } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { idempotentBucketContext } from "../../request/idempotency.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { asBucketStateError } from "./versioning.ts";

/**
 * This header has no effect, but is stored and returned: Terraform polls until it reads back the value that it sent.
 */
const minSizeHeader = "x-amz-transition-default-minimum-object-size";

export async function getLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { bucket, grant } = exchange;
  const allRules = bucket === allFilesBucket ? [] : options.service.rules.list(grant, prefixOf(bucket));
  const own =
    bucket === allFilesBucket
      ? []
      : reportedRules(options.service.rules.reportableToS3(grant, prefixOf(bucket)), prefixOf(bucket));
  const Rule = [
    ...toS3Rules(allRules, prefixOf(bucket), options.service.remotes.names()),
    ...own.map(({ s3Rule }) => s3Rule),
  ];
  const prefixes = Rule.map((rule) => prefixOf(bucket) + prefixOfRule(rule));
  await refuseClosed(grant, "the lifecycle configuration", prefixes);
  if (Rule.length === 0)
    throw new S3Error("NoSuchLifecycleConfiguration", "The lifecycle configuration does not exist", {
      BucketName: bucket,
    });
  sendXml(exchange, "LifecycleConfiguration", { Rule }, minSizeHeaders(findConfiguration(allRules, prefixOf(bucket))));
}

export async function putLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireLifecycleBucket(options, exchange);
  const document = await readDocument(options, exchange, lifecycleDocument, requireChangeRules);
  const leastSize = exchange.request.headers[minSizeHeader];
  const classes = { ...options.settings, remotes: options.service.remotes.names() };
  const configuration = {
    rules: parseLifecycleRules(document, prefixOf(exchange.bucket), classes),
    ...(typeof leastSize === "string" && { leastSize }),
  };
  await changeLifecycle(options, exchange, configuration);
  sendEmpty(exchange, 200, minSizeHeaders(configuration));
}

export async function deleteLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireLifecycleBucket(options, exchange);
  await changeLifecycle(options, exchange, undefined);
  sendEmpty(exchange, 204);
}

async function requireLifecycleBucket(options: S3Options, exchange: S3Exchange): Promise<void> {
  if (exchange.bucket === allFilesBucket)
    throw new S3Error(
      "InvalidRequest",
      `${allFilesBucket} cannot have a lifecycle configuration; configure an individual bucket, or use deposito rule`,
    );
  await requireBucket(options, exchange);
}

async function changeLifecycle(
  options: S3Options,
  exchange: S3Exchange,
  configuration: LifecycleConfiguration | undefined,
): Promise<void> {
  const { grant, bucket } = exchange;
  const change = (allRules: readonly FolderRules[]) =>
    withConfiguration(
      allRules,
      prefixOf(bucket),
      configuration &&
        withoutReported(configuration, options.service.rules.reportableToS3(grant, prefixOf(bucket)), prefixOf(bucket)),
    );
  const fingerprint = configuration && encodeConfiguration(configuration);
  const context = { ...idempotentBucketContext(exchange, fingerprint), isLifecycle: true } as const;
  await options.service.rules.replace(grant, prefixOf(bucket), change, context).catch(asBucketStateError);
}

function minSizeHeaders(configuration: LifecycleConfiguration | undefined): OutgoingHttpHeaders {
  return configuration?.leastSize === undefined ? {} : { [minSizeHeader]: configuration.leastSize };
}

/**
 * Returns the `x-amz-expiration` header, which says when the object expires and under which rule. Empty if it does not
 * expire.
 */
export function expirationHeaders({ service }: Pick<S3Options, "service">, record: FileRecord): OutgoingHttpHeaders {
  const rules = service.rules.of(record);
  const expiry = fileExpiry(rules, record);
  if (expiry === undefined) return {};
  const expiresAt = new Date(Math.ceil(expiry.at / 1000) * 1000);
  return {
    "x-amz-expiration": `expiry-date="${expiresAt.toUTCString()}", rule-id="${encodeURIComponent(expiry.filtered?.id ?? periodRuleId(record, rules))}"`,
  };
}

/**
 * Returns the id of the lifecycle rule that gives the object's folder its period, or a placeholder if the rule was not set through S3.
 */
function periodRuleId({ name }: FileRecord, { lifecycle, removeAfterMs = 0 }: FileRules): string {
  const rule = parseConfiguration({ lifecycle })?.rules.find(
    ({ effect }) => effect?.removeAfterMs === removeAfterMs && name.startsWith(effect.folder),
  );
  return rule?.s3Rule.ID ?? "deposito rule";
}
