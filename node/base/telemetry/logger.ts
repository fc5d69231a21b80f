/** Creates the node's structured logger (pino). It rate-limits repeated messages and tolerates write errors. */

import { type DestinationStream, type LoggerOptions, type Logger as PinoLogger, pino } from "pino";
import { type Clock, systemClock } from "../clock.ts";
import { DepositoError } from "../errors.ts";
import { LogRateLimiter } from "./log-rate-limiter.ts";

/** Writes one JSON line per event to stdout. Bound fields identify the node. */
export type Logger = PinoLogger;

type LogMethod = NonNullable<NonNullable<LoggerOptions["hooks"]>["logMethod"]>;

const errorLevel = 50;
/** The limit for lines with the same message. */
const linesPerSecond = 10;

/**
 * Creates a logger that adds `bindings` to every line. `level` is the value of `DEPOSITO_LOG_LEVEL`; unset or empty
 * means `info`. Repeated messages are rate-limited, and a final line reports the number suppressed in the field `more`.
 * Errors are never suppressed.
 * @throws {DepositoError} `config-invalid`
 */
export function createLogger(
  bindings: Readonly<Record<string, unknown>>,
  level: string | undefined,
  descriptor: number = process.stdout.fd,
  clock: Pick<Clock, "after"> = systemClock,
): Logger {
  const hooks = { logMethod: rateLimitHook(new LogRateLimiter(clock, linesPerSecond)) };
  const options = { level: parseLevel(level), base: bindings, timestamp: pino.stdTimeFunctions.isoTime, hooks };
  return pino(options, createDestination(descriptor));
}

/**
 * Drops lines that cannot be written: a full log disk or a closed terminal must not stop a node whose data is intact.
 */
function createDestination(fd: number): DestinationStream {
  const open = () =>
    pino.destination({ fd, sync: true }).on("error", () => {
      destination = open(); // the failed destination would buffer all further lines in memory
    });
  let destination = open();
  return { write: (line) => void destination.write(line) };
}

function rateLimitHook(limiter: LogRateLimiter): LogMethod {
  return function write(parts, method, level) {
    const message = parts.find((part) => typeof part === "string");
    const logSuppressed = (more: number): void => method.call(this, { more }, message);
    if (level >= errorLevel || message === undefined || limiter.allow(message, logSuppressed))
      method.apply(this, parts);
  };
}

function parseLevel(text: string | undefined): string {
  const level = text?.toLowerCase() || "info";
  const known = [...Object.keys(pino.levels.values), "silent"];
  if (known.includes(level)) return level;
  throw new DepositoError("config-invalid", `DEPOSITO_LOG_LEVEL is ${text}: it must be one of ${known.join(", ")}`);
}

/** Discards all output. For unit tests. */
export const silentLogger: Logger = pino({ level: "silent" });
