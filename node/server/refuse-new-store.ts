/** Refuses, for a new store only, the variables that earlier releases merely warned about. */

import { existsSync } from "node:fs";
import { serverLayout } from "./directory/server-directory.ts";
import { refusal } from "./refusal.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

/**
 * A server that exists may have been starting with them, and must still start after an upgrade. It logs them instead.
 * @throws {DepositoError} `config-invalid`
 */
export function refuseNewStore({ webhookProblems }: ServerSettings, directories: readonly string[]): void {
  if (webhookProblems.length > 0 && !directories.some((directory) => existsSync(serverLayout(directory).manifest)))
    throw refusal(webhookProblems.join(". "));
}
