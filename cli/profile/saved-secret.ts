/** Finds a working secret for a client among the saved profiles, so that the user need not type it again. */

import { type ConnectionOptions, DepositoClient, DepositoProblem } from "../../client/index.ts";
import type { Session } from "../session.ts";

/**
 * Returns the first saved secret that the cluster accepts. Undefined if there is none, for example after a rotation on
 * another machine.
 */
export async function findSavedSecret(
  { profiles, signal }: Pick<Session, "profiles" | "signal">,
  connection: ConnectionOptions,
  clientId: string,
): Promise<string | undefined> {
  for (const secret of profiles.secretsOf(clientId, connection.endpoints)) {
    try {
      await new DepositoClient({ ...connection, clientId, secret }).account({ signal });
      return secret;
    } catch (error) {
      if (!(error instanceof DepositoProblem) || error.slug !== "unauthenticated") throw error;
    }
  }
  return undefined;
}
