/** Sets up the cluster that a campaign runs on, with its proxies, ledger and monitors. */

import { cpSync } from "node:fs";
import { join } from "node:path";
import { Cluster } from "../support/cluster.ts";
import type { ClusterOptions } from "../support/cluster-options.ts";
import { quickElections } from "../support/cluster-options.ts";
import { preloading } from "../support/preloads.ts";
import { openSmallDisk, type SmallDisk } from "../support/small-disk.ts";
import { LogReader } from "./audits/log-audit.ts";
import { ResponseMonitor } from "./audits/response-monitor.ts";
import { DamageRules } from "./faults/damage-rules.ts";
import { Ledger } from "./ledger.ts";
import { NodeControl } from "./node-control.ts";
import { ReplicaIndex } from "./replica-index.ts";
import { RotatingSecretClient } from "./rotating-secret-client.ts";
import { campaignRepair } from "./timings.ts";

/**
 * Memory is allocated only as the disk is used. A smaller disk would be by far the fullest, and be rebalanced
 * constantly.
 */
const smallDiskMiB = 16_384;
/** Not one of the nodes whose metadata may be damaged, which come last. */
const smallDiskIndex = 1;

/**
 * One cluster of real processes for a whole campaign. Its data directories, ledger and client persist across rounds.
 */
export interface Testbed {
  readonly cluster: Cluster;
  /** One for each node. */
  readonly controls: readonly NodeControl[];
  readonly ledger: Ledger;
  readonly rules: DamageRules;
  /** The replicas on each node's disk as of the last scan, by node id. */
  readonly replicas: ReadonlyMap<string, ReplicaIndex>;
  /** The nodes whose disk can be filled, by id. */
  readonly smallDisks: ReadonlyMap<string, SmallDisk>;
  /** Why no disk can be filled on this machine, or undefined if one can. */
  readonly whyNoFullDisk: string | undefined;
  readonly logs: LogReader;
  readonly responses: ResponseMonitor;
  /** Registered when the cluster runs for the first time. */
  client(): Promise<RotatingSecretClient>;
  /** Stops the cluster, and removes its folder or keeps it with all data directories for inspection. */
  close(folder: "remove" | "keep"): Promise<void>;
}

/** Creates a cluster behind proxies, with one small disk if this machine allows it. Does not start the nodes. */
export async function openTestbed(
  nodes: number,
  options: Partial<Pick<ClusterOptions, "encryption" | "config">> = {},
): Promise<Testbed> {
  const disks = new Map<string, SmallDisk>();
  let whyNoFullDisk: string | undefined;
  const disk = await openSmallDisk(smallDiskMiB).catch((error: unknown) => {
    whyNoFullDisk = `cannot mount a file system here: ${String(error)}`;
    return undefined;
  });
  const cluster = await Cluster.create({
    nodes,
    proxied: true,
    environment: preloading("quick-collection"),
    config: { ...quickElections, repair: campaignRepair },
    ...options,
    mapNodes: (defaults) =>
      defaults.map((node, index) => {
        if (index !== smallDiskIndex || disk === undefined) return node;
        disks.set(node.id, disk);
        return { ...node, dataDir: disk.path };
      }),
  });
  const controls = cluster.members.map((member) => new NodeControl(member));
  const responses = new ResponseMonitor(controls);
  let registered: Promise<RotatingSecretClient> | undefined;
  const register = async () => {
    const { credentials } = await cluster.registerClient();
    const nodes = new Map(cluster.members.map(({ id, api }) => [id, api]));
    return new RotatingSecretClient({ credentials, nodes, onUnanswered: (request) => responses.record(request) });
  };
  return {
    cluster,
    controls,
    ledger: new Ledger(),
    rules: new DamageRules(controls.map(({ id }) => id)),
    replicas: new Map(controls.map(({ id, member }) => [id, new ReplicaIndex(member.dataDir)])),
    smallDisks: disks,
    whyNoFullDisk,
    logs: new LogReader(),
    responses,
    client: () => (registered ??= register()),
    close: async (folder) => {
      if (folder === "keep") cluster.keepFolder();
      await cluster.close();
      for (const [id, smallDisk] of disks) {
        if (folder === "keep") cpSync(smallDisk.path, join(cluster.folder, id), { recursive: true });
        await smallDisk.close();
      }
    },
  };
}
