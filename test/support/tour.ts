/** Takes the tour of a local cluster as a reader does: the cluster in one process, and the steps in a shell. */

import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { type ClusterFile, localNodes, planCluster, readClusterFile } from "../../cli/local/cluster-file.ts";
import { blocksOf } from "../manual/script.ts";
import { hangTimeoutMs } from "./cluster-options.ts";
import { freePortRange } from "./free-ports.ts";

const root = join(import.meta.dirname, "../..");
/** The ports of the three nodes' HTTP APIs come first, then those for their peers, and then those for S3. */
const s3PortOffset = 6;

/** The README's blocks after `npm start`: the definitions, the three steps that it prints too, and a read through S3. */
export function readmeBlocks(): string[] {
  const blocks = blocksOf(root, "README.md").map((block) => block.trim());
  return blocks.slice(blocks.indexOf("npm start") + 1);
}

/** A new cluster of three nodes in `home`/data. Disposing of it stops the nodes and removes the folder. */
export class TourCluster implements AsyncDisposable {
  readonly home = mkdtempSync(join(tmpdir(), "deposito-tour-"));
  readonly #options = {
    cwd: this.home,
    env: { HOME: this.home, PATH: `${dirname(process.execPath)}:${process.env["PATH"]}`, DEPOSITO_SERVER_DIR: "" },
  };
  #firstPort = 0;
  #stop: (() => Promise<unknown>) | undefined;

  /** Runs `npm start` without the install, and returns what it prints. */
  async npmStart(): Promise<string> {
    // `npm start` would otherwise build the console, and be stopped in the middle.
    await (await import("../../scripts/build-console.ts")).buildConsole();
    const file = readClusterFile(join(root, "cluster-config/three-nodes.json"));
    return await this.#start(file, [join(root, "scripts/start.ts")]);
  }

  /** Runs `deposito dev` with `main` as the command, and returns what it prints. */
  dev(main: string): Promise<string> {
    const { file } = planCluster("", { nodes: undefined, data: join(this.home, "data"), basePort: undefined });
    return this.#start(file, [main, "dev"]);
  }

  /** Returns the output of the commands, in which the README's ports stand for this cluster's. */
  async paste(commands: string): Promise<string> {
    const script = commands
      .replaceAll(/:400(\d)\b/g, (_, number) => `:${this.#firstPort + Number(number) - 1}`)
      .replaceAll(/:420(\d)\b/g, (_, number) => `:${this.#firstPort + s3PortOffset + Number(number) - 1}`);
    const options = { ...this.#options, timeout: hangTimeoutMs };
    const { stdout } = await promisify(execFile)("bash", ["--norc", "-eo", "pipefail", "-c", script], options);
    return stdout.trim();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#stop?.();
    rmSync(this.home, { recursive: true, force: true });
  }

  async #start(file: ClusterFile, args: readonly string[]): Promise<string> {
    this.#firstPort = await freePortRange(9);
    const from = (offset: number) => (index: number) => this.#firstPort + offset + index;
    const nodes = localNodes({
      count: 3,
      apiPort: from(0),
      peerPort: from(3),
      s3Port: from(s3PortOffset),
      dataDir: (id) => id,
    });
    mkdirSync(join(this.home, "data"), { recursive: true });
    writeFileSync(join(this.home, "data/cluster.json"), JSON.stringify({ ...file, nodes }));
    const child = spawn(process.execPath, [...args, "--data", "data"], {
      ...this.#options,
      stdio: ["ignore", "pipe", "inherit"],
    });
    const exited = once(child, "exit");
    this.#stop = () => {
      child.stdout.resume();
      child.kill();
      return exited;
    };
    let output = "";
    for await (const text of child.stdout.setEncoding("utf8").iterator({ destroyOnReturn: false })) {
      output += String(text);
      if (output.includes("Ctrl-C stops the cluster")) return output;
    }
    throw new Error(`the cluster did not start:\n${output}`);
  }
}
