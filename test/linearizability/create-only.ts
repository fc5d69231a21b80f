/**
 * Checks the guarantee of `If-None-Match: *`: of the clients that create a name, exactly one wins until it is deleted.
 */

import type { Invocation } from "./checker.ts";

/**
 * Describes the first violation, or returns undefined if there is none.
 *
 *   two winners     two clients created the file, and no deletion can have come between
 *   no winner       a client was refused although the file cannot have existed
 */
export function findCreateOnlyViolation(history: readonly Invocation[]): string | undefined {
  for (const [name, operations] of Map.groupBy(history, (invocation) => invocation.name)) {
    const violation = findTwoWinners(operations) ?? findNoWinner(operations);
    if (violation !== undefined) return `${name}: ${violation}`;
  }
  return undefined;
}

function findTwoWinners(operations: readonly Invocation[]): string | undefined {
  const winners = operations
    .filter(({ operation, outcome }) => operation.type === "create" && outcome?.result.type === "deposited")
    .toSorted((one, other) => one.calledAt - other.calledAt);
  const deletions = operations.filter(mayDelete);
  for (const [index, first] of winners.entries()) {
    const second = winners[index + 1];
    if (second === undefined) return undefined;
    const isBetween = (one: Invocation, other: Invocation) =>
      deletions.some((deletion) => returnTimeOf(deletion) >= one.calledAt && deletion.calledAt <= returnTimeOf(other));
    // If the two overlap, the later request may have won first.
    const wasDeletedBetween =
      isBetween(first, second) || (second.calledAt <= returnTimeOf(first) && isBetween(second, first));
    if (!wasDeletedBetween)
      return `${first.process} and ${second.process} both created it, and it was not deleted in between`;
  }
  return undefined;
}

function findNoWinner(operations: readonly Invocation[]): string | undefined {
  const writes = operations.filter(mayCreate);
  const deletions = operations.filter(({ outcome }) => outcome?.result.type === "deleted");
  for (const refused of operations) {
    if (refused.operation.type !== "create" || refused.outcome?.result.type !== "precondition-failed") continue;
    const isGone = (write: Invocation) =>
      deletions.some(
        (deletion) => returnTimeOf(write) < deletion.calledAt && returnTimeOf(deletion) < refused.calledAt,
      );
    if (!writes.some((write) => write.calledAt <= returnTimeOf(refused) && !isGone(write)))
      return `${refused.process} was refused at ${returnTimeOf(refused).toFixed(1)}, but the file cannot have existed`;
  }
  return undefined;
}

/** An operation without a response may take effect at any later time. */
function returnTimeOf({ outcome }: Invocation): number {
  return outcome?.returnedAt ?? Number.POSITIVE_INFINITY;
}

function mayDelete({ operation, outcome }: Invocation): boolean {
  return operation.type === "delete" && (outcome === undefined || outcome.result.type === "deleted");
}

function mayCreate({ operation, outcome }: Invocation): boolean {
  return "value" in operation && (outcome === undefined || outcome.result.type === "deposited");
}
