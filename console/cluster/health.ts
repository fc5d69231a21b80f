/** Turns the cluster's status into the sentences at the top of the Cluster page. */

import { backupNeedsAttention } from "../../client/display/backup-status.ts";
import { areOneServer, failureCostText, forOneServer } from "../../client/display/failure-cost.ts";
import { shownFileCount } from "../../client/display/file-count.ts";
import { needsAttention } from "../../client/display/problem-list.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import type { HealthProblemJson } from "../../client/wire/health.ts";
import { locale } from "../state/preferences.ts";
import type { Text } from "../text/en.ts";

export interface Health {
  /** The severity of the worst problem, if there is one. */
  readonly severity: HealthProblemJson["severity"] | undefined;
  readonly headline: string;
  readonly details: readonly string[];
}

/** Counts the problems, and says what a failure would cost. */
export function healthOf(status: ClusterStatusJson, text: Text): Health {
  const { nodes, replicas, failureCost, problems } = status;
  const up = nodes.filter(({ state }) => state === "up").length;
  const costLabels = areOneServer(nodes) ? forOneServer(text.failureCost) : text.failureCost;
  return {
    severity: problems[0]?.severity,
    headline: problems.length === 0 ? allIsWell(status, text) : attentionText(status, text),
    details: [
      ...(replicas.wanted === 0 ? [] : [failureCostText(failureCost, status, costLabels, locale.value)]),
      ...(nodes.length > 1 ? [text.health.nodesUp(up, nodes.length)] : []),
    ],
  };
}

/** A lacking backup is not among the problems, because it must not change the exit code of `deposito status`. */
function attentionText(status: ClusterStatusJson, { health }: Text): string {
  const { length } = status.problems.filter(needsAttention);
  const isOnlyBackup = length === 0 && status.backup !== undefined && backupNeedsAttention(status.backup);
  return isOnlyBackup ? health.backupNeedsAttention : health.needAttention(length);
}

/** With one replica of each file, "fully replicated" would promise a spare copy that does not exist. */
function allIsWell(status: ClusterStatusJson, { health }: Text): string {
  const { files, formerVersions, unfinishedUploads: uploads, replicas } = status;
  const shown = shownFileCount(status);
  if (shown === 0) return health.empty;
  const hiddenFiles = (formerVersions?.count ?? 0) + (uploads === undefined ? 0 : uploads.count + uploads.parts);
  const hasSpares = replicas.wanted > files.total + hiddenFiles;
  return hasSpares ? health.fullyReplicated(shown) : health.storedOnce(shown);
}
