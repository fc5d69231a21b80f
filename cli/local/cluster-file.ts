/**
 * Creates and reads the configuration file and the secrets of a local cluster (`npm start`, `deposito dev`), and checks
 * that its ports are free.
 */

import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { counted } from "../../client/display/counted.ts";
import { encodeSecret } from "../../node/base/encode-secret.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { loadConfig, type NodeConfig } from "../../node/config/config.ts";
import { listenAddress } from "../../node/config/port-settings.ts";
import { readEnvironmentFile, readJsonFile } from "../../node/config/settings-file.ts";
import { writePrivateFile } from "../profile/private-file.ts";

/** A node's entry in the configuration file. */
export type ClusterNode = Omit<NodeConfig, "id"> & { readonly id: string };

/** The part of the configuration file that is needed to start the nodes. */
export interface ClusterFile {
  readonly cluster: string;
  readonly registration?: "open" | "admin";
  readonly metrics?: "open" | "admin";
  readonly corsOrigins?: readonly string[];
  readonly keepVersionsDays?: number;
  readonly repair?: { readonly graceMs?: number };
  readonly nodes: readonly ClusterNode[];
}

/** The secrets that a node reads from its environment. */
export interface Secrets {
  readonly DEPOSITO_SECRET: string;
  readonly DEPOSITO_ADMIN_TOKEN: string;
}

/**
 * Reads the file and validates it as the nodes would, so that errors appear before anything starts.
 * @throws {DepositoError} `config-invalid`
 */
export function readClusterFile(path: string): ClusterFile {
  const { tls } = loadConfig(path, { ...newSecrets() }); // placeholders: the nodes get theirs from `loadOrCreateSecrets`
  if (tls !== undefined)
    throw new DepositoError(
      "config-invalid",
      `${path} configures tls, but a local cluster supports only plain HTTP; run its nodes with deposito serve`,
    );
  return readJsonFile(path) as ClusterFile;
}

/** The version retention of new clusters, which protects against accidental deletion. */
export const keepVersionsDays = 7;

/** For nodes that listen only on this machine. */
export const openAccess = { registration: "open", metrics: "open" } as const;

/** Returns the local nodes n1 … nN. The number of voters is odd, to avoid ties, and at most seven. */
export function localNodes(options: {
  readonly count: number;
  readonly apiPort: (index: number) => number;
  readonly peerPort: (index: number) => number;
  /** If omitted, the nodes do not serve S3. */
  readonly s3Port?: (index: number) => number;
  readonly dataDir: (id: string) => string;
}): ClusterNode[] {
  const voters = Math.min(options.count % 2 === 0 ? options.count - 1 : options.count, 7);
  return Array.from({ length: options.count }, (_, index) => {
    const id = `n${index + 1}`;
    return {
      id,
      role: index < voters ? "voter" : "storage",
      zone: String.fromCharCode(97 + (index % 26)),
      dataDir: options.dataDir(id),
      api: { host: "127.0.0.1", port: options.apiPort(index) },
      peer: { host: "127.0.0.1", port: options.peerPort(index) },
      ...(options.s3Port === undefined ? {} : { s3: { host: "127.0.0.1", port: options.s3Port(index) } }),
    };
  });
}

export function newSecrets(): Secrets {
  return {
    DEPOSITO_SECRET: encodeSecret(randomBytes(32)),
    DEPOSITO_ADMIN_TOKEN: encodeSecret(randomBytes(32)),
  };
}

/**
 * Returns the secrets in `file`, creating it on the first call. Only its owner can read the file;
 * `deposito serve --secrets` accepts it.
 */
export function loadOrCreateSecrets(file: string): Secrets {
  if (!existsSync(file)) {
    const lines = Object.entries(newSecrets()).map(([name, value]) => `${name}=${value}\n`);
    writePrivateFile(file, lines.join(""));
  }
  const values = readEnvironmentFile(file);
  const { DEPOSITO_SECRET, DEPOSITO_ADMIN_TOKEN } = values;
  if (DEPOSITO_SECRET && DEPOSITO_ADMIN_TOKEN) return { DEPOSITO_SECRET, DEPOSITO_ADMIN_TOKEN };
  const missing = DEPOSITO_SECRET ? "DEPOSITO_ADMIN_TOKEN" : "DEPOSITO_SECRET";
  throw new Error(`${file} is missing ${missing}, which was generated when this cluster first started.`);
}

