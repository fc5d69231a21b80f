/** Registers a new client for the CLI, and explains what to do if the cluster lets only operators register clients. */

import { DepositoClient, DepositoProblem, type RegisteredClient } from "../../client/index.ts";
import { CommandError } from "../errors/command-error.ts";
import type { Texts } from "../texts/texts.ts";

type Registration = Parameters<typeof DepositoClient.register>[0];

/** @throws {CommandError} `refused`, with a hint, if the admin token is required and is missing or wrong */
export async function register(options: Registration, texts: Texts): Promise<RegisteredClient> {
  try {
    return await DepositoClient.register(options);
  } catch (error) {
    if (!(error instanceof DepositoProblem) || error.slug !== "unauthenticated") throw error;
    if (options.adminToken !== undefined)
      throw new CommandError("refused", texts.wrongToken, texts.wrongVariableHint("DEPOSITO_ADMIN_TOKEN"));
    throw new CommandError("refused", texts.registrationClosed, texts.registrationClosedHint);
  }
}
