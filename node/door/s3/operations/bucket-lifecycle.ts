import type { OutgoingHttpHeaders } from "node:http";
import { agesFrom } from "../../../catalog/file-changes.ts";
import { dueAt } from "../../../catalog/rule-work.ts";
import type { FolderRules } from "../../../catalog/rules.ts";
import type { FileRecord } from "../../../catalog/types.ts";
import { sendNothing, sendXml } from "../answer.ts";
import { S3Error } from "../errors.ts";
import { prefixOf, requireBucket, type S3Exchange, type S3Options, wholeDepot } from "../exchange.ts";
import { setOnce } from "../invocation.ts";
import { configurationIn, configurationOf, type LifecycleConfiguration } from "../lifecycle/configuration.ts";
import { lifecycleDocument } from "../lifecycle/document.ts";
import { toldRules, withConfiguration } from "../lifecycle/folder-rules.ts";
import { readRules } from "../lifecycle/read-rules.ts";
import { readDocument } from "../read-document.ts";
import { mayChangeRules } from "../rights.ts";

/** Terraform waits until it reads what it has sent. */
const sizeField = "x-amz-transition-default-minimum-object-size";

/** GetBucketLifecycleConfiguration */
export async function getLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const { bucket, grant } = exchange;
  const all = bucket === wholeDepot ? [] : await options.depot.rules.list(grant, prefixOf(bucket));
  const Rule = toldRules(all, prefixOf(bucket));
  if (Rule.length === 0)
    throw new S3Error("NoSuchLifecycleConfiguration", "The lifecycle configuration does not exist", {
      BucketName: bucket,
    });
  sendXml(exchange, "LifecycleConfiguration", { Rule }, sizeFields(configurationOf(all, prefixOf(bucket))));
}

/** PutBucketLifecycleConfiguration */
export async function putLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireOwnLifecycle(options, exchange);
  const document = await readDocument(options, exchange, lifecycleDocument, mayChangeRules);
  const leastSize = exchange.request.headers[sizeField];
  const configuration = {
    rules: readRules(document, prefixOf(exchange.bucket), options.settings),
    ...(typeof leastSize === "string" && { leastSize }),
  };
  await changeLifecycle(options, exchange, configuration);
  sendNothing(exchange, 200, sizeFields(configuration));
}

/** DeleteBucketLifecycle */
export async function deleteLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireOwnLifecycle(options, exchange);
  await changeLifecycle(options, exchange, undefined);
  sendNothing(exchange, 204);
}

async function requireOwnLifecycle(options: S3Options, exchange: S3Exchange): Promise<void> {
  if (exchange.bucket === wholeDepot)
    throw new S3Error("InvalidRequest", `${wholeDepot} has no lifecycle: put that of a bucket, or use deposito rule`);
  await requireBucket(options, exchange);
}

async function changeLifecycle(
  { depot }: S3Options,
  exchange: S3Exchange,
  configuration: LifecycleConfiguration | undefined,
): Promise<void> {
  const { grant, bucket } = exchange;
  const change = (all: readonly FolderRules[]) => withConfiguration(all, prefixOf(bucket), configuration);
  await depot.rules.replace(grant, prefixOf(bucket), change, setOnce(exchange, configuration));
}

function sizeFields(configuration: LifecycleConfiguration | undefined): OutgoingHttpHeaders {
  return configuration?.leastSize === undefined ? {} : { [sizeField]: configuration.leastSize };
}

/** Says when a rule will remove an object, and which. */
export function expirationFields({ depot }: Pick<S3Options, "depot">, record: FileRecord): OutgoingHttpHeaders {
  const { removeAfterMs = 0, lifecycle } = depot.rules.of(record);
  if (removeAfterMs === 0) return {};
  const endsAt = new Date(Math.ceil(dueAt(agesFrom(record), removeAfterMs) / 1000) * 1000);
  return {
    "x-amz-expiration": `expiry-date="${endsAt.toUTCString()}", rule-id="${encodeURIComponent(ruleOf(record, { lifecycle, removeAfterMs }))}"`,
  };
}

/** The id of the rule that removes it, where S3 has made it. */
function ruleOf(
  { name }: FileRecord,
  { lifecycle, removeAfterMs }: { readonly lifecycle: string | undefined; readonly removeAfterMs: number },
): string {
  const rule = configurationIn({ lifecycle })?.rules.find(
    ({ asks }) => asks?.removeAfterMs === removeAfterMs && name.startsWith(asks.folder),
  );
  return rule?.told.ID ?? "deposito rule";
}
