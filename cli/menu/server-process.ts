/** Runs `deposito server` or `lend` as a child of the menu. Its warnings and errors go straight to the terminal. */

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { z } from "zod";
import { defaultCode } from "../local/cluster-process.ts";

const announcement = z.discriminatedUnion("status", [
  z.object({ status: z.literal("root-key"), rootUser: z.string(), rootPassword: z.string() }),
  z.object({ status: z.literal("ready"), console: z.array(z.string()) }),
  z.object({ status: z.literal("lending"), url: z.string() }),
]);

export class ServerProcess {
  readonly #child: ChildProcess;
  readonly #exited = new AbortController();
  readonly #closed: Promise<unknown>;

  /** `args` begin with the command. `token` travels in the environment, because other users can read a process's arguments. */
  constructor(args: readonly string[], token: string | undefined) {
    const { leash, main } = defaultCode;
    this.#child = spawn(process.execPath, ["--import", leash, main, ...args, "--json"], {
      // A separate process group, so that Ctrl-C reaches only the menu.
      detached: true,
      stdio: ["pipe", "pipe", "inherit"],
      env: { ...process.env, DEPOSITO_JOIN: token ?? "" },
    });
    // Nothing is written to this pipe. It breaks when the server exits, which is not an error.
    this.#child.stdin?.on("error", () => undefined);
    this.#closed = once(this.#child, "close").finally(() => this.#exited.abort());
  }

  /** Aborts when the server has exited. */
  get exited(): AbortSignal {
    return this.#exited.signal;
  }

  /** Returns the URLs that it serves, or undefined if the server exits or `signal` aborts first. */
  async untilReady(
    signal: AbortSignal,
    onRootKey: (user: string, password: string) => void,
  ): Promise<readonly string[] | undefined> {
    const input = this.#child.stdout;
    if (input === null) return undefined;
    for await (const line of createInterface({ input, signal })) {
      const message = line.startsWith("{") ? announcement.safeParse(JSON.parse(line)).data : undefined;
      if (message?.status === "ready") return message.console;
      if (message?.status === "lending") return [message.url];
      if (message !== undefined) onRootKey(message.rootUser, message.rootPassword);
    }
    return undefined;
  }

  /** The server ends a shutdown that takes too long by itself. */
  async stop(): Promise<void> {
    this.#child.stdout?.resume();
    this.#child.kill("SIGTERM");
    await this.#closed;
  }
}
