/**
 * Manages the node processes of a local cluster: starts them, waits until they are ready, provides a client and stops
 * them. Used by `foreground.ts`.
 */

import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, DepositoProblem } from "../../client/index.ts";
import { readJsonFile } from "../../node/config/settings-file.ts";
import { removedError } from "../../node/consensus/membership/member-list.ts";
import { memoryLimitVariable, NodeProcess, readMemoryLimit, shareOfMemory } from "../../node/server/server.ts";
import { apiUrl } from "../profile/api-url.ts";
import { writePrivateFile } from "../profile/private-file.ts";
import { type Credentials, clusterStatus, readiness, registerClient } from "./cluster-api.ts";
import {
  type ClusterNode,
  type ClusterPlan,
  loadOrCreateSecrets,
  pidFile,
  portsInUse,
  type Secrets,
} from "./cluster-file.ts";

/** How long the start may go without any sign of progress. */
const startTimeoutMs = 60_000;
const stopTimeoutMs = 12_000;
const pollMs = 100;

/** An expected startup failure, printed without a stack trace. */
export class StartError extends Error {}

/** The nodes of one plan, running as children of this process. They are started and stopped together. */
export class RunningCluster {
  readonly plan: ClusterPlan;
  readonly secrets: Secrets;
  readonly secretsFile: string;
  readonly processes: readonly NodeProcess[];
  #isStopping = false;
  #members: readonly ClusterNode[];

  constructor(plan: ClusterPlan) {
    this.plan = plan;
    this.#members = plan.file.nodes;
    this.secretsFile = join(plan.dataDir, "secrets.env");
    this.secrets = loadOrCreateSecrets(this.secretsFile);
    const memory = shareOfMemory(readMemoryLimit(process.env), plan.file.nodes.length);
    this.processes = plan.file.nodes.map(({ id }) =>
      NodeProcess.serve({
        id,
        configFile: plan.configFile,
        logFile: join(plan.dataDir, `${id}.log`),
        // The variable also lowers admission, which a container's limit alone must not do.
        environment: { ...this.secrets, [memoryLimitVariable]: memory?.isChosen ? String(memory.sizeBytes) : "" },
      }),
    );
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /**
   * The planned nodes that are cluster members. The others were removed, or have an empty data directory and wait to be
   * added.
   */
  get members(): readonly ClusterNode[] {
    return this.#members;
  }

  /**
   * @throws {StartError} if the ports are in use, probably by this same cluster; the message suggests
   * `alternativeCommand`
   */
  async startAll(alternativeCommand: string): Promise<void> {
    const taken = await portsInUse(this.plan.file.nodes);
    if (taken.length > 0) {
      throw new StartError(
        `Already in use: ${taken.join(", ")}.\nIf this cluster is running in another terminal, stop it there with Ctrl-C; ` +
          `or start a second cluster:\n  ${alternativeCommand}`,
      );
    }
    for (const process of this.processes) this.start(process);
  }

  /** Starts one of `processes`. Its pid file goes when it exits, because the system reuses process ids. */
  start(process: NodeProcess): void {
    process.start();
    const file = pidFile(this.plan.dataDir, process.id);
    void process.exited.then(() => {
      if (!process.isRunning) rmSync(file, { force: true });
    });
    try {
      writeFileSync(file, `${process.pid}\n`);
    } catch {
      // A node starts on a full disk too, and the table of nodes still shows its process id.
    }
  }

  /**
   * Resolves with the leader's id once every member is ready. Calls `onWaiting` with a progress text.
   * @throws {StartError} if a node exits or the start stalls
   */
  async waitUntilUp(onWaiting: (text: string) => void = () => undefined): Promise<string> {
    const { nodes } = this.plan.file;
    let deadlineMs = performance.now() + startTimeoutMs;
    const seen = new Set<string>();
    for (;;) {
      const states = await Promise.all(nodes.map((node) => readiness(apiUrl(node))));
      // Any progress extends the deadline: migrating an older release's data can take minutes, and an aborted migration
      // starts over.
      const state = JSON.stringify(states);
      if (!seen.has(state)) deadlineMs = performance.now() + startTimeoutMs;
      seen.add(state);
      const readyNode = nodes.find((_, index) => states[index]?.ready);
      const status = readyNode && (await clusterStatus(apiUrl(readyNode), this.secrets));
      this.#throwIfExited();
      const memberIds = status?.nodes.map(({ id }) => id);
      this.#members = nodes.filter(({ id }) => memberIds?.includes(id) ?? true);
      const waiting = this.#members.filter((node) => states[nodes.indexOf(node)]?.ready !== true).map(({ id }) => id);
      if (waiting.length === 0 && status?.leader) return status.leader;
      onWaiting(`Waiting for ${waiting.length === 0 ? "a leader" : waiting.join(", ")} …`);
      if (performance.now() > deadlineMs) throw new StartError(this.#describeStall(states));
      await delay(pollMs);
    }
  }

  /**
   * Throws if a node has exited. A node that was removed from the cluster is ignored, because it exits on every start.
   */
  #throwIfExited(): void {
    const wasRemoved = ({ id, stderr }: NodeProcess) =>
      stderr.includes(removedError(id, this.plan.file.cluster).message);
    const exited = this.processes.find((process) => !process.isRunning && !wasRemoved(process));
    if (exited === undefined) return;
    const reason = exited.stderr || `It printed no error; see ${join(this.plan.dataDir, `${exited.id}.log`)}`;
    throw new StartError(`${exited.id} did not start:\n  ${reason.split("\n").slice(-8).join("\n  ")}`);
  }

  #describeStall(states: readonly { readonly ready: boolean; readonly reasons: string }[]): string {
    const lines = states.map(({ ready, reasons }, index) => {
      const id = this.plan.file.nodes[index]?.id;
      return ready ? `  ${id} is ready` : `  ${id} is not ready: ${reasons}`;
    });
    return `The cluster is not up, and nothing has changed for ${startTimeoutMs / 1000} s.\n${lines.join("\n")}\nTheir logs are in ${this.plan.dataDir}.`;
  }

