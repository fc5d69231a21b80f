/** Subscribes to the signals that ask the process to exit: SIGINT, SIGTERM and SIGHUP. */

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
