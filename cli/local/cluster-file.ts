import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { createServer } from "node:net";
import { join, resolve } from "node:path";
import { encodeSecret } from "../../node/base/encode-secret.ts";
import { DepositoError } from "../../node/base/errors.ts";
import { loadConfig, type NodeConfig } from "../../node/config/config.ts";
import { listenAddress } from "../../node/config/port-settings.ts";
import { readEnvironmentFile, readJsonFile } from "../../node/config/settings-file.ts";
import { writePrivateFile } from "../profile/private-file.ts";

/** A node as the configuration file names it. */
export type ClusterNode = Omit<NodeConfig, "id"> & { readonly id: string };

/** The part of the configuration file that is needed to start the nodes. */
export interface ClusterFile {
  readonly cluster: string;
  readonly registration?: "open" | "admin";
  readonly corsOrigins?: readonly string[];
  readonly keepVersionsDays?: number;
  readonly nodes: readonly ClusterNode[];
}

/** The secrets that a node reads from its environment. */
export interface Secrets {
  readonly DEPOSITO_SECRET: string;
  readonly DEPOSITO_ADMIN_TOKEN: string;
}

/** What the nodes would refuse is refused here, before anything of it is used. @throws {DepositoError} `config-invalid` */
export function readClusterFile(path: string): ClusterFile {
  const { tls } = loadConfig(path, { ...newSecrets() }); // the nodes get theirs from `keepSecrets`
  if (tls !== undefined)
    throw new DepositoError(
      "config-invalid",
      `${path} has tls, and a cluster for trying things out speaks HTTP without it: run its nodes with deposito serve`,
    );
  return readJsonFile(path) as ClusterFile;
}

/** What new clusters begin with, so that nothing is gone by mistake. */
export const keepVersionsDays = 7;

/** Nodes n1 … nN on this machine; an odd number of them vote, at most seven, so that no vote is tied. */
export function localNodes(options: {
  readonly count: number;
  readonly apiPort: (index: number) => number;
  readonly peerPort: (index: number) => number;
  /** Left out: the nodes do not speak S3. */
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

/** The secrets kept in `file`, made on the first call; readable by its owner only, for `deposito serve --secrets`. */
export function loadOrCreateSecrets(file: string): Secrets {
  if (!existsSync(file)) {
    const lines = Object.entries(newSecrets()).map(([name, value]) => `${name}=${value}\n`);
    writePrivateFile(file, lines.join(""));
  }
  const values = readEnvironmentFile(file);
  const { DEPOSITO_SECRET, DEPOSITO_ADMIN_TOKEN } = values;
  if (DEPOSITO_SECRET && DEPOSITO_ADMIN_TOKEN) return { DEPOSITO_SECRET, DEPOSITO_ADMIN_TOKEN };
  const missing = DEPOSITO_SECRET ? "DEPOSITO_ADMIN_TOKEN" : "DEPOSITO_SECRET";
  throw new Error(`${file} has no ${missing}; it was made by the first start of this cluster.`);
}

/** What `npm start` was asked for. */
export interface StartOptions {
  readonly nodes: number | undefined;
  readonly data: string | undefined;
  readonly basePort: number | undefined;
  /** Whose pages may use the cluster; those of an earlier start if left out. */
  readonly corsOrigins?: readonly string[] | undefined;
}

/** A cluster to start: its file, and the folder for logs, secrets and the remembered client. */
export interface ClusterPlan {
  readonly configFile: string;
  readonly dataDir: string;
  readonly file: ClusterFile;
}

/**
 * The file for the options: the one that comes with the project, the one an earlier start left in the data folder, or a new one.
 * @throws when the folder holds a cluster of another shape: its nodes know each other by number and address.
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
    ...(corsOrigins === undefined ? {} : { corsOrigins }),
    keepVersionsDays,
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
    `${dataDir} holds a cluster of ${file.nodes.length} nodes from port ${firstPort}.\n` +
      "Start it without --nodes and --base-port, or choose another folder with --data.",
  );
}

/** The addresses of `nodes` that another program uses already, as text. */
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

/** Whether a process may listen there now. */
export function isPortFree(host: string, port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.on("error", () => resolve(false));
    server.listen(port, host, () => server.close(() => resolve(true)));
  });
}
