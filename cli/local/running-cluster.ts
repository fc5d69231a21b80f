import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient, DepositoProblem } from "../../client/index.ts";
import { readJsonFile } from "../../node/config/settings-file.ts";
import { removedError } from "../../node/consensus/membership/member-list.ts";
import { apiUrl } from "../profile/api-url.ts";
import { writePrivateFile } from "../profile/private-file.ts";
import { type Credentials, clusterStatus, readiness, registerClient } from "./cluster-api.ts";
import { type ClusterNode, type ClusterPlan, loadOrCreateSecrets, portsInUse, type Secrets } from "./cluster-file.ts";
import { NodeProcess } from "./cluster-process.ts";

/** Without any sign that the start comes on. */
const startTimeoutMs = 60_000;
const stopTimeoutMs = 12_000;
const pollMs = 100;

/** A reason to stop that needs no stack. */
export class StartError extends Error {}

/** The nodes of one plan as children of this process: all started, all awaited, all ended together. */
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
    this.processes = plan.file.nodes.map(
      ({ id }) =>
        new NodeProcess({
          id,
          configFile: plan.configFile,
          logFile: join(plan.dataDir, `${id}.log`),
          environment: { ...this.secrets },
          preload: [],
        }),
    );
  }

  get isStopping(): boolean {
    return this.#isStopping;
  }

  /** The nodes of the plan that are in the group. Others were removed, or have an empty folder, and wait to be added. */
  get members(): readonly ClusterNode[] {
    return this.#members;
  }

  /** @throws {StartError} when another program, likely this cluster itself, has the ports; `alternativeCommand` starts one on others. */
  async startAll(alternativeCommand: string): Promise<void> {
    const taken = await portsInUse(this.plan.file.nodes);
    if (taken.length > 0) {
      throw new StartError(
        `In use already: ${taken.join(", ")}.\nIf this cluster is running in another terminal, end it there with Ctrl-C; ` +
          `or start another one beside it:\n  ${alternativeCommand}`,
      );
    }
    for (const process of this.processes) process.start();
  }

  /**
   * Resolves with the leader's id once every member is ready; `onWaiting` hears what is awaited.
   * @throws {StartError} with the reason when that does not happen.
   */
  async waitUntilUp(onWaiting: (text: string) => void = () => undefined): Promise<string> {
    const { nodes } = this.plan.file;
    let deadlineMs = performance.now() + startTimeoutMs;
    const seen = new Set<string>();
    for (;;) {
      const states = await Promise.all(nodes.map((node) => readiness(apiUrl(node))));
      // The data of an older release may get a new format for minutes, and would do so from the beginning at the next start.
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

  /** Fails if a node has ended, except for one that was removed from the group, which ends at every start. */
  #throwIfExited(): void {
    const wasRemoved = ({ id, stderr }: NodeProcess) =>
      stderr.includes(removedError(id, this.plan.file.cluster).message);
    const exited = this.processes.find((process) => !process.isRunning && !wasRemoved(process));
    if (exited === undefined) return;
    const reason = exited.stderr || `It said nothing; see ${join(this.plan.dataDir, `${exited.id}.log`)}`;
    throw new StartError(`${exited.id} did not start:\n  ${reason.split("\n").slice(-8).join("\n  ")}`);
  }

  #describeStall(states: readonly { readonly ready: boolean; readonly reasons: string }[]): string {
    const lines = states.map(({ ready, reasons }, index) => {
      const id = this.plan.file.nodes[index]?.id;
      return ready ? `  ${id} is ready` : `  ${id} is not ready: ${reasons}`;
    });
    return `The cluster is not up, and nothing has changed for ${startTimeoutMs / 1000} s.\n${lines.join("\n")}\nTheir logs are in ${this.plan.dataDir}.`;
  }

  /** The client of an earlier start, `saved` or remembered here, if the cluster still knows it; else a new one. */
  async client(
    label: string,
    saved?: Credentials,
  ): Promise<{ readonly credentials: Credentials; readonly isNew: boolean }> {
    const file = join(this.plan.dataDir, "client.json");
    const [first] = this.#members;
    if (first === undefined) throw new StartError(`${this.plan.configFile} names no nodes of the group.`);
    const remembered = existsSync(file) ? (readJsonFile(file) as Credentials) : undefined;
    const save = (credentials: Credentials) => writePrivateFile(file, `${JSON.stringify(credentials, null, 2)}\n`);
    for (const credentials of [saved, remembered]) {
      if (credentials === undefined || !(await this.#isRegistered(apiUrl(first), credentials))) continue;
      if (credentials.secret !== remembered?.secret) save(credentials);
      return { credentials, isNew: false };
    }
    const secrets = this.plan.file.registration === "admin" ? this.secrets : undefined;
    const credentials = await registerClient(apiUrl(first), { label, secrets });
    save(credentials);
    return { credentials, isNew: true };
  }

  /** False only when the cluster says so: a new client would take the place of this one, whose files would be out of reach. */
  async #isRegistered(api: string, credentials: Credentials): Promise<boolean> {
    try {
      await new DepositoClient({ endpoints: [api], ...credentials, retry: { limitMs: startTimeoutMs } }).account();
      return true;
    } catch (error) {
      if (error instanceof DepositoProblem && error.slug === "unauthenticated") return false;
      const reason = error instanceof Error ? error.message : String(error);
      throw new StartError(`${api} does not say whether it still knows client ${credentials.clientId}: ${reason}`);
    }
  }

  /** Ends every node in order. Answers those that had to be killed. */
  async stop(): Promise<readonly string[]> {
    this.#isStopping = true;
    const exits = await Promise.all(this.processes.map((process) => process.stop(stopTimeoutMs)));
    return this.processes.filter((_, index) => exits[index]?.forced === true).map(({ id }) => id);
  }

  killAll(): void {
    for (const process of this.processes) process.signal("SIGKILL");
  }
}
