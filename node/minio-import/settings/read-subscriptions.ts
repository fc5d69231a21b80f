/** Keeps a bucket's subscriptions to known webhooks, and reports the others. */

import type { Subscription } from "../../catalog/events/subscriptions.ts";
import {
  checkSubscriptions,
  isReadEvent,
  isSentEvent,
  notificationDocument,
  parseSubscription,
} from "../../s3-format/bucket/notification.ts";
import { parseXml } from "../../s3-format/xml/reader.ts";
import type { ReportProblem } from "../problems.ts";
import { attempt } from "./system-files.ts";

/** @throws {S3Error} if the document is refused as a whole */
export async function readSubscriptions(
  xml: string,
  bucket: string,
  webhooks: readonly string[],
  report: ReportProblem,
): Promise<readonly Subscription[]> {
  const kept: Subscription[] = [];
  for (const queue of parseXml(xml, notificationDocument).QueueConfiguration ?? []) {
    const { Queue, Event = [] } = queue;
    const subject = `subscription of bucket ${bucket} to ${Queue}`;
    const [sent, unsent] = [Event.filter(isSentEvent), Event.filter((event) => !isSentEvent(event))];
    await attempt(report, "notification", subject, () => {
      const subscription = parseSubscription({ ...queue, Event: sent.length > 0 ? sent : Event }, webhooks);
      checkSubscriptions([...kept, subscription]);
      kept.push(subscription);
      if (unsent.length > 0)
        report({
          kind: unsent.every(isReadEvent) ? "warning" : "notification",
          subject,
          reason: `it is kept without ${unsent.join(", ")}: reads are not sent, only changes of objects`,
        });
    });
  }
  return kept;
}
