/** Gathers the `Facts` from this node's catalog and the statuses that its peers have gossiped. */

import type { NodeId } from "../../base/ids.ts";
import type { CatalogTotals, CatalogView, MemberRecord } from "../../catalog/model/types.ts";
import { isStaying, seatOf } from "../../catalog/placement/members.ts";
import { readRemoteScanDue, readRemoteTotals } from "../../catalog/remotes/read-remotes.ts";
import { readMeta } from "../../catalog/tables/meta.ts";
import { readLevel } from "../../catalog/tables/read-rows.ts";
import { readStoreSettings } from "../../catalog/tables/store-settings.ts";
import { currentFileTotals, noNodeTotals } from "../../catalog/tables/totals.ts";
import { lagOf } from "../../consensus/raft-metrics.ts";
import { findLowSpace } from "../../maintenance/disk/capacity.ts";
import { type ClusterView, reachabilityOf, reachabilityOfRemote } from "../../maintenance/health/file-state.ts";
import { currentKeys } from "../../maintenance/health/key-state.ts";
import { currentRemotes, type RemoteView } from "../../maintenance/health/remote-state.ts";
import type { RiskCounter } from "../../maintenance/health/risk-counter.ts";
import { findSlowScrub } from "../../maintenance/scrub-progress.ts";
import type { NodeStatus } from "../../peers/streams/node-status.ts";
import type { Configuration } from "../../raft/types.ts";
import { currentNodes } from "../file-health/file-health.ts";
import type { ServiceOptions } from "../options.ts";
import { type NodeChoiceOptions, writableNodes } from "../placement/choose-nodes.ts";
import { findShortages, recentRefusals } from "../placement/refused-deposits.ts";
import { remoteStatus } from "../remotes/remote-status.ts";
import type { Facts, FollowerProgress, Membership, NodeCondition, NodeState, ReplicaTotals } from "./facts.ts";
import { failureCostOf } from "./failure-cost.ts";
import type { Quorums } from "./forecast.ts";
import { peerListFacts } from "./peer-list.ts";

/** Uses only local state and contacts no other node, so it also works without a majority. */
export function gatherFacts(
  options: ServiceOptions,
  riskCounter: Pick<RiskCounter, "read" | "filesAtStake" | "uploads" | "folderMarkers" | "unreadable">,
  fetched: Pick<Facts, "webhooks" | "writableBuckets" | "translatedPolicies" | "unconfirmedOptOuts" | "allowances">,
  listed: Facts["listed"],
): Facts {
  const { self, replication, gossip, limits, clock, peerAddressOf = ({ peer }) => peer } = options;
  const { leader, term, commitIndex } = replication.raft();
  const quorums = currentQuorums(options);
  const { members, configuration } = quorums;
  const leaderStatus = leader === undefined ? undefined : gossip.of(leader)?.status;
  const totals = replication.totals();
  const remotes = currentRemotes(replication, gossip).map((remote) =>
    remoteStatus(replication.catalog, remote, clock.wallMs()),
  );
  const risk = riskCounter.read();
  const uploads = riskCounter.uploads();
  const failureCost = failureCostOf(quorums, remotes, riskCounter, peerAddressOf);
  const refusals = recentRefusals(options);
  const wasShort = listed.some(({ code }) => code === "uploads-refused");
  return {
    self,
    nowMs: clock.wallMs(),
    limits,
    cluster: readMeta(replication.catalog).clusterName,
    leader,
    term,
    commitIndex,
    level: readLevel(replication.catalog),
    nodes: members.map((member) => {
      const report = gossip.of(member.id);
      const state = quorums.up.includes(member.id) ? "up" : report === undefined ? "unknown" : "down";
      return {
        member,
        membership: membershipOf(member, configuration),
        state,
        condition: conditionOf(member, state),
        replicas: totals.nodes.get(member.id) ?? noNodeTotals,
        status: report?.status,
        progress: progressOf(member.id, leaderStatus),
        lastSeenWallMs: report?.lastSeenWallMs,
      };
    }),
    totals,
    files: currentFileTotals(totals).files - (uploads === undefined ? 0 : uploads.uploads + uploads.parts),
    folderMarkers: riskCounter.folderMarkers(),
    uploads,
    settings: readStoreSettings(replication.catalog),
    replicas: replicaTotals(totals, currentNodes(options), replication.catalog, remotes),
    // Until that scan ends, some files lack a remote replica that no total includes.
    risk: { ...risk, isExact: risk.isExact && readRemoteScanDue(replication.catalog) === undefined },
    unreadable: riskCounter.unreadable(),
    keys: currentKeys(replication, gossip),
    quorums,
    failureCost,
    peerList: peerListFacts(members, { gossipOf: (node) => gossip.of(node), peerAddressOf }, failureCost),
    ...diskFacts(options, totals),
    remotes,
    refusals,
    shortages: findShortages(options, refusals, fetched.allowances.restrictedClients, wasShort),
    listed,
    ...fetched,
  };
}

