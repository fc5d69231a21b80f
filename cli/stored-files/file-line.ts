/** The line that `ls` and `find` print for a file: modification time, size, replicas and name. */

import { timeText } from "../../client/display/format.ts";
import { sizeText } from "../../client/display/sizes.ts";
import type { FileRecordJson } from "../../client/index.ts";
import type { Session } from "../session.ts";
import type { Texts } from "../texts/texts.ts";
import { presentReplicas } from "./replica-status.ts";

export const timeWidth = "2026-03-01 12:00".length;
/** Fixed at the widest possible size, so that rows can be printed as they arrive. */
export const sizeWidth = "1,023.9 GiB".length;

export function countWidthOf({ fileStates }: Texts): number {
  return Math.max("2/3".length, fileStates.lost.length);
}

export function fileLine({ output }: Session, file: FileRecordJson): string {
  const { locale, fileStates } = output.texts;
  const present = presentReplicas(file);
  const isShort = present < file.replicas;
  const isLost = file.state === "lost";
  const count = isLost ? fileStates.lost : isShort ? `${present}/${file.replicas}` : String(present);
  const size = sizeText(file.size, locale).padStart(sizeWidth);
  const padding = " ".repeat(Math.max(0, countWidthOf(output.texts) - count.length));
  const styledCount = isShort ? output.styled(isLost ? "red" : "yellow", count) : count;
  return `${timeText(file.modifiedAt ?? file.updatedAt)}  ${size}  ${padding}${styledCount}${file.explicitReplicas ? "*" : " "} ${file.name}`;
}
