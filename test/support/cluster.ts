/** Runs a cluster of real node processes for a test, with helpers to query it and wait for its state. */

import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Agent, request } from "undici";
import { type Credentials, clusterStatus, readiness, registerClient } from "../../cli/local/cluster-api.ts";
import {
  type ClusterFile,
  type ClusterNode,
  localNodes,
  newSecrets,
  openAccess,
  type Secrets,
} from "../../cli/local/cluster-file.ts";
import { bearer } from "../../client/base/headers.ts";
import type { ClusterStatusJson } from "../../client/index.ts";
import { exitText } from "../../node/server/node-process.ts";
import { ApiClient, type TimedOutRequest } from "./api-client.ts";
import { ClusterMember } from "./cluster-member.ts";
import { type ClusterOptions, hangTimeoutMs, testEncryptionKey, testTimings } from "./cluster-options.ts";
import { cancelCleanup, cleanUpOnExit } from "./exit-cleanup.ts";
import { freePorts } from "./free-ports.ts";
import { bundled, mapToSource } from "./node-bundle.ts";
import { PeerNetwork } from "./peer-network.ts";
import { type ReplicaOnDisk, replicasIn } from "./replicas-on-disk.ts";
import { until } from "./until.ts";

/** The parts of node:test's context that are needed: a cleanup hook, and whether the test passed. */
interface TestScope {
  readonly passed?: boolean;
  after(cleanup: () => Promise<void>): void;
}

const statusTimeoutMs = 2000;
/** Keeps the folders and logs, for inspecting a failed test. */
const keepFolders = process.env["DEPOSITO_TEST_KEEP"] !== undefined;

/** A real cluster on free ports in its own folder. Its processes stop on `close`, or when this process exits. */
export class Cluster {
  readonly folder: string;
  /** The members, and nodes that are to become members. */
  readonly members: ClusterMember[];
  readonly secrets: Secrets;
  readonly configFile: string;
  readonly #network: PeerNetwork | undefined;
  readonly #environment: Readonly<Record<string, string>>;
  readonly #reserved: readonly ClusterNode[];
  readonly #needsAdmin: boolean;
  /** Every node that was ever created. */
  readonly #all: ClusterMember[];
  #isFolderKept = keepFolders;
  readonly #dispatcher = new Agent({ connect: { timeout: 2000 }, keepAliveTimeout: 1000 });

