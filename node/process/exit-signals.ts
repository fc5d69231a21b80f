/** What asks the process to exit: SIGINT, SIGTERM, SIGHUP, and the end of its supervisor. */

import { isatty } from "node:tty";

/**
 * Calls `handler` for each exit signal, and returns a function that unsubscribes. SIGHUP is ignored if no terminal is
 * attached: `nohup` tells programs to ignore it, but Node.js resets that.
 */
export function onExitSignal(handler: (signal: NodeJS.Signals) => void): () => void {
  const onHangUp = [0, 1, 2].some(isatty) ? handler : () => undefined;
  const listeners = [
    ["SIGINT", handler],
    ["SIGTERM", handler],
    ["SIGHUP", onHangUp],
  ] as const;
  for (const [signal, listener] of listeners) process.on(signal, listener);
  return () => {
    for (const [signal, listener] of listeners) process.off(signal, listener);
  };
}

/** Set by `NodeProcess` for its child: `disk` for one of several disks, and otherwise `node`. `reexec.ts` sets `command`. */
export const supervisedVariable = "DEPOSITO_SUPERVISED";

/**
 * In a supervised child, raises SIGTERM when the IPC channel closes. It closes however the supervisor exits,
 * even by SIGKILL, and also while this program is still loading.
 */
export function stopWithSupervisor(): void {
  if (process.env[supervisedVariable] === undefined || process.send === undefined) return;
  const stop = () => void process.kill(process.pid, "SIGTERM");
  if (process.connected) process.once("disconnect", stop);
  else stop();
  // A command ends when its work is done, which the listener must not prevent.
  if (process.env[supervisedVariable] === "command") process.channel?.unref();
}
