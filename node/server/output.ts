/** The two outputs of a server process: lines for a person on standard output, and the log on standard error. */

import { sanitize } from "../../cli/output/terminal-text.ts";
import { createLogger, type Logger } from "../base/telemetry/logger.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

export function printLines(lines: readonly string[]): void {
  if (lines.length > 0) process.stdout.write(`${sanitize(lines, process.stdout)}\n`);
}

/** @throws {DepositoError} `config-invalid` */
export function serverLogger(
  { logLevel, isAnonymous }: Pick<ServerSettings, "logLevel" | "isAnonymous">,
  descriptor: number = process.stderr.fd,
): Logger {
  const logger = createLogger({}, logLevel, descriptor);
  return isAnonymous ? logger.child({}, { formatters: { log: () => ({}) } }) : logger;
}
