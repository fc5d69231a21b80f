/**
 * Generates the files that `deposito init` writes for a cluster on several machines: the configuration, the secrets,
 * and a systemd unit or a Compose file.
 */

import { version } from "../../node/base/version.ts";
import { type ClusterFile, keepVersionsDays, newSecrets } from "../local/cluster-file.ts";
import type { ServiceManager } from "./service-managers.ts";
import { systemdUnit, unitName } from "./systemd-unit.ts";

/** The ports of every node: for the HTTP API, for S3 and for its peers. */
export const ports = { api: 4001, s3: 4201, peer: 4101 } as const;

const serveCommand = "deposito serve --config /etc/deposito/cluster.json --node %i";

export interface Setup {
  readonly cluster: string;
  /** The addresses of the machines. Each runs one node, starting with `n1`. */
  readonly hosts: readonly string[];
  readonly serviceManager: ServiceManager;
}

export interface GeneratedFile {
  readonly name: string;
  readonly text: string;
  readonly mode: number;
}

/** Returns the files to copy to every machine. Only `secrets.env` contains secrets. */
export function machineFiles({ cluster, hosts, serviceManager }: Setup): readonly GeneratedFile[] {
  const dataDir = serviceManager === "compose" ? "/data" : "/var/lib/deposito";
  const file: Pick<ClusterFile, "cluster" | "registration" | "keepVersionsDays"> & {
    readonly nodes: readonly unknown[];
  } = {
    cluster,
    // Restrict registration: these nodes are reachable over the network, and a new client has no quota.
    registration: "admin",
    keepVersionsDays,
    nodes: hosts.map((host, index) => ({
      id: nodeId(index),
      dataDir: `${dataDir}/${nodeId(index)}`,
      api: { host, port: ports.api },
      peer: { host, port: ports.peer },
      s3: { host, port: ports.s3 },
    })),
  };
  const secrets = Object.entries(newSecrets()).map(([name, value]) => `${name}=${value}\n`);
  return [
    { name: "cluster.json", text: jsonText(file), mode: 0o644 },
    { name: "secrets.env", text: secrets.join(""), mode: 0o600 },
    ...(serviceManager === "systemd" ? [{ name: unitName, text: systemdUnit(serveCommand), mode: 0o644 }] : []),
    ...(serviceManager === "compose" ? [{ name: "compose.yaml", text: composeFile(version), mode: 0o644 }] : []),
  ];
}

export function nodeId(index: number): string {
  return `n${index + 1}`;
}

/** Formats JSON with each address on one line. */
function jsonText(value: unknown): string {
  const text = JSON.stringify(value, null, 2);
  return `${text.replaceAll(/\{\s+("host": .+,)\s+("port": \d+)\s+\}/g, "{ $1 $2 }")}\n`;
}

/**
 * Every machine uses the same file. The container uses the host network, because the nodes listen on the addresses in
 * `cluster.json`.
 */
export function composeFile(version: string): string {
  return `# Each machine needs the image. Build it in a checkout: docker build --tag deposito:${version} .
# Run on each machine, with the id of its node: DEPOSITO_NODE=n1 docker compose up -d
name: deposito
services:
  node:
    image: deposito:${version}
    command: ["serve", "--config", "/etc/deposito/cluster.json", "--node", "\${DEPOSITO_NODE:?set it to the id of this node, such as n1}"]
    env_file: secrets.env
    network_mode: host
    restart: unless-stopped
    stop_grace_period: 30s
    user: "1000:1000"
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    ulimits:
      nofile: 65536
    volumes:
      - ./cluster.json:/etc/deposito/cluster.json:ro
      - data:/data
volumes:
  data:
`;
}
