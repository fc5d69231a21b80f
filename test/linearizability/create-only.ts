import type { Invocation } from "./checker.ts";

/**
 * What broke the promise of `If-None-Match: *`, in words: of the clients that create a name, exactly one wins until one may
 * have deleted it. Undefined: nothing did.
 *
 *   two winners     both created it, and no deletion can have come between
 *   no winner       one was refused for a file that cannot have been made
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
    // Of two at the same time, the one that asked later may have won earlier.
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
      return `${refused.process} was refused at ${returnTimeOf(refused).toFixed(1)}, and it cannot have been made before`;
  }
  return undefined;
}

/** What was never answered may happen at any later time. */
function returnTimeOf({ outcome }: Invocation): number {
  return outcome?.returnedAt ?? Number.POSITIVE_INFINITY;
}

function mayDelete({ operation, outcome }: Invocation): boolean {
  return operation.type === "delete" && (outcome === undefined || outcome.result.type === "deleted");
}

function mayCreate({ operation, outcome }: Invocation): boolean {
  return "value" in operation && (outcome === undefined || outcome.result.type === "deposited");
}