  /**
   * Returns the client of an earlier start (`saved`, or the one in the data folder) if it is still registered.
   * Otherwise registers a new client.
   */
  async client(
    label: string,
    saved?: Credentials,
  ): Promise<{ readonly credentials: Credentials; readonly isNew: boolean }> {
    const file = join(this.plan.dataDir, "client.json");
    const [first] = this.#members;
    if (first === undefined)
      throw new StartError(`${this.plan.configFile} lists no node that is a member of the cluster.`);
    const remembered = existsSync(file) ? (readJsonFile(file) as Credentials) : undefined;
    const save = (credentials: Credentials) => writePrivateFile(file, `${JSON.stringify(credentials, null, 2)}\n`);
    for (const credentials of [saved, remembered]) {
      if (credentials === undefined || !(await this.#isRegistered(apiUrl(first), credentials))) continue;
      if (credentials.secret !== remembered?.secret) save(credentials);
      return { credentials, isNew: false };
    }
    const secrets = this.plan.file.registration === "open" ? undefined : this.secrets;
    const credentials = await registerClient(apiUrl(first), { label, secrets });
    save(credentials);
    return { credentials, isNew: true };
  }

  /**
   * Returns false only if the cluster rejects the credentials. Replacing the client after any other error would make
   * its files inaccessible.
   */
  async #isRegistered(api: string, credentials: Credentials): Promise<boolean> {
    try {
      await new DepositoClient({ endpoints: [api], ...credentials, retry: { timeoutMs: startTimeoutMs } }).account();
      return true;
    } catch (error) {
      if (error instanceof DepositoProblem && error.slug === "unauthenticated") return false;
      const reason = error instanceof Error ? error.message : String(error);
      throw new StartError(
        `Cannot check at ${api} whether client ${credentials.clientId} is still registered: ${reason}`,
      );
    }
  }

  /** Stops every node gracefully. Returns the ids of those that had to be killed. */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    const exits = await Promise.all(this.processes.map((process) => process.stop(stopTimeoutMs)));
    return this.processes.filter((_, index) => exits[index]?.forced === true).map(({ id }) => id);
  }

  /** For a caller that exits at once, and so cannot wait for the nodes. */
  killAll(): void {
    for (const process of this.processes) {
      if (process.isRunning) rmSync(pidFile(this.plan.dataDir, process.id), { force: true });
      process.signal("SIGKILL");
    }
  }
}
