import { createInterface } from "node:readline";
import { DepositoError } from "../../node/base/errors.ts";
import { onEndSignal } from "../end-signals.ts";
import type { Credentials } from "./cluster-api.ts";
import type { ClusterPlan } from "./cluster-file.ts";
import { exitText, type NodeProcess } from "./cluster-process.ts";
import { RunningCluster, StartError } from "./running-cluster.ts";
import { nodeEndedText, nodesText, outsiderText, serveCommand, type UpCluster } from "./start-text.ts";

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
  readonly kept?: Credentials | undefined;
  /** The command that starts another cluster beside this one. */
  readonly beside: string;
  /** How a person calls the Node that runs this. */
  readonly node: string;
  /** What to print once the cluster is up. */
  readonly firstSteps: (up: UpCluster) => string;
}

/** Runs the cluster until it is told to end, or every node has ended by itself; answers the exit code. @throws {StartError} */
export async function runInForeground(options: ForegroundOptions): Promise<number> {
  const { plan, label, kept, beside, firstSteps } = options;
  const cluster = new RunningCluster(plan);
  const signalled = untilSignal(cluster);
  try {
    await cluster.startAll(beside);
    const leader = await Promise.race([cluster.waitUntilUp(showProgress), signalled]);
    clearProgress();
    if (leader === undefined) return 0;
    const { credentials, isNew: isNewClient } = await cluster.client(label, kept);
    const nodes = cluster.members.map((node) => ({
      node,
      pid: cluster.processes.find(({ id }) => id === node.id)?.pid,
    }));
    say(await nodesText(plan.file.cluster, nodes, leader));
    say(firstSteps({ credentials, isNewClient, nodes, leader, adminToken: cluster.secrets.DEPOSITO_ADMIN_TOKEN }));
    for (const { id, peer } of plan.file.nodes) {
      const isRunning = cluster.processes.some((process) => process.id === id && process.isRunning);
      if (isRunning && !cluster.members.some((member) => member.id === id)) say(outsiderText(id, peer));
    }
    say(`\nLogs and data are in ${plan.dataDir}. Ctrl-C stops the cluster.\n`);
    return (await Promise.race([signalled, untilAllEnded(cluster, options)])) === "all-ended" ? 1 : 0;
  } finally {
    clearProgress();
    process.stdin.pause(); // waiting for an `r` would keep this process alive
    const forced = await cluster.stop();
    if (forced.length > 0) say(`${forced.join(", ")} did not end in time and was killed.\n`);
  }
}

/** Whether an error is an expected one, to be printed without a stack. */
export function isReason(error: unknown): error is Error {
  return (
    error instanceof Error &&
    (error.constructor === Error || error instanceof StartError || error instanceof DepositoError)
  );
}

function say(text: string): void {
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
function untilSignal(cluster: RunningCluster): Promise<void> {
  return new Promise((resolve) => {
    let firstAt: number | undefined;
    onEndSignal(() => {
      if (firstAt === undefined) {
        firstAt = performance.now();
        say("\nStopping the nodes …\n");
        resolve();
      } else if (performance.now() - firstAt > secondSignalMs) {
        say("Killed.\n");
        cluster.killAll();
        process.exit(130);
      }
    });
  });
}

/** Prints when a node ends on its own. Resolves once none is left, unless a person at the terminal can start them again. */
function untilAllEnded(cluster: RunningCluster, options: ForegroundOptions): Promise<"all-ended"> {
  const { plan, node } = options;
  const canAsk = process.stdin.isTTY === true;
  return new Promise((resolve) => {
    const watch = (each: NodeProcess): void => {
      void each.exited.then((exit) => {
        if (cluster.isStopping) return;
        const command = serveCommand(node, plan.configFile, cluster.secretsFile, each.id);
        say(nodeEndedText(each.id, exitText(exit), each.stderr, command, canAsk));
        if (!canAsk && cluster.processes.every(({ isRunning }) => !isRunning)) resolve("all-ended");
      });
    };
    for (const each of cluster.processes) watch(each);
    if (canAsk) restartOnRequest(cluster, watch);
  });
}

/** Starts nodes that ended again when `r` is typed. */
function restartOnRequest(cluster: RunningCluster, watch: (process: NodeProcess) => void): void {
  createInterface({ input: process.stdin }).on("line", (line) => {
    if (line.trim() !== "r" || cluster.isStopping) return;
    const ended = cluster.processes.filter(({ isRunning }) => !isRunning);
    for (const each of ended) {
      each.start();
      watch(each);
    }
    say(
      ended.length === 0
        ? "Every node is running.\n"
        : `Started ${ended.map(({ id, pid }) => `${id} (process ${pid})`).join(", ")}.\n`,
    );
  });
}
