/** Runs one node of a local cluster as a child process (`deposito serve`), and starts, signals and stops it. */

import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";

/** How a process exited: with an exit code, or by a signal. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface NodeProcessOptions {
  readonly id: string;
  readonly configFile: string;
  /** The file that the node's JSON log lines are appended to. */
  readonly logFile: string;
  /** Added to the environment of this process. */
  readonly environment: Readonly<Record<string, string>>;
  /** Modules to load before the node's own code, in addition to `NodeCode.leash`. */
  readonly preload: readonly string[];
  /** The program to run. Default: this build. */
  readonly code?: NodeCode;
}

/** The files of a node's program. */
export interface NodeCode {
  /** The `deposito` command. */
  readonly main: string;
  /** The module that stops the node when its parent process exits. */
  readonly leash: string;
}

// TypeScript in the repository, JavaScript in the published package.
const suffix = import.meta.url.endsWith(".ts") ? "ts" : "js";
/** The `deposito` command. */
export const mainFile = fileURLToPath(new URL(`../../node/main.${suffix}`, import.meta.url));
export const defaultCode: NodeCode = {
  main: mainFile,
  leash: fileURLToPath(new URL(`leash.${suffix}`, import.meta.url)),
};
const maxStderrLength = 8192;

/** A `deposito serve` child process that can be started, signalled and restarted. It stops when this process exits. */
export class NodeProcess {
  readonly id: string;
  readonly #options: NodeProcessOptions;
  #child: ChildProcess | undefined;
  #stderr = "";
  #exit: Promise<Exit> = Promise.resolve({ code: null, signal: null });

  constructor(options: NodeProcessOptions) {
    this.id = options.id;
    this.#options = options;
  }

  /** @throws if the node is already running */
  start(): void {
    if (this.isRunning) throw new Error(`${this.id} is already running as process ${this.pid}`);
    const { configFile, logFile, environment, preload, code = defaultCode } = this.#options;
    mkdirSync(dirname(logFile), { recursive: true });
    const log = openSync(logFile, "a", 0o600);
    const imports = [code.leash, ...preload].flatMap((file) => ["--import", file]);
    const child = spawn(process.execPath, [...imports, code.main, "serve", "--config", configFile, "--node", this.id], {
      // A separate process group, so that Ctrl-C reaches only the parent, which then stops the nodes gracefully.
      detached: true,
      stdio: ["pipe", log, "pipe"],
      env: { ...process.env, ...environment },
    });
    closeSync(log);
    this.#child = child;
    this.#stderr = "";
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-maxStderrLength);
    });
    // Nothing is written to this pipe. It breaks when the node exits, which is not an error.
    child.stdin?.on("error", () => undefined);
    this.#exit = new Promise((resolve) => {
      child.on("error", (error) => {
        this.#stderr += error.message;
        resolve({ code: 1, signal: null });
      });
      child.on("close", (code, signal) => resolve({ code, signal }));
    });
  }

  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    const child = this.#child;
    return child?.pid !== undefined && child.exitCode === null && child.signalCode === null;
  }

  /** Resolves when the most recently started process exits. */
  get exited(): Promise<Exit> {
    return this.#exit;
  }

  /** The tail of the node's standard error, which explains a failed start. */
  get stderr(): string {
    return this.#stderr.trim();
  }

  /** Sends a signal if the node is running. */
  signal(signal: NodeJS.Signals): void {
    if (this.isRunning) this.#child?.kill(signal);
  }

  /** Stops the node gracefully. After `timeoutMs` it kills the node and returns `forced: true`. */
  async stop(timeoutMs: number): Promise<Exit & { readonly forced: boolean }> {
    if (!this.isRunning) return { ...(await this.#exit), forced: false };
    this.signal("SIGTERM");
    this.signal("SIGCONT"); // a paused process would not handle SIGTERM
    let forced = false;
    const timer = setTimeout(() => {
      forced = true;
      this.signal("SIGKILL");
    }, timeoutMs);
    const exit = await this.#exit;
    clearTimeout(timer);
    return { ...exit, forced };
  }
}

/** Describes an exit by its code or signal. */
export function exitText({ code, signal }: Exit): string {
  return signal === null ? `exit code ${code}` : signal;
}
