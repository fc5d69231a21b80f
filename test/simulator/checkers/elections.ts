/** Checks the votes that a consensus core grants, and that each leader was elected by a majority. */

import type { NodeId, Term } from "../../../node/base/ids.ts";
import type { ConfigurationHistory } from "../../../node/raft/configuration-history.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Effects, LogPosition, RaftMessage } from "../../../node/raft/types.ts";
import type { LogView } from "./log-view.ts";
import { assertCheck } from "./violation.ts";

/** The nodes whose votes a core has received in one term. */
export interface VotesReceived {
  readonly term: Term;
  readonly voters: Set<NodeId>;
}

/** The part of a core's state that matters for elections. */
interface VoterState {
  readonly node: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  votesReceived: VotesReceived;
  readonly hasLostAcks: boolean;
}

/** Records the votes that a core receives, and checks those that it grants. */
export function checkVotes(
  voterState: VoterState,
  from: NodeId,
  message: RaftMessage,
  { messagesAfterSync, messages }: Effects,
  acknowledged: LogPosition,
): void {
  const { node, log } = voterState;
  if (message.type === "vote-response" && message.granted) {
    if (message.term > voterState.votesReceived.term)
      voterState.votesReceived = { term: message.term, voters: new Set() };
    if (message.term === voterState.votesReceived.term) voterState.votesReceived.voters.add(from);
  }
  if (message.type !== "vote-request") return;
  const isGranted = [...messagesAfterSync, ...messages].some(
    (sent) => sent.message.type === "vote-response" && sent.message.granted,
  );
  if (!isGranted) return;
  const coversAcks = !voterState.hasLostAcks || isUpToDateWith(message.last, acknowledged);
  assertCheck("NoDoubtfulVote", coversAcks, () => {
    return `${node} lost entries that it acknowledged up to ${acknowledged.index}, but votes for ${from}, which may lack them`;
  });
  const { term = 0 as Term, index } = { term: log.termAt(log.lastIndex), index: log.lastIndex };
  const isCovered = message.last.term > term || (message.last.term === term && message.last.index >= index);
  assertCheck("ElectionRestriction", isCovered, () => {
    return `${node} with ${index} of term ${term} votes for ${from} with ${message.last.index} of term ${message.last.term}`;
  });
}

/** A leader must have received votes from a majority, and from both majorities of a joint configuration. */
export function checkElected({ node, configurations, votesReceived }: VoterState, term: Term): void {
  const { voters, outgoing } = configurations.current;
  for (const voterSet of [voters, outgoing]) {
    const votes = voterSet.filter(
      (voter) => voter === node || (votesReceived.term === term && votesReceived.voters.has(voter)),
    );
    assertCheck("ElectedByMajority", voterSet.length === 0 || 2 * votes.length > voterSet.length, () => {
      return `${node} leads term ${term} with the votes of ${votes.join(", ")} out of ${voterSet.join(", ")}`;
    });
  }
}
