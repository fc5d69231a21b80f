/**
 * Decides how a start recovers the Raft log. `log-recovery.ts` gathers the facts and carries out the plan; this file
 * touches no disk. The plan has two steps, and each copy or new log takes the next generation.
 *
 *   1  the log is damaged, and the spare can replace it    → the spare is copied, and step 2 judges that copy
 *
 *   2  the log cannot be opened                            → an empty log starts after the last applied entry
 *      it lacks or contradicts the last applied entry      → likewise (a snapshot was installed, but the log not yet reset)
 *      it is damaged                                       → its valid prefix is copied
 *      otherwise                                           → it is used as it is
 *
 * A log that lacks or contradicts the acknowledged entry counts as damaged. If the recovered log ends before the
 * acknowledged position, that position is kept and still binds the node: see `raft/lost-acks.ts`. A damaged log is never
 * repaired in place, because LevelDB would have to read the damaged blocks to delete them.
 */

import { type LogIndex, logIndex, type Term, term } from "../../base/ids.ts";
import { isUpToDateWith } from "../../raft/log-position.ts";
import type { HardState, LogPosition } from "../../raft/types.ts";
import { type ChainedPosition, newLogBase } from "./entry-codec.ts";
import type { AckedEntry, StoredHardState } from "./hard-state-slot.ts";
import type { LogContent } from "./log-generations.ts";
import { ackedPosition, toAckedEntry } from "./log-store.ts";
import { positionIn, type SpareLogContent } from "./spare-log-format.ts";

type LogState = Pick<StoredHardState, "term" | "votedFor" | "commitIndex" | "logGeneration" | "lost" | "promised">;
type LogOutline = Pick<LogContent, "base" | "last" | "termRuns" | "damage">;

export interface RecoveryFacts {
  readonly hardState: LogState;
  /** The verified log, or the reason why it cannot be opened. */
  readonly log: LogOutline | string;
  /** The spare's content; undefined if the spare or its base is missing. */
  readonly spare: SpareLogContent | undefined;
  /** The last of the spare's entries after the hard state's position. A damaged spare can still show it. */
  readonly ackedInSpare: ChainedPosition | undefined;
  /** The catalog's last applied entry; undefined if there is no catalog. */
  readonly applied: LogPosition | undefined;
}

export type Replacement =
  | { readonly type: "valid-prefix"; readonly generation: number }
  | { readonly type: "empty"; readonly generation: number; readonly base: ChainedPosition };

export interface RecoveryPlan {
  /** What is wrong with the log; undefined if nothing is. */
  readonly finding: string | undefined;
  /** Step 1; undefined if the spare is not copied. */
  readonly spareCopy: { readonly generation: number; readonly content: SpareLogContent } | undefined;
  /** Step 2; undefined if the log, or the spare's copy, is used as it is. */
  readonly replacement: Replacement | undefined;
  /** Written after both steps. This write switches to the new generation. */
  readonly hardState: LogState & HardState & { readonly commitIndex: LogIndex };
  /** The position that binds the node in Raft. */
  readonly promised: LogPosition;
  /** Whether the log was damaged, and no acknowledged entry is known to be lost. */
  readonly isRepair: boolean;
}

/** Stands in for an acknowledged index that is unknown and could be any value. */
const maxIndex = logIndex(Number.MAX_SAFE_INTEGER);
const beforeFirstEntry: LogPosition = { index: logIndex(0), term: term(0) };

