/** Runs `deposito server` on several directories as real processes, and talks to it through its one pair of ports. */

import assert from "node:assert/strict";
import { globSync, readFileSync, renameSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { parseEnv } from "node:util";
import { Agent, request } from "undici";
import type { ClusterNodeJson } from "../../../../client/index.ts";
import { findServerDirectory } from "../../../../node/server/directory/server-directory.ts";
import { signRequest } from "../../../api/s3/support/sign-request.ts";
import { temporaryFolder } from "../../../support/serve.ts";
import { type LaunchOptions, ServerProcess } from "../../../support/server-process.ts";

export class TestMachine {
  readonly folder: string;
  readonly s3Port: number;
  readonly apiPort: number;
  readonly server: ServerProcess;
  /** Further variables for the next start. */
  variables: NodeJS.ProcessEnv = {};
  rootKey = { clientId: "root-user", secret: "root-password" };
  /** Set it to speak TLS. */
  ca: string | undefined;
  #adminToken: string | undefined;
  readonly #stored: string[] = [];

  private constructor(folder: string, server: ServerProcess) {
    this.folder = folder;
    this.server = server;
    this.s3Port = server.ports.s3;
    this.apiPort = server.ports.api;
  }

  static async create(t: TestContext): Promise<TestMachine> {
    return new TestMachine(temporaryFolder(t), await ServerProcess.create(t));
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  /** `args` are names of directories in `folder`, and further flags. */
  launch(args: readonly string[]): void {
    this.server.launch(args, this.#launchOptions);
  }

  get #launchOptions(): LaunchOptions {
    const variables = {
      DEPOSITO_ROOT_USER: this.rootKey.clientId,
      DEPOSITO_ROOT_PASSWORD: this.rootKey.secret,
      DEPOSITO_BUCKETS: "files",
      DEPOSITO_LOG_LEVEL: "info",
      ...this.variables,
    };
    return { variables, folder: this.folder };
  }

  async start(...args: readonly string[]): Promise<void> {
    await this.server.start(args, this.#launchOptions);
    const [secrets] = globSync(join(this.folder, "*/.deposito/secrets.env"));
    this.#adminToken = parseEnv(readFileSync(secrets as string, "utf8"))["DEPOSITO_ADMIN_TOKEN"];
  }

  /** Returns the error line of a start that must fail. */
  async refusal(...args: readonly string[]): Promise<string> {
    this.launch(args);
    await this.eventually("the server exits", () => !this.server.isRunning || this.server.stdout !== "");
    assert.equal(this.server.stdout, "");
    assert.equal(await this.server.exited(), 1);
    return /^deposito: .*/m.exec(this.server.stderr)?.[0] ?? this.server.stderr;
  }

  stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    return this.server.stop(signal);
  }

  nodeId(name: string): string | undefined {
    return this.#directory(name)?.manifest.nodeId;
  }

  /** The latest process of a disk. */
  pid(name: string): number {
    const line = this.server.stderr
      .split("\n")
      .findLast((each) => each.includes(`"directory":"${this.path(name)}","pid"`));
    assert.ok(line !== undefined, `no process for ${name}`);
    return (JSON.parse(line) as { readonly pid: number }).pid;
  }

  /** Takes the directory away, as unmounting does. */
  unmount(name: string): void {
    renameSync(this.path(name), this.path(`${name}.unmounted`));
  }

  /** Replaces the mount point, if there is one, in one step. */
  mount(name: string): void {
    renameSync(this.path(`${name}.unmounted`), this.path(name));
  }

  /** Each request has a connection of its own, and so reaches any node. */
  async send(port: number, method: string, path: string, headers: Readonly<Record<string, string>>, body = "") {
    const dispatcher = new Agent({ connect: this.ca === undefined ? {} : { ca: this.ca } });
    const url = `${this.ca === undefined ? "http" : "https"}://${this.server.host}:${port}${path}`;
    try {
      const response = await request(url, { method, headers, body, dispatcher, signal: AbortSignal.timeout(10_000) });
      return { status: response.statusCode, text: await response.body.text() };
    } catch (error) {
      return { status: 0, text: String(error) };
    } finally {
      await dispatcher.destroy();
    }
  }

  signedHeaders(method: string, url: string, body = ""): Readonly<Record<string, string>> {
    return signRequest({ ...this.rootKey, method, url, body, port: this.s3Port, nowMs: Date.now() });
  }

  /** Retries as S3 clients do, because a request fails when its node dies. Returns the body. */
  async s3(method: string, url: string, body = ""): Promise<string> {
    return await this.#succeed(() => this.send(this.s3Port, method, url, this.signedHeaders(method, url, body), body));
  }

  async api(method: string, path: string, body?: unknown): Promise<string> {
    const type = body === undefined ? {} : { "content-type": "application/json" };
    const headers = { authorization: `Bearer ${this.#adminToken}`, ...type };
    return await this.#succeed(() => this.send(this.apiPort, method, path, headers, JSON.stringify(body)));
  }

  /** Stores more files, and reads all that were ever stored. */
  async writeAndReadAll(): Promise<void> {
    for (let count = 0; count < 4; count++) {
      const url = `/files/${this.#stored.length}`;
      await this.s3("PUT", url, contentOf(url));
      this.#stored.push(url);
    }
    for (const url of this.#stored) assert.equal(await this.s3("GET", url), contentOf(url));
  }

  /** Waits until exactly these directories are members, with this many voters, and every file has its replicas. */
  async settled(names: readonly string[], voterCount = 3): Promise<void> {
    let seen = "";
    const isSettled = async () => {
      seen = await this.api("GET", "/v1/cluster");
      const { nodes } = JSON.parse(seen) as { readonly nodes: readonly ClusterNodeJson[] };
      const ids = nodes.map(({ id }) => id);
      return (
        ids.length === names.length &&
        names.every((name) => ids.includes(this.nodeId(name) ?? "")) &&
        nodes.every(({ state, replicas }) => state === "up" && replicas.missing === 0) &&
        nodes.filter(({ membership }) => membership === "voter").length === voterCount &&
        nodes.reduce((sum, { replicas }) => sum + replicas.present, 0) >= 2 * this.#stored.length
      );
    };
    await this.eventually(`the members are ${names.join(", ")}`, isSettled, () => seen);
  }

  async logged(pattern: RegExp): Promise<void> {
    await this.eventually(`the log has ${pattern}`, () => pattern.test(this.server.stderr));
  }

  async eventually(what: string, check: () => boolean | Promise<boolean>, details = () => ""): Promise<void> {
    await this.server.until(what, check, { details, pollMs: 100, rethrows: true });
  }

  async #succeed(send: () => ReturnType<TestMachine["send"]>): Promise<string> {
    let last = { status: 0, text: "" };
    const isAnswered = async () => {
      last = await send();
      return last.status !== 0 && last.status < 500;
    };
    await this.eventually("a request is answered", isAnswered, () => last.text);
    assert.ok(last.status < 300, last.text);
    return last.text;
  }

  #directory(name: string) {
    return findServerDirectory(this.path(name));
  }
}

/** Every second file is too large for a segment. */
function contentOf(url: string): string {
  return url.repeat(/[02468]$/.test(url) ? 1 : 20_000);
}
