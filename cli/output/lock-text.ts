/** Formats the lock (retention or legal hold) of a file version for CLI output. */

import { timeText } from "../../client/display/format.ts";
import type { FileVersion } from "../../client/index.ts";
import type { Texts } from "../texts/texts.ts";

/** Returns the text for a legal hold or a retention date, or undefined if the version is not locked now. */
export function lockText({ lockedUntil: until }: Pick<FileVersion, "lockedUntil">, texts: Texts): string | undefined {
  if (until === null) return texts.legalHold;
  return until === undefined || Date.parse(until) <= Date.now() ? undefined : texts.lockedUntil(timeText(until));
}
