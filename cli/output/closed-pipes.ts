/**
 * Decides, for every command and for a server, what a failed write to standard output or standard error means.
 *
 * A reader may leave at any time, as in `deposito restore … | head -1`. The output is then dropped, the work goes on,
 * and the exit code is that of the work. A command that only prints asks `isStdoutClosed`, and stops.
 */

import { exitCodes } from "../../node/process/exit-codes.ts";

interface Watch {
  isClosed: boolean;
  report: (message: string) => void;
}

/** By stream, because tests replace the streams of their process. */
const watches = new WeakMap<NodeJS.WriteStream, Watch>();

/**
 * Any other failure of standard output, such as a full disk, loses results that somebody expects. It is passed to the
 * latest `report`, and the process exits with 1.
 */
export function tolerateClosedPipes(report: Watch["report"] = reportPlainly): void {
  const known = watches.get(process.stdout);
  if (known !== undefined) return void Object.assign(known, { report });
  const watch = { isClosed: false, report };
  watches.set(process.stdout, watch);
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    watch.isClosed = true;
    if (hasReaderLeft(error)) return;
    watch.report(error.message);
    process.exit(exitCodes.failed.code);
  });
  process.stderr.on("error", () => undefined); // there is nowhere left to report it
}

/** `EIO` comes from a closed terminal, and `ECONNRESET` from a socket. */
function hasReaderLeft({ code }: NodeJS.ErrnoException): boolean {
  return code === "EPIPE" || code === "EIO" || code === "ECONNRESET";
}

export function isStdoutClosed(): boolean {
  return watches.get(process.stdout)?.isClosed === true;
}

function reportPlainly(message: string): void {
  process.stderr.write(`deposito: cannot write to standard output: ${message}\n`);
}
