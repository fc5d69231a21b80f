import { InvariantError } from "../../../node/base/invariant.ts";

/** All that is checked. `Invariant`: the production code's own; `NoBug`: any other exception that was not expected. */
export type CheckName =
  | "AckAfterSync"
  | "AddBeforeDrop"
  | "Answered"
  | "AppliedGrows"
  | "ApplyAfterSync"
  | "Codec"
  | "CommitGrows"
  | "CommitOwnTerm"
  | "CommittedStays"
  | "ConfigurationKept"
  | "Contract"
  | "DecidedOnce"
  | "DurableMajority"
  | "ElectedByMajority"
  | "ElectionRestriction"
  | "ElectionSafety"
  | "EnoughCopies"
  | "EqualCatalogs"
  | "FoundAgain"
  | "Invariant"
  | "KnownLevel"
  | "HistoryStays"
  | "LastCopy"
  | "LeaderAppendOnly"
  | "LeaderCompleteness"
  | "Linearizable"
  | "LinearizableReads"
  | "Liveness"
  | "LocksHold"
  | "LogMatching"
  | "LostIsLost"
  | "LostStaysOut"
  | "MonotonicReads"
  | "Network"
  | "NoBug"
  | "NoDoubtfulLeader"
  | "NoDoubtfulVote"
  | "NoGaps"
  | "NothingLost"
  | "OneConfigurationAtATime"
  | "OneOwner"
  | "OneVotePerTerm"
  | "OnlyConflictsTruncate"
  | "OnlySyncedReplicas"
  | "Oracle"
  | "Private"
  | "PromisesSurvive"
  | "Published"
  | "ReadPositions"
  | "Renamed"
  | "RestoredFiles"
  | "SafeIsSafe"
  | "SoleWinner"
  | "StateMachineSafety"
  | "TermGrows"
  | "Uploads"
  | "VersionsFreed"
  | "VersionsKept"
  | "VoteAfterSync"
  | "WholeStaysIn";

/** Something that must never be, whatever happens to the nodes: the run ends with it. */
export class Violation extends Error {
  override readonly name = "Violation";
  /** Which of the checks found it. */
  readonly check: CheckName;

  constructor(check: CheckName, message: string, options?: ErrorOptions) {
    super(`${check}: ${message}`, options);
    this.check = check;
  }
}

/** What a bug is as a violation. */
export function violationOf(where: string, error: unknown): Violation {
  if (error instanceof Violation) return error;
  const check = error instanceof InvariantError ? "Invariant" : "NoBug";
  return new Violation(check, `${where}: ${String(error)}`, { cause: error });
}

/** @throws {Violation} unless `condition` holds; the words are only made then. */
export function assertCheck(check: CheckName, condition: unknown, describe: () => string): asserts condition {
  if (!condition) throw new Violation(check, describe());
}
