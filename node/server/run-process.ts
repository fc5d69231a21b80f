/** Sets up a process that runs a node, for `deposito serve`, `server` and `lend`: output, memory, signals and exit. */

import { flushCompileCache } from "node:module";
import { systemClock } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import { type MemoryLimit, memoryBudgets, setMemoryLimit } from "../base/memory-budgets.ts";
import { createLogger, type Logger } from "../base/telemetry/logger.ts";
import { countBuffersInHeapLimit, startBufferGcMonitor } from "../process/buffer-gc.ts";
import { exitCodes } from "../process/exit-codes.ts";
import { onExitSignal } from "../process/exit-signals.ts";
import { forceExit } from "../process/force-exit.ts";
import { limitYoungHeap } from "../process/release-memory.ts";
import type { NodeOptions } from "../startup/node-context.ts";
import { privateUmask } from "../storage/system/private-folder.ts";
import { lowMemoryWarning } from "./settings/memory-limit.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

/** How the command shows things to the person who started it. The log does not go through it. */
export interface Terminal {
  readonly print: (lines: readonly string[]) => void;
  /** Whether a person reads what is printed. Otherwise it may go into a log, and must have no secret. */
  readonly isInteractive?: boolean;
  /** Prints the error, and exits with its code. */
  readonly fail: (error: unknown) => never;
}

export type ProcessControl = Pick<NodeOptions, "stop" | "die"> & Pick<Terminal, "print" | "isInteractive">;

/** A signal counts as a second one only this long after the first. */
const secondSignalMs = 1000;

/** Calls `run`, whose `stop` aborts at an exit signal, and exits the process when it returns. */
export async function runNodeProcess(
  logger: Logger,
  terminal: Terminal,
  memoryLimit: MemoryLimit | undefined,
  run: (control: ProcessControl) => Promise<void>,
): Promise<void> {
  const stop = new AbortController();
  onStopSignal(1, (signal) => {
    logger.info({ signal }, "stopping");
    stop.abort(new DepositoError("no-quorum", "this node is stopping"));
  });
  await run(setUpNodeProcess(logger, terminal, memoryLimit, stop.signal));
  logger.info("stopped");
  forceExit(exitCodes.done.code);
}

/** What a process needs before a node runs in it. */
export function setUpNodeProcess(
  logger: Logger,
  { print, fail, isInteractive = false }: Terminal,
  memoryLimit: MemoryLimit | undefined,
  stop: AbortSignal,
): ProcessControl {
  // Node.js saves the compile cache only on exit, and a node may be killed.
  flushCompileCache();
  process.umask(privateUmask);
  limitMemory(memoryLimit);
  for (const warning of [memoryLimit?.warning, lowMemoryWarning(memoryLimit)])
    if (warning !== undefined) logger.warn(warning);
  const die = (error: unknown) => {
    logger.fatal({ err: error }, "exiting immediately, so that no further write is acknowledged");
    fail(error); // also prints to standard error, because the log may be on the failed disk
  };
  process.on("uncaughtException", die);
  return { stop, die, print, isInteractive };
}

/** Fits the budgets and the garbage collector of this process to the limit. */
export function limitMemory(limit: MemoryLimit | undefined): void {
  setMemoryLimit(limit);
  const { semiSpaceBytes } = memoryBudgets();
  if (semiSpaceBytes !== undefined) limitYoungHeap(systemClock, semiSpaceBytes);
  countBuffersInHeapLimit();
  startBufferGcMonitor(systemClock);
}

/** Calls `stop` for each exit signal. A second signal exits the process immediately. */
export function onStopSignal(exitCode: number, stop: (signal: NodeJS.Signals) => void): void {
  let firstMs: number | undefined;
  onExitSignal((signal) => {
    const nowMs = systemClock.monotonicMs();
    firstMs ??= nowMs;
    stop(signal);
    // A signal right after the first is the same Ctrl-C, delivered by both the terminal and the parent process.
    if (nowMs - firstMs >= secondSignalMs) forceExit(exitCode);
  });
}

/** Logs to standard error. @throws {DepositoError} `config-invalid` */
export function serverLogger(
  { logLevel, isAnonymous }: Pick<ServerSettings, "logLevel" | "isAnonymous">,
  descriptor: number = process.stderr.fd,
): Logger {
  const logger = createLogger({}, logLevel, descriptor);
  return isAnonymous ? logger.child({}, { formatters: { log: () => ({}) } }) : logger;
}
