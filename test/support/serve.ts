import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ClusterNode, Secrets } from "../../cli/local/cluster-file.ts";
import { type Exit, NodeProcess } from "../../cli/local/cluster-process.ts";
import { hangTimeoutMs } from "./cluster-options.ts";
import { bundledNode } from "./node-bundle.ts";

interface Scope {
  after(cleanup: () => Promise<void> | void): void;
}

export interface ServeOptions {
  readonly id: string;
  readonly configFile: string;
  /** For the secrets, mostly. */
  readonly environment: Readonly<Record<string, string>>;
}

/** How a `deposito serve` ended that could not run. */
export interface StartupFailure extends Exit {
  readonly stderr: string;
}

const cleanupsByScope = new WeakMap<Scope, (() => Promise<void> | void)[]>();

/** In reverse order, so that a process ends before its folder is removed. */
function atEnd(scope: Scope, cleanup: () => Promise<void> | void): void {
  const cleanups = cleanupsByScope.get(scope);
  if (cleanups !== undefined) {
    cleanups.push(cleanup);
    return;
  }
  const first = [cleanup];
  cleanupsByScope.set(scope, first);
  scope.after(async () => {
    for (const end of first.toReversed()) await end();
  });
}

/** One `deposito serve` beside any cluster; it ends with the test. */
export function serve(scope: Scope, options: ServeOptions): NodeProcess & { readonly logFile: string } {
  const folder = temporaryFolder(scope);
  const logFile = join(folder, "node.log");
  const node = new NodeProcess({ ...options, logFile, preload: [], code: bundledNode });
  atEnd(scope, async () => {
    node.signal("SIGKILL");
    await node.exited;
  });
  node.start();
  return Object.assign(node, { logFile });
}

/** Starts a node that shall refuse to run. @throws when it still runs after minutes, with what it logged. */
export async function startupFailureOf(scope: Scope, options: ServeOptions): Promise<StartupFailure> {
  const node = serve(scope, options);
  let hasTimedOut = false;
  const timer = setTimeout(() => {
    hasTimedOut = true;
    node.signal("SIGKILL");
  }, hangTimeoutMs);
  const exit = await node.exited;
  clearTimeout(timer);
  if (hasTimedOut) throw new Error(`${options.id} still runs: ${readFileSync(node.logFile, "utf8")}`);
  return { ...exit, stderr: node.stderr };
}

/** A folder that goes away with the test. */
export function temporaryFolder(scope: Scope): string {
  const folder = mkdtempSync(join(tmpdir(), "deposito-serve-"));
  atEnd(scope, () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

/** Writes a configuration file for `nodes` with the secrets in it. */
export function writeConfig(folder: string, nodes: readonly ClusterNode[], secrets: Secrets): string {
  const configFile = join(folder, `cluster-${nodes.map(({ api }) => api.port).join("-")}.json`);
  const { DEPOSITO_SECRET: secret, DEPOSITO_ADMIN_TOKEN: adminToken } = secrets;
  writeFileSync(configFile, JSON.stringify({ cluster: "test", secret, adminToken, nodes }));
  return configFile;
}
