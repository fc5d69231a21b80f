// Loaded into a node before its own code (`node --import`). The node's standard input is a pipe from the process that started
// it: when that process is gone, even by `kill -9`, the pipe ends, and the node stops gracefully.
function stop(): void {
  process.kill(process.pid, "SIGTERM");
}

process.stdin.on("end", stop);
process.stdin.on("error", stop);
process.stdin.resume();
// Waiting for the pipe must not keep the process alive.
(process.stdin as unknown as { unref?(): void }).unref?.();
