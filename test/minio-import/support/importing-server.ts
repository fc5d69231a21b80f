/** Runs `deposito server` on MinIO's directories, and watches its import from outside. */

import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { setTimeout } from "node:timers/promises";
import { until } from "../../server/in-process-server.ts";
import { freePorts } from "../../support/free-ports.ts";
import { mapToSource } from "../../support/node-bundle.ts";
import { startDeposito } from "../../support/run-deposito.ts";
import { root, S3Port } from "./s3-port.ts";

const pollMs = 15;

export class ImportingServer {
  readonly s3: S3Port;
  readonly #api: S3Port;
  readonly #args: readonly string[];
  readonly #directories: readonly string[];
  readonly #variables: Readonly<Record<string, string>>;
  readonly #t: TestContext;

  private constructor(
    t: TestContext,
    directories: readonly string[],
    [s3 = 0, api = 0, peer = 0]: readonly number[],
    variables: Readonly<Record<string, string>>,
  ) {
    this.s3 = new S3Port(s3);
    this.#api = new S3Port(api);
    const flags = Object.entries({ address: s3, "console-address": api, "peer-address": peer });
    this.#args = ["server", ...directories, ...flags.map(([flag, port]) => `--${flag}=127.0.0.1:${port}`)];
    this.#directories = directories;
    this.#variables = variables;
    this.#t = t;
  }

  static async create(
    t: TestContext,
    directories: readonly string[],
    variables: Readonly<Record<string, string>> = {},
  ): Promise<ImportingServer> {
    return new ImportingServer(t, directories, await freePorts(3), variables);
  }

  /** The sizes of the files in `.deposito`, on all disks. */
  get storedBytes(): number {
    const paths = this.#directories.flatMap((directory) => globSync(join(directory, ".deposito", "**")));
    return paths.reduce((sum, path) => sum + (statSync(path, { throwIfNoEntry: false })?.size ?? 0), 0);
  }

  get isFinished(): boolean {
    return this.#directories
      .map((directory) => join(directory, ".deposito", "server.json"))
      .some((path) => existsSync(path) && JSON.parse(readFileSync(path, "utf8")).minioImport?.isFinished === true);
  }

  /** Starts the server, and kills it with SIGKILL as soon as it has stored so much, or has finished the import. */
  async killAt(storedBytes: number): Promise<void> {
    await this.#run("SIGKILL", () => this.#watch(() => this.storedBytes >= storedBytes));
  }

  /** Starts the server, calls `use` when it is ready, and stops it. */
  serve<T>(use: () => Promise<T>): Promise<T> {
    return this.#run("SIGTERM", async (hasEnded) => {
      await this.#watch(() => false);
      await until(
        "it is ready",
        async () => hasEnded() || (await this.#status(this.s3, "/minio/health/ready")) === 200,
      );
      // Earlier connections may lead to a disk that is still starting, which closes them once another disk is ready.
      this.s3.close();
      return await use();
    });
  }

  async #run<T>(signal: NodeJS.Signals, use: (hasEnded: () => boolean) => Promise<T>): Promise<T> {
    const variables = { MINIO_ROOT_USER: root.clientId, MINIO_ROOT_PASSWORD: root.secret, ...this.#variables };
    const { child, ended } = startDeposito(this.#t, this.#args, variables);
    const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
    const stop = () => {
      for (const port of [this.s3, this.#api]) port.close();
      child.kill(signal);
      return ended;
    };
    try {
      await until("it listens", async () => hasEnded() || (await this.#status(this.s3, "/minio/health/live")) > 0);
      return await use(hasEnded);
    } catch (cause) {
      const { stdout, stderr } = await stop();
      throw new Error(`deposito server has printed:\n${mapToSource(stdout + stderr)}`, { cause });
    } finally {
      await stop();
    }
  }

  /** Checks again and again that the server is live and not ready, until `isEnough` or the end of the import. */
  async #watch(isEnough: () => boolean): Promise<void> {
    do {
      const statuses = await Promise.all([
        this.#status(this.#api, "/livez"),
        this.#status(this.s3, "/minio/health/live"),
        this.#status(this.#api, "/readyz"),
        this.#status(this.s3, "/minio/health/ready"),
        this.#status(this.s3, "/public/fixed"),
      ]);
      if (this.isFinished) return;
      assert.deepEqual(statuses, [200, 200, 503, 503, 503]);
      await setTimeout(pollMs); // the import needs the processor
    } while (!isEnough());
  }

  /** 0 if there is no response. */
  async #status(port: S3Port, url: string): Promise<number> {
    return (await port.send("GET", url, { as: "anonymous" }).catch(() => undefined))?.status ?? 0;
  }
}
