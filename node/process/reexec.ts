import { spawn } from "node:child_process";
import { createRequire } from "node:module";

// Node 20 reads this file, too, so it uses nothing that came later.

/** The first that can be told which authority to trust while it runs (`cli/profile/certificate-authority.ts`). */
const minNodeVersion = "24.5";
const { platform, arch, version } = process;
/** The exit code of a program whose libraries are not there. */
const loaderExitCode = 127;

/** Whether the Node that runs this is too old for the rest. */
export function isNodeTooOld(running = version): boolean {
  const [major = 0, minor = 0] = running.slice(1).split(".").map(Number);
  const [minMajor = 0, minMinor = 0] = minNodeVersion.split(".").map(Number);
  return major < minMajor || (major === minMajor && minor < minMinor);
}

/** Runs the command on the Node that is installed with the package, and ends as it does. */
export function reexecOnBundledNode(): void {
  const node = findBundledNode();
  if (node === undefined) return fail(`Node ${minNodeVersion} or newer is needed, and this is ${version}`);
  const child = spawn(node, process.argv.slice(1), { stdio: "inherit" });
  const signals: readonly NodeJS.Signals[] = ["SIGINT", "SIGTERM", "SIGHUP"];
  const forward = (signal: NodeJS.Signals) => void child.kill(signal);
  for (const signal of signals) process.on(signal, forward);
  child.on("error", ({ message }) => fail(`${node} does not run here: ${message}`));
  child.on("exit", (code, signal) => {
    for (const forwarded of signals) process.off(forwarded, forward);
    if (code === loaderExitCode) fail(`${node} lacks a library of this system: install libatomic (Debian: libatomic1)`);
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
      // There is no such package for this machine, or it was left out.
    }
  }
  return undefined;
}

function fail(reason: string): void {
  process.stderr.write(`deposito: ${reason}\n`);
  process.exitCode = 1;
}
