/** The one request that a node makes to a webhook. HTTP is behind `PostEvent`, so that the simulator can replace it. */

import type { Clock } from "../../base/clock.ts";
import type { EventPost, PostEvent } from "../options.ts";

export interface Answer {
  /** Undefined if the target did not respond. */
  readonly status: number | undefined;
  /** Undefined if the target accepted the event. It never contains the URL, which may have a secret. */
  readonly failure: string | undefined;
  /** The start of a refusal's body. It may echo a secret. */
  readonly text?: string | undefined;
  readonly tookMs: number;
}

/** Allows for a target that needs 30 s for an event and has one worker, when `SendPace` tries two requests at once. */
export const postDeadlineMs = 60_000;

/** Never rejects. The caller may abort `controller` before the deadline does. */
export async function postInTime(
  { postEvent, clock }: { readonly postEvent: PostEvent; readonly clock: Clock },
  post: EventPost,
  { controller = new AbortController(), deadlineMs = postDeadlineMs } = {},
): Promise<Answer> {
  const startMs = clock.monotonicMs();
  const cancel = clock.after(deadlineMs, () =>
    controller.abort(new Error(`no response within ${deadlineMs / 1000} s`)),
  );
  try {
    const { status, text } = await postEvent(post, controller.signal);
    return { status, text, failure: failureOf(status), tookMs: clock.monotonicMs() - startMs };
  } catch (error) {
    // A host with several addresses fails with an `AggregateError`, whose message is empty.
    const { message, code } = error as NodeJS.ErrnoException;
    return {
      status: undefined,
      failure: `the request failed: ${message || code}`,
      tookMs: clock.monotonicMs() - startMs,
    };
  } finally {
    cancel();
  }
}

function failureOf(status: number): string | undefined {
  if (status >= 200 && status < 300) return undefined;
  return `the target responded with status ${status}${status < 400 ? ", and redirects are not followed" : ""}`;
}
