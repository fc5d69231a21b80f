/**
 * What a node promised and may not hold any more, because its disk lost the end of its log.
 *
 * Raft is safe because of one comparison (§5.4.1): a vote goes only to a candidate whose log ends no earlier, by (term, index),
 * than the voter's own. So a voter that helped to commit an entry never helps to elect a leader that lacks it. A disk that
 * loses entries would make the voter's log look shorter than what it once acknowledged. Therefore the last position that it
 * may ever have acknowledged is kept outside the log, and the node compares with that as well, until its log reaches it:
 *
 *     promised (term 4, index 90) ─┐
 *     log of this voter ▓▓▓▓▓▓▓▓▓░░│        a candidate that ends at (4, 90), or with any entry of term 5: a vote
 *                               └ (4, 71)   one that ends at (4, 89), or in term 3 wherever: none; itself included
 *
 * Why that is enough. Let e be an entry of term t at index i that was committed by counting this node.
 *
 *  - When the node acknowledged e its log held e, and no later leader took e away (LeaderCompleteness). So the end of the log
 *    that it lost, which is what was kept, is not before (t, i).
 *  - A candidate that ends at (u, j), not before (t, i), holds e: if u is t, its last entry and e were made by one leader, whose
 *    log only grew, and it holds that log up to j (LogMatching); if u is later, it holds the log of a leader that held e.
 *  - For the same reason the node holds e again as soon as its own synced log ends at or after what it promised. From then on it
 *    is a voter like any other. Neither needs the entry it ends with to be committed.
 *
 * Nothing else is special about such a node. What it acknowledges it holds, and the votes it gave stand in both slots of the
 * hard state, so it counts for commits and reads. That the leader believes in entries that are gone shows with the next thing
 * it says of them, for that names their term.
 *
 * Where the record itself was damaged, it is only known to be of no later term than the node's own, so that one is taken, and an
 * index beyond all. The leader of that very term knows better: no node can have acknowledged more of its log than there is. It
 * says where that ends with each read that it answers, and no read is answered by what was said before it was asked. Every node
 * reads when it starts.
 */
import { type LogIndex, logIndex } from "../base/ids.ts";
import { isUpToDateWith } from "./log-position.ts";
import type { RaftState } from "./state.ts";
import type { LogPosition } from "./types.ts";

/** Whether a log that ends at `last` has all that this node holds or promised, so that it may get the node's vote. */
export function isCandidateUpToDate({ log, lostAck }: RaftState, last: LogPosition): boolean {
  return log.isAtOrBehind(last) && (lostAck === undefined || isUpToDateWith(last, lostAck));
}

/** The leader of the current term, asked since this node started, says that its log ends at `lastIndex`. */
export function capLostAck(state: RaftState, lastIndex: LogIndex): void {
  const { lostAck, term } = state;
  if (lostAck?.term === term) state.lostAck = { term, index: logIndex(Math.min(lostAck.index, lastIndex)) };
}

/** Once per step: is all that was promised on this node's disk again? */
export function clearLostAckIfRestored(state: RaftState): void {
  const { log, lostAck } = state;
  if (lostAck !== undefined && isUpToDateWith(log.positionAt(log.persisted), lostAck)) state.lostAck = undefined;
}
