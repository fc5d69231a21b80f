/** The tests' one launcher of `deposito server` as a child process. */

import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { cancelCleanup, cleanUpOnExit } from "./exit-cleanup.ts";
import { freePortRange } from "./free-ports.ts";
import { bundled, mapToSource } from "./node-bundle.ts";
import { type Condition, type UntilOptions, until } from "./until.ts";

export interface LaunchOptions {
  /** Added to this process's environment. */
  readonly variables?: NodeJS.ProcessEnv;
  /** The working directory. */
  readonly folder?: string;
  /** A command that replaces itself with the server, such as `nsenter`. */
  readonly through?: readonly string[];
}

/** The peer ports of several disks count up from the third. */
const portCount = 12;
const reportedLogLength = 8000;

/** A server that can be started, stopped and killed any number of times, always on the same ports. */
export class ServerProcess {
  readonly ports: { readonly s3: number; readonly api: number; readonly peer: number };
  /** The loopback address for the next start. */
  host = "127.0.0.1";
  /** The output of the latest start. */
  stdout = "";
  stderr = "";
  #child: ChildProcess | undefined;
  #exitCode: number | null = null;

  private constructor(firstPort: number) {
    this.ports = { s3: firstPort, api: firstPort + 1, peer: firstPort + 2 };
  }

  /** Reserves the ports, and starts nothing. The server is killed after the test. */
  static async create(t: { after(cleanUp: () => Promise<unknown>): void }): Promise<ServerProcess> {
    const server = new ServerProcess(await freePortRange(portCount));
    t.after(() => server.stop("SIGKILL"));
    return server;
  }

  get apiUrl(): string {
    return `http://${this.host}:${this.ports.api}`;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** For a failure's message: what the latest start has printed, and the end of its log. */
  get report(): string {
    return `deposito server has printed:\n${mapToSource(this.stdout + this.stderr.slice(-reportedLogLength))}`;
  }

  /** Starts the server, and does not wait for it. `args` are its directories, and any flags but the addresses. */
  launch(args: readonly string[], { variables, folder, through = [] }: LaunchOptions = {}): void {
    assert.ok(!this.isRunning, "the server is still running");
    const ports = { address: this.ports.s3, "console-address": this.ports.api, "peer-address": this.ports.peer };
    const addresses = Object.entries(ports).map(([flag, port]) => `--${flag}=${this.host}:${port}`);
    const options = { cwd: folder, env: { ...process.env, ...variables } };
    const [program, ...words] = [...through, process.execPath, bundled("main"), "server", ...args, ...addresses];
    const child = spawn(program as string, words, options);
    const resource = { killAll: () => void child.kill("SIGKILL"), removeFolder: () => undefined };
    cleanUpOnExit(resource);
    this.#child = child;
    this.stdout = this.stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => (this.stdout += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (this.stderr += text));
    // The disks' processes share the pipes, so this waits for them too, and a restart finds no directory locked.
    child.on("close", (code) => {
      cancelCleanup(resource);
      this.#child = undefined;
      this.#exitCode = code;
    });
  }

  /** Like `launch`, but waits until the server says that it is ready. @throws with its output if it exits instead */
  async start(args: readonly string[], options?: LaunchOptions): Promise<void> {
    this.launch(args, options);
    await this.until("the server is ready", () => this.stdout.includes(" is ready"));
  }

  /** Sends the signal at once, if the server runs, and then waits as `exited` does. */
  stop(signal: NodeJS.Signals = "SIGTERM"): Promise<number | null> {
    this.#child?.kill(signal);
    return this.exited();
  }

  /** Waits for the exit and the whole output. Returns the exit code, or null if a signal has killed the server. */
  async exited(): Promise<number | null> {
    await this.until("the server exits", () => !this.isRunning);
    return this.#exitCode;
  }

  /** Like the function `until`, but fails with the server's output, and at once if the server has exited. */
  until(what: string, condition: Condition, options: Omit<UntilOptions, "hasEnded"> = {}): Promise<void> {
    const details = async () => [await options.details?.(), this.report].filter(Boolean).join("\n");
    return until(what, condition, { ...options, details, hasEnded: () => !this.isRunning });
  }
}
