/** Words a mirror's status, for the backup's summary and the table of mirrors. */

import { needsAttention } from "../../client/display/problem-list.ts";
import { stateLabel } from "../../client/display/remote-status.ts";
import type { ClusterStatusJson, MirrorStatusJson } from "../../client/index.ts";
import { text } from "../text/text.ts";

export function mirrorStateText({ state, folder, overdue, archived, emptying, promotion }: MirrorStatusJson): string {
  const { mirrors, remoteStatus } = text.value;
  return [
    stateLabel(remoteStatus, state, folder),
    overdue && mirrors.overdue,
    archived && remoteStatus.archived,
    emptying && mirrors.emptying,
    promotion && mirrors.becoming[promotion.standby ? "standby" : "backup"],
  ]
    .filter(Boolean)
    .join(", ");
}

export function mirrorNeedsAttention(status: ClusterStatusJson, name: string): boolean {
  return status.problems.some(
    (each) => each.code.startsWith("mirror-") && each.subject === name && needsAttention(each),
  );
}