  private constructor(parts: {
    readonly folder: string;
    readonly configFile: string;
    readonly nodes: readonly ClusterNode[];
    readonly reserved: readonly ClusterNode[];
    readonly secrets: Secrets;
    readonly environment: Readonly<Record<string, string>>;
    readonly network: PeerNetwork | undefined;
    readonly needsAdmin: boolean;
  }) {
    this.folder = parts.folder;
    this.configFile = parts.configFile;
    this.secrets = parts.secrets;
    this.#environment = parts.environment;
    this.#network = parts.network;
    this.#reserved = parts.reserved;
    this.#needsAdmin = parts.needsAdmin;
    this.members = parts.nodes.map((node) => this.#member(node, parts.configFile));
    this.#all = [...this.members];
    cleanUpOnExit(this);
  }

  /** Sets up the folder, ports and configuration, but starts nothing. The caller must `close` it. */
  static async create(options: Partial<ClusterOptions> = {}): Promise<Cluster> {
    const count = options.nodes ?? 3;
    const spareNodes = options.spareNodes ?? 0;
    const folder = mkdtempSync(join(tmpdir(), "deposito-cluster-"));
    const ports = await freePorts(2 * (count + spareNodes));
    const local = (nodes: number) =>
      localNodes({
        count: nodes,
        apiPort: (index) => ports[2 * index] ?? 0,
        peerPort: (index) => ports[2 * index + 1] ?? 0,
        dataDir: (id) => join(folder, id),
      });
    const defaults = local(count);
    const nodes = options.mapNodes?.(defaults) ?? defaults;
    const reserved = local(count + spareNodes).slice(count);
    const secrets = options.secrets ?? newSecrets();
    const configFile = join(folder, "cluster.json");
    writeFileSync(
      configFile,
      JSON.stringify({ cluster: "test", ...openAccess, nodes, ...testTimings, ...options.config }, null, 2),
    );
    mkdirSync(join(folder, "logs"));
    const peers = [...nodes, ...reserved].map(({ id, peer }) => ({ id, port: peer.port }));
    const network = options.proxied === true ? await PeerNetwork.open(peers) : undefined;
    const environment = {
      ...(options.encryption && { DEPOSITO_ENCRYPTION_KEY: testEncryptionKey }),
      ...options.environment,
    };
    const needsAdmin = options.config?.["registration"] === "admin";
    return new Cluster({ folder, configFile, nodes, reserved, secrets, environment, network, needsAdmin });
  }

  #member(node: ClusterNode, configFile: string): ClusterMember {
    const { id } = node;
    const dial = this.#network === undefined ? {} : { DEPOSITO_TEST_DIAL: JSON.stringify(this.#network.dialMap(id)) };
    const logFile = join(this.folder, "logs", `${id}.log`);
    const environment = { ...this.secrets, ...dial, ...this.#environment };
    const preload = this.isProxied ? ["--import", bundled("dial-through-proxies")] : [];
    return new ClusterMember(node, { configFile, logFile, environment, program: [...preload, bundled("main")] });
  }

  /**
   * Creates a blank node whose configuration lists it and the existing nodes. It is neither started nor a member. In a
   * proxied cluster, `id` must be one of those reserved by `spareNodes`.
   */
  async createSpareNode(id: string, role: ClusterNode["role"] = "voter"): Promise<ClusterMember> {
    const reserved = this.#reserved.find((node) => node.id === id);
    if (reserved === undefined && this.isProxied) throw new Error(`there are no proxies for ${id}`);
    const node: ClusterNode = { ...(reserved ?? (await this.#unreserved(id))), role, zone: id };
    const config = JSON.parse(readFileSync(this.configFile, "utf8")) as ClusterFile;
    const configFile = join(this.folder, `cluster-${id}.json`);
    writeFileSync(configFile, JSON.stringify({ ...config, nodes: [...config.nodes, node] }, null, 2));
    const member = this.#member(node, configFile);
    this.#all.push(member);
    this.members.push(member);
    return member;
  }

  async #unreserved(id: string): Promise<ClusterNode> {
    const [apiPort = 0, peerPort = 0] = await freePorts(2);
    const address = (port: number) => ({ host: "127.0.0.1", port });
    const dataDir = join(this.folder, id);
    return { id, role: "voter", zone: id, dataDir, api: address(apiPort), peer: address(peerPort) };
  }

  /** Removes a node from `members`; `track` adds it back. */
  untrack(member: ClusterMember): void {
    const index = this.members.indexOf(member);
    if (index >= 0) this.members.splice(index, 1);
  }

  /** Adds a node that left back to `members`. */
  track(member: ClusterMember): void {
    if (!this.members.includes(member)) this.members.push(member);
  }

  /** Sends a request with the admin token. */
  async adminRequest(
    via: string | number,
    method: "POST" | "DELETE",
    path: string,
    json?: unknown,
    headers: Readonly<Record<string, string>> = {},
  ): Promise<{ readonly status: number; readonly body: unknown }> {
    const response = await request(`${this.node(via).api}${path}`, {
      method,
      headers: {
        authorization: bearer(this.secrets.DEPOSITO_ADMIN_TOKEN),
        ...(json === undefined ? {} : { "content-type": "application/json" }),
        ...headers,
      },
      body: json === undefined ? null : JSON.stringify(json),
      dispatcher: this.#dispatcher,
      signal: AbortSignal.timeout(hangTimeoutMs),
    });
    return { status: response.statusCode, body: await response.body.json() };
  }

  /** Starts every node that is not running and waits until all are ready and there is a leader. */
  async start(): Promise<void> {
    for (const member of this.members) if (!member.isRunning) member.start();
    await this.waitReady();
    await this.waitForLeader();
  }

  /** By id, or by zero-based index. */
  node(idOrIndex: string | number): ClusterMember {
    const member =
      typeof idOrIndex === "number" ? this.members[idOrIndex] : this.#all.find(({ id }) => id === idOrIndex);
    if (member === undefined) throw new Error(`there is no node ${idOrIndex}`);
    return member;
  }

  get isProxied(): boolean {
    return this.#network !== undefined;
  }

  /** The proxies between the nodes. */
  get network(): PeerNetwork {
    if (this.#network === undefined) throw new Error("this cluster was created without { proxied: true }");
    return this.#network;
  }

  /**
   * The cluster status from a responsive node, preferring one that knows a leader, then the highest term. Undefined if
   * none responds.
   */
  async status(timeoutMs = statusTimeoutMs): Promise<ClusterStatusJson | undefined> {
    const statuses = this.members
      .filter(({ isResponsive }) => isResponsive)
      .map((member) => this.statusOf(member, timeoutMs));
    return (await Promise.all(statuses))
      .filter((status) => status !== undefined)
      .toSorted(
        (one, other) => Number(other.leader !== null) - Number(one.leader !== null) || other.term - one.term,
      )[0];
  }

  /** The cluster status according to one node; undefined if it does not respond. */
  statusOf(member: ClusterMember, timeoutMs = statusTimeoutMs): Promise<ClusterStatusJson | undefined> {
    return clusterStatus(member.api, this.secrets, timeoutMs);
  }

  /** One node's `/metrics`, fetched with the admin token. @throws if the request fails. */
  async metricsOf(idOrIndex: string | number, timeoutMs = statusTimeoutMs): Promise<string> {
    const { api, id } = this.node(idOrIndex);
    const response = await fetch(`${api}/metrics`, {
      headers: { Authorization: bearer(this.secrets.DEPOSITO_ADMIN_TOKEN) },
      signal: AbortSignal.timeout(timeoutMs),
    });
    if (!response.ok) throw new Error(`/metrics on ${id} failed: ${response.status}`);
    return await response.text();
  }

  /** The current leader, if one is known and responsive. */
  async leader(timeoutMs = statusTimeoutMs): Promise<ClusterMember | undefined> {
    const leader = (await this.status(timeoutMs))?.leader;
    if (leader === undefined || leader === null) return undefined;
    const member = this.node(leader);
    return member.isResponsive ? member : undefined;
  }

  /** Waits for a responsive leader that is not `otherThan`. */
  async waitForLeader(otherThan?: ClusterMember, timeoutMs = hangTimeoutMs): Promise<ClusterMember> {
    const check = async () => {
      const leader = await this.leader();
      return leader === otherThan ? undefined : leader;
    };
    return await this.eventually("there is a leader", check, undefined, timeoutMs);
  }

  /** Waits until the nodes (default: all responsive ones) return 200 on /readyz. */
  async waitReady(
    members: readonly ClusterMember[] = this.members.filter(({ isResponsive }) => isResponsive),
    timeoutMs = hangTimeoutMs,
  ): Promise<void> {
    let reasons: readonly string[] = [];
    await this.eventually(
      "the nodes are ready",
      async () => {
        for (const member of members) {
          if (!member.isRunning)
            throw new Error(`${member.id} exited: ${exitText(await member.exited)} ${member.stderr}`);
        }
        const states = await Promise.all(members.map(({ api }) => readiness(api)));
        reasons = states.map(({ reasons }, index) => `${members[index]?.id}: ${reasons || "ready"}`);
        return states.every(({ ready }) => ready) ? true : undefined;
      },
      () => reasons.join("; "),
      timeoutMs,
    );
  }

  /** Waits until the responsive nodes see each other as up, so that each can be chosen for replicas. */
  async waitConnected(timeoutMs = hangTimeoutMs): Promise<void> {
    const responsive = this.members.filter(({ isResponsive }) => isResponsive);
    const check = async () => {
      for (const member of responsive) {
        const status = await this.statusOf(member);
        const up = status?.nodes.filter(({ state }) => state === "up").map(({ id }) => id) ?? [];
        if (!responsive.every(({ id }) => up.includes(id))) return undefined;
      }
      return true;
    };
    await this.eventually("the nodes are connected with each other", check, undefined, timeoutMs);
  }

  /** Waits until every wanted replica is present, as the cluster itself counts them. */
  async waitFullyReplicated(timeoutMs = hangTimeoutMs): Promise<void> {
    let last: ClusterStatusJson | undefined;
    await this.eventually(
      "every replica is present",
      async () => {
        // Check every node: one that has not applied the last change does not know what is missing.
        const responsive = this.members.filter(({ isResponsive }) => isResponsive);
        for (const member of responsive) {
          last = await this.statusOf(member);
          if (last === undefined || last.replicas.missing + last.replicas.unplaced > 0) return undefined;
          // The replicas of a node that was away count only once its return is known.
          const away = last.nodes.filter(({ condition }) => condition === "away");
          if (responsive.some(({ id }) => away.some((node) => node.id === id))) return undefined;
        }
        return true;
      },
      () => JSON.stringify(last?.replicas),
      timeoutMs,
    );
  }

  /** Polls until `check` returns a value. @throws on timeout, with `details`. */
  async eventually<T>(
    description: string,
    check: () => Promise<T | undefined>,
    details: () => string | Promise<string> = () => "",
    timeoutMs = hangTimeoutMs,
  ): Promise<T> {
    let result: T | undefined;
    const hasResult = async () => {
      result = await check();
      return result !== undefined;
    };
    await until(description, hasResult, { details, timeoutMs, rethrows: true });
    return result as T;
  }

  async registerClient(via: string | number = 0): Promise<ApiClient> {
    const secrets = this.#needsAdmin ? this.secrets : undefined;
    const credentials = await registerClient(this.node(via).api, { secrets });
    return this.clientOf(credentials);
  }

  /** An API client for existing credentials. */
  clientOf(credentials: Credentials, onTimeout?: (request: TimedOutRequest) => void): ApiClient {
    return new ApiClient(credentials, (node) => this.node(node).api, this.#dispatcher, onTimeout);
  }

  /** The ids of the nodes that have an intact replica with this digest on disk, in member order. */
  async replicasOnDisk(sha256: string): Promise<string[]> {
    return [...(await this.allReplicasOnDisk())]
      .filter(([, replicas]) => replicas.some((replica) => replica.sha256 === sha256 && replica.intact))
      .map(([id]) => id);
  }

  /** Every blob on the disks, by node. */
  async allReplicasOnDisk(): Promise<ReadonlyMap<string, readonly ReplicaOnDisk[]>> {
    return new Map(
      await Promise.all(this.members.map(async ({ id, dataDir }) => [id, await replicasIn(dataDir)] as const)),
    );
  }

  /** The state and the last log lines of each node, for a failed test. */
  describe(lines = 30): string {
    return this.#all
      .map((member) => {
        const state = member.isResponsive ? "running" : member.isRunning ? "paused" : "exited";
        const log = member.pid === undefined ? [] : member.logLines(lines);
        return `── ${member.id} ${state}, process ${member.pid}\n${mapToSource(log.join("\n"))}\n${mapToSource(member.stderr)}`;
      })
      .join("\n");
  }

  /** Every unexpected exit of a node. */
  get crashes(): readonly string[] {
    return this.#all.flatMap(({ crashes }) => crashes);
  }

  killAll(): void {
    for (const member of this.#all) void member.kill();
  }

  /** Keeps the folder and its logs for inspection. */
  keepFolder(): void {
    this.#isFolderKept = true;
  }

  /** Removes the folder, unless it is kept. */
  removeFolder(): void {
    if (!this.#isFolderKept) rmSync(this.folder, { recursive: true, force: true });
  }

  /** Kills all nodes and removes the folder. */
  async close(): Promise<void> {
    cancelCleanup(this);
    await Promise.all(this.#all.map((member) => member.kill()));
    await this.#network?.close();
    await this.#dispatcher.destroy();
    this.removeFolder();
  }
}

/**
 * Starts a cluster for one test. It stops with the test, and prints the nodes' logs if the test failed. A node that
 * exits without `expectExit` fails the test. `prepare` runs before any node starts.
 */
export async function startCluster(
  scope: TestScope,
  options: Partial<ClusterOptions> = {},
  prepare: (cluster: Cluster) => Promise<void> = async () => undefined,
): Promise<Cluster> {
  const cluster = await Cluster.create(options);
  scope.after(async () => {
    const { crashes } = cluster;
    if (scope.passed !== true || crashes.length > 0) process.stderr.write(`${cluster.describe()}\n`);
    if (keepFolders) process.stderr.write(`kept: ${cluster.folder}\n`);
    await cluster.close();
    if (crashes.length > 0) throw new Error(crashes.join("\n"));
  });
  await prepare(cluster);
  await cluster.start();
  return cluster;
}
