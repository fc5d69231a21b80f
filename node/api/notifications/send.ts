/** Delivers one notification, by mail or over HTTP. */

import type { Clock } from "../../base/clock.ts";
import { postInTime } from "../../service/events/post-event.ts";
import type { NotificationOptions } from "../../service/notifications/types.ts";
import { type PostEvent } from "../../service/options.ts";
import { sendMail } from "./mail.ts";
import { messageOf, requestOf } from "./message.ts";
import { quoteAnswer } from "./quote-answer.ts";

/** A test must end before its client gives up on a silent node, and a heartbeat before the next. */
const testDeadlineMs = 10_000;
const messageDeadlineMs = 60_000;
const maxReasonLength = 200;

export function createSender(
  environment: { readonly postEvent: PostEvent; readonly clock: Clock },
  consoleUrl?: string,
): NotificationOptions["send"] {
  return async ({ kind, url }, notice) => {
    const message = messageOf(notice, consoleUrl);
    const deadlineMs = notice.news === undefined ? testDeadlineMs : messageDeadlineMs;
    const { failure, text = "" } =
      kind === "mail"
        ? await sendMail(new URL(url), message, deadlineMs)
        : await postInTime(environment, requestOf(kind, url, message), { deadlineMs });
    if (failure === undefined) return undefined;
    const reason = failure.slice(0, maxReasonLength);
    const answer = notice.quotesAnswer ? quoteAnswer(withoutTags(text), new URL(url)) : "";
    return answer === "" ? reason : `${reason}. Its answer: ${answer}`;
  };
}

/** The markup of a proxy's error page would fill the whole quotation. */
function withoutTags(text: string): string {
  return /^\s*</.test(text) ? text.replaceAll(/<[^<>]*>/g, " ") : text;
}
