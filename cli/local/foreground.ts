import { createInterface } from "node:readline";
import { DepositoError } from "../../node/base/errors.ts";
import { onExitSignal } from "../process/exit-signals.ts";
import type { Credentials } from "./cluster-api.ts";
import type { ClusterPlan } from "./cluster-file.ts";
import { exitText, type NodeProcess } from "./cluster-process.ts";
import { RunningCluster, StartError } from "./running-cluster.ts";
import { nodeExitedText, nodesText, nonMemberText, type StartedCluster, serveCommand } from "./startup-text.ts";

// A cluster on this machine, in the foreground: what `npm start` and `deposito dev` do.
//
//   start the nodes → wait for all and a leader → a client → say how to use it → watch, until Ctrl-C or SIGTERM → end them in order

/** A terminal and npm may both deliver one Ctrl-C; only a later one is a second. */
const secondSignalMs = 500;

export interface ForegroundOptions {
  readonly plan: ClusterPlan;
  /** Labels the client that is registered on the first start. */
  readonly label: string;
  /** A client that was used here before; its secret may have changed. */
  readonly savedCredentials?: Credentials | undefined;
  /** The command that starts another cluster beside this one. */
  readonly alternativeCommand: string;
  /** How a person calls the Node that runs this. */
  readonly node: string;
  /** What to print once the cluster is up. */
  readonly firstSteps: (up: StartedCluster) => string;
}

/** Runs the cluster until it is told to end, or every node has ended by itself; answers the exit code. @throws {StartError} */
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
    print(firstSteps({ credentials, isNewClient, nodes, leader, adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN }));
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
    if (forced.length > 0) print(`${forced.join(", ")} did not end in time and was killed.\n`);
  }
}

/** Whether an error is an expected one, to be printed without a stack. */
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

/** One line that rewrites itself on a terminal; elsewhere a line each time it changes. */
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

/** Ends the cluster on the first signal, in order; on a second one at once. Resolves when one came. */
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

/** Prints when a node ends on its own. Resolves once none is left, unless a person at the terminal can start them again. */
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

/** Starts nodes that ended again when `r` is typed. */
function restartOnRequest(cluster: RunningCluster, watch: (process: NodeProcess) => void): void {
  createInterface({ input: process.stdin }).on("line", (line) => {
    if (line.trim() !== "r" || cluster.isStopping) return;
    const exited = cluster.processes.filter(({ isRunning }) => !isRunning);
    for (const child of exited) {
      child.start();
      watch(child);
    }
    print(
      exited.length === 0
        ? "Every node is running.\n"
        : `Started ${exited.map(({ id, pid }) => `${id} (process ${pid})`).join(", ")}.\n`,
    );
  });
}
