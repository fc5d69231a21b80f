/** Runs `deposito server` on MinIO's directories, and watches its import from outside. */

import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { hangTimeoutMs } from "../../support/cluster-options.ts";
import { ServerProcess } from "../../support/server-process.ts";
import { root, S3Port } from "./s3-port.ts";

const pollMs = 15;

export class ImportingServer {
  readonly s3: S3Port;
  readonly #api: S3Port;
  readonly #directories: readonly string[];
  readonly #variables: Readonly<Record<string, string>>;
  readonly #server: ServerProcess;

  private constructor(
    server: ServerProcess,
    directories: readonly string[],
    variables: Readonly<Record<string, string>>,
  ) {
    this.s3 = new S3Port(server.ports.s3);
    this.#api = new S3Port(server.ports.api);
    this.#directories = directories;
    this.#variables = variables;
    this.#server = server;
  }

  static async create(
    t: TestContext,
    directories: readonly string[],
    variables: Readonly<Record<string, string>> = {},
  ): Promise<ImportingServer> {
    return new ImportingServer(await ServerProcess.create(t), directories, variables);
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
    return this.#run("SIGTERM", async () => {
      await this.#watch(() => false);
      await this.#server.until("it is ready", async () => (await this.#status(this.s3, "/minio/health/ready")) === 200);
      // Earlier connections may lead to a disk that is still starting, which closes them once another disk is ready.
      this.s3.close();
      return await use();
    });
  }

  async #run<T>(signal: NodeJS.Signals, use: () => Promise<T>): Promise<T> {
    const variables = { MINIO_ROOT_USER: root.clientId, MINIO_ROOT_PASSWORD: root.secret, ...this.#variables };
    this.#server.launch(this.#directories, { variables });
    const stop = () => {
      for (const port of [this.s3, this.#api]) port.close();
      return this.#server.stop(signal);
    };
    try {
      await this.#server.until("it listens", async () => (await this.#status(this.s3, "/minio/health/live")) > 0);
      return await use();
    } catch (cause) {
      await stop();
      throw new Error(this.#server.report, { cause });
    } finally {
      await stop();
    }
  }

  /** Checks again and again that the server is live and not ready, until `isEnough` or the end of the import. */
  async #watch(isEnough: () => boolean): Promise<void> {
    const isOver = async () => {
      const statuses = await Promise.all([
        this.#status(this.#api, "/livez"),
        this.#status(this.s3, "/minio/health/live"),
        this.#status(this.#api, "/readyz"),
        this.#status(this.s3, "/minio/health/ready"),
        this.#status(this.s3, "/public/fixed"),
      ]);
      if (this.isFinished) return true;
      assert.deepEqual(statuses, [200, 200, 503, 503, 503]);
      return isEnough();
    };
    await this.#server.until("the import has got far enough", isOver, {
      pollMs,
      rethrows: true,
      timeoutMs: 3 * hangTimeoutMs,
    });
  }

  /** 0 if there is no response. */
  async #status(port: S3Port, url: string): Promise<number> {
    return (await port.send("GET", url, { as: "anonymous" }).catch(() => undefined))?.status ?? 0;
  }
}
