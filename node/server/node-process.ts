/** Sets up a process that runs a node, for `deposito serve` and `deposito server`: memory, signals and exit. */

import { flushCompileCache } from "node:module";
import { exitWithError } from "../../cli/node/exit-with-error.ts";
import { systemClock } from "../base/clock.ts";
import { DepositoError } from "../base/errors.ts";
import type { Logger } from "../base/telemetry/logger.ts";
import { countBuffersInHeapLimit, startBufferGcMonitor } from "../process/buffer-gc.ts";
import { exitCodes } from "../process/exit-codes.ts";
import { onExitSignal } from "../process/exit-signals.ts";
import { forceExit } from "../process/force-exit.ts";
import type { NodeOptions } from "../startup/node-context.ts";
import { privateUmask } from "../storage/system/private-folder.ts";

/** A signal counts as a second one only this long after the first. */
const secondSignalMs = 1000;

/** Calls `run`, whose `stop` aborts at an exit signal, and exits the process when it returns. */
export async function runNodeProcess(
  logger: Logger,
  run: (control: Pick<NodeOptions, "stop" | "die">) => Promise<void>,
): Promise<void> {
  const stop = new AbortController();
  onStopSignal(1, (signal) => {
    logger.info({ signal }, "stopping");
    stop.abort(new DepositoError("no-quorum", "this node is stopping"));
  });
  // Node.js saves the compile cache only on exit, and a node may be killed.
  flushCompileCache();
  process.umask(privateUmask);
  countBuffersInHeapLimit();
  startBufferGcMonitor(systemClock);
  const die = (error: unknown) => {
    logger.fatal({ err: error }, "exiting immediately, so that no further write is acknowledged");
    exitWithError(error); // also prints to standard error, because the log may be on the failed disk
  };
  process.on("uncaughtException", die);
  await run({ stop: stop.signal, die });
  logger.info("stopped");
  forceExit(exitCodes.done.code);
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
