/**
 * Stops a node of a local cluster when its parent process exits. The module is preloaded with `node --import`. The
 * node's standard input is a pipe from the parent: when the parent exits, even by `kill -9`, the pipe closes and the
 * node stops gracefully.
 */

function stop(): void {
  process.kill(process.pid, "SIGTERM");
}

process.stdin.on("end", stop);
process.stdin.on("error", stop);
process.stdin.resume();
// Waiting for the pipe must not keep the process alive.
(process.stdin as unknown as { unref?(): void }).unref?.();
