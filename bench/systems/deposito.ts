/** Starts a deposito cluster for the benchmark, and builds the requests for its HTTP API or its S3 API. */

import { execFile } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { promisify } from "node:util";
import { freePorts } from "../../test/support/free-ports.ts";
import { builtCommand } from "./build.ts";
import { limitEnvironment } from "./memory-limit.ts";
import type { Processes } from "./processes.ts";
import { retrieveAsUser, type S3Access, s3Requests } from "./s3.ts";
import { fetchWhenReady, keyEnvironment, pageLimit, requestOf, type ServerSettings, type System } from "./system.ts";

export interface ClusterShape {
  readonly nodeCount: number;
  readonly replicas: number;
  /** Whether to use the S3 API. Multipart uploads always use it. */
  readonly throughS3: boolean;
  /** With it, clients and peers use TLS. Without it, neither does. */
  readonly certsDir?: string;
}

export const threeReplicas: ClusterShape = { nodeCount: 3, replicas: 3, throughS3: false };

export interface StartedNodes extends S3Access {
  readonly api: readonly string[];
  readonly adminToken: string;
  readonly dataDirs: readonly string[];
}

/** Starts the nodes from the build in `checkout` with default settings, and registers a client. */
export async function startNodes(
  checkout: string,
  processes: Processes,
  { nodeCount, replicas, certsDir }: ClusterShape = threeReplicas,
): Promise<StartedNodes> {
  const ports = await freePorts(3 * nodeCount);
  const address = (at: number) => ({ host: "127.0.0.1", port: ports[at] });
  const nodes = Array.from({ length: nodeCount }, (_, at) => ({
    id: `n${at + 1}`,
    role: "voter",
    zone: `z${at + 1}`,
    dataDir: `n${at + 1}`,
    api: address(3 * at),
    peer: address(3 * at + 1),
    s3: address(3 * at + 2),
  }));
  const configFile = join(processes.folder, "cluster.json");
  const [secret, adminToken] = [randomBytes(32).toString("hex"), randomBytes(32).toString("hex")];
  const encryption = certsDir !== undefined && {
    tls: { certificate: join(certsDir, "public.crt"), key: join(certsDir, "private.key") },
    peerEncryption: "on", // the default exempts loopback addresses
  };
  const config = {
    cluster: "bench",
    registration: "open",
    secret,
    adminToken,
    defaultReplicas: replicas,
    nodes,
    ...encryption,
  };
  writeFileSync(configFile, JSON.stringify(config));
  for (const { id } of nodes)
    processes.start(process.execPath, [builtCommand(checkout), "serve"], { config: configFile, node: id });
  const scheme = certsDir === undefined ? "http" : "https";
  const urls = (listener: "api" | "s3") => nodes.map((node) => `${scheme}://127.0.0.1:${node[listener].port}`);
  const api = urls("api");
  for (const url of api) await fetchWhenReady(`${url}/readyz`);
  const client = JSON.parse(await fetchWhenReady(`${api[0]}/v1/clients`, { method: "POST" })) as Record<string, string>;
  const dataDirs = nodes.map(({ dataDir }) => join(processes.folder, dataDir));
  return {
    api,
    adminToken,
    dataDirs,
    s3: urls("s3"),
    clientId: client["clientId"] ?? "",
    secret: client["secret"] ?? "",
  };
}

/** Starts `deposito server` as users do: from the built package, and with a root key of their choice. */
export async function startServer(
  name: string,
  checkout: string,
  processes: Processes,
  settings: ServerSettings = {},
): Promise<System> {
  const { api, ...root } = await startServerProcess(checkout, processes, settings);
  return {
    name,
    pids: processes.pids,
    ...(await s3Requests(root, settings)),
    retrieveAsUser: (key) => retrieveAsUser(root, api, key),
    listCommand: (folder) => ({
      words: [process.execPath, builtCommand(checkout), "ls", `${folder}/`],
      environment: loginVariables([api], root),
    }),
  };
}

