/**
 * The startup step for a data directory that does not belong to a cluster yet. The node either founds a cluster with
 * the other configured nodes, possibly from a backup, or joins an existing one.
 */

import { restoredCatalogWrites } from "../backup/restore-catalog.ts";
import { invariant } from "../base/invariant.ts";
import { foundingWrites } from "../catalog/apply/apply.ts";
import type { MemberInfo } from "../catalog/model/types.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import { agreeOnFounding } from "../consensus/membership/founding.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory, NodeIdentity } from "../storage/types.ts";
import type { NodeContext } from "./node-context.ts";

/** Waits until the node can found or join a cluster, and records that cluster in the data directory. */
export async function bootstrap(context: NodeContext, directory: DataDirectory, peers: PeerClient): Promise<void> {
  const { config, logger, environment, late, stop } = context;
  const outcome = await agreeOnFounding({
    clusterName: config.cluster,
    self: describeSelf(context, directory),
    restored: directory.restored,
    seeds: config.nodes,
    level: environment.level,
    hello: (address) => peers.hello(address),
    setHello: (hello) => {
      late.hello = () => hello;
    },
    onWaiting: (reason) => {
      late.waitReason = reason;
    },
    clock: environment.clock,
    logger,
    signal: stop,
  });
  late.waitReason = undefined;
  if (outcome.type === "join") {
    const { clusterId } = outcome.roster;
    await directory.join(clusterId);
    logger.info({ cluster: clusterId }, "joining the cluster");
    return;
  }
  const { founding } = outcome;
  const { writes, meta } = foundingWrites(founding);
  const { restored } = directory;
  if (restored === undefined) await directory.bootstrap(founding, writes, meta.applied);
  else await directory.bootstrapFromBackup(founding, (backup) => restoredCatalogWrites(backup, restored, founding));
  logger.info(
    {
      cluster: founding.clusterId,
      members: founding.members.map(({ id }) => id),
      backup: restored,
    },
    "cluster founded",
  );
}

/** Returns this node's member information, as announced to peers. */
export function describeSelf({ nodeConfig }: NodeContext, directory: DataDirectory): MemberInfo {
  const { id, role, zone, api, peer } = nodeConfig;
  const { incarnation } = identityOf(directory);
  return { id, role, zone, api: advertisedAddress(api), peer: advertisedAddress(peer), incarnation };
}

/** Returns the identity of the data directory, which must already be claimed. */
export function identityOf({ identity, path }: DataDirectory): NodeIdentity {
  invariant(identity !== undefined, () => `${path} has no identity`);
  return identity;
}
