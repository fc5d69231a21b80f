/**
 * Re-executes the command on the Node binary installed with the package if the running Node is too old. That Node must
 * be able to load this file, so it uses no new features.
 */

import { createRequire } from "node:module";

const minNodeVersion = 26;
const { platform, arch, version } = process;
/** The exit code of a program whose shared libraries are missing. */
const loaderExitCode = 127;

export function isNodeTooOld(): boolean {
  return Number.parseInt(version.slice(1), 10) < minNodeVersion;
}

/** Runs the command on the bundled Node, forwards signals to it, and exits with its exit code or signal. */
export async function reexecOnBundledNode(): Promise<void> {
  const node = findBundledNode();
  if (node === undefined) return fail(`Node ${minNodeVersion} or newer is required, but this is ${version}`);
  const { spawn } = await import("node:child_process");
  const { supervisedVariable } = await import("./exit-signals.ts");
  // SIGKILL cannot be forwarded, so the child watches the channel.
  const child = spawn(node, process.argv.slice(1), {
    stdio: ["inherit", "inherit", "inherit", "ipc"],
    env: { ...process.env, [supervisedVariable]: "command" },
  });
  const signals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];
  const forward = (signal: NodeJS.Signals) => void child.kill(signal);
  for (const signal of signals) process.on(signal, forward);
  child.on("error", ({ message }) => fail(`cannot run ${node}: ${message}`));
  child.on("exit", (code, signal) => {
    for (const forwarded of signals) process.off(forwarded, forward);
    if (code === loaderExitCode) fail(`${node} needs a missing system library: install libatomic (Debian: libatomic1)`);
    if (signal === null) process.exitCode = code ?? 1;
    else process.kill(process.pid, signal);
  });
}

function findBundledNode(): string | undefined {
  const { resolve } = createRequire(import.meta.url);
  for (const name of [`node-${platform}-${arch}`, `node-bin-${platform}-${arch}`]) {
    try {
      return resolve(`${name}/bin/node`);
    } catch {
      // The package does not exist for this platform, or was not installed.
    }
  }
  return undefined;
}

function fail(reason: string): void {
  process.stderr.write(`deposito: ${reason}\n`);
  process.exitCode = 1;
}
