/** One server process on a directory, and what Linux and its own metrics tell about its work. */

import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { DepositoClient } from "../../client/index.ts";
import { cpuSecondsOf } from "../../test/support/process-stats.ts";
import { builtCommand } from "../systems/build.ts";
import { fetchWhenReady } from "../systems/system.ts";

const clientId = "bench";
const maxWaitMs = 1_800_000;
const pollMs = 2000;
/** An idle server reads less than this between two polls. The check of LevelDB's tables is no job, and reads more. */
const idleReadBytes = 1 << 20;

export class Server {
  readonly directory: string;
  readonly client: DepositoClient;
  readonly #secret: string;
  readonly #addresses: readonly string[];
  #child: ChildProcess | undefined;

  constructor(directory: string, secret: string, ports: readonly number[]) {
    this.directory = directory;
    this.#secret = secret;
    this.#addresses = ports.map((port) => `127.0.0.1:${port}`);
    const retry = { idleTimeoutMs: maxWaitMs };
    this.client = new DepositoClient({ endpoints: [`http://${this.#addresses[1]}`], clientId, secret, retry });
    process.prependListener("exit", () => this.#child?.kill("SIGKILL"));
  }

  get pid(): number {
    return this.#child?.pid ?? 0;
  }

  /** The S3 port with the credentials, as `MC_HOST_<alias>` takes it. */
  get s3Url(): string {
    return `http://${clientId}:${this.#secret}@${this.#addresses[0]}`;
  }

  /** The variables with which the `deposito` command uses this server. */
  get commandVariables(): NodeJS.ProcessEnv {
    const endpoint = `http://${this.#addresses[1]}`;
    return { DEPOSITO_ENDPOINTS: endpoint, DEPOSITO_CLIENT_ID: clientId, DEPOSITO_CLIENT_SECRET: this.#secret };
  }

  get cpuSeconds(): number {
    return cpuSecondsOf(this.pid);
  }

  /** What the process has read from the disk, also through mapped files. */
  get diskReadBytes(): number {
    return this.#ioBytes("read_bytes");
  }

  get directoryBytes(): number {
    return 1024 * Number.parseInt(execFileSync("du", ["-sk", this.directory], { encoding: "utf8" }), 10);
  }

  /** Removes the files of a stopped server from the page cache, so that the next run reads them from the disk. */
  evictFromCache(): void {
    execFileSync("sync", ["--file-system", this.directory]);
    const evict = ["dd", "if={}", "iflag=nocache", "count=0", "status=none"];
    execFileSync("find", [this.directory, "-type", "f", "-exec", ...evict, ";"]);
  }

  spawn(variables: NodeJS.ProcessEnv = {}): void {
    const [s3, api, peer] = this.#addresses;
    const flags = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
    const env = { ...process.env, ...variables, DEPOSITO_ROOT_USER: clientId, DEPOSITO_ROOT_PASSWORD: this.#secret };
    const main = builtCommand();
    this.#child = spawn(process.execPath, [main, "server", this.directory, ...flags], { env, stdio: "ignore" });
  }

  async untilReady(): Promise<void> {
    await this.#fetch("/readyz");
  }

  async stop(signal: NodeJS.Signals): Promise<void> {
    if (this.#child?.kill(signal) === true) await once(this.#child, "exit");
  }

  /** Asks for the status, as monitoring does. After a crash, that makes the server count its files. */
  async status(): Promise<{ readonly files: number; readonly isCounted: boolean }> {
    const status: { readonly files: { readonly total: number }; readonly failureCost?: { readonly isExact: boolean } } =
      JSON.parse(await this.#fetch("/v1/cluster"));
    return { files: status.files.total, isCounted: status.failureCost?.isExact === true };
  }

  /** The value of a metric, with its labels. */
  async metric(name: string): Promise<number> {
    const line = (await this.#fetch("/metrics")).split("\n").find((each) => each.startsWith(`${name} `));
    return Number(line?.slice(name.length) ?? 0);
  }

  /** Waits until the files are counted, garbage collection has made a pass, and no background work is left. */
  async untilIdle(): Promise<void> {
    for (let idlePolls = 0; idlePolls < 2;) {
      const readBefore = this.#ioBytes("rchar");
      await delay(pollMs);
      const isIdle =
        this.#ioBytes("rchar") - readBefore < idleReadBytes &&
        !/^deposito_job_state\{.*state="running"\} 1$/m.test(await this.#fetch("/metrics")) &&
        (await this.metric("deposito_sweep_looks_total")) > 0 &&
        (await this.status()).isCounted;
      idlePolls = isIdle ? idlePolls + 1 : 0;
    }
  }

  #fetch(path: string): Promise<string> {
    const authorization = `Basic ${Buffer.from(`${clientId}:${this.#secret}`).toString("base64")}`;
    return fetchWhenReady(`http://${this.#addresses[1]}${path}`, { headers: { authorization } }, maxWaitMs);
  }

  #ioBytes(field: "rchar" | "read_bytes"): number {
    return Number(new RegExp(`^${field}: (\\d+)$`, "m").exec(readFileSync(`/proc/${this.pid}/io`, "utf8"))?.[1]);
  }
}