export function currentQuorums(options: NodeChoiceOptions & Pick<ServiceOptions, "defaultReplicas">): Quorums {
  const { self, replication, gossip, defaultReplicas } = options;
  const members = replication.members();
  const up = members.map(({ id }) => id).filter((node) => node === self || gossip.of(node)?.alive === true);
  const { leader } = replication.raft();
  const leaderStatus = leader === undefined ? undefined : gossip.of(leader)?.status;
  return {
    members,
    configuration: replication.configuration(),
    defaultReplicas,
    up,
    fetching: up.filter((node) => progressOf(node, leaderStatus)?.state === "snapshot"),
    writable: writableNodes(options),
    keyHolders: currentKeys(replication, gossip).at(-1)?.openedBy,
  };
}

function diskFacts(
  { replication, gossip, limits, repair }: ServiceOptions,
  totals: CatalogTotals,
): Pick<Facts, "lowSpace" | "slowScrub"> {
  const members = replication.members();
  const disks = members.flatMap(({ id }) => {
    const status = gossip.of(id)?.status;
    return status === undefined ? [] : [{ id, freeBytes: status.freeBytes, usedBytes: status.bytes }];
  });
  const held = members.map(({ id }) => ({ id, ...(totals.nodes.get(id) ?? noNodeTotals) }));
  return { lowSpace: findLowSpace(disks, limits), slowScrub: findSlowScrub(held, repair) };
}

function progressOf(node: NodeId, leader: NodeStatus | undefined): FollowerProgress | undefined {
  const reported = leader?.consensus.followers.find((follower) => follower.node === node);
  if (leader === undefined || reported === undefined) return undefined;
  const { matchIndex, state, isActive } = reported;
  return {
    matchIndex,
    state,
    isActive,
    lagEntries: lagOf(reported, { last: leader.match, logEntries: leader.consensus.log.entries }),
  };
}

function conditionOf({ state, away }: MemberRecord, liveness: NodeState): NodeCondition {
  if (state !== "member") return state;
  return away ? "away" : liveness;
}

function replicaTotals(
  totals: CatalogTotals,
  nodes: ClusterView,
  catalog: CatalogView,
  remotes: readonly RemoteView[],
): ReplicaTotals {
  const absent = nodes.members.filter(({ id }) => reachabilityOf(nodes, id) !== "here");
  const onRemotes = remotes
    .filter((remote) => reachabilityOfRemote(remote) !== "here")
    .filter(({ record }) => !record.isBackup)
    .reduce((sum, { record }) => sum + readRemoteTotals(catalog, record.id).presentFiles, 0);
  const away = absent.reduce((sum, { id }) => sum + (totals.nodes.get(id)?.present ?? 0), onRemotes);
  const { wanted, present, missing, damaged, unplaced } = totals;
  return { wanted, present: present - away, missing, damaged, away, unplaced };
}

/** Returns the member's current role: voter, learner or leaving. */
export function membershipOf(member: MemberRecord, configuration: Configuration): Membership {
  if (!isStaying(member)) return "leaving";
  return seatOf(member.id, configuration) === "voter" ? "voter" : "learner";
}
