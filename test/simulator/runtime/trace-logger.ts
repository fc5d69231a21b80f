/** A logger that writes a node's log into the trace. It does nothing unless the trace is being recorded. */

import { type Logger, silentLogger } from "../../../node/base/telemetry/logger.ts";
import type { Trace } from "./trace.ts";

const levels = ["trace", "debug", "info", "warn", "error", "fatal"] as const;

export function createTraceLogger(trace: Trace, node: string): Logger {
  const logger: Record<string, unknown> = {
    child: (bindings: object) => createTraceLogger(trace, `${node} ${Object.values(bindings).join(" ")}`),
  };
  for (const level of levels) logger[level] = trace.isRecording ? logMethod(trace, node, level) : () => undefined;
  return { ...silentLogger, ...logger } as unknown as Logger;
}

function logMethod(trace: Trace, node: string, level: string) {
  return (first: unknown, second?: unknown) => {
    const text = typeof first === "string" ? first : `${String(second)} ${JSON.stringify(first, errorsToText)}`;
    trace.log(`${node} ${level}: ${text}`);
  };
}

function errorsToText(_key: string, value: unknown): unknown {
  return value instanceof Error ? value.message : value;
}
