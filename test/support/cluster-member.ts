import { readFileSync } from "node:fs";
import { type ClusterNode } from "../../cli/local/cluster-file.ts";
import { type Exit, exitText, type NodeProcess } from "../../cli/local/cluster-process.ts";
import { apiUrl } from "../../cli/profile/api-url.ts";
import { hangTimeoutMs } from "./cluster-options.ts";

/** One node of a test's cluster: a real process with a real folder. */
export class ClusterMember {
  readonly node: ClusterNode;
  readonly logFile: string;
  readonly #process: NodeProcess;
  readonly #crashes: string[] = [];
  #paused = false;
  /** How often it was started; tells the end of one process from that of the next. */
  #starts = 0;
  #isExitExpected = false;

  constructor(node: ClusterNode, process: NodeProcess, logFile: string) {
    this.node = node;
    this.#process = process;
    this.logFile = logFile;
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
  /** Running and not paused: it can be expected to answer. */
  get isResponsive(): boolean {
    return this.isRunning && !this.#paused;
  }
  /** How its last start ended. */
  get exited(): Promise<Exit> {
    return this.#process.exited;
  }
  get stderr(): string {
    return this.#process.stderr;
  }

  /** How it ended without having been asked to, each time. */
  get crashes(): readonly string[] {
    return this.#crashes;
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

  /** Returns `crashes` and forgets them, for a test that knows which to expect. */
  takeCrashes(): readonly string[] {
    return this.#crashes.splice(0);
  }

  /** The test wants this node to end by itself: that is no crash. */
  expectExit(): void {
    this.#isExitExpected = true;
  }

  /** A start that ends by itself; what it said. */
  async startAndAwaitExit(): Promise<string> {
    this.start();
    this.expectExit();
    await this.exited;
    return this.stderr;
  }

  /** `kill -9`; resolves once it is gone. */
  async kill(): Promise<void> {
    this.#isExitExpected ||= this.isRunning;
    this.#process.signal("SIGKILL");
    await this.#process.exited;
  }

  /** SIGTERM; resolves once it has ended. @throws when it had to be killed. */
  async stop(): Promise<Exit> {
    this.#isExitExpected ||= this.isRunning;
    const exit = await this.#process.stop(hangTimeoutMs);
    if (exit.forced) throw new Error(`${this.id} did not end after SIGTERM`);
    return exit;
  }

  /** SIGSTOP: the process stays, its connections stay open, and it answers nothing. */
  pause(): void {
    this.#process.signal("SIGSTOP");
    this.#paused = true;
  }

  resume(): void {
    this.#process.signal("SIGCONT");
    this.#paused = false;
  }

  /** `kill -9` and a new start on the same folder. */
  async restart(): Promise<void> {
    await this.kill();
    this.start();
  }

  /** The last lines of its log. */
  logLines(count: number): string[] {
    return readFileSync(this.logFile, "utf8").trimEnd().split("\n").slice(-count);
  }
}
