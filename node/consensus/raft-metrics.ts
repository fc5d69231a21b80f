import type { LogIndex, NodeId } from "../base/ids.ts";
import type { Meter } from "../base/telemetry/metrics.ts";
import type { Leadership, ProgressStatus, RaftStatus, Role } from "../raft/types.ts";

const roles: readonly Role[] = ["follower", "pre-candidate", "candidate", "leader"];
const progressStates = ["probe", "replicate", "snapshot"] as const;

/** Entries of a leader's log that a follower is not known to hold. Of one that has not answered yet, that is all that the log has. */
export function lagOf(
  { matchIndex }: Pick<ProgressStatus, "matchIndex">,
  leader: { readonly last: LogIndex; readonly logEntries: number },
): number {
  return matchIndex === 0 ? leader.logEntries : leader.last - matchIndex;
}

/** Shows the core's state and, on the leader, the state of its followers. */
export function registerRaftGauges(
  { gauge, labeledGauge }: Meter,
  raft: () => RaftStatus,
  logEntries: () => number,
): void {
  gauge("deposito_raft_term", "The current term", () => raft().term);
  gauge("deposito_raft_commit_index", "The last committed log index known here", () => raft().commitIndex);
  gauge("deposito_raft_applied_index", "The last log index applied here", () => raft().applied);
  gauge("deposito_raft_last_index", "The last log index held here", () => raft().last.index);
  gauge("deposito_raft_is_leader", "1 while this node leads", () => (raft().role === "leader" ? 1 : 0));
  gauge("deposito_raft_lost_promises", "1 while this node cannot lead because its log lost entries", () =>
    raft().lostAcks ? 1 : 0,
  );
  labeledGauge("deposito_raft_role", "1 for the role this node has, 0 for the others", ["role"], () =>
    roles.map((role) => [{ role }, role === raft().role ? 1 : 0]),
  );
  // Nothing is shown on a node that does not lead: it knows nothing of them.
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
    "1 for how the leader replicates to the follower, 0 for the other ways; on the leader only",
    ["peer", "state"],
    () =>
      [...raft().progress].flatMap(([peer, { state: now }]) =>
        progressStates.map((state) => [{ peer, state }, state === now ? 1 : 0] as const),
      ),
  );
}

/** Counts elections by the changes of leadership. */
export function createElectionMetrics({ counter }: Meter) {
  const started = counter("deposito_raft_elections_started_total", "Elections in which this node stood");
  const won = counter("deposito_raft_elections_won_total", "Elections that this node won");
  const changes = counter("deposito_raft_leader_changes_total", "How often this node learned of another leader");
  const elections = { started: 0, won: 0 };
  let campaignedInTerm = 0;
  let wonInTerm = 0;
  let lastLeader: NodeId | undefined;
  return {
    elections,
    leadershipChanged({ role, term, leader }: Leadership): void {
      // An election that is won within one step never shows the role of a candidate.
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
