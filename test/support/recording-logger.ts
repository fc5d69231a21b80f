/** Captures log messages for assertions. */

import { pino } from "pino";
import type { Logger } from "../../node/base/telemetry/logger.ts";

/** A logger that records the messages at `level` and above. */
export function recordingLogger(level: "info" | "warn" | "error"): {
  readonly logger: Logger;
  readonly messages: string[];
  /** The whole lines, with their fields. */
  readonly lines: string[];
} {
  const messages: string[] = [];
  const lines: string[] = [];
  const write = (line: string): void => {
    lines.push(line);
    messages.push(String((JSON.parse(line) as { readonly msg: unknown }).msg));
  };
  return { logger: pino({ level }, { write }), messages, lines };
}
