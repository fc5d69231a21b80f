/** Runs a single `deposito serve` process outside a test cluster. */

import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterNode, Secrets } from "../../cli/local/cluster-file.ts";
import { type Exit, NodeProcess } from "../../node/server/node-process.ts";
import { hangTimeoutMs } from "./cluster-options.ts";
import { bundled } from "./node-bundle.ts";

interface Scope {
  after(cleanup: () => Promise<void> | void): void;
}

export interface ServeOptions {
  readonly id: string;
  readonly configFile: string;
  /** Mostly for the secrets. */
  readonly environment: Readonly<Record<string, string>>;
}

/** The exit of a `deposito serve` that failed to start. */
export interface StartupFailure extends Exit {
  readonly stderr: string;
}

/** Starts one node, which is killed after the test. */
export function serve(scope: Scope, options: ServeOptions): NodeProcess & { readonly logFile: string } {
  const folder = temporaryFolder(scope);
  const logFile = join(folder, "node.log");
  const node = NodeProcess.serve({ ...options, logFile, program: [bundled("main")] });
  scope.after(async () => {
    node.signal("SIGKILL");
    await node.exited;
  });
  node.start();
  return Object.assign(node, { logFile });
}

/** Starts a node that is expected to fail. @throws if it is still running after minutes, with its log. */
export async function startupFailureOf(scope: Scope, options: ServeOptions): Promise<StartupFailure> {
  const node = serve(scope, options);
  let hasTimedOut = false;
  const timer = setTimeout(() => {
    hasTimedOut = true;
    node.signal("SIGKILL");
  }, hangTimeoutMs);
  const exit = await node.exited;
  clearTimeout(timer);
  if (hasTimedOut) throw new Error(`${options.id} is still running: ${readFileSync(node.logFile, "utf8")}`);
  return { ...exit, stderr: node.stderr };
}

/** A folder that is removed after the test. */
export function temporaryFolder(scope: Scope): string {
  const folder = mkdtempSync(join(tmpdir(), "deposito-serve-"));
  // A test's hooks run in the order in which they were added. This one goes to the end, so that whatever writes to the
  // folder has stopped. A suite's hooks keep their order.
  scope.after(() => scope.after(() => rmSync(folder, { recursive: true, force: true })));
  return folder;
}

/** Writes a configuration file for `nodes` with the secrets in it. */
export function writeConfig(folder: string, nodes: readonly ClusterNode[], secrets: Secrets): string {
  const configFile = join(folder, `cluster-${nodes.map(({ api }) => api.port).join("-")}.json`);
  const { DEPOSITO_SECRET: secret, DEPOSITO_ADMIN_TOKEN: adminToken } = secrets;
  writeFileSync(
    configFile,
    JSON.stringify({ cluster: "test", registration: "open", metrics: "open", secret, adminToken, nodes }),
  );
  return configFile;
}
