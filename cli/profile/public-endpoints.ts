/** Finds the address for a `deposito login` that somebody else will run. */

import type { DepositoClient } from "../../client/index.ts";
import type { Session } from "../session.ts";

/**
 * Returns the cluster's `consoleUrl`, or else the session's own endpoints. Never fails: the caller has a new secret to
 * print, and a user who may add users need not have the right to read the status.
 */
export async function publicEndpoints(
  { endpoints, signal }: Session,
  caller: Pick<DepositoClient, "cluster">,
): Promise<readonly string[]> {
  const status = await caller.cluster({ signal }).catch(() => undefined);
  return status?.consoleUrl === undefined ? endpoints : [status.consoleUrl];
}
