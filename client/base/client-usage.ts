/** Compares what a client holds with what somebody was shown before they agreed to remove it. */

import type { ClientEntry } from "../wire.ts";

type Usage = Pick<ClientEntry, "files" | "bytes">;

/** Consent covers the figures that were shown, and any smaller ones. */
export function hasGrown(shown: Usage, now: Usage): boolean {
  return now.files > shown.files || now.bytes > shown.bytes;
}
