/**
 * Runs a local cluster in the foreground, for `npm start` and `deposito dev`:
 *
 *   start the nodes → wait until they are ready → get a client → print usage → wait for a signal → stop the nodes
 */

import { createInterface } from "node:readline";
import { DepositoError } from "../../node/base/errors.ts";
import { onExitSignal } from "../../node/process/exit-signals.ts";
import { exitText, type NodeProcess } from "../../node/server/server.ts";
import type { Credentials } from "./cluster-api.ts";
import type { ClusterPlan } from "./cluster-file.ts";
import { RunningCluster, StartError } from "./running-cluster.ts";
import { nodeExitedText, nodesText, nonMemberText, type StartedCluster, serveCommand } from "./startup-text.ts";

/** The terminal and npm may both deliver the same Ctrl-C. Only a signal after this delay counts as a second one. */
const secondSignalMs = 500;

export interface ForegroundOptions {
  readonly plan: ClusterPlan;
  /** The label of the client that is registered on the first start. */
  readonly label: string;
  /** The credentials of a previously used client. The secret may be out of date. */
  readonly savedCredentials?: Credentials | undefined;
  /** The command to suggest for starting a second cluster on other ports. */
  readonly alternativeCommand: string;
  /** The command that the user types to run this Node.js. */
  readonly node: string;
  /** Returns the text to print once the cluster is up. */
  readonly firstSteps: (up: StartedCluster) => string;
}

/** Runs the cluster until a signal arrives or every node has exited. Returns the exit code. @throws {StartError} */
export async function runInForeground(options: ForegroundOptions): Promise<number> {
  const { plan, label, savedCredentials, alternativeCommand, firstSteps } = options;
  const cluster = new RunningCluster(plan);
  const signalled = waitForSignal(cluster);
  try {
    await cluster.startAll(alternativeCommand);
    const leader = await Promise.race([cluster.waitUntilUp(showProgress), signalled]);
    clearProgress();
    if (leader === undefined) return 0;
    const { credentials, isNew: isNewClient } = await cluster.client(label, savedCredentials);
    const nodes = cluster.members.map((node) => ({
      node,
      pid: cluster.processes.find(({ id }) => id === node.id)?.pid,
    }));
    print(await nodesText(plan.file.cluster, nodes, leader));
    const adminToken = cluster.secrets.DEPOSITO_ADMIN_TOKEN;
    print(firstSteps({ credentials, isNewClient, nodes: cluster.members, dataDir: plan.dataDir, adminToken }));
    for (const { id, peer } of plan.file.nodes) {
      const isRunning = cluster.processes.some((process) => process.id === id && process.isRunning);
      if (isRunning && !cluster.members.some((member) => member.id === id)) print(nonMemberText(id, peer));
    }
    print(`\nLogs and data are in ${plan.dataDir}. Ctrl-C stops the cluster.\n`);
    return (await Promise.race([signalled, waitForAllExited(cluster, options)])) === "all-ended" ? 1 : 0;
  } finally {
    clearProgress();
    process.stdin.pause(); // waiting for an `r` would keep this process alive
    const forced = await cluster.stop();
    if (forced.length > 0) print(`${forced.join(", ")} did not stop in time and was killed.\n`);
  }
}

/** Whether an error is expected, and so is printed without a stack trace. */
export function isExpectedError(error: unknown): error is Error {
  return (
    error instanceof Error &&
    (error.constructor === Error || error instanceof StartError || error instanceof DepositoError)
  );
}

function print(text: string): void {
  clearProgress();
  process.stdout.write(text);
}

let shownProgress = "";

/** On a terminal, rewrites one line in place. Otherwise prints a new line whenever the text changes. */
function showProgress(text: string): void {
  if (text === shownProgress) return;
  if (process.stdout.isTTY) process.stdout.write(`\r\x1b[K${text}`);
  else process.stdout.write(`${text}\n`);
  shownProgress = text;
}

function clearProgress(): void {
  if (shownProgress !== "" && process.stdout.isTTY) process.stdout.write("\r\x1b[K");
  shownProgress = "";
}

/**
 * Resolves on the first exit signal, so that the caller stops the cluster gracefully. A second signal kills the nodes.
 */
function waitForSignal(cluster: RunningCluster): Promise<void> {
  return new Promise((resolve) => {
    let firstAt: number | undefined;
    onExitSignal(() => {
      if (firstAt === undefined) {
        firstAt = performance.now();
        print("\nStopping the nodes …\n");
        resolve();
      } else if (performance.now() - firstAt > secondSignalMs) {
        print("Killed.\n");
        cluster.killAll();
        process.exit(130);
      }
    });
  });
}

/**
 * Reports each node that exits unexpectedly. Resolves when all have exited, unless a user at the terminal can restart
 * them.
 */
function waitForAllExited(cluster: RunningCluster, options: ForegroundOptions): Promise<"all-ended"> {
  const { plan, node } = options;
  const canPrompt = process.stdin.isTTY === true;
  return new Promise((resolve) => {
    const watch = (child: NodeProcess): void => {
      void child.exited.then((exit) => {
        if (cluster.isStopping) return;
        const command = serveCommand(node, plan.configFile, cluster.secretsFile, child.id);
        print(nodeExitedText(child.id, exitText(exit), child.stderr, command, canPrompt));
        if (!canPrompt && cluster.processes.every(({ isRunning }) => !isRunning)) resolve("all-ended");
      });
    };
    for (const child of cluster.processes) watch(child);
    if (canPrompt) restartOnRequest(cluster, watch);
  });
}

/** Restarts the exited nodes when the user types `r`. */
function restartOnRequest(cluster: RunningCluster, watch: (process: NodeProcess) => void): void {
  createInterface({ input: process.stdin }).on("line", (line) => {
    if (line.trim() !== "r" || cluster.isStopping) return;
    const exited = cluster.processes.filter(({ isRunning }) => !isRunning);
    for (const child of exited) {
      cluster.start(child);
      watch(child);
    }
    print(
      exited.length === 0
        ? "Every node is running.\n"
        : `Started ${exited.map(({ id, pid }) => `${id} (process ${pid})`).join(", ")}.\n`,
    );
  });
}