export function planRecovery(facts: RecoveryFacts): RecoveryPlan {
  const { hardState: stored, applied } = facts;
  const spare = replacingSpare(facts);
  const finding = findDamage(facts, spare);
  const spareCopy =
    finding !== undefined && spare !== undefined ? { generation: stored.logGeneration + 1, content: spare } : undefined;

  const log = spareCopy === undefined ? facts.log : outlineOf(spareCopy.content);
  const generation = spareCopy?.generation ?? stored.logGeneration;
  const { replacement, last } = planReplacement(log, applied, generation + 1);
  const hadAckedEntry = typeof log !== "string" && log.damage === undefined;

  // The spare's entries after the stored position may have been acknowledged, and bind the node even if they are unusable.
  const acked = facts.ackedInSpare ?? stored.promised;
  const ackedAt = ackedPosition({ promised: acked, term: stored.term });
  const coversAcks = hadAckedEntry || isUpToDateWith(last, ackedAt);
  // The log can have more entries than that. The node may acknowledge them from here on, so the position must cover them.
  const promised = coversAcks ? last : { ...acked, term: ackedAt.term };
  const vote = voteAfter(stored, term(Math.max(last.term, promised.term)));
  // The commit index applies only to entries that the acknowledged chain hash covers. Without a match, the log may hold
  // different entries.
  const commitIndex = hadAckedEntry ? Math.min(stored.commitIndex ?? 0, stored.promised.index, last.index) : 0;
  const isAckUnknown = stored.lost === "claim";
  return {
    finding,
    spareCopy,
    replacement,
    hardState: {
      ...vote,
      commitIndex: logIndex(commitIndex),
      logGeneration: replacement?.generation ?? generation,
      lost: isAckUnknown ? "claim" : "nothing",
      promised: toAckedEntry(promised),
    },
    promised: isAckUnknown ? { term: vote.term, index: maxIndex } : coversAcks ? last : ackedAt,
    isRepair: finding !== undefined && coversAcks,
  };
}

/** The spare's content, if it can replace the log: it has every acknowledged entry that the catalog lacks. */
export function replacingSpare({
  spare,
  hardState,
  applied,
}: Pick<RecoveryFacts, "spare" | "hardState" | "applied">): SpareLogContent | undefined {
  if (spare === undefined || applied === undefined || applied.index < spare.base.index) return undefined;
  return covers(spare, hardState.promised) ? spare : undefined;
}

/** Whether the acknowledged entry is in the spare, or before the spare's base and so in the catalog. */
function covers(spare: SpareLogContent, acked: AckedEntry): boolean {
  const isBeforeBase = acked.index < spare.base.index && (acked.term ?? Number.POSITIVE_INFINITY) <= spare.base.term;
  return isBeforeBase || positionIn(spare, acked.index)?.chain === acked.chain;
}

function findDamage({ log, hardState }: RecoveryFacts, spare: SpareLogContent | undefined): string | undefined {
  if (typeof log === "string") return log;
  if (log.damage !== undefined) return log.damage;
  // A damaged hard state may show too low a position, and then only the spare can show that the log has lost its end.
  const spareEnd = spare?.entries.at(-1)?.at.index ?? 0;
  return hardState.lost === "claim" && log.last.index < spareEnd ? "the log ends before its spare" : undefined;
}

/** The log that a copy of the spare will be. `copySpare` fails if the copy reads back otherwise. */
function outlineOf({ base, entries }: SpareLogContent): LogOutline {
  const termRuns = entries.flatMap(({ at }, nth) => (at.term === entries[nth - 1]?.at.term ? [] : at));
  return { base, last: entries.at(-1)?.at ?? base, termRuns, damage: undefined };
}

/** Step 2, and the position at which the log ends after it. */
function planReplacement(
  log: LogOutline | string,
  applied: LogPosition | undefined,
  generation: number,
): { readonly replacement: Replacement | undefined; readonly last: ChainedPosition } {
  if (typeof log === "string" || !continuesCatalog(log, applied)) {
    const base = newLogBase(applied ?? beforeFirstEntry);
    return { replacement: { type: "empty", generation, base }, last: base };
  }
  return { replacement: log.damage === undefined ? undefined : { type: "valid-prefix", generation }, last: log.last };
}

/** A catalog that is missing, or behind the log's base, says nothing against the log. */
function continuesCatalog(log: LogOutline, applied: LogPosition | undefined): boolean {
  return applied === undefined || applied.index < log.base.index || termAt(log, applied.index) === applied.term;
}

/** Returns the term at `index`, or undefined if the log ends before it. */
function termAt(log: LogOutline, index: LogIndex): Term | undefined {
  if (index > log.last.index) return undefined;
  if (index === log.base.index) return log.base.term;
  return log.termRuns.findLast((run) => run.index <= index)?.term;
}

/** Every vote is in both slots before it is sent. Only an entry's term can be newer than a surviving slot. */
function voteAfter(stored: LogState, entryTerm: Term): HardState {
  if (entryTerm > stored.term) return { term: entryTerm, votedFor: undefined };
  return { term: stored.term, votedFor: stored.votedFor };
}
