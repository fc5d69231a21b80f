/** Builds the `deposito login` command with which a user regains access to a client on another machine. */

import { shellQuote } from "../../client/display/shell-quote.ts";
import type { Profile } from "./profiles.ts";

/** The command contains the secret, so anyone who has it can access the client's files. */
export function recoveryCommand({
  endpoints,
  clientId,
  secret,
}: Required<Pick<Profile, "endpoints" | "clientId" | "secret">>) {
  return `DEPOSITO_CLIENT_SECRET=${shellQuote(`${secret}`)} deposito login ${endpoints.map(shellQuote).join(" ")} --client-id ${shellQuote(`${clientId}`)}`;
}
