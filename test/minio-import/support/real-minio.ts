/** Runs the `minio` and the `mc` that are on the PATH. */

import { execFile, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { cancelCleanup, cleanUpOnExit } from "../../support/exit-cleanup.ts";
import { freePorts } from "../../support/free-ports.ts";
import { until } from "../../support/until.ts";
import { root, S3Port } from "./s3-port.ts";

export interface RealMinio {
  readonly s3: S3Port;
  /** Runs `mc`, in which this server is the alias `minio`. Returns its output. */
  mc(...args: readonly string[]): Promise<string>;
  /** Resolves when the process has ended. Its directories stay. */
  stop(signal?: NodeJS.Signals): Promise<void>;
}

/** The skip reason for a test that needs these programs; false if they are installed. */
export function lacks(...programs: readonly ("minio" | "mc")[]): string | false {
  const missing = programs.find((program) => spawnSync(program, ["--version"]).status !== 0);
  return missing !== undefined && `NOT RUN: there is no ${missing}`;
}

let release: string | undefined;

/** The date of MinIO's release, such as `2025-01-20`. */
export function minioRelease(): string {
  release ??= /\d{4}-\d\d-\d\d/.exec(spawnSync("minio", ["--version"], { encoding: "utf8" }).stdout)?.[0];
  return release ?? "";
}

/**
 * Starts MinIO with the key `root` and one drive for each directory. It runs until `stop`, or until the test ends.
 * @param variables more settings, such as `MINIO_COMPRESSION_ENABLE`.
 */
export async function startRealMinio(
  t: { after(cleanUp: () => unknown): void },
  directories: readonly string[],
  variables: Readonly<Record<string, string>> = {},
): Promise<RealMinio> {
  const home = mkdtempSync(join(tmpdir(), "deposito-minio-home-"));
  const [port = 0] = await freePorts(1);
  const env = {
    PATH: process.env["PATH"],
    HOME: home,
    MINIO_ROOT_USER: root.clientId,
    MINIO_ROOT_PASSWORD: root.secret,
    MINIO_UPDATE: "off", // otherwise MinIO contacts its vendor
    MINIO_BROWSER: "off",
    MINIO_CI_CD: "1", // otherwise MinIO refuses drives on the root file system
    MC_HOST_minio: `http://${root.clientId}:${root.secret}@127.0.0.1:${port}`,
    ...variables,
  };
  const flags = [`--address=127.0.0.1:${port}`, `--certs-dir=${join(home, "certs")}`];
  const child = spawn("minio", ["server", ...flags, ...directories], { env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) stream.on("data", (chunk: Buffer) => (output += chunk.toString()));
  const exited = once(child, "exit");
  const resource = {
    killAll: () => void child.kill("SIGKILL"),
    removeFolder: () => rmSync(home, { recursive: true, force: true }),
  };
  cleanUpOnExit(resource);
  const s3 = new S3Port(port);
  const stop = async (signal: NodeJS.Signals = "SIGTERM") => {
    s3.close();
    child.kill(signal);
    await exited;
    resource.removeFolder();
    cancelCleanup(resource);
  };
  t.after(() => stop("SIGKILL"));

  // Buckets and users are loaded separately, after the port opens.
  for (const url of ["/", "/minio/admin/v3/list-canned-policies"]) {
    await until(`MinIO answers ${url}`, async () => (await s3.send("GET", url)).status === 200, {
      details: () => output,
      hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    });
  }
  const mc = async (...args: readonly string[]) =>
    (await promisify(execFile)("mc", args, { env, maxBuffer: 2 ** 28 })).stdout;
  return { s3, mc, stop };
}
