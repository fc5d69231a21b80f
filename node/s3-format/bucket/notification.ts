/** The document of a bucket's subscriptions. */

import { isDeepStrictEqual } from "node:util";
import { eventNames } from "../../catalog/events/event.ts";
import type { Subscription } from "../../catalog/events/subscriptions.ts";
import { S3Error } from "../errors.ts";
import { documentShape, group, list, type Parsed, text, unsupported } from "../xml/shape.ts";

/** S3's limit. */
const maxSubscriptions = 100;
/** Every write to the bucket reads its subscriptions. */
const maxTotalLength = 16_384;

const queueShape = group({
  Id: text(255),
  Queue: text(255),
  Event: list(text(100), 50),
  Filter: group({
    S3Key: group({ FilterRule: list(group({ Name: text(100), Value: text(1024) }), 2, "InvalidArgument") }),
  }),
});
// In S3, these elements enable their feature even when they are empty, so no value is accepted.
const otherTarget = unsupported(
  "events go only to webhooks: use a QueueConfiguration with an ARN from deposito webhook ls",
  [],
);
export const notificationDocument = documentShape("NotificationConfiguration", {
  QueueConfiguration: list(queueShape, maxSubscriptions),
  TopicConfiguration: otherTarget,
  CloudFunctionConfiguration: otherTarget,
  EventBridgeConfiguration: otherTarget,
});

/** Amazon's sentence, by which `mc event add --ignore-existing` recognizes a subscription that exists. */
const repeatedMessage =
  "An object key name filtering rule defined with overlapping prefixes, overlapping suffixes, or overlapping combinations of prefixes and suffixes for the same event types.";

/** Whether an event of this name, which may end in `*`, is ever sent. */
export function isSentEvent(given: string): boolean {
  return eventNames.some((name) => given === `s3:${name}` || given === `s3:${name.replace(/:.*/, ":*")}`);
}

export function isReadEvent(given: string): boolean {
  return given.startsWith("s3:ObjectAccessed:");
}

/**
 * Leaves out read events beside others, because `mc event add` includes them by default. `webhooks` has the names that
 * the ARN may have.
 * @throws {S3Error}
 */
export function parseSubscription(
  { Id: id = "", Queue = "", Event: asked = [], Filter }: Parsed<typeof queueShape>,
  webhooks: readonly string[],
): Subscription {
  const webhook = parseArn(Queue, webhooks);
  const events = asked.every(isReadEvent) ? asked : asked.filter((event) => !isReadEvent(event));
  if (events.length === 0) throw new S3Error("MalformedXML", "a QueueConfiguration needs at least one Event");
  const refused = events.find((event) => !isSentEvent(event));
  if (refused !== undefined)
    throw invalid(
      `${refused} is not supported: only changes have events. Ask for s3:ObjectCreated:* and s3:ObjectRemoved:*, or use mc event add --event put,delete`,
    );
  const rules = Filter?.S3Key?.FilterRule ?? [];
  const values = new Map(rules.map(({ Name = "", Value = "" }) => [Name.toLowerCase(), Value]));
  if (values.size < rules.length || values.keys().some((name) => name !== "prefix" && name !== "suffix"))
    throw invalid("a Filter may have one FilterRule with the Name prefix, and one with the Name suffix");
  // To MinIO, `*` is a wildcard. In these two places it changes nothing.
  const [prefix, suffix] = [values.get("prefix")?.replace(/\*$/, ""), values.get("suffix")?.replace(/^\*/, "")];
  if (prefix?.includes("*") || suffix?.includes("*"))
    throw invalid("a filter has no wildcards: give the plain prefix or suffix of the keys");
  return { id, webhook, events, ...(prefix && { prefix }), ...(suffix && { suffix }) };
}

/** Subscriptions may overlap, because a webhook gets each event once. @throws {S3Error} `InvalidArgument` */
export function checkSubscriptions(subscriptions: readonly Subscription[]): void {
  if (JSON.stringify(subscriptions).length > maxTotalLength)
    throw invalid(`the subscriptions of a bucket must not exceed ${maxTotalLength} characters in total`);
  if (subscriptions.some((one, at) => subscriptions.slice(0, at).some((other) => isDeepStrictEqual(one, other))))
    throw invalid(repeatedMessage);
}

/** Every bucket is in every region, so the ARN may name any. */
function parseArn(arn: string, webhooks: readonly string[]): string {
  const [, name, kind] = /^arn:minio:sqs:[^:]*:([^:]+):([^:]+)$/.exec(arn) ?? [];
  if (name === undefined) throw invalid(`the Queue must be like arn:minio:sqs::NAME:webhook, and is "${arn}"`);
  if (kind !== "webhook")
    throw invalid(
      `${kind} targets are not supported: send the events to a bridge that takes webhooks (docs/how-to/events.md)`,
    );
  if (!webhooks.includes(name))
    throw invalid(
      `this account has no webhook ${name}: the operator defines it with MINIO_NOTIFY_WEBHOOK_ variables, or on a running server with deposito webhook add`,
    );
  return name;
}

function invalid(message: string): S3Error {
  return new S3Error("InvalidArgument", message);
}
