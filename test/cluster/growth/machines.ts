/**
 * Machines on one host: each has its own network and mounts, and a cable to a bridge. They exist inside namespaces that
 * need no privileges, reach no real network, and end with everything in them when the test ends.
 */

import { type ChildProcess, execFile, execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { shellQuote } from "../../../client/display/shell-quote.ts";

/** The arguments of `unshare` for the process that uses `Network`. */
export const isolation = ["--user", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];

/** Why this host cannot run such machines; false if it can. */
export function whyNoMachines(): string | false {
  const probe =
    "ip link add name br0 type bridge && ip link add name one type veth peer name two && nsenter -t 1 -n true";
  const { status, stderr, error } = spawnSync("unshare", [...isolation, "sh", "-c", probe], { encoding: "utf8" });
  return status !== 0 && `NOT RUN: cannot make network namespaces here: ${error?.message ?? stderr.trim()}`;
}

const ip = (command: string) => execFileSync("ip", command.split(" "));

export class Network {
  /** The same path on every machine, with that machine's own disk behind it. */
  readonly dataPath: string;
  readonly #folder: string;

  /** `main` is the file that the command `deposito` runs. */
  constructor(folder: string, main: string) {
    this.#folder = folder;
    this.dataPath = join(folder, "data");
    mkdirSync(this.dataPath);
    const script = `#!/bin/sh\nexec ${shellQuote(process.execPath)} ${shellQuote(main)} "$@"\n`;
    writeFileSync(join(folder, "deposito"), script, { mode: 0o755 });
    ip("link add name br0 type bridge");
    ip("address add 10.0.0.254/24 dev br0");
    ip("link set br0 up");
  }

  /** Adds the machine 10.0.0.`number`. */
  async addMachine(number: number): Promise<Machine> {
    const disk = join(this.#folder, `disk-${number}`);
    mkdirSync(disk);
    const setUp = 'mount --bind "$0" "$1" && echo && exec cat';
    const holder = spawn("unshare", ["--net", "--mount", "sh", "-c", setUp, disk, this.dataPath], {
      stdio: ["pipe", "pipe", "inherit"],
    });
    await once(holder.stdout, "data");
    ip(`link add name cable${number} type veth peer name eth0 netns ${holder.pid}`);
    ip(`link set cable${number} master br0 up`);
    const machine = new Machine(number, holder, { PATH: `${this.#folder}:${process.env["PATH"]}`, HOME: this.#folder });
    await machine.run(`ip link set lo up && ip address add ${machine.host}/24 dev eth0 && ip link set eth0 up`);
    return machine;
  }
}

export class Machine {
  readonly host: string;
  readonly #number: number;
  readonly #shell: readonly string[];
  readonly #environment: NodeJS.ProcessEnv;
  #server: ChildProcess | undefined;

  constructor(number: number, holder: ChildProcess, environment: NodeJS.ProcessEnv) {
    this.host = `10.0.0.${number}`;
    this.#number = number;
    this.#shell = ["--target", String(holder.pid), "--net", "--mount", "sh", "-c"];
    this.#environment = environment;
  }

  /** Runs a line in a shell, and returns its standard output. @throws with its standard error if it fails */
  async run(line: string): Promise<string> {
    return (await promisify(execFile)("nsenter", [...this.#shell, line], { env: this.#environment })).stdout;
  }

  /** Runs a line that starts a server, until the server says that it is ready. */
  async start(line: string, environment: NodeJS.ProcessEnv = {}): Promise<void> {
    const server = spawn("nsenter", [...this.#shell, `exec ${line}`], {
      env: { ...this.#environment, ...environment },
      stdio: ["ignore", "pipe", "inherit"],
    });
    this.#server = server;
    for await (const printed of createInterface({ input: server.stdout }))
      if (printed.includes("is ready")) return void server.stdout.resume();
    throw new Error(`the server on ${this.host} has exited`);
  }

  /** The cable goes first, so that the others see no connection close, as after a power cut. */
  switchOff(): void {
    ip(`link set cable${this.#number} down`);
    this.#server?.kill("SIGKILL");
  }
}
