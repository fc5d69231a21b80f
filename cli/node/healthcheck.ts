/** `deposito healthcheck`. It is apart from `commands.ts`, because it runs every few seconds and must load little. */

import { healthcheck, waitUntilStoppable } from "../../node/server/healthcheck.ts";
import { sanitize } from "../output/terminal-text.ts";

export interface HealthcheckOptions {
  /** In seconds. */
  readonly waitUntilStoppable?: number;
}

export async function runHealthcheck(directory: string | undefined, options: HealthcheckOptions = {}): Promise<void> {
  const seconds = options.waitUntilStoppable;
  const lines = await (seconds === undefined ? healthcheck(directory) : waitUntilStoppable(directory, seconds * 1000));
  process.stdout.write(`${sanitize(lines, process.stdout)}\n`);
}
