/** Builds the cluster status behind `GET /v1/cluster`: the facts, and the problems that follow from them. */

import { lowSpaceWarning } from "../../maintenance/disk/capacity.ts";
import { slowScrubWarning } from "../../maintenance/scrub-progress.ts";
import type { ServiceOptions } from "../options.ts";
import type { Facts } from "./facts.ts";
import { listTrouble } from "./list-trouble.ts";
import type { ProblemTracker } from "./problem-tracker.ts";
import { findProblems } from "./problems/table.ts";
import type { ClusterStatus } from "./types.ts";

export function clusterStatus(options: ServiceOptions, facts: Facts, tracker: ProblemTracker): ClusterStatus {
  return { ...facts, problems: tracker.date(findProblems(facts), facts.nowMs), trouble: troubleOf(options, facts) };
}

function troubleOf(options: ServiceOptions, { quorums, peerList, lowSpace, slowScrub }: Facts): string | undefined {
  const { limits } = options;
  return (
    ownTrouble(options) ??
    reportedTrouble(options) ??
    listTrouble(quorums.members, peerList) ??
    lowSpaceWarning(lowSpace, limits) ??
    (slowScrub && slowScrubWarning(slowScrub))
  );
}

/** MinIO's writes are in the gossiped text, and the path of an unused disk is only for operators. */
function ownTrouble({ self, gossip }: ServiceOptions): string | undefined {
  const alerts = gossip.of(self)?.status.alerts;
  return alerts?.find(({ code }) => code !== "minio-still-writes" && code !== "disk-unused")?.message;
}

function reportedTrouble({ replication, gossip }: ServiceOptions): string | undefined {
  const reports = replication.members().map(({ id }) => ({ id, trouble: gossip.of(id)?.status.trouble }));
  const first = reports.find(({ trouble }) => trouble !== undefined)?.trouble;
  const ids = reports.filter(({ trouble }) => trouble === first).map(({ id }) => id);
  return first && `${ids.join(", ")}: ${first}`;
}