/** The options of `npm start`. */
export interface StartOptions {
  readonly nodes: number | undefined;
  readonly data: string | undefined;
  readonly basePort: number | undefined;
  /** The origins whose web pages may call the cluster. Default: those of the previous start. */
  readonly corsOrigins?: readonly string[] | undefined;
}

/** A cluster to start: its configuration file, and the folder for logs, secrets and the saved client. */
export interface ClusterPlan {
  readonly configFile: string;
  readonly dataDir: string;
  readonly file: ClusterFile;
}

/** The file that holds a node's process id while the node runs. */
export function pidFile(dataDir: string, id: string): string {
  return join(dataDir, `${id}.pid`);
}

/**
 * Chooses the configuration file: the one shipped with the project, the one that an earlier start left in the data
 * folder, or a new one.
 * @throws if the folder holds a cluster with another node count or base port, because its nodes know each other by id
 * and address
 */
export function planCluster(root: string, options: StartOptions): ClusterPlan {
  const { nodes, data, basePort, corsOrigins } = options;
  if (nodes === undefined && data === undefined && basePort === undefined) {
    const configFile = join(root, "cluster-config", "three-nodes.json");
    return { configFile, dataDir: join(root, "data"), file: readClusterFile(configFile) };
  }
  const dataDir = resolve(data ?? join(root, "data", `${nodes ?? 3}-nodes-at-${basePort ?? 4001}`));
  const configFile = join(dataDir, "cluster.json");
  if (existsSync(configFile)) {
    const existing = readClusterFile(configFile);
    requireSameLayout(dataDir, existing, options);
    if (corsOrigins === undefined) return { configFile, dataDir, file: existing };
    return writePlan({ configFile, dataDir, file: { ...existing, corsOrigins } });
  }
  const firstPort = basePort ?? 4001;
  const file: ClusterFile = {
    cluster: `${nodes ?? 3}-nodes`,
    ...openAccess,
    ...(corsOrigins === undefined ? {} : { corsOrigins }),
    keepVersionsDays,
    repair: { graceMs: 5000 }, // shorter than the default, because somebody kills a node and waits for the repair
    nodes: localNodes({
      count: nodes ?? 3,
      apiPort: (index) => firstPort + index,
      peerPort: (index) => firstPort + 100 + index,
      s3Port: (index) => firstPort + 200 + index,
      dataDir: (id) => `./${id}`,
    }),
  };
  return writePlan({ configFile, dataDir, file });
}

function writePlan(plan: ClusterPlan): ClusterPlan {
  writePrivateFile(plan.configFile, `${JSON.stringify(plan.file, null, 2)}\n`);
  return plan;
}

function requireSameLayout(dataDir: string, file: ClusterFile, { nodes, basePort }: StartOptions): void {
  const firstPort = file.nodes[0]?.api.port;
  if ((nodes ?? file.nodes.length) === file.nodes.length && (basePort ?? firstPort) === firstPort) return;
  throw new Error(
    `${dataDir} holds a cluster of ${counted(file.nodes.length, "node")} with base port ${firstPort}.\n` +
      "Start it without --nodes and --base-port, or choose another folder with --data.",
  );
}

/** Returns a description of each port of `nodes` that is already in use. */
export async function portsInUse(nodes: readonly ClusterNode[]): Promise<string[]> {
  const addresses = nodes.flatMap(({ id, api, peer, s3 }) =>
    Object.entries({ API: api, peers: peer, S3: s3 }).flatMap(([name, settings]) => {
      if (settings === undefined) return [];
      const address = listenAddress(settings);
      return [{ what: `port ${address.port} (${id}, ${name})`, ...address }];
    }),
  );
  const free = await Promise.all(addresses.map(({ host, port }) => isPortFree(host, port)));
  return addresses.filter((_, index) => free[index] === false).map(({ what }) => what);
}

/** Whether a server can listen on this address. */
export function isPortFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.on("error", () => resolve(false));
    server.listen(port, host, () => server.close(() => resolve(true)));
  });
}
