/** Starts and kills the child processes of a benchmarked system. */

import { type ChildProcess, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, openSync, rmSync } from "node:fs";
import { join } from "node:path";

export function isInstalled(program: string): boolean {
  return spawnSync(program, ["--version"]).error === undefined;
}

/** The processes of one system, and the folder where it keeps its files. */
export class Processes {
  readonly folder: string;
  readonly #children: ChildProcess[] = [];

  constructor(folder: string) {
    this.folder = folder;
    mkdirSync(folder, { recursive: true });
  }

  get pids(): readonly number[] {
    return this.#children.flatMap(({ pid }) => pid ?? []);
  }

  /** Starts a program, passing `flags` as `--name=value`. Its output goes to a log file in the folder. */
  start(
    command: string,
    args: readonly string[],
    flags: Readonly<Record<string, string | number>>,
    environment: Readonly<Record<string, string>> = {},
  ): void {
    const log = openSync(join(this.folder, `${this.#children.length}.log`), "a");
    const flagArgs = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    this.#children.push(
      spawn(command, [...args, ...flagArgs], { stdio: ["ignore", log, log], env: { ...process.env, ...environment } }),
    );
  }

  /** Lets the programs shut down, so that they write their profiles. */
  async stop(): Promise<void> {
    const running = this.#children.filter((child) => child.kill("SIGTERM"));
    await Promise.all(running.map((child) => once(child, "exit")));
  }

  /** Kills the programs and deletes their files. */
  async discard(): Promise<void> {
    const running = this.#children.filter((child) => child.kill("SIGKILL"));
    await Promise.all(running.map((child) => once(child, "exit")));
    rmSync(this.folder, { recursive: true, force: true });
  }

  kill(): void {
    for (const child of this.#children) child.kill("SIGKILL");
  }
}
