/**
 * The startup step for a data directory that does not belong to a cluster yet. The node either founds a cluster with
 * the other configured nodes, possibly from a backup, or joins an existing one.
 */

import { restoredCatalogWrites } from "../backup/restore-catalog.ts";
import { formatAddress } from "../base/addresses.ts";
import { invariant } from "../base/invariant.ts";
import { foundingWrites } from "../catalog/apply/apply.ts";
import type { MemberInfo } from "../catalog/model/types.ts";
import { initialRole } from "../catalog/placement/members.ts";
import { advertisedAddress } from "../config/port-settings.ts";
import { agreeOnFounding, askUntilAdded, type FoundingOptions } from "../consensus/membership/founding.ts";
import type { PeerClient } from "../peers/types.ts";
import type { DataDirectory, NodeIdentity } from "../storage/types.ts";
import type { NodeContext } from "./node-context.ts";
import type { RememberedMembers } from "./remembered-members.ts";

/** Waits until the node can found or join a cluster, and records that cluster in the data directory. */
export async function bootstrap(
  context: NodeContext,
  directory: DataDirectory,
  peers: PeerClient,
  remembered: RememberedMembers,
): Promise<void> {
  const { config, logger, environment, late, stop } = context;
  const self = describeSelf(context, directory);
  const options: Omit<FoundingOptions, "seeds"> = {
    clusterName: config.cluster,
    self,
    restored: directory.restored,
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
  };
  // A restored node must found its cluster: as a newcomer elsewhere, it would delete its blobs as orphans.
  const outcome =
    config.join === undefined || directory.restored !== undefined
      ? await agreeOnFounding({ ...options, seeds: config.nodes })
      : await askUntilAdded({
          ...options,
          contacts: config.join.filter((address) => formatAddress(address) !== formatAddress(self.peer)),
          askToJoin: (address) => peers.askToJoin(address, self.peer),
        });
  late.waitReason = undefined;
  if (outcome.type === "join") {
    const { clusterId, members } = outcome.roster;
    // Saved first: once the directory is bound to the cluster, the node looks for a catalog only at known members.
    await remembered.save(members);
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
  const { id, role, zone, machine, api, peer } = nodeConfig;
  const { incarnation } = identityOf(directory);
  const addresses = { api: advertisedAddress(api), peer: advertisedAddress(peer) };
  return { id, ...initialRole(role), zone, machine, ...addresses, incarnation };
}

/** Returns the identity of the data directory, which must already be claimed. */
export function identityOf({ identity, path }: DataDirectory): NodeIdentity {
  invariant(identity !== undefined, () => `${path} has no identity`);
  return identity;
}
