/** The names of the simulator's checks, and the error that a failed check throws. */

import { InvariantError } from "../../../node/base/invariant.ts";

/** `Invariant` is a failed invariant in the production code. `NoBug` is any other unexpected exception. */
export type CheckName =
  | "AckAfterSync"
  | "AddBeforeDrop"
  | "AdviceHelps"
  | "AllIsWell"
  | "Answered"
  | "AppliedGrows"
  | "ApplyAfterSync"
  | "BackupsComplete"
  | "BucketTotals"
  | "CheckIsTrue"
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
  | "ErasedIsGone"
  | "EventsDelivered"
  | "EventsOrdered"
  | "EventsReal"
  | "ForecastHolds"
  | "FoundAgain"
  | "HealsItself"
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
  | "MayStop"
  | "MonotonicReads"
  | "Network"
  | "NewerFilesStay"
  | "NoBug"
  | "NoDoubtfulLeader"
  | "NoDoubtfulVote"
  | "NoGaps"
  | "NoPlaintext"
  | "NoSurplus"
  | "NothingLost"
  | "OneConfigurationAtATime"
  | "OneOwner"
  | "OneVotePerTerm"
  | "OnlyConflictsTruncate"
  | "OnlyOwnerWrites"
  | "OnlySyncedReplicas"
  | "OnlyVerifiedObjects"
  | "Oracle"
  | "PointsCounted"
  | "PointsExact"
  | "PointsKept"
  | "PointsRestore"
  | "Private"
  | "ProblemsEnd"
  | "PromisesSurvive"
  | "Published"
  | "ReadPointsStay"
  | "ReadPositions"
  | "RefusedFileAlone"
  | "RemoteDelaysNothing"
  | "RemoteLearnsNothing"
  | "RemoteObjectsStay"
  | "Renamed"
  | "RestoredFiles"
  | "RestoredSendsNothing"
  | "SafeIsSafe"
  | "SoleWinner"
  | "StateMachineSafety"
  | "StatusIsTrue"
  | "TermGrows"
  | "TrashStays"
  | "Uploads"
  | "VersionsFreed"
  | "VersionsKept"
  | "VoteAfterSync"
  | "WayBack"
  | "WholeStaysIn";

/** A failed check. It ends the run. */
export class Violation extends Error {
  override readonly name = "Violation";
  readonly check: CheckName;

  constructor(check: CheckName, message: string, options?: ErrorOptions) {
    super(`${check}: ${message}`, options);
    this.check = check;
  }
}

/** Runs a check inside a node's call, into which no violation may be thrown. */
export function guard(world: { fail(violation: Violation): void }, check: () => void): void {
  try {
    check();
  } catch (error) {
    if (!(error instanceof Violation)) throw error;
    world.fail(error);
  }
}

/** Converts an unexpected error into a violation. */
export function violationOf(where: string, error: unknown): Violation {
  if (error instanceof Violation) return error;
  const check = error instanceof InvariantError ? "Invariant" : "NoBug";
  return new Violation(check, `${where}: ${String(error)}`, { cause: error });
}

/** @throws {Violation} unless `condition` holds. `describe` is called only on failure. */
export function assertCheck(check: CheckName, condition: unknown, describe: () => string): asserts condition {
  if (!condition) throw new Violation(check, describe());
}
