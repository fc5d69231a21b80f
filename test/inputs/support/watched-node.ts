/**
 * Runs the node under test, and detects the faults that a request causes: exits, stalls, logged errors and 5xx
 * responses.
 */

import { once } from "node:events";
import { closeSync, openSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { type Cluster, startCluster } from "../../support/cluster.ts";
import { hangTimeoutMs } from "../../support/cluster-options.ts";
import { freePorts } from "../../support/free-ports.ts";
import { mapToSource } from "../../support/node-bundle.ts";
import { preloading } from "../../support/preloads.ts";
import type { ProbeCommand, ProbeReport } from "./probe.ts";
import { exchange, type RawRequest, type RawResponse } from "./raw-exchange.ts";

export const maxStallMs = 500;
export const s3Domain = "s3.test";
export const allowedOrigin = "https://app.test";

/** Enables every feature that makes a node read more of a request. */
export const nodeConfig = {
  registration: "admin",
  defaultReplicas: 1,
  keepVersionsDays: 7,
  auditLog: "audit.log",
  corsOrigins: [allowedOrigin],
  trustedProxies: ["loopback"],
  s3: { domains: [s3Domain] },
};

export interface Observation {
  readonly response: RawResponse;
  readonly headersRead: readonly string[];
  /** Failures that no request may cause. */
  readonly faults: readonly string[];
}

/** A node in a separate process, with `probe.ts` preloaded. */
export class WatchedNode {
  readonly #cluster: Cluster;
  readonly #log: number;
  readonly ports: Readonly<Record<RawRequest["protocol"], number>>;
  readonly #probe: ProbeConnection;

  private constructor(cluster: Cluster, s3Port: number, probe: ProbeConnection) {
    this.#cluster = cluster;
    this.#probe = probe;
    this.#log = openSync(cluster.node(0).logFile, "r");
    this.ports = { http: cluster.node(0).node.api.port, s3: s3Port };
  }

  static async start(scope: Parameters<typeof startCluster>[0]): Promise<WatchedNode> {
    const probe = new ProbeConnection();
    scope.after(async () => probe.close());
    const [port = 0] = await freePorts(1);
    const cluster = await startCluster(scope, {
      nodes: 1,
      encryption: true,
      config: { ...nodeConfig, s3: { ...nodeConfig.s3, publicAcls: true } },
      mapNodes: (nodes) => nodes.map((node) => ({ ...node, s3: { host: "127.0.0.1", port } })),
      environment: { ...preloading("inputs-probe"), DEPOSITO_TEST_PROBE_PORT: String(await probe.listen()) },
    });
    const node = new WatchedNode(cluster, port, probe);
    scope.after(async () => closeSync(node.#log));
    // Discards the stalls that happen once and depend on no input: loading the code, and building the API reference.
    await exchange(node.ports.http, {
      protocol: "http",
      method: "GET",
      target: "/docs",
      headers: [["host", "a"]],
      body: "",
    });
    await node.check({ type: "report" });
    return node;
  }

  get adminToken(): string {
    return this.#cluster.secrets.DEPOSITO_ADMIN_TOKEN;
  }

  /** Sends one request and reports what it did to the node. A node that has exited is started again. */
  async send(request: RawRequest): Promise<Observation> {
    const member = this.#cluster.node(0);
    const hang = setTimeout(() => void member.kill(), hangTimeoutMs);
    const response = await exchange(this.ports[request.protocol], request);
    const { headersRead, faults } = await this.check({ type: "report" });
    clearTimeout(hang);
    return { response, headersRead, faults: [...faultsOf(request, response), ...faults] };
  }

  /** The stalls, logged errors and exits since the last check. */
  async check(command: ProbeCommand): Promise<Omit<Observation, "response">> {
    const report = await this.#probe.send(command);
    const faults = readFileSync(this.#log, "utf8")
      .split("\n")
      .filter((line) => /^\{"level":[56]0,/.test(line))
      .map((line) => `logged ${mapToSource(line).slice(0, 1200)}`);
    if (report === undefined) return { headersRead: [], faults: [...faults, await this.#restart()] };
    if (report.longestStallMs > maxStallMs) faults.push(`stalled for ${Math.round(report.longestStallMs)} ms`);
    return { headersRead: report.headersRead, faults };
  }

  async #restart(): Promise<string> {
    const member = this.#cluster.node(0);
    await member.exited;
    const [crash = "hung, and was killed"] = member.takeCrashes();
    await this.#cluster.start();
    await this.#probe.send({ type: "report" });
    return `exited: ${mapToSource(crash).slice(0, 1200)}`;
  }
}

/** Matches a server error for one file inside a batch response with status 200. */
const failedPart = /"status":5(?!01)\d\d|<Code>(?:InternalError|ServiceUnavailable)</;

function faultsOf({ method }: RawRequest, { status, body, isTruncated }: RawResponse): readonly string[] {
  if (isTruncated) return [`cut off its response (status ${status})`];
  // These 5xx responses are expected: an unsupported feature, a peer that is only the test's socket, an unbuilt
  // console.
  const isDeliberate = status === 501 || /\/problems\/node-unreachable|^<!doctype html>/i.test(body);
  const hasFailed = status >= 500 ? !isDeliberate : method === "POST" && failedPart.test(body);
  return hasFailed ? [`answered ${status} ${body.slice(0, 400)}`] : [];
}

/** The test's end of the probe. A node's first connection is that of its probe; all others are closed. */
class ProbeConnection {
  #current: { readonly socket: Socket; readonly lines: AsyncIterator<string, undefined> } | undefined;
  readonly #server = createServer({ noDelay: true }, (socket) => {
    socket.on("error", () => socket.destroy());
    if (this.#current !== undefined) return void socket.destroy();
    const reader = createInterface({ input: socket }).on("error", () => reader.close());
    socket.on("close", () => reader.close());
    this.#current = { socket, lines: reader[Symbol.asyncIterator]() };
  });

  async listen(): Promise<number> {
    await once(this.#server.listen(0, "127.0.0.1"), "listening");
    return (this.#server.address() as AddressInfo).port;
  }

  /** Undefined: the node has exited. */
  async send(command: ProbeCommand): Promise<ProbeReport | undefined> {
    this.#current?.socket.write(`${JSON.stringify(command)}\n`);
    const line = await this.#current?.lines.next().catch(() => undefined);
    if (line?.value !== undefined) return JSON.parse(line.value) as ProbeReport;
    this.#current = undefined;
    return undefined;
  }

  close(): void {
    this.#current?.socket.destroy();
    this.#server.close();
  }
}
