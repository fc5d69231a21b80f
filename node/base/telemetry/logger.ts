import { type DestinationStream, type LoggerOptions, type Logger as PinoLogger, pino } from "pino";
import { type Clock, systemClock } from "../clock.ts";
import { DepositoError } from "../errors.ts";
import { LogRateLimiter } from "./log-rate-limiter.ts";

/** JSON lines on stdout, one event each; bound fields name the node. */
export type Logger = PinoLogger;

type LogMethod = NonNullable<NonNullable<LoggerOptions["hooks"]>["logMethod"]>;

const errorLevel = 50;
/** For lines with the same message. */
const linesPerSecond = 10;

/**
 * A logger that adds `bindings` to every line; its level comes from `DEPOSITO_LOG_LEVEL`, `info` where that is not set or empty.
 * Of many equal lines in a second only a few are written, and `more` in the last one counts the others; errors are all
 * written.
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

/** Leaves out what cannot be written: a full disk under the log, or a closed terminal, must not end a node whose data is sound. */
function createDestination(fd: number): DestinationStream {
  const open = () =>
    pino.destination({ fd, sync: true }).on("error", () => {
      destination = open(); // the former one would keep all lines from here on in memory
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

/** A logger that says nothing, for tests of one part. */
export const silentLogger: Logger = pino({ level: "silent" });
