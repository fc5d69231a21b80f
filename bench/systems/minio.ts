/** Starts MinIO, with one node or several, for the benchmark to compare with. */

import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { freePorts } from "../../test/support/free-ports.ts";
import { isInstalled, type Processes } from "./processes.ts";
import { type S3Access, s3Requests } from "./s3.ts";
import { fetchWhenReady, keyEnvironment, type ServerSettings, type System } from "./system.ts";

/** Set inside the benchmark's own network namespace. */
const addressVariable = "DEPOSITO_BENCH_ADDRESS";
/** From the range for benchmarks (RFC 2544). */
export const namespaceAddress = "198.18.0.1";

/**
 * In a container, a multi-node MinIO refuses loopback addresses. In that case, this re-executes the benchmark in its
 * own network namespace, whose loopback device has a second address. Nothing outside the namespace can reach that
 * address.
 */
export function ensureMinioAddress(): void {
  const isContainer = ["/.dockerenv", "/run/.containerenv"].some((path) => existsSync(path));
  if (!isContainer || process.env[addressVariable] !== undefined) return;
  const script = `ip link set lo up && ip address add ${namespaceAddress}/32 dev lo && exec "$@"`;
  const command = ["env", "unshare", "--map-root-user", "--net", "sh", "-c", script, "sh", ...process.argv];
  process.execve?.("/usr/bin/env", command, { ...process.env, [addressVariable]: namespaceAddress });
}

export async function startMinio(
  nodeCount: number,
  processes: Processes,
  settings: ServerSettings = {},
): Promise<System> {
  const access = await startMinioNodes(nodeCount, processes, settings);
  const alias = access.s3[0]?.replace("://", `://${access.clientId}:${access.secret}@`) ?? "";
  return {
    name: "MinIO",
    pids: processes.pids,
    ...(await s3Requests(access, settings)),
    ...(isInstalled("mc") && {
      listCommand: (folder) => ({
        words: ["mc", "ls", `bench/${folder}/`],
        environment: { MC_HOST_bench: alias, MC_UPDATE: "off" },
      }),
    }),
  };
}

/** Starts MinIO with one drive for each node. Three nodes keep two data shards and one parity shard, which is their default. */
export async function startMinioNodes(
  nodeCount: number,
  processes: Processes,
  settings: ServerSettings = {},
): Promise<S3Access> {
  const { certsDir, memoryLimit } = settings;
  const host = (nodeCount > 1 ? process.env[addressVariable] : undefined) ?? "127.0.0.1";
  const addresses = (await freePorts(nodeCount)).map((port) => `${host}:${port}`);
  const s3 = addresses.map((address) => `${certsDir === undefined ? "http" : "https"}://${address}`);
  const drives = s3.map((url, at) => `${nodeCount > 1 ? url : ""}${join(processes.folder, `drive-${at}`)}`);
  const [clientId, secret] = ["bench", settings.rootPassword ?? randomUUID()];
  const environment = {
    ...keyEnvironment(settings),
    ...(memoryLimit !== undefined && { MINIO_MEMLIMIT: memoryLimit }),
    MINIO_ROOT_USER: clientId,
    MINIO_ROOT_PASSWORD: secret,
    MINIO_UPDATE: "off", // otherwise MinIO contacts its vendor to check for updates
    MINIO_BROWSER: "off",
    MINIO_CI_CD: "1", // otherwise MinIO refuses drives on the root file system
  };
  for (const address of addresses) {
    const flags = [`--address=${address}`, `--certs-dir=${certsDir ?? join(processes.folder, "certs")}`];
    processes.start("minio", ["server", ...flags, ...drives], {}, environment);
  }
  for (const url of s3) await fetchWhenReady(`${url}/minio/health/cluster`);
  return { s3, clientId, secret };
}
