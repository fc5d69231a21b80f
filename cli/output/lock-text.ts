import type { FileVersion } from "../../client/index.ts";
import type { Texts } from "../texts/texts.ts";
import { timeText } from "./format.ts";

/** Until when nobody can end these bytes; undefined: they are not locked now. */
export function lockText({ lockedUntil: until }: Pick<FileVersion, "lockedUntil">, texts: Texts): string | undefined {
  if (until === null) return texts.legalHold;
  return until === undefined || Date.parse(until) <= Date.now() ? undefined : texts.lockedUntil(timeText(until));
}
