/** The command that the command line and the console suggest for the versions that files have left behind in a folder. */

import { shellQuote } from "./shell-quote.ts";

export function purgeCommandFor(prefix: string): string {
  return `deposito purge --left-behind ${prefix.startsWith("-") ? "-- " : ""}${shellQuote(prefix || "/")}`;
}
