/** Turns the cluster's status into the sentences at the top of the Cluster page. */

import { failingWritesText } from "../../client/display/failing-writes.ts";
import { failureCostText } from "../../client/display/failure-cost.ts";
import { outdatedNodes } from "../../client/display/outdated-nodes.ts";
import { backlogFiles, failingRemoteText, isFailing } from "../../client/display/remote-status.ts";
import { setAsideLines } from "../../client/display/set-aside.ts";
import { webhookFindings } from "../../client/display/webhook-status.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import { list } from "../format.ts";
import { locale } from "../state/preferences.ts";
import type { Text } from "../text/en.ts";

/** `busy`: nothing is wrong, but replication is in progress. */
export type Tone = "good" | "busy" | "warn" | "bad";

export interface Health {
  readonly tone: Tone;
  /** The most severe finding. */
  readonly headline: string;
  /** The other findings, most severe first, followed by general status. */
  readonly details: readonly string[];
}

/** Summarizes the cluster status in sentences, most severe first. */
export function healthOf(status: ClusterStatusJson, text: Text): Health {
  const { health: strings, remoteStatus } = text;
  const { leader, nodes, files, formerVersions, replicas, failureCost, trouble, remotes = [] } = status;
  const { short, colocated = 0 } = files;
  const findings: (readonly [Tone, string])[] = [];
  if (leader === null) findings.push(["bad", strings.noLeader]);
  if (trouble !== null) findings.push(["bad", trouble]);
  const unreachable = files.unreadable - files.lost;
  if (files.lost > 0) findings.push(["bad", strings.lost(files.lost)]);
  if (unreachable > 0) findings.push(["bad", strings.unreadable(unreachable)]);
  const failingWrites = failingWritesText(status, text.failingWrites);
  if (failingWrites !== undefined) findings.push(["bad", failingWrites]);
  if (files.atRisk > 0) findings.push(["warn", strings.atRisk(files.atRisk)]);
  const down = nodes.filter(({ state }) => state === "down").map(({ id }) => id);
  if (down.length > 0) findings.push(["warn", strings.down(list(down), down.length)]);
  for (const remote of remotes.filter(isFailing)) findings.push(["warn", failingRemoteText(remote, remoteStatus)]);
  // After its likely cause, and only if it adds to the findings above, whose files are under-replicated too.
  if (short > colocated + files.atRisk + files.unreadable) findings.push(["warn", strings.short(short - colocated)]);
  if (colocated > 0) findings.push(["warn", strings.colocated(colocated)]);
  for (const finding of webhookFindings(status.webhooks, text.webhookStatus)) findings.push(["warn", finding]);
  if (replicas.missing > 0) findings.push(["busy", strings.replicating(replicas.missing)]);
  const backlog = backlogFiles(status);
  if (backlog > 0) findings.push(["busy", remoteStatus.uploading(backlog)]);
  // Uploads that a new rule calls for are not in the backlog until the leader has gone through the files.
  if (!files.isExact) findings.push(["busy", strings.counting]);
  if (findings.length === 0) findings.push(["good", allIsWell(status, text)]);
  const [[tone, headline] = ["good", ""] as const, ...others] = findings;
  const older = outdatedNodes(status);
  const up = nodes.filter(({ state }) => state === "up").length;
  return {
    tone,
    headline,
    details: [
      ...others.map(([, finding]) => finding),
      ...(short > 0 && (formerVersions?.count ?? 0) > 0 ? [strings.includesVersions] : []),
      ...(replicas.unplaced > 0 ? [strings.unplaced(replicas.unplaced)] : []),
      ...(failureCost === undefined || replicas.wanted === 0
        ? []
        : [failureCostText(failureCost, status, text.failureCost, locale.value)]),
      ...(leader === null ? [strings.noLeaderDetail] : []),
      ...(nodes.length > 1 ? [strings.nodesUp(up, nodes.length)] : []),
      ...setAsideLines(nodes, text.setAside, locale.value),
      ...(older.length > 0 ? [strings.upgradePending(list(older))] : []),
    ],
  };
}

/** With one replica of each file, "fully replicated" would promise a spare copy that does not exist. */
function allIsWell(status: ClusterStatusJson, { health }: Text): string {
  const { files, formerVersions, unfinishedUploads: uploads, replicas } = status;
  if (files.total === 0) return health.empty;
  const hiddenFiles = (formerVersions?.count ?? 0) + (uploads === undefined ? 0 : uploads.count + uploads.parts);
  const hasSpares = replicas.wanted > files.total + hiddenFiles;
  return hasSpares ? health.fullyReplicated(files.total) : health.storedOnce(files.total);
}

/** Whether one node holds everything, so that leadership and the placement of replicas are of no interest. */
export function isSingleServer({ nodes, remotes = [] }: ClusterStatusJson): boolean {
  return nodes.length === 1 && remotes.length === 0;
}
