/** Builds the cluster status behind `GET /v1/cluster`: the facts, and the problems that follow from them. */

import { noNodeTotals } from "../../catalog/tables/totals.ts";
import { lowSpaceWarning } from "../../maintenance/disk/capacity.ts";
import { slowScrubWarning } from "../../maintenance/scrub-progress.ts";
import type { Facts } from "../health/facts.ts";
import type { ProblemTracker } from "../health/problem-tracker.ts";
import { findProblems } from "../health/problems/table.ts";
import type { ServiceOptions } from "../options.ts";
import type { ClusterStatus } from "../types.ts";
import { listTrouble } from "./list-trouble.ts";

export function clusterStatus(options: ServiceOptions, facts: Facts, tracker: ProblemTracker): ClusterStatus {
  return { ...facts, problems: tracker.date(findProblems(facts), facts.nowMs), trouble: troubleOf(options, facts) };
}

function troubleOf(options: ServiceOptions, { totals, failureCost }: Facts): string | undefined {
  const { replication, gossip, limits, peerAddressOf = ({ peer }) => peer } = options;
  const members = replication.members();
  const disks = members.flatMap(({ id }) => {
    const status = gossip.of(id)?.status;
    return status === undefined ? [] : [{ id, freeBytes: status.freeBytes, usedBytes: status.bytes }];
  });
  const held = members.map(({ id }) => ({ id, ...(totals.nodes.get(id) ?? noNodeTotals) }));
  return (
    ownTrouble(options) ??
    reportedTrouble(options) ??
    listTrouble(members, { gossipOf: (node) => gossip.of(node), peerAddressOf }, failureCost) ??
    lowSpaceWarning(disks, limits) ??
    slowScrubWarning(held, options.repair)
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
