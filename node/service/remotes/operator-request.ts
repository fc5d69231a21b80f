/** Makes an operator's change to a remote idempotent, although it may try the store before it proposes. */

import { DepositoError } from "../../base/errors.ts";
import type { LogIndex } from "../../base/ids.ts";
import { refusalError } from "../../catalog/commands/refusal-error.ts";
import { indexOfCommand } from "../../catalog/journal/recent-commands.ts";
import type { RemoteRecord } from "../../catalog/model/remote-types.ts";
import type { Replication } from "../../consensus/types.ts";
import {
  type MembershipContext,
  memberChangeIdempotency,
  proposeOnce,
  type RemoteAdminCommand,
} from "../request/propose-once.ts";

/**
 * Proposes the command that `prepare` returns, unless an earlier attempt of the request has succeeded. `fingerprint`
 * tells requests with the same key apart. It is hashed into the log, so it must hold no credentials.
 * Returns the log index of the earlier attempt, if there was one.
 */
export async function changeOnce(
  replication: Pick<Replication, "catalog" | "propose" | "barrier">,
  { key, isAborted }: MembershipContext,
  fingerprint: readonly unknown[],
  prepare: () => Promise<RemoteAdminCommand> | RemoteAdminCommand,
): Promise<LogIndex | undefined> {
  const idempotency = key === undefined ? undefined : memberChangeIdempotency(key, fingerprint);
  const earlierIndex = () => {
    const id = idempotency?.storedResponse(replication.catalog) && idempotency.next();
    return id && indexOfCommand(replication.catalog, id);
  };
  await replication.barrier();
  const earlier = earlierIndex();
  if (earlier !== undefined) return earlier;
  try {
    const outcome = await proposeOnce(replication, await prepare(), { isAborted, idempotency }, "operator");
    if (outcome.type === "refused") throw refusalError(outcome);
    return undefined;
  } catch (error) {
    // An earlier attempt may have been in flight on another node, and be the very thing that this one ran into.
    if (idempotency !== undefined) await replication.barrier();
    const index = earlierIndex();
    if (index === undefined) throw error;
    return index;
  }
}

/** A repeated request may get the recovery key that it made, but never one that somebody has made since. */
export function requireUnchanged({ name, changedBy }: RemoteRecord, earlierIndex: LogIndex | undefined): void {
  if (earlierIndex !== undefined && earlierIndex !== changedBy)
    throw new DepositoError(
      "precondition-failed",
      `this request succeeded earlier, and ${name} has changed since: get a new recovery key with deposito remote set ${name} --rotate-key`,
    );
}

/** The command recognizes the first words, and reports wrong usage. */
export function notApplicable(name: string, reason: string): DepositoError {
  return new DepositoError("invalid-request", `an option does not apply to ${name}: ${reason}`);
}
