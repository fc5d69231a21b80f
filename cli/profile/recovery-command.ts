import { shellQuote } from "../output/shell-quote.ts";
import type { Profile } from "./profiles.ts";

/** The command that makes a client known on another machine. Who has it has the client's files. */
export function recoveryCommand({
  endpoints,
  clientId,
  secret,
}: Required<Pick<Profile, "endpoints" | "clientId" | "secret">>) {
  return `DEPOSITO_CLIENT_SECRET=${shellQuote(`${secret}`)} deposito login ${endpoints.map(shellQuote).join(" ")} --client-id ${clientId}`;
}