/** Like `startServer`, but creates no bucket. Returns the root key, and the URL of the HTTP API. */
export async function startServerProcess(
  checkout: string,
  processes: Processes,
  settings: ServerSettings,
): Promise<S3Access & { readonly api: string }> {
  const { certsDir, memoryLimit, nodeFlags = [] } = settings;
  const [s3, api, peer] = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const [clientId, secret] = ["bench", settings.rootPassword ?? randomUUID()];
  const command = [builtCommand(checkout), "server", join(processes.folder, "data")];
  const flags = [`--address=${s3}`, `--console-address=${api}`, `--peer-address=${peer}`];
  if (certsDir !== undefined) flags.push(`--certs-dir=${certsDir}`);
  const url = `${certsDir === undefined ? "http" : "https"}://${s3}`;
  const environment = {
    DEPOSITO_ROOT_USER: clientId,
    DEPOSITO_ROOT_PASSWORD: secret,
    ...keyEnvironment(settings),
    ...(memoryLimit !== undefined && limitEnvironment(memoryLimit)),
  };
  processes.start(process.execPath, [...nodeFlags, ...command, ...flags], {}, environment);
  await fetchWhenReady(`${url}/minio/health/cluster`);
  return { s3: [url], clientId, secret, api: `${new URL(url).protocol}//${api}` };
}

export async function startDeposito(
  name: string,
  checkout: string,
  shape: ClusterShape,
  processes: Processes,
): Promise<System> {
  const nodes = await startNodes(checkout, processes, shape);
  if (!shape.throughS3) return await systemOf(name, checkout, nodes, processes);
  return { name, pids: processes.pids, findLeader: () => findLeader(nodes), ...(await s3Requests(nodes)) };
}

function loginVariables(api: readonly string[], { clientId, secret }: S3Access): Readonly<Record<string, string>> {
  return { DEPOSITO_ENDPOINTS: api.join(","), DEPOSITO_CLIENT_ID: clientId, DEPOSITO_CLIENT_SECRET: secret };
}

async function findLeader({ api, adminToken }: StartedNodes): Promise<number> {
  await fetchWhenReady(`${api[0]}/readyz`);
  const status = await fetchWhenReady(`${api[0]}/v1/cluster`, { headers: { authorization: `Bearer ${adminToken}` } });
  const { leader } = JSON.parse(status) as { leader: string | null };
  if (leader === null) throw new Error("the cluster has no leader");
  return Number(leader.slice(1)) - 1;
}

/** Uses the HTTP API as the library, the CLI and the console do: every write has an idempotency key. */
export async function systemOf(
  name: string,
  checkout: string,
  nodes: StartedNodes,
  processes: Processes,
): Promise<System> {
  const { api, clientId, secret } = nodes;
  const authorization = `Basic ${Buffer.from(`${clientId}:${secret}`).toString("base64")}`;
  const writeHeaders = () => ({ authorization, "idempotency-key": `"${randomUUID()}"` });
  const env = { ...process.env, ...loginVariables(api, nodes) };
  return {
    ...(await s3Requests(nodes)),
    name,
    urls: api,
    pids: processes.pids,
    deposit: (file, bytes) => requestOf("PUT", `/v1/files/${file}`, writeHeaders(), bytes),
    retrieve: (file) => requestOf("GET", `/v1/files/${file}`, { authorization }),
    list: (folder, after) =>
      requestOf("GET", `/v1/records?prefix=${folder}/&after=${folder}/${after}&limit=${pageLimit}`, { authorization }),
    changeCount: (file, replicas) => {
      const fields = { ...writeHeaders(), "content-type": "application/json" };
      return requestOf("PATCH", `/v1/records/${file}`, fields, Buffer.from(JSON.stringify({ replicas })));
    },
    putFolder: async (folder, prefix) => {
      const args = [builtCommand(checkout), "put", folder, "--prefix", prefix, "--quiet"];
      await promisify(execFile)(process.execPath, args, { env, maxBuffer: 2 ** 28 });
    },
  };
}
