/** Shows when a user or an access key was last refused, and why. */

import { escapeUnprintable } from "../../client/display/invisible-characters.ts";
import type { FailedRequestJson } from "../../client/index.ts";
import { Time } from "../components/time.tsx";
import { requestText } from "../state/activity.ts";
import { text } from "../text/text.ts";

/** Renders nothing without a refusal. Nodes forget failures, so "never refused" could be wrong. */
export function LastRefusal({ refusal }: { readonly refusal: FailedRequestJson | undefined }) {
  if (refusal === undefined) return null;
  const { at, name, reason, errorCode } = refusal;
  return (
    <details class="last-refusal">
      <summary>
        {text.value.activity.lastRefusal} <Time at={at} />
      </summary>
      <p>
        {escapeUnprintable(requestText(refusal))} <bdi>{escapeUnprintable(name ?? "")}</bdi>
      </p>
      <p lang="en">{escapeUnprintable(reason ?? errorCode ?? "")}</p>
    </details>
  );
}
