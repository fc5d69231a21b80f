/**
 * Starts, watches and stops `deposito serve`, `server` or `lend` as a child process: for a local cluster, for the menu,
 * and for each of several disks. The child has an IPC channel to this process, and stops when that closes
 * (`stopWithSupervisor`).
 */

import { type ChildProcess, type Serializable, spawn } from "node:child_process";
import { closeSync, mkdirSync, openSync } from "node:fs";
import type { Socket } from "node:net";
import { dirname } from "node:path";
import type { Readable } from "node:stream";
import { fileURLToPath } from "node:url";
import { supervisedVariable } from "../process/exit-signals.ts";

/** How a process exited: with an exit code, or by a signal. */
export interface Exit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface NodeProcessOptions {
  /** What the supervisor calls this process. */
  readonly id: string;
  /** The command and its arguments. */
  readonly args: readonly string[];
  /** With a log file, standard error is kept in `stderr`. Otherwise it is that of this process. */
  readonly stdout: "inherit" | "pipe" | { readonly logFile: string };
  /** Added to the environment of this process. */
  readonly environment: Readonly<Record<string, string>>;
  /** The `deposito` command, after any options for Node.js. Default: this build. */
  readonly program?: readonly string[];
  readonly onMessage?: (message: unknown) => void;
}

export interface ServeProcessOptions extends Pick<NodeProcessOptions, "id" | "environment" | "program"> {
  readonly configFile: string;
  /** The file that the node's JSON log lines are appended to. */
  readonly logFile: string;
}

/** The `deposito` command: TypeScript in the repository, JavaScript in the published package. */
export const mainFile = fileURLToPath(
  new URL(`../main.${import.meta.url.endsWith(".ts") ? "ts" : "js"}`, import.meta.url),
);
const maxStderrLength = 8192;

/** A child process that can be started, signalled and restarted. It stops when this process exits. */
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

  /** `deposito serve` for the node `id` of a configuration file. */
  static serve({ configFile, logFile, ...options }: ServeProcessOptions): NodeProcess {
    const args = ["serve", "--config", configFile, "--node", options.id];
    return new NodeProcess({ ...options, args, stdout: { logFile } });
  }

  /** @throws if the node is already running */
  start(): void {
    if (this.isRunning) throw new Error(`${this.id} is already running as process ${this.pid}`);
    const { args, stdout, environment, program = [mainFile], onMessage } = this.#options;
    const output = typeof stdout === "string" ? stdout : openLog(stdout.logFile);
    const child = spawn(process.execPath, [...program, ...args], {
      // A separate process group, so that Ctrl-C reaches only the supervisor, which stops its nodes in order.
      detached: true,
      stdio: ["ignore", output, typeof output === "number" ? "pipe" : "inherit", "ipc"],
      env: { ...process.env, [supervisedVariable]: "node", ...environment },
    });
    if (typeof output === "number") closeSync(output);
    this.#child = child;
    this.#stderr = "";
    child.stderr?.setEncoding("utf8").on("data", (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-maxStderrLength);
    });
    if (onMessage !== undefined) child.on("message", onMessage);
    this.#exit = new Promise((resolve) => {
      child.on("error", ({ message }) => {
        if (child.pid !== undefined) return; // a signal has failed, and the process still runs
        this.#stderr += message;
        resolve({ code: 1, signal: null });
      });
      child.on("close", (code, signal) => resolve({ code, signal }));
    });
  }

  /** Undefined if the process could not be started. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  get isRunning(): boolean {
    const child = this.#child;
    return child?.pid !== undefined && child.exitCode === null && child.signalCode === null;
  }

  get isConnected(): boolean {
    return this.#child?.connected === true;
  }

  /** Resolves when the most recently started process exits. */
  get exited(): Promise<Exit> {
    return this.#exit;
  }

  /** Defined if the option `stdout` is `pipe`. */
  get stdout(): Readable | undefined {
    return this.#child?.stdout ?? undefined;
  }

  /** The tail of the node's standard error, or why its process could not be started. */
  get stderr(): string {
    return this.#stderr.trim();
  }

  /** `socket` stays open in this process too. */
  send(message: Serializable, socket?: Socket): void {
    // A message fails only if the process is gone, which `exited` reports.
    if (this.isConnected) this.#child?.send(message, socket, { keepOpen: true }, () => undefined);
  }

  /** Sends a signal if the node is running. */
  signal(signal: NodeJS.Signals): void {
    if (this.isRunning) this.#child?.kill(signal);
  }

  /** Stops the node gracefully. After `timeoutMs`, if given, it kills the node and returns `forced: true`. */
  async stop(timeoutMs?: number): Promise<Exit & { readonly forced: boolean }> {
    this.stdout?.resume(); // the process counts as exited only when its output has been read
    this.signal("SIGTERM");
    this.signal("SIGCONT"); // a paused process would not handle SIGTERM
    let forced = false;
    const kill = () => {
      forced = true;
      this.signal("SIGKILL");
    };
    const timer = timeoutMs === undefined ? undefined : setTimeout(kill, timeoutMs);
    const exit = await this.#exit;
    clearTimeout(timer);
    return { ...exit, forced };
  }
}

function openLog(path: string): number {
  mkdirSync(dirname(path), { recursive: true });
  return openSync(path, "a", 0o600);
}

/** Describes an exit by its code or signal. */
export function exitText({ code, signal }: Exit): string {
  return signal === null ? `exit code ${code}` : signal;
}
