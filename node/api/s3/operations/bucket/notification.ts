/** The S3 operations on a bucket's subscriptions, which say what events go to which of the operator's webhooks. */

import { webhookArn } from "../../../../catalog/events/webhooks.ts";
import { prefixOf } from "../../../../catalog/model/object-names.ts";
import {
  checkSubscriptions,
  isReadEvent,
  notificationDocument,
  parseSubscription,
} from "../../../../s3-format/bucket/notification.ts";
import { seesSetting } from "../../../../service/folders/buckets.ts";
import { guardSubscriptions } from "../../../../service/folders/closed-folders.ts";
import { requireChangeBucket } from "../../auth/rights.ts";
import { requireBucket, type S3Exchange, type S3Options } from "../../exchange.ts";
import { readDocument } from "../../request/read-document.ts";
import { sendEmpty, sendXml } from "../../response/send.ts";
import { bucketSettingsOf, changeSettings } from "./settings.ts";

/** GetBucketNotificationConfiguration */
export async function getNotification(options: S3Options, exchange: S3Exchange): Promise<void> {
  await requireBucket(options, exchange);
  const [{ grant }, bucket] = [exchange, prefixOf(exchange.bucket)];
  const { subscriptions = [] } = seesSetting(grant, bucket, "subscriptions") ? bucketSettingsOf(options, exchange) : {};
  await guardSubscriptions(grant, bucket, subscriptions);
  const QueueConfiguration = subscriptions.map(({ id, webhook, events, prefix, suffix }) => {
    const FilterRule = Object.entries({ prefix, suffix }).flatMap(([Name, Value]) => (Value ? { Name, Value } : []));
    const Filter = FilterRule.length === 0 ? undefined : { S3Key: { FilterRule } };
    return { Id: id, Filter, Event: events, Queue: webhookArn(webhook, options.settings.region) };
  });
  sendXml(exchange, notificationDocument.root, { QueueConfiguration });
}

/** PutBucketNotificationConfiguration. An empty document removes all subscriptions. */
export async function putNotification(options: S3Options, exchange: S3Exchange): Promise<void> {
  const { QueueConfiguration = [] } = await readDocument(options, exchange, notificationDocument, requireChangeBucket);
  await requireBucket(options, exchange);
  const { subscriptions: present = [] } = bucketSettingsOf(options, exchange);
  const webhooks = options.service.buckets.subscribable(exchange.grant, prefixOf(exchange.bucket));
  const subscriptions = QueueConfiguration.map((queue) => parseSubscription(queue, webhooks));
  checkSubscriptions(subscriptions);
  if (subscriptions.length > 0) await changeSettings(options, exchange, { subscriptions });
  else if (present.length > 0) await changeSettings(options, exchange, { subscriptions: null });
  // S3's response has no place for a warning.
  if (QueueConfiguration.some(({ Event = [] }) => Event.some(isReadEvent)))
    options.logger.warn({ bucket: exchange.bucket }, "reads are not sent, so a subscription was stored without them");
  sendEmpty(exchange, 200);
}
