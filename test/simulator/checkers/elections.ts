import type { NodeId, Term } from "../../../node/base/ids.ts";
import type { ConfigurationHistory } from "../../../node/raft/configuration-history.ts";
import { isUpToDateWith } from "../../../node/raft/log-position.ts";
import type { Effects, LogPosition, RaftMessage } from "../../../node/raft/types.ts";
import { must } from "../violation.ts";
import type { LogView } from "./log-view.ts";

/** The nodes whose votes for a core arrived, in its term. */
export interface VotesHeard {
  readonly term: Term;
  readonly voters: Set<NodeId>;
}

/** One core, as far as it votes and is voted for. */
interface Voting {
  readonly node: NodeId;
  readonly log: LogView;
  readonly configurations: ConfigurationHistory;
  votesHeard: VotesHeard;
  readonly isRefilling: boolean;
}

/** Whom a core votes for, and who votes for it. */
export function checkVotes(
  watched: Voting,
  from: NodeId,
  message: RaftMessage,
  { messagesAfterSync, messages }: Effects,
  promised: LogPosition,
): void {
  const { node, log } = watched;
  if (message.type === "vote-response" && message.granted) {
    if (message.term > watched.votesHeard.term) watched.votesHeard = { term: message.term, voters: new Set() };
    if (message.term === watched.votesHeard.term) watched.votesHeard.voters.add(from);
  }
  if (message.type !== "vote-request") return;
  const isGranted = [...messagesAfterSync, ...messages].some(
    (sent) => sent.message.type === "vote-response" && sent.message.granted,
  );
  if (!isGranted) return;
  const hasPromised = !watched.isRefilling || isUpToDateWith(message.last, promised);
  must("NoDoubtfulVote", hasPromised, () => {
    return `${node} lost some of what it acknowledged up to ${promised.index}, and votes for ${from}, who may lack that`;
  });
  const { term = 0 as Term, index } = { term: log.termAt(log.lastIndex), index: log.lastIndex };
  const isCovered = message.last.term > term || (message.last.term === term && message.last.index >= index);
  must("ElectionRestriction", isCovered, () => {
    return `${node} with ${index} of term ${term} votes for ${from} with ${message.last.index} of term ${message.last.term}`;
  });
}

/** Whether votes of a majority arrived; of both majorities while the configuration is joint. */
export function checkElected({ node, configurations, votesHeard }: Voting, term: Term): void {
  const { voters, outgoing } = configurations.current;
  for (const group of [voters, outgoing]) {
    const votes = group.filter((voter) => voter === node || (votesHeard.term === term && votesHeard.voters.has(voter)));
    must("ElectedByMajority", group.length === 0 || 2 * votes.length > group.length, () => {
      return `${node} leads term ${term} with the votes of ${votes.join(", ")} out of ${group.join(", ")}`;
    });
  }
}
