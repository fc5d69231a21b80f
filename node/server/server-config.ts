/** Derives an ordinary node configuration from the settings of `deposito server` and the manifest in its directory. */

import { dirname } from "node:path";
import { isLoopback, isWildcardAddress } from "../base/addresses.ts";
import { parseNodeId } from "../base/ids.ts";
import type { Address } from "../catalog/model/types.ts";
import { type Config, type NodeConfig, validateConfig } from "../config/config.ts";
import { listenAddress, type PortSettings } from "../config/port-settings.ts";
import { advertisedHost, peerBindHost } from "./choose-manifest.ts";
import type { ServerDirectory } from "./directory/server-directory.ts";
import type { MachineNetwork } from "./machine-network.ts";
import { refusal } from "./refusal.ts";
import type { BindAddress } from "./settings/addresses.ts";
import { mergeSettings } from "./settings/node-settings.ts";
import type { ServerSettings } from "./settings/server-settings.ts";

export interface ServerConfig {
  readonly config: Config;
  /** The first of `config.nodes`. */
  readonly self: NodeConfig & { readonly s3: PortSettings };
}

/** A server often runs behind a port mapping, which it cannot see. */
const defaults = { s3: { linksOnApiPort: true } } as const;

/** Touches neither disk nor network. @throws {DepositoError} `config-invalid` */
export function serverConfig(
  settings: ServerSettings,
  directory: ServerDirectory,
  network: MachineNetwork,
): ServerConfig {
  const { layout, manifest, secrets } = directory;
  const host = advertisedHost(settings, network, manifest);
  const clientPort = ({ host: bound = network.wildcard, port }: BindAddress): PortSettings => {
    const isReachedAtHost = isWildcardAddress(bound) || (manifest.advertise !== undefined && !isLoopback(bound));
    const reached = isWildcardAddress(bound) && isLoopback(host) ? network.ownHost : host;
    return { host: isReachedAtHost ? reached : bound, port, listen: { host: bound } };
  };
  const s3 = clientPort(settings.s3);
  const node = {
    id: manifest.nodeId,
    role: "auto",
    machine: (manifest.restoredAs ?? manifest).machine,
    zone: (manifest.restoredAs ?? manifest).zone,
    dataDir: layout.data,
    api: clientPort(settings.api),
    s3,
    peer: { host, port: manifest.peerPort, listen: { host: peerBindHost(settings, network) } },
  };
  refuseSharedPort({ "--address": s3, "--console-address": node.api, "--peer-address": node.peer });
  const { values, file } = settings.node;
  const derived = {
    cluster: manifest.cluster,
    tls: settings.tls,
    nodes: [node],
    join: manifest.joined?.map(({ peer }) => peer),
  };
  const all = { ...mergeSettings(mergeSettings(defaults, manifest.inherited ?? {}), values), ...derived };
  const read = validateConfig(all, dirname(file ?? layout.state), { ...secrets, ...settings.secrets });
  if ("problems" in read) throw refusal(`${file === undefined ? "" : `${file}: `}${read.problems.join("; ")}`);
  const self = { ...(read.config.nodes[0] as NodeConfig), s3 };
  const disks = manifest.disks.map(({ nodeId, peerPort }) => ({ id: nodeId, peer: { host, port: peerPort } }));
  // Of another node, a node reads only the id and the peer address.
  const others = new Map([...(manifest.joined ?? []), ...disks].map(({ id, peer }) => [id, peer]));
  const nodes = [...others].flatMap(([text, peer]) => {
    if (text === undefined) return [];
    const id = parseNodeId(text);
    if (id === undefined) throw refusal(`${layout.manifest} is damaged: ${text} is not a node id`);
    return id === self.id ? [] : [{ ...self, id, peer }];
  });
  return { config: { ...read.config, nodes: [self, ...nodes] }, self };
}

function refuseSharedPort(ports: Readonly<Record<string, PortSettings>>): void {
  const bound = Object.entries(ports).map(([flag, port]) => ({ flag, ...listenAddress(port) }));
  for (const [index, { flag, host, port }] of bound.entries()) {
    const overlaps = (other: Address) => other.host === host || [host, other.host].some(isWildcardAddress);
    const earlier = bound.slice(0, index).find((other) => other.port === port && overlaps(other));
    if (earlier !== undefined)
      throw refusal(`${earlier.flag} and ${flag} both use port ${port}: give ${flag} another one`);
  }
}
