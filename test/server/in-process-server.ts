/** Runs the steps of `deposito server` in the test's process, on loopback ports and a temporary directory. */

import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { DepositoClient } from "../../client/index.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { createMetrics } from "../../node/base/telemetry/metrics.ts";
import { readyLines } from "../../node/server/announce.ts";
import { inspectDirectory } from "../../node/server/directory/inspect-directory.ts";
import type { ServerFlags } from "../../node/server/flags.ts";
import { type OpenServer, openServer } from "../../node/server/open-server.ts";
import { type RunOptions, runServer } from "../../node/server/run-server.ts";
import type { RootKey } from "../../node/server/settings/root-key.ts";
import { readServerSettings } from "../../node/server/settings/server-settings.ts";
import { type Environment, systemEnvironment } from "../../node/startup/environment.ts";
import { signRequest } from "../api/s3/support/sign-request.ts";
import { freePorts } from "../support/free-ports.ts";
import { recordingLogger } from "../support/recording-logger.ts";

export const root: RootKey = { id: "admin", secret: "first password" };

export function rootVariables({ id, secret }: RootKey = root): NodeJS.ProcessEnv {
  return { MINIO_ROOT_USER: id, MINIO_ROOT_PASSWORD: secret };
}

interface S3Request {
  readonly key?: RootKey;
  readonly body?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

export class InProcessServer {
  directory = "";
  ports = { s3: 0, api: 0, peer: 0 };
  /** What the latest start has printed, and the messages that it has logged. */
  printed: string[] = [];
  logged: string[] = [];
  /** The message with which the latest start has ended by itself. */
  failure: string | undefined;
  environment: Environment = { ...systemEnvironment, newMetrics: createMetrics };
  #stop = new AbortController();
  #running: Promise<void> = Promise.resolve();

  /** The directory exists and is empty. The server is stopped after the test. */
  static async create(t: TestContext): Promise<InProcessServer> {
    const server = new InProcessServer();
    // Not `temporaryFolder`, which would remove the folders of all servers while only the first has stopped.
    const folder = mkdtempSync(join(tmpdir(), "deposito-server-"));
    t.after(async () => {
      await server.stop();
      rmSync(folder, { recursive: true, force: true });
    });
    server.directory = join(folder, "data");
    mkdirSync(server.directory);
    await server.changePorts();
    return server;
  }

  async changePorts(): Promise<void> {
    const [s3 = 0, api = 0, peer = 0] = await freePorts(3);
    this.ports = { s3, api, peer };
  }

  get apiUrl(): string {
    return `http://127.0.0.1:${this.ports.api}`;
  }

  get s3Url(): string {
    return `http://127.0.0.1:${this.ports.s3}`;
  }

  /** Takes the steps before the node's own start. The caller must release the lock. */
  async open(environment: NodeJS.ProcessEnv, flags: ServerFlags = {}): Promise<OpenServer> {
    const [address, consoleAddress, peerAddress] = Object.values(this.ports).map((port) => `127.0.0.1:${port}`);
    const settings = readServerSettings(
      [this.directory],
      { address, consoleAddress, peerAddress, ...flags },
      environment,
    );
    return await openServer(settings, await inspectDirectory(this.directory, settings));
  }

  /** Stops the server if it runs, starts it, and resolves when it has announced itself. */
  start(environment = rootVariables(), flags: ServerFlags = {}): Promise<void> {
    return this.run(
      () => this.open(environment, flags),
      (opened, options) =>
        runServer(opened, {
          ...options,
          onReady: () => {
            options.print(readyLines(opened));
            options.onReady();
          },
        }),
    );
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
    const { logger, messages } = recordingLogger("info");
    const ready = Promise.withResolvers<void>();
    [this.printed, this.logged, this.#stop] = [[], messages, new AbortController()];
    const print = (lines: readonly string[]) => void this.printed.push(...lines);
    this.#running = run(opened, {
      environment: this.environment,
      logger,
      stop: this.#stop.signal,
      die: (error) =>
        queueMicrotask(() => {
          throw error;
        }),
      print,
      onReady: ready.resolve,
    })
      .catch(fail)
      .catch(ready.reject);
    await ready.promise;
  }

  async stop(): Promise<void> {
    this.#stop.abort(new DepositoError("no-quorum", "this node is stopping"));
    await this.#running;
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

/** Polls until `condition` holds. A rejection counts as false. */
export async function until(what: string, condition: () => Promise<boolean> | boolean): Promise<void> {
  const deadline = AbortSignal.timeout(120_000);
  while (
    !(await Promise.resolve()
      .then(condition)
      .catch(() => false))
  ) {
    if (deadline.aborted) throw new Error(`timed out waiting until ${what}`);
    await setTimeout(25);
  }
}
