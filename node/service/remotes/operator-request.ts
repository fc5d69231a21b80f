/** Makes an operator's change to a remote idempotent, although it may try the store before it proposes. */

import { refusalError } from "../../catalog/commands/refusal-error.ts";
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
 */
export async function changeOnce(
  replication: Pick<Replication, "catalog" | "propose" | "barrier">,
  { key, isAborted }: MembershipContext,
  fingerprint: readonly unknown[],
  prepare: () => Promise<RemoteAdminCommand> | RemoteAdminCommand,
): Promise<void> {
  const idempotency = key === undefined ? undefined : memberChangeIdempotency(key, fingerprint);
  const isDone = () => idempotency?.storedResponse(replication.catalog) !== undefined;
  await replication.barrier();
  if (isDone()) return;
  try {
    const outcome = await proposeOnce(replication, await prepare(), { isAborted, idempotency }, "operator");
    if (outcome.type === "refused") throw refusalError(outcome);
  } catch (error) {
    // An earlier attempt may have been in flight on another node, and be the very thing that this one ran into.
    if (idempotency !== undefined) await replication.barrier();
    if (!isDone()) throw error;
  }
}
