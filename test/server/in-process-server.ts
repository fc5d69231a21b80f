/**
 * Runs a whole node in the test's process, on loopback ports and a temporary directory: as `deposito server` does
 * (`start`), or from a configuration as `deposito serve` does (`serve`).
 */

import assert from "node:assert/strict";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { pino } from "pino";
import type { z } from "zod";
import { DepositoClient } from "../../client/index.ts";
import type { ClusterStatusJson } from "../../client/wire.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import type { Address } from "../../node/catalog/model/types.ts";
import { type Config, type NodeConfig, schema } from "../../node/config/config.ts";
import { runUntilStopped } from "../../node/node.ts";
import { readyLines } from "../../node/server/announce.ts";
import { inspectDirectory } from "../../node/server/directory/inspect-directory.ts";
import type { ServerFlags } from "../../node/server/flags.ts";
import { type OpenServer, openServer } from "../../node/server/open-server.ts";
import { openWithPeers } from "../../node/server/peer-list/find-cluster.ts";
import { locateMachine } from "../../node/server/peer-list/locate-machine.ts";
import { runWithPeers } from "../../node/server/peer-list/rejoin.ts";
import { type RunOptions, runServer } from "../../node/server/run-server.ts";
import type { RootKey } from "../../node/server/settings/root-key.ts";
import { readServerSettings, type ServerSettings } from "../../node/server/settings/server-settings.ts";
import { type Environment, systemEnvironment } from "../../node/startup/environment.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { freePortRange, freePorts } from "../support/free-ports.ts";
import { until } from "../support/until.ts";

export const root: RootKey = { id: "admin", secret: "first password" };

/** The secrets of every node that has a configuration. */
export const secrets = { secret: "the secret of the cluster", adminToken: "the token of the operator" };

export function rootVariables({ id, secret }: RootKey = root): NodeJS.ProcessEnv {
  return { MINIO_ROOT_USER: id, MINIO_ROOT_PASSWORD: secret };
}

