import { isatty } from "node:tty";

/**
 * Calls `handler` for each signal that asks this program to end, until the answered function is called. A terminal that
 * closes sends SIGHUP, which `nohup` has programs ignore; Node undoes that, so it is ignored here where no terminal is used.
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
