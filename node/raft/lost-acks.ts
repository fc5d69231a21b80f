/**
 * Keeps Raft elections safe when a node's disk has lost the tail of its log, including entries that the node had
 * acknowledged.
 *
 * Raft's safety rests on one comparison (§5.4.1): a node votes only for a candidate whose log ends no earlier, by
 * (term, index), than its own. So a voter that helped to commit an entry never helps to elect a leader that lacks it.
 * Lost entries would break this, because the voter's log would be shorter than what it acknowledged. Each node
 * therefore stores, outside the log, the last position that it may have acknowledged. Until its log reaches that
 * position again, it compares candidates with both:
 *
 *     acknowledged (term 4, index 90) ─┐
 *     log of this voter     ▓▓▓▓▓▓▓▓▓░░│        a candidate that ends at (4, 90), or anywhere in term 5: gets the vote
 *                                   └ (4, 71)   one that ends at (4, 89), or in term 3: no vote, even for this node
 *
 * Why this is sufficient. Let e be an entry of term t at index i whose commit counted this node.
 *
 *  - When the node acknowledged e, its log held e, and no later leader removed e (LeaderCompleteness). So the stored
 *    position, which is the end of the lost log, is not before (t, i).
 *  - A candidate whose log ends at (u, j), not before (t, i), holds e. If u = t, one leader created both e and the
 *    candidate's last entry; that leader's log only grew, and the candidate holds it up to j (LogMatching). If u > t,
 *    the candidate holds the log of a leader that held e.
 *  - By the same argument, the node holds e again as soon as its synced log ends at or after the stored position. From
 *    then on it is an ordinary voter. Neither argument requires the last entry to be committed.
 *
 * In all other respects such a node is normal, and counts for commits and reads: it holds whatever it newly
 * acknowledges, and its votes are stored in both slots of the hard state. If the leader assumes that the node still has
 * the lost entries, the next message that refers to them exposes the mismatch, because it includes their term.
 *
 * If the stored position is itself damaged, the node knows only that its term was not later than the current term. It
 * then assumes the current term and the highest possible index. The leader of that term can give a tighter bound,
 * because no node can have acknowledged more than the leader's log contains. Each read response carries the leader's
 * last index, and a response always postdates its request. Every node issues a read at startup.
 */
import { type LogIndex, logIndex } from "../base/ids.ts";
import { isUpToDateWith } from "./log-position.ts";
import type { RaftState } from "./state.ts";
import type { LogPosition } from "./types.ts";

/** Whether a log that ends at `last` covers all that this node holds or has acknowledged, as a vote requires. */
export function isCandidateUpToDate({ log, lostAck }: RaftState, last: LogPosition): boolean {
  return log.isAtOrBehind(last) && (lostAck === undefined || isUpToDateWith(last, lostAck));
}

/**
 * Lowers the lost position to the end of the current leader's log. `lastIndex` must come from the response to a request
 * that was sent after this node started.
 */
export function capLostAck(state: RaftState, lastIndex: LogIndex): void {
  const { lostAck, term } = state;
  if (lostAck?.term === term) state.lostAck = { term, index: logIndex(Math.min(lostAck.index, lastIndex)) };
}

/** Clears the lost position once the synced log reaches it again. Called once per step. */
export function clearLostAckIfRestored(state: RaftState): void {
  const { log, lostAck } = state;
  if (lostAck !== undefined && isUpToDateWith(log.positionAt(log.persisted), lostAck)) state.lostAck = undefined;
}
