/** Starts, stops and pauses one node process of a test cluster, and records its crashes. */

import { readFileSync } from "node:fs";
import { type ClusterNode } from "../../cli/local/cluster-file.ts";
import { apiUrl } from "../../cli/profile/api-url.ts";
import { type Exit, exitText, NodeProcess } from "../../node/server/node-process.ts";
import { hangTimeoutMs } from "./cluster-options.ts";

interface MemberOptions {
  readonly configFile: string;
  readonly logFile: string;
  readonly environment: Record<string, string>;
  /** Options for Node.js, and then the `deposito` command. */
  readonly program: string[];
}

/** One node of a test cluster: a real process with a real data directory. */
export class ClusterMember {
  readonly node: ClusterNode;
  readonly logFile: string;
  /** The variables of its process. A change applies from the next start. */
  readonly environment: Record<string, string>;
  readonly #program: string[];
  readonly #process: NodeProcess;
  readonly #crashes: string[] = [];
  #paused = false;
  /** How often it was started; distinguishes the exit of one process from that of the next. */
  #starts = 0;
  #isExitExpected = false;

  constructor(node: ClusterNode, options: MemberOptions) {
    this.node = node;
    this.#program = options.program;
    this.#process = NodeProcess.serve({ id: node.id, ...options });
    this.logFile = options.logFile;
    this.environment = options.environment;
  }

  get id(): string {
    return this.node.id;
  }
  get api(): string {
    return apiUrl(this.node);
  }
  get dataDir(): string {
    return this.node.dataDir;
  }
  get pid(): number | undefined {
    return this.#process.pid;
  }
  get isRunning(): boolean {
    return this.#process.isRunning;
  }
  /** Running and not paused, so it can be expected to respond. */
  get isResponsive(): boolean {
    return this.isRunning && !this.#paused;
  }
  /** The exit of its most recent process. */
  get exited(): Promise<Exit> {
    return this.#process.exited;
  }
  get stderr(): string {
    return this.#process.stderr;
  }

  /** A description of each unexpected exit. */
  get crashes(): readonly string[] {
    return this.#crashes;
  }

  /** Runs another build's `deposito` command from the next start. */
  install(command: string): void {
    this.#program.splice(-1, 1, command);
  }

  start(): void {
    this.#paused = false;
    this.#isExitExpected = false;
    const startNumber = ++this.#starts;
    this.#process.start();
    void this.#process.exited.then((exit) => {
      if (startNumber === this.#starts && this.#isExitExpected) return;
      this.#crashes.push(`${this.id} ended by itself: ${exitText(exit)} ${this.stderr} ${this.logLines(1).join("")}`);
    });
  }

  /** Returns and clears `crashes`, for a test that expects some. */
  takeCrashes(): readonly string[] {
    return this.#crashes.splice(0);
  }

  /** Declares that the test expects this node to exit, so that the exit does not count as a crash. */
  expectExit(): void {
    this.#isExitExpected = true;
  }

  /** Starts a node that is expected to exit, and returns its stderr. */
  async startAndAwaitExit(): Promise<string> {
    this.start();
    this.expectExit();
    await this.exited;
    return this.stderr;
  }

  /** Sends SIGKILL, and resolves once the process has exited. */
  async kill(): Promise<void> {
    this.#isExitExpected ||= this.isRunning;
    this.#process.signal("SIGKILL");
    await this.#process.exited;
  }

  /** Sends SIGTERM, and resolves once the process has exited. @throws if it had to be killed. */
  async stop(): Promise<Exit> {
    this.#isExitExpected ||= this.isRunning;
    const exit = await this.#process.stop(hangTimeoutMs);
    if (exit.forced) throw new Error(`${this.id} did not exit after SIGTERM`);
    return exit;
  }

  /** Sends SIGSTOP: the process and its connections stay, but it does not respond. */
  pause(): void {
    this.#process.signal("SIGSTOP");
    this.#paused = true;
  }

  resume(): void {
    this.#process.signal("SIGCONT");
    this.#paused = false;
  }

  /** Kills the process and starts a new one on the same data directory. */
  async restart(): Promise<void> {
    await this.kill();
    this.start();
  }

  /** The last lines of its log. */
  logLines(count: number): string[] {
    return readFileSync(this.logFile, "utf8").trimEnd().split("\n").slice(-count);
  }
}
