/** Runs whole nodes in the test's own process, on real sockets and temporary folders. */

import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout as delay } from "node:timers/promises";
import { pino } from "pino";
import type { z } from "zod";
import type { ClusterStatusJson } from "../../client/wire.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import type { Address } from "../../node/catalog/model/types.ts";
import { type Config, type NodeConfig, schema } from "../../node/config/config.ts";
import { runUntilStopped } from "../../node/node.ts";
import { type Environment, systemEnvironment } from "../../node/startup/environment.ts";
import { hangTimeoutMs } from "../support/cluster-options.ts";
import { freePorts } from "../support/free-ports.ts";

export const secrets = { secret: "the secret of the cluster", adminToken: "the token of the operator" };

type Settings = Partial<z.input<typeof schema>>;

export class InProcessNode {
  readonly config: Config;
  readonly self: NodeConfig;
  readonly folder: string;
  readonly log: string[] = [];
  /** Why the node ended by itself. */
  #failure: unknown;
  #running: { readonly stop: AbortController; readonly ended: Promise<void> } | undefined;

  private constructor(config: Config, folder: string) {
    this.config = config;
    this.self = config.nodes[0] as NodeConfig;
    this.folder = folder;
  }

  /** A node whose configuration lists only itself. It is stopped and its folder is removed after the test. */
  static async create(t: TestContext, id: string, settings: Settings = {}): Promise<InProcessNode> {
    const folder = mkdtempSync(join(tmpdir(), "deposito-in-process-"));
    const [api, peer] = (await freePorts(2)).map((port) => ({ host: "127.0.0.1", port }));
    const nodes = [{ id, dataDir: join(folder, "data"), api, peer }];
    const auditLog = join(folder, "audit.log");
    const node = new InProcessNode(schema.parse({ cluster: "test", ...secrets, nodes, auditLog, ...settings }), folder);
    t.after(async () => {
      await node.stop();
      rmSync(folder, { recursive: true, force: true });
    });
    return node;
  }

  get peer(): Address {
    return { host: this.self.peer.host, port: this.self.peer.port };
  }

  get url(): string {
    return `http://127.0.0.1:${this.self.api.port}`;
  }

  start(environment: Partial<Environment> = {}, settings: Partial<Config> = {}): this {
    const stop = new AbortController();
    const ended = runUntilStopped({
      config: { ...this.config, ...settings },
      nodeId: this.self.id,
      logger: pino({ level: "info" }, { write: (line: string) => this.log.push(line) }),
      environment: { ...systemEnvironment, newMetrics: createMetrics, ...environment },
      stop: stop.signal,
      die: (error) => {
        throw error;
      },
    }).catch((error: unknown) => {
      if (error !== stop.signal.reason) this.#failure = error;
    });
    this.#running = { stop, ended };
    return this;
  }

  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.stop.abort();
    await running?.ended;
  }

  /** Sends an operator's request. */
  request(method: string, path: string, body?: unknown): Promise<Response> {
    const headers = { authorization: `Bearer ${this.config.adminToken}`, "content-type": "application/json" };
    return fetch(`${this.url}${path}`, { method, headers, body: body === undefined ? null : JSON.stringify(body) });
  }

  /** Waits until this node is ready and lists exactly these nodes, all of them voters. */
  async untilMembers(ids: readonly string[]): Promise<void> {
    await this.until(`the members are ${ids.join(", ")}`, async () => {
      if (!(await this.request("GET", "/readyz")).ok) return false;
      const { nodes } = (await (await this.request("GET", "/v1/cluster")).json()) as ClusterStatusJson;
      return nodes.map(({ id, membership }) => `${id} ${membership}`).join() === ids.map((id) => `${id} voter`).join();
    });
  }

  /** Polls `check`, which may throw while the node is not listening. */
  async until(what: string, check: () => Promise<boolean>): Promise<void> {
    const deadline = Date.now() + hangTimeoutMs;
    while (!(await check().catch(() => false))) {
      if (this.#failure !== undefined) throw new Error("the node has ended", { cause: this.#failure });
      if (Date.now() > deadline) throw new Error(`not reached: ${what}\n${this.log.slice(-10).join("")}`);
      await delay(25);
    }
  }
}
