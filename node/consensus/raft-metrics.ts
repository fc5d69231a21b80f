/** Metrics for the Raft core: term, role, log indexes, elections, and each follower's replication lag. */

import type { LogIndex, NodeId } from "../base/ids.ts";
import type { Meter } from "../base/telemetry/metrics.ts";
import type { Leadership, ProgressStatus, RaftStatus, Role } from "../raft/types.ts";

const roles: readonly Role[] = ["follower", "pre-candidate", "candidate", "leader"];
const progressStates = ["probe", "replicate", "snapshot"] as const;

/**
 * How many of the leader's entries a follower is not known to have. For a follower that has not responded yet, this is
 * the whole log.
 */
export function lagOf(
  { matchIndex }: Pick<ProgressStatus, "matchIndex">,
  leader: { readonly last: LogIndex; readonly logEntries: number },
): number {
  return matchIndex === 0 ? leader.logEntries : leader.last - matchIndex;
}

/** Registers gauges for the core's state and, on the leader, for its followers. */
export function registerRaftGauges(
  { gauge, labeledGauge }: Meter,
  raft: () => RaftStatus,
  logEntries: () => number,
): void {
  gauge("deposito_raft_term", "The current term", () => raft().term);
  gauge(
    "deposito_raft_commit_index",
    "The highest log index that this node knows to be committed",
    () => raft().commitIndex,
  );
  gauge("deposito_raft_applied_index", "The last log index applied on this node", () => raft().applied);
  gauge("deposito_raft_last_index", "The last index in the log of this node", () => raft().last.index);
  gauge("deposito_raft_is_leader", "1 while this node leads", () => (raft().role === "leader" ? 1 : 0));
  gauge("deposito_raft_lost_promises", "1 while this node cannot lead because its log lost entries", () =>
    raft().lostAcks ? 1 : 0,
  );
  labeledGauge("deposito_raft_role", "1 for the role this node has, 0 for the others", ["role"], () =>
    roles.map((role) => [{ role }, role === raft().role ? 1 : 0]),
  );
  // Only the leader tracks followers, so the per-peer gauges are empty on other nodes.
  labeledGauge(
    "deposito_raft_peer_match_index",
    "The last log index that the follower is known to hold; on the leader only",
    ["peer"],
    () => Array.from(raft().progress, ([peer, { matchIndex }]) => [{ peer }, matchIndex]),
  );
  labeledGauge(
    "deposito_raft_peer_lag_entries",
    "Entries of the leader's log that the follower is not known to hold; on the leader only",
    ["peer"],
    () => {
      const leader = { last: raft().last.index, logEntries: logEntries() };
      return Array.from(raft().progress, ([peer, progress]) => [{ peer }, lagOf(progress, leader)]);
    },
  );
  labeledGauge(
    "deposito_raft_peer_state",
    "1 for the current replication state of the follower, 0 for the other states; on the leader only",
    ["peer", "state"],
    () =>
      [...raft().progress].flatMap(([peer, { state: now }]) =>
        progressStates.map((state) => [{ peer, state }, state === now ? 1 : 0] as const),
      ),
  );
}

/** Registers election counters, which are derived from leadership changes. */
export function createElectionMetrics({ counter }: Meter) {
  const started = counter("deposito_raft_elections_started_total", "Elections in which this node was a candidate");
  const won = counter("deposito_raft_elections_won_total", "Elections that this node won");
  const changes = counter("deposito_raft_leader_changes_total", "Leader changes seen by this node");
  const elections = { started: 0, won: 0 };
  let campaignedInTerm = 0;
  let wonInTerm = 0;
  let lastLeader: NodeId | undefined;
  return {
    elections,
    leadershipChanged({ role, term, leader }: Leadership): void {
      // A node that wins an election within one step never reports the candidate role.
      if ((role === "candidate" || role === "leader") && term !== campaignedInTerm) {
        campaignedInTerm = term;
        elections.started += 1;
        started.inc();
      }
      if (role === "leader" && term !== wonInTerm) {
        wonInTerm = term;
        elections.won += 1;
        won.inc();
      }
      if (leader === undefined || leader === lastLeader) return;
      lastLeader = leader;
      changes.inc();
    },
  };
}
