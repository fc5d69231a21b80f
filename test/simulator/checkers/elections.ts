import type { NodeId, Term } from "../../../node/base/ids.ts";
import type { ConfigurationHistory } from "../../../node/raft/configuration-history.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Effects, LogPosition, RaftMessage } from "../../../node/raft/types.ts";
import type { LogView } from "./log-view.ts";
import { assertCheck } from "./violation.ts";

/** The nodes whose votes for a core arrived, in its term. */
export interface VotesReceived {
  readonly term: Term;
  readonly voters: Set<NodeId>;
}

/** One core, as far as it votes and is voted for. */
interface VoterState {
  readonly node: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  votesReceived: VotesReceived;
  readonly hasLostAcks: boolean;
}

/** Whom a core votes for, and who votes for it. */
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
    return `${node} lost some of what it acknowledged up to ${acknowledged.index}, and votes for ${from}, who may lack that`;
  });
  const { term = 0 as Term, index } = { term: log.termAt(log.lastIndex), index: log.lastIndex };
  const isCovered = message.last.term > term || (message.last.term === term && message.last.index >= index);
  assertCheck("ElectionRestriction", isCovered, () => {
    return `${node} with ${index} of term ${term} votes for ${from} with ${message.last.index} of term ${message.last.term}`;
  });
}

/** Whether votes of a majority arrived; of both majorities while the configuration is joint. */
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
