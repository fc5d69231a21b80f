import { type ConnectionOptions, DepositoClient, DepositoProblem } from "../../client/index.ts";
import type { Session } from "../session.ts";

/** The secret of a client that a profile has; undefined where the cluster refuses it, as after a new one was made on another machine. */
export async function findSavedSecret(
  { profiles, signal }: Pick<Session, "profiles" | "signal">,
  connection: ConnectionOptions,
  clientId: string,
): Promise<string | undefined> {
  for (const secret of profiles.secretsOf(clientId)) {
    try {
      await new DepositoClient({ ...connection, clientId, secret }).account({ signal });
      return secret;
    } catch (error) {
      if (!(error instanceof DepositoProblem) || error.slug !== "unauthenticated") throw error;
    }
  }
  return undefined;
}