interface S3Request {
  readonly key?: RootKey;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export class InProcessServer {
  /** Holds the directory, and the audit log of a node that has a configuration. */
  readonly folder = mkdtempSync(join(tmpdir(), "deposito-server-"));
  directory = join(this.folder, "data");
  ports = { s3: 0, api: 0, peer: 0 };
  /** What the latest start has printed, and the messages that it has logged. */
  printed: string[] = [];
  logged: string[] = [];
  /** The log lines of all starts. */
  readonly log: string[] = [];
  /** Runs before the server goes on, so that a test can inject a fault at an exact step. */
  onLog: ((message: string) => void) | undefined;
  /** The message with which the latest start has ended by itself. */
  failure: string | undefined;
  environment: Environment = { ...systemEnvironment, newMetrics: createMetrics };
  /** Whether `run` and `start` print as to a terminal. */
  isInteractive = true;
  #config: Config | undefined;
  #stop = new AbortController();
  #running: Promise<void> = Promise.resolve();

  /** The directory is empty, or with `isMissing` does not exist. The server is stopped after the test. */
  static async create(
    t: { after(cleanUp: () => Promise<void>): void },
    { isMissing = false } = {},
  ): Promise<InProcessServer> {
    const server = new InProcessServer();
    // Not `temporaryFolder`, which waits for other cleanups only if `t` is a test.
    t.after(async () => {
      await server.stop();
      rmSync(server.folder, { recursive: true, force: true });
    });
    if (!isMissing) mkdirSync(server.directory);
    await server.changePorts();
    return server;
  }

  /** A node for `serve`, whose configuration lists only itself. */
  static async configured(
    t: TestContext,
    id: string,
    settings: Partial<z.input<typeof schema>> = {},
  ): Promise<InProcessServer> {
    const server = await InProcessServer.create(t, { isMissing: true });
    const nodes = [
      { id, dataDir: server.directory, api: { host: "127.0.0.1", port: server.ports.api }, peer: server.peer },
    ];
    const auditLog = join(server.folder, "audit.log");
    server.#config = schema.parse({
      cluster: "test",
      registration: "open",
      metrics: "open",
      ...secrets,
      nodes,
      auditLog,
      ...settings,
    });
    return server;
  }

  get config(): Config {
    return this.#config ?? assert.fail("this server has no configuration");
  }

  get self(): NodeConfig {
    return this.config.nodes[0] as NodeConfig;
  }

  get peer(): Address {
    return { host: "127.0.0.1", port: this.ports.peer };
  }

  async changePorts(): Promise<void> {
    // In a list of peers, each machine's peer port is equally far from its S3 port.
    const s3 = await freePortRange(3);
    this.ports = { s3, api: s3 + 1, peer: s3 + 2 };
  }

  get apiUrl(): string {
    return `http://127.0.0.1:${this.ports.api}`;
  }

  get s3Url(): string {
    return `http://127.0.0.1:${this.ports.s3}`;
  }

  settings(environment: NodeJS.ProcessEnv, flags: ServerFlags = {}, directories = [this.directory]): ServerSettings {
    const [address, consoleAddress, peerAddress] = Object.values(this.ports).map((port) => `127.0.0.1:${port}`);
    return readServerSettings(directories, { address, consoleAddress, peerAddress, ...flags }, environment);
  }

  /** Takes the steps before the node's own start. The caller must release the lock. */
  async open(environment: NodeJS.ProcessEnv, flags: ServerFlags = {}): Promise<OpenServer> {
    const settings = this.settings(environment, flags);
    return await openServer(settings, await inspectDirectory(this.directory, settings));
  }

  /** Like `open`, but releases the lock. */
  async prepare(flags: ServerFlags, environment: NodeJS.ProcessEnv = {}): Promise<OpenServer> {
    const opened = await this.open(environment, flags);
    await opened.lock.release();
    return opened;
  }

  /** Stops the server if it runs, starts it, and resolves when it has announced itself. */
  start(environment = rootVariables(), flags: ServerFlags = {}): Promise<void> {
    return this.run(
      () => this.open(environment, flags),
      (opened, options) =>
        runServer(opened, {
          ...options,
          onReady: (readiness) => {
            options.print(readyLines(opened, readiness));
            options.onReady();
          },
        }),
    );
  }

  /** This server's entry in a list of peers. */
  get listedUrl(): string {
    return `${this.s3Url}${this.directory}`;
  }

  /** Stops the server if it runs, and starts it with a list of peers. Does not wait for it. */
  async launch(
    list: readonly InProcessServer[],
    environment = rootVariables(),
    flags: ServerFlags = {},
  ): Promise<void> {
    await this.stop();
    this.failure = undefined;
    const options = { ...this.#newStart(), print: () => undefined };
    const urls = list.map(({ listedUrl }) => listedUrl);
    const clock = this.environment.clock;
    const settings = await locateMachine(this.settings(environment, flags, urls), { clock, logger: options.logger });
    const open = async () => {
      const inspection = await inspectDirectory(this.directory, settings);
      return await openWithPeers(settings, inspection, (found) => openServer(found, inspection), options);
    };
    this.#running = runWithPeers(open, options).catch((error: Error) => {
      if (error !== options.stop.reason) this.failure = error.message;
    });
  }

  /** Like `start`, with other steps. Resolves when `run` has called `onReady`. */
  async run(
    open: () => Promise<OpenServer>,
    run: (opened: OpenServer, options: RunOptions & { readonly onReady: () => void }) => Promise<void>,
  ): Promise<void> {
    await this.stop();
    this.failure = undefined;
    const fail = (error: Error): never => {
      this.failure = error.message;
      throw error;
    };
    const opened = await open().catch(fail);
    const ready = Promise.withResolvers<void>();
    const print = (lines: readonly string[]) => void this.printed.push(...lines);
    this.#running = run(opened, {
      ...this.#newStart(),
      print,
      isInteractive: this.isInteractive,
      onReady: () => ready.resolve(),
    })
      .catch(fail)
      .catch(ready.reject);
    await ready.promise;
  }

  /** Starts the node of the configuration, and does not wait for it. */
  serve(environment: Partial<Environment> = {}, settings: Partial<Config> = {}): this {
    const options = this.#newStart();
    this.#running = runUntilStopped({
      ...options,
      config: { ...this.config, ...settings },
      nodeId: this.self.id,
      environment: { ...options.environment, ...environment },
    }).catch((error: unknown) => {
      if (error !== options.stop.reason) this.failure = String(error);
    });
    return this;
  }

  #newStart(): Pick<RunOptions, "environment" | "logger" | "stop" | "die"> {
    [this.printed, this.logged, this.#stop] = [[], [], new AbortController()];
    const write = (line: string) => {
      this.log.push(line);
      const message = String(JSON.parse(line).msg);
      this.logged.push(message);
      this.onLog?.(message);
    };
    const die = (error: unknown) =>
      queueMicrotask(() => {
        throw error;
      });
    return { environment: this.environment, logger: pino({ level: "info" }, { write }), stop: this.#stop.signal, die };
  }

  async stop(): Promise<void> {
    this.#stop.abort(new DepositoError("no-quorum", "this node is stopping"));
    await this.#running;
  }

  /** Sends an operator's request to a node that has a configuration. */
  request(method: string, path: string, body?: unknown): Promise<Response> {
    const headers = { authorization: `Bearer ${this.config.adminToken}`, "content-type": "application/json" };
    return fetch(`${this.apiUrl}${path}`, { method, headers, body: body === undefined ? null : JSON.stringify(body) });
  }

  /** Waits until this node is ready and lists exactly these nodes, all of them voters. */
  async untilMembers(ids: readonly string[]): Promise<void> {
    await this.until(`the members are ${ids.join(", ")}`, async () => {
      if (!(await this.request("GET", "/readyz")).ok) return false;
      const { nodes } = (await (await this.request("GET", "/v1/cluster")).json()) as ClusterStatusJson;
      return nodes.map(({ id, membership }) => `${id} ${membership}`).join() === ids.map((id) => `${id} voter`).join();
    });
  }

  /** Like the function `until`, but fails with the log, and at once if this node has ended. */
  async until(what: string, condition: () => Promise<boolean>): Promise<void> {
    const hasEnded = () => this.failure !== undefined;
    const details = () => `${this.failure ?? ""}\n${this.log.slice(-10).join("")}`;
    await until(what, async () => (await condition()) && !hasEnded(), { details, hasEnded });
  }

  /** Sends one signed request, without retries, on a connection of its own. */
  s3(method: string, url: string, { key = root, body, headers = {} }: S3Request = {}): Promise<Response> {
    const credentials = { clientId: key.id, secret: key.secret, nowMs: Date.now() };
    const signed = signRequest({ method, url, headers, body: body ?? "", port: this.ports.s3, ...credentials });
    return fetch(`${this.s3Url}${url}`, { method, headers: { ...signed, connection: "close" }, body: body ?? null });
  }

  /** Returns the status of an anonymous GET. */
  async statusOf(url: string): Promise<number> {
    const response = await fetch(url, { headers: { connection: "close" } });
    await response.arrayBuffer();
    return response.status;
  }

  async buckets(key = root): Promise<readonly string[]> {
    const response = await this.s3("GET", "/", { key });
    const text = await response.text();
    if (!response.ok) throw new Error(text);
    return text.match(/(?<=<Name>)[^<]+/g) ?? [];
  }

  client(key = root, url = this.apiUrl): DepositoClient {
    return new DepositoClient({ endpoints: [url], clientId: key.id, secret: key.secret });
  }

  /** The key that the latest start has generated and printed. */
  get printedKey(): RootKey | undefined {
    const [, id, secret] = /Root user +(\S+)\n +Root password +(\S+)/.exec(this.printed.join("\n")) ?? [];
    return id === undefined || secret === undefined ? undefined : { id, secret };
  }
}

/** Forwards a new port to the server's API port, whichever that is at the time, as a container engine does. */
export async function mapApiPort(t: TestContext, server: InProcessServer): Promise<string> {
  const [port = 0] = await freePorts(1);
  const proxy = createServer((socket) => {
    const upstream = connect(server.ports.api, "127.0.0.1");
    for (const side of [socket, upstream]) side.on("error", () => [socket, upstream].map((each) => each.destroy()));
    socket.pipe(upstream).pipe(socket);
  }).listen(port, "127.0.0.1");
  t.after(() => proxy.close());
  await once(proxy, "listening");
  return `http://127.0.0.1:${port}`;
}
